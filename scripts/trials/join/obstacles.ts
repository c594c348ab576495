/** A machine meets one obstacle after the other, and both sides say why. The times include the start of its agent. */
import assert from 'node:assert/strict'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../cluster/checkout.ts'
import { until } from '../../cluster/cluster.ts'
import { type Machine, passed } from './bed.ts'

const firewall =
  "nft 'add table ip wall; add chain ip wall input { type filter hook input priority 0; }; " +
  "add rule ip wall input tcp dport 4601 drop'"
const noFirewall = 'nft delete table ip wall'
const firstLine = 'starling agent --listen 0.0.0.0:4601 --join lan'
/** Nothing listens on this port of the machine. */
const noMetadata = 'AWS_EC2_METADATA_SERVICE_ENDPOINT=http://127.0.0.1:8169'

export async function tryObstacles(machines: readonly Machine[]): Promise<void> {
  const [first, second, other] = machines as [Machine, Machine, Machine]
  await first.type('starling init')
  first.start(firstLine)
  other.start('starling agent --listen 0.0.0.0:4601')
  await Promise.all([first.says(/agent is up/), other.says(/agent is up/)])
  await tryRefusals(first, second, other)
  await other.ended('SIGTERM')
  await tryFirewalls(first, second)
  await second.ended('SIGTERM')
  await tryKeyReplacement(first, second)
}

/** Resolves with the milliseconds until the machine sees the first one. */
function joins(machine: Machine): Promise<number> {
  return until(async () => (await machine.aliveCount()) === 2, 'it joins', 120_000, 250)
}

async function tryRefusals(first: Machine, second: Machine, other: Machine): Promise<void> {
  const line = await first.type('starling join-command')
  const revoked = await first.type('starling join-command')
  await first.type(`starling join-tokens revoke ${revoked.split(' ').at(-1)}`)
  const expired = await first.type('starling join-command --ttl 1s')
  const hasExpired = async () => /expired/.test(await first.type('starling join-tokens'))
  await until(hasExpired, 'the token expires', 120_000)
  const cases: [what: string, line: string, reason: RegExp, exitCode: number, asked?: Machine][] = [
    ['an expired token', expired, /has expired/, 2, first],
    ['a revoked token', revoked, /was revoked/, 2, first],
    ['a name that is taken', `${line} --name ${first.name}`, /already has the name m1/, 0, first],
    ['no --listen', line.replace(/--listen \S+/, ''), /only on its loopback address/, 0, first],
    ['another cluster', line.replace(first.host, other.host), /another cluster/, 0, other],
    [
      'no cloud',
      `env ${noMetadata} ${line} --cloud aws`,
      /AWS metadata service cannot be reached/,
      1,
    ],
  ]
  for (const [what, typed, reason, exitCode, asked] of cases) {
    second.start(typed)
    const ms = await second.says(reason)
    await asked?.says(reason)
    assert.equal(await second.ended(exitCode === 0 ? 'SIGTERM' : undefined), exitCode)
    passed(`${what}: ${second.log.trim().split('\n')[0]}`, ms)
  }
  await other.ended('SIGTERM')
  other.start(line)
  passed('a machine that has a cluster of its own', await other.says(/this machine has the key of/))
}

/** One agent waits through all of it, with a clock that is a day ahead, and looks for the others on the network. */
async function tryFirewalls(first: Machine, second: Machine): Promise<void> {
  const line = (await first.type('starling join-command')).replace(/--join \S+/, '--join lan')
  writeFileSync(join(second.home, 'ahead'), '86400000')
  const clock = `WRONG_CLOCK_FILE=ahead NODE_OPTIONS=--import=${root}/scripts/testbed/wrong-clock.ts`
  await Promise.all([first.type(firewall), second.type(firewall)])
  second.start(`env ${clock} ${line}`)
  passed('a firewall in front of the cluster', await second.says(/no answer; .*firewall/))
  await first.type(noFirewall)
  passed('a firewall in front of the new machine', await second.says(/cannot dial this node at/))
  await second.type(noFirewall)
  passed('it joins by lan once they are open', await joins(second))
  passed('it is told of its clock', await second.says(/clock is .* ahead/))
}

async function tryKeyReplacement(first: Machine, second: Machine): Promise<void> {
  const line = await first.type('starling join-command --uses 5')
  const startAnew = async () => {
    await second.ended('SIGTERM')
    rmSync(join(second.home, '.starling'), { recursive: true })
    second.start(line)
  }
  await first.type('starling keyring rotate --grace 1h --yes')
  await startAnew()
  passed('an old line works during the grace of its key', await joins(second))
  await first.type('starling keyring rotate --yes')
  await startAnew()
  passed('and then says why not', await second.says(/key was replaced/))
  await second.ended()
  second.start(await first.type('starling join-command'))
  passed('a new line works with the new key', await joins(second))
}
