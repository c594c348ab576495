/** A real agent returns with dead tasks, and then with an old copy of its data directory. */
import { execFile } from 'node:child_process'
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Volume } from '../../node/api/volumes.ts'
import { contentIn } from '../../node/features/volumes/directories.ts'
import { type LocalAgent, LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { agree, isRunning, runningOf, sleeper } from '../../scripts/testbed/client/shapes.ts'

const test = suite('e2e/old-volumes')
const run = promisify(execFile)
const patienceMs = 180_000
let cluster: LocalCluster

test('three agents form a cluster', async () => {
  cluster = await LocalCluster.start({ agents: 3, runtime: 'process' })
})
test.after(() => cluster?.stop())

const running = () => cluster.agents.flatMap((agent) => agent.taskAllocations())
const named = (name: string) => cluster.agents.find((agent) => agent.name === name)!
const fileOf = ({ node, id }: Volume) => join(contentIn(named(node).data, id), 'row')

async function starling({ program, api }: LocalAgent, ...args: string[]): Promise<string> {
  const env = { ...process.env, STARLING_API: api }
  const { stdout, stderr } = await run(program, args, { env }).catch((failure) => failure)
  return stdout + stderr
}

test('an instance that died does not displace its replacement, also if its node starts alone', async () => {
  await cluster.agents[0]!.request('POST', '/v1/jobs', sleeper('web', 1))
  await until(() => isRunning(cluster.agents[0]!, 'web', 1), 'web runs', patienceMs)
  const host = cluster.agents.find((agent) => agent.taskAllocations().length > 0)!
  const others = cluster.agents.filter((agent) => agent !== host)
  await host.killMachine()
  const isReplaced = async () =>
    others.some((agent) => agent.taskAllocations().length > 0) &&
    (await runningOf(others[0]!, 'web')).some(({ node }) => node !== host.name)
  await until(isReplaced, 'web is replaced', patienceMs)
  const replacement = running()
  for (const agent of others) await agent.kill()
  host.start()
  await until(
    () => running().length === 2 && isRunning(host, 'web', 1).catch(() => false),
    'the lone node restarts web',
    patienceMs,
  )
  for (const agent of others) agent.start()
  await cluster.whole()
  await until(() => running().length === 1, 'one instance stops', patienceMs)
  assert.equal(running(), replacement)
})

test('old volumes wait until they are recovered or accepted', async () => {
  const [asked, , host] = cluster.agents as [LocalAgent, LocalAgent, LocalAgent]
  const volumes = async () => (await asked.get<{ items: Volume[] }>('/v1/volumes')).items
  const untilAll = (holds: (volume: Volume) => unknown, what: string) =>
    until(async () => (await volumes()).filter(holds).length === 2, what, patienceMs)
  for (const { name } of cluster.agents.slice(0, 2)) await starling(asked, 'cordon', name)
  const data = { name: 'data', size: 10, copies: 1, every: '1m' }
  const answer = await asked.request('POST', '/v1/jobs', { ...sleeper('db', 2), volumes: [data] })
  assert.ok(answer.ok, await answer.text())
  await until(() => isRunning(asked, 'db', 2), 'db runs', patienceMs)
  await untilAll(({ node }) => node === host.name, 'both volumes are known')
  const [first, second] = (await volumes()) as [Volume, Volume]
  for (const volume of [first, second]) writeFileSync(fileOf(volume), 'old')

  await host.kill()
  await run('cp', ['-a', host.data, `${host.data}-copy`])
  for (const volume of [first, second]) writeFileSync(fileOf(volume), 'newer')
  const writtenAt = Date.now()
  host.start()
  await untilAll(({ copiedAt }) => copiedAt! > writtenAt, 'the newer data has snapshots')
  await until(() => agree(cluster.agents), 'all nodes know of them', patienceMs)

  await host.killMachine()
  rmSync(host.data, { recursive: true })
  renameSync(`${host.data}-copy`, host.data)
  host.start()
  await untilAll(({ isRolledBack, state }) => isRolledBack && state === 'free', 'both are reported')
  for (const args of [['volumes'], ['why', 'db'], ['status', 'db'], ['doctor']])
    assert.match(await starling(asked, ...args), /has old data/)

  const recovered = await starling(asked, 'volume', 'recover', first.id)
  assert.match(recovered, /snapshot is intact/, recovered)
  assert.match(await starling(asked, 'volume', 'accept', second.id, '--yes'), /its old data/)
  await untilAll(
    (each) => each.state === 'in-use' && existsSync(fileOf(each)),
    'both instances continue',
  )
  const found = (await volumes()).map(
    (each) => `${each.slot} ${each.state} ${readFileSync(fileOf(each))}`,
  )
  assert.equal(found.sort(), ['0 in-use newer', '0 left-behind old', '1 in-use old'])
})

test.run()
