/**
 * Three real agents of an earlier release are upgraded to the current code, one after the other and under load. The
 * tests are the steps of that, in order, on one cluster.
 */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import * as assert from 'uvu/assert'
import { defaultConfig } from '../../../protocol/base/config.ts'
import type { SnapshotRecord } from '../../../protocol/contract/snapshot.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { votersOf } from '../../../protocol/records/voters.ts'
import { program } from '../../../scripts/cluster/checkout.ts'
import { type LocalAgent, LocalCluster } from '../../../scripts/cluster/cluster.ts'
import { buildCommit } from '../../../scripts/cluster/earlier-commit.ts'
import { untilWithin } from '../../../scripts/cluster/wait.ts'
import { allocationsOf, logsOf, submit } from '../../../scripts/testbed/client/allocations.ts'
import { said } from '../../../scripts/testbed/client/command-line.ts'
import {
  agree,
  type ClusterShape,
  isProcess,
  isRolledOut,
  isRunning,
  type JobShape,
  runningOf,
} from '../../../scripts/testbed/client/shapes.ts'
import { done } from '../kubernetes/client.ts'
import { upgradeSuite } from './bed.ts'
import { Load } from './load.ts'
import { everywhere, secret, shellJob, Workload } from './workload.ts'

/** The test file names it, as in `from-5cfa0ea0.test.ts`. */
const release = /from-(\w+)\.test\.ts$/.exec(process.argv[1]!)![1]!
export const { upgrade, engine } = await upgradeSuite(`e2e/upgrade/from-${release}`, release)
const boundMs = 60_000
const services = { web: 3, box: 3, ledger: 3, store: 1, pod: 1 }

let built: string
let cluster: LocalCluster
let workload: Workload
let load: Load
let before: { tasks: unknown; objects: unknown }
const agent = (n: number) => cluster.agents[n - 1]!
const three = () => cluster.agents.slice(0, 3)
const soon = untilWithin(boundMs, 250)
/** For what is read from snapshots, which cost an agent much more. */
const later = untilWithin(boundMs, 1500)

upgrade.before(async () => {
  built = mkdtempSync(join(tmpdir(), 'starling-release-'))
  const flags = ['--on-stop', 'keep', '--labels', 'stays=yes', '--log', 'json']
  cluster = new LocalCluster({
    agents: 3,
    runtime: 'auto',
    flags,
    program: buildCommit(release, built),
  })
  // The agents share a network, so only one of them can serve the addresses of services.
  for (const names of ['off', 'auto', 'off']) await cluster.add(['--names', names])
  await cluster.fill()
  workload = new Workload(cluster.directory, engine().image)
})

upgrade.after(async () => {
  await load?.end()
  await cluster?.stop()
  rmSync(built, { recursive: true, force: true })
})

/** Every allocation that there has been of the first jobs, and what the machine says of its task. */
async function tasksAt(from: LocalAgent) {
  const jobs = [...Object.keys(services), 'report']
  const all = (await Promise.all(jobs.map((id) => allocationsOf(from, id)))).flat()
  const described = all.map(async ({ id, node, state, tasks }) => {
    const { pid, containerId, restarts } = tasks[0] ?? {}
    const container = containerId && (await engine().docker.getContainer(containerId).inspect())
    const real = container
      ? { pid: container.State.Pid, since: container.State.StartedAt }
      : state === 'running' && isProcess(pid!)
    return [id, { node, state, pid, containerId, restarts, real }]
  })
  return Object.fromEntries(await Promise.all(described))
}

function objectsAt(from: LocalAgent) {
  const read = workload.objects().map(async ([collection, { metadata: named }]) => {
    const { metadata, data, spec } = await done(from, 'GET', `${collection}/${named.name}`)
    return { uid: metadata.uid, generation: metadata.generation, data, spec }
  })
  return Promise.all(read)
}

async function recordsAt(from: LocalAgent, keys: readonly string[]): Promise<SnapshotRecord[]> {
  const { records } = await from.get<{ records: SnapshotRecord[] }>('/v1/snapshot')
  return records.filter(({ key }) => keys.includes(key)).sort((a, b) => a.stamp - b.stamp)
}

async function votersAt(from: LocalAgent) {
  const records = await recordsAt(from, [kinds.voters.key(votersOf)])
  return kinds.voters.read(records.at(-1)?.body ?? null)
}

/** Ends the agent, which leaves its tasks running, and starts that program on its data. */
async function restart(one: LocalAgent, next: string): Promise<void> {
  await one.terminate()
  assert.is(one.child!.exitCode, 0, one.log().slice(-1000))
  one.program = next
  // The current code is not restarted again. So it may take its tasks with it in the end.
  one.start(next === program ? ['--on-stop', 'stop'] : [])
  await cluster.whole()
}

/** Each agent takes a job, which runs on all three nodes, and reads its logs from all of them. */
async function worksTogether(phase: string): Promise<void> {
  for (const at of three()) await submit(at, everywhere(`${phase}-${at.name}`))
  for (const at of three()) {
    const id = `${phase}-${at.name}`
    await soon(() => isRunning(at, id, 3), `${id} runs`)
    for (const each of await runningOf(at, id))
      await soon(async () => {
        return (await logsOf(at, each)) === `here is ${each.node}\n`
      }, `${at.name} reads the log of ${each.id}`)
  }
}

/** What the agents have logged of the allocations that are not as before, and when they stopped and started. */
function logsOfChanged(tasks: object): string {
  const ids = Object.keys(tasks).filter((id) => !isDeepStrictEqual(tasks[id], before.tasks[id]))
  if (ids.length === 0) return ''
  const words = [...ids, 'agent is up', 'the agent leaves', 'agent has stopped']
  const lines = three().flatMap((each) => each.log().split('\n'))
  return lines.filter((line) => words.some((word) => line.includes(word))).join('\n')
}

async function isUndisturbed(): Promise<void> {
  await soon(() => agree(cluster.running), 'the replicas are equal')
  for (const at of three()) {
    const tasks = await tasksAt(at)
    assert.equal(tasks, before.tasks, `the tasks, as ${at.name} sees them\n${logsOfChanged(tasks)}`)
    assert.equal(await objectsAt(at), before.objects, `the objects, as ${at.name} sees them`)
    assert.is((await at.get<JobShape>('/v1/jobs/report')).state, 'complete')
  }
  assert.equal(workload.linesOf('report'), ['ran', 'ran', 'ran'])
  assert.equal(workload.linesOf('overlaps'), [])
  assert.equal(load.failures, [])
}

upgrade('the release runs services, a singleton, a batch and a pod', async () => {
  assert.ok((await agent(1).request('PUT', '/v1/secrets/password', { value: secret })).ok)
  for (const job of workload.jobs()) await submit(agent(1), job)
  for (const [path, object] of workload.objects()) await done(agent(2), 'POST', path, object)
  for (const [id, count] of Object.entries(services)) {
    await soon(() => isRunning(agent(1), id, count), `${id} runs`)
    await soon(() => isRolledOut(agent(1), id), `${id} is rolled out`)
  }
  await soon(async () => {
    return (await agent(1).get<JobShape>('/v1/jobs/report')).state === 'complete'
  }, 'the batch is complete')
  await later(async () => (await votersAt(agent(1)))?.members.length === 3, 'all three vote')
  await soon(() => agree(three()), 'the replicas are equal')
  before = { tasks: await tasksAt(agent(1)), objects: await objectsAt(agent(1)) }
  const urls = ['web', 'box'].map(async (name) => {
    const { address } = await agent(2).get<{ address: string }>(`/v1/services/${name}`)
    return `http://${address}/index.html`
  })
  load = new Load(await Promise.all(urls), three())
  await soon(() => load.answered >= 10, 'the services answer')
  await isUndisturbed()
})

upgrade('one new agent works with two old ones, and two new machines join', async () => {
  await restart(agent(1), program)
  const leasesEndAt = Date.now() + defaultConfig.leaseMs
  await worksTogether('first')
  for (let i = 0; i < 2; i++) await cluster.add(['--labels', 'stays=no'], {}, program)
  await cluster.whole()
  // From then on, the singleton of the new agent runs on a lease that old voters have renewed.
  await soon(() => Date.now() > leasesEndAt, 'the leases of before are over')
  await isUndisturbed()
})

upgrade('the agent that serves the addresses of services is upgraded', async () => {
  await restart(agent(2), program)
  await worksTogether('second')
  // Old agents take no part in a vote on the list. It may stay as it is until most voters are new, as they are now.
  await later(async () => (await votersAt(agent(3)))?.members.length === 5, 'all five vote')
  await isUndisturbed()
})

upgrade('the last old agent keeps the records that only new ones write', async () => {
  // Only a new steward records deaths. One of so many jobs has one, except once in 500,000 runs.
  const ids = Array.from({ length: 12 }, (_, i) => `unproven-${i}`)
  const constraints = [
    { attribute: 'label.stays', operator: '=', value: 'no' },
    { attribute: 'node.name', operator: 'unique' },
  ]
  const unproven = { count: 2, constraints, update: { minHealthyTime: '5m' } }
  for (const id of ids) await submit(agent(3), shellJob(id, 'exec sleep 3600', unproven))
  for (const id of ids) await soon(() => isRunning(agent(3), id, 2), `${id} runs`)
  await soon(() => agree(cluster.running), 'the stewards know that')
  await Promise.all([agent(4).killMachine(), agent(5).killMachine()])
  const keys = ids.map((id) => kinds.deaths.key(id))
  const deaths = () => recordsAt(agent(3), keys)
  await later(async () => (await deaths()).length > 0, 'the old agent has a record of the deaths')
  await soon(
    async () => (await agent(1).get<ClusterShape>('/v1/cluster')).members.down === 2,
    'n1 sees both down',
  )
  for (const name of ['n4', 'n5']) await said(agent(1), `nodes forget ${name} --yes`)
  await later(async () => {
    const voters = await votersAt(agent(3))
    return voters?.members.length === 3 && voters.generation !== undefined
  }, 'the old agent has a voter list with a generation')
  const held = await deaths()
  await restart(agent(3), agent(3).program)
  await worksTogether('third')
  await isUndisturbed()
  const now = new Set((await deaths()).map((record) => JSON.stringify(record)))
  for (const record of held) assert.ok(now.has(JSON.stringify(record)), record.key)
})

upgrade('the last agent is upgraded, and no acknowledged job is lost', async () => {
  await restart(agent(3), program)
  await worksTogether('last')
  await load.end()
  assert.ok(load.acknowledged.length >= 5 && load.answered >= 100)
  for (const [i, id] of load.acknowledged.entries())
    await soon(() => isRunning(three()[i % 3]!, id, 1), `${id} runs`)
  await isUndisturbed()
})

upgrade('a new instance finds the data of the volume and the secret', async () => {
  const [first] = await runningOf(agent(1), 'store')
  await said(agent(1), `stop --allocation ${first!.id}`)
  await soon(() => workload.linesOf('store').length > 1, 'the store starts again')
  assert.equal(workload.linesOf('store'), Array(2).fill(`${first!.id} ${secret}`))
})

upgrade('no agent has logged an error', () => {
  for (const each of cluster.agents) {
    const lines = each.log().split('\n')
    const errors = lines.filter((line) => /"level":"(error|fatal)"/.test(line))
    assert.equal(errors, [], each.name)
  }
})
