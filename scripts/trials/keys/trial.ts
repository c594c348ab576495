/** The key is rotated and a node is revoked under load. Then the same happens during a partition. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Secret } from '../../../node/api/secrets.ts'
import type { KeyStatus } from '../../../node/features/trust/status.ts'
import { until } from '../../cluster/cluster.ts'
import { passed } from '../join/bed.ts'
import { KeyBed, patienceMs } from './bed.ts'

/** It closes no idle connection, because a request that is on its way then would fail by itself. */
const server = `require('http')
  .createServer({ keepAliveTimeout: 0 }, (_, answer) => answer.setHeader('x-node', process.env.NODE).end('ok'))
  .listen(process.env.PORT_HTTP)`

const site = {
  id: 'site',
  type: 'system',
  tasks: [
    {
      name: 'server',
      process: { command: [process.execPath, '-e', server] },
      env: { NODE: '{starling.node}' },
      resources: { cpu: 3000, memory: 256 },
      ports: [{ name: 'http' }],
      checks: [{ type: 'tcp', port: 'http', interval: '2s', timeout: '10s' }],
    },
  ],
  services: [{ name: 'site', port: 'http' }],
}

/** The load runs for so long before, between and after the changes. */
const steadyMs = 10_000

export async function tryKeys(): Promise<boolean> {
  const bed = new KeyBed()
  try {
    await bed.start()
    const isUnharmed = await changeUnderLoad(bed)
    await changeOnBothSides(bed)
    return isUnharmed
  } catch (error) {
    for (const { name } of bed.cluster.agents)
      process.stderr.write(`${name}: ${logOf(bed, name)}\n`)
    throw error
  } finally {
    await bed.stop()
  }
}

function logOf({ cluster }: KeyBed, name: string): string {
  return cluster.agents
    .find((agent) => agent.name === name)!
    .log()
    .slice(-3000)
}

async function changeUnderLoad(bed: KeyBed): Promise<boolean> {
  await bed.on(1, 'run - --wait', JSON.stringify(site))
  const { items } = JSON.parse(await bed.on(1, 'services --json'))
  const endLoad = await bed.load(items[0].address, [1, 2, 3, 4])
  const timed = async (what: string, node: number, words: string) => {
    await sleep(steadyMs)
    const startedAt = performance.now()
    await bed.on(node, words)
    passed(what, performance.now() - startedAt)
  }
  await timed('all five nodes have only the new key', 2, 'keyring rotate --yes')
  await timed('n5 is revoked, and the others have only a new key', 3, 'nodes revoke n5 --yes')
  passed('n5 has ended', await ends(bed, 5))
  await sleep(steadyMs)
  const { seconds, service, api, failures } = await endLoad()
  const others = failures.filter((failure) => !failure.startsWith('n5 '))
  const rate = (count: number) => `${count} (${Math.round(count / seconds)} a second)`
  process.stdout.write(
    `     answered by the service: ${rate(service)}; by the APIs: ${rate(api)}\n` +
      `     failed on connections to n5: ${failures.length - others.length}; others: ${others.length}\n` +
      showFailures(others),
  )
  const isFast = service / seconds >= 950
  if (!isFast) process.stdout.write('FAIL this machine is too busy for 1,000 requests a second\n')
  return others.length === 0 && isFast
}

function showFailures(failures: readonly string[]): string {
  const alike = [...Map.groupBy(failures, (failure) => failure)].slice(0, 40)
  return alike.map(([failure, all]) => `FAIL ${all.length} × ${failure}\n`).join('')
}

/** The side that does not know of the revocation rotates twice, so its key wins, and the revoked node has it. */
async function changeOnBothSides(bed: KeyBed): Promise<void> {
  bed.network.part(1, 2)
  await Promise.all([bed.sees(1, 2), bed.sees(3, 2)])
  await bed.on(1, 'nodes revoke n4 --yes')
  for (const _ of [1, 2]) await bed.on(3, 'keyring rotate --yes')
  for (const node of [1, 3]) await bed.on(node, `secret set apart/n${node}`, 'hunter2')
  bed.network.heal()
  passed('after a partition in which both sides have rotated, they meet', await bed.sees(1, 3))
  passed('the node that only one side has revoked ends', await ends(bed, 4))
  const keysOf = (node: number) =>
    readFileSync(join(bed.cluster.agents[node - 1]!.data, 'cluster.key'), 'utf8')
  const inUse = (node: number) => /^[0-9a-f]{64}$/m.exec(keysOf(node))![0]
  for (const node of [1, 2, 3]) {
    await bed.until<KeyStatus>(node, 'keyring', ({ unfinished }) => unfinished.length === 0)
    await bed.until<{ items: Secret[] }>(
      node,
      'secrets',
      ({ items }) => items.length === 12 && items.every(({ standing }) => standing === 'current'),
    )
  }
  if (new Set([1, 2, 3].map(inUse)).size > 1 || keysOf(4).includes(inUse(1)))
    throw new Error('the three nodes do not share a key that n4 lacks')
  passed('the others share a key that it lacks, and that opens the secrets of both sides')
}

function ends({ cluster }: KeyBed, node: number): Promise<number> {
  const agent = cluster.agents[node - 1]!
  const hasEnded = () => agent.child!.exitCode === 2 && agent.taskPids().length === 0
  return until(hasEnded, `n${node} ends with its tasks`, patienceMs)
}
