/** Three real agents of the first release, which has format 1, are upgraded one after the other. */

import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { program } from '../../../scripts/cluster/checkout.ts'
import { type LocalAgent, LocalCluster } from '../../../scripts/cluster/cluster.ts'
import { buildCommit } from '../../../scripts/cluster/earlier-commit.ts'
import { untilWithin } from '../../../scripts/cluster/wait.ts'
import { allocationsOf, logsOf, submit } from '../../../scripts/testbed/client/allocations.ts'
import { said, says } from '../../../scripts/testbed/client/command-line.ts'
import {
  agree,
  isProcess,
  isRunning,
  type JobShape,
  runningOf,
} from '../../../scripts/testbed/client/shapes.ts'
import { upgradeSuite } from './bed.ts'

const { upgrade, engine } = await upgradeSuite('e2e/upgrade/first-release', '6ea7c189')
const running = { web: 3, box: 2, everywhere: 3, 'own-env': 1, long: 1 }

let built: string
let cluster: LocalCluster
let before: unknown
const agent = (n: number) => cluster.agents[n - 1]!
const at = (name: string) => join(cluster.directory, name)
const linesOf = (name: string) => readFileSync(at(name), 'utf8').trim().split('\n')
const soon = untilWithin(60_000, 250)
const stateOf = async (from: LocalAgent, id: string) =>
  (await from.get<JobShape>(`/v1/jobs/${id}`)).state

function jobs(): object[] {
  const small = { name: 'main', resources: { cpu: 10, memory: 16 }, stopGrace: '1s' }
  const of = (...command: string[]) => ({ ...small, process: { command } })
  const checks = [{ type: 'tcp', port: 'http', interval: '1s' }]
  const web = {
    ...of('busybox', 'httpd', '-f', '-p', '$PORT_HTTP'),
    ports: [{ name: 'http' }],
    checks,
  }
  const mounts = [{ source: at('media'), target: '/media', readOnly: true }]
  const args = ['sh', '-c', 'cat /media/note; exec sleep 3600']
  const box = { ...small, docker: { image: engine().image, args, mounts } }
  const ownEnv = { ...of('sh', '-c', 'echo "$0"; exec sleep 3600', 'argument-$A'), env: { A: 'b' } }
  const wait = `echo began >>${at('long')}; until [ -e ${at('end')} ]; do sleep 0.2; done`
  return [
    { id: 'web', count: 3, tasks: [web] },
    { id: 'box', count: 2, tasks: [box] },
    { id: 'everywhere', type: 'system', tasks: [of('sleep', '3600')] },
    { id: 'own-env', tasks: [ownEnv] },
    {
      id: 'report',
      type: 'batch',
      count: 3,
      tasks: [of('sh', '-c', `echo ran >>${at('report')}`)],
    },
    { id: 'long', type: 'batch', tasks: [of('sh', '-c', wait)] },
  ]
}

upgrade.before(async () => {
  built = mkdtempSync(join(tmpdir(), 'starling-release-'))
  const flags = ['--on-stop', 'keep', '--log', 'json']
  const first = buildCommit('6ea7c189', built)
  cluster = new LocalCluster({ agents: 3, runtime: 'auto', flags, program: first })
  // The agents share one machine with each other and with other tests, and must not reserve the same port.
  for (const ports of ['10100-10199', '10200-10299', '10300-10399'])
    await cluster.add(['--ports', ports])
  await cluster.whole()
  mkdirSync(at('media'))
  writeFileSync(at('media/note'), 'from the host\n')
})

upgrade.after(async () => {
  await cluster?.stop()
  rmSync(built, { recursive: true, force: true })
})

/** Every allocation that there has been, and what the machine says of its task. */
async function tasksAt(from: LocalAgent) {
  const ids = [...Object.keys(running), 'report']
  const all = (await Promise.all(ids.map((id) => allocationsOf(from, id)))).flat()
  const described = all.map(async ({ id, node, state, tasks: [task] }) => {
    const { pid, containerId, restarts } = task!
    const container = containerId && (await engine().docker.getContainer(containerId).inspect())
    const real = container ? container.State.StartedAt : state === 'running' && isProcess(pid!)
    return [id, { node, state, pid, containerId, restarts, real }]
  })
  return Object.fromEntries(await Promise.all(described))
}

async function isUndisturbed(): Promise<void> {
  for (const each of cluster.agents) {
    assert.equal(await tasksAt(each), before, `the tasks, as ${each.name} sees them`)
    assert.is(await stateOf(each, 'report'), 'complete')
  }
  assert.equal([linesOf('report').length, linesOf('long').length], [3, 1])
}

async function upgradeAgent(one: LocalAgent): Promise<void> {
  await one.terminate()
  one.program = program
  one.start(['--on-stop', 'stop'])
  await cluster.whole()
}

upgrade('the release runs services, containers and batches', async () => {
  for (const job of jobs()) await submit(agent(1), job)
  for (const id of ['web', 'box', 'own-env', 'long'])
    await soon(() => isRunning(agent(1), id, running[id]), `${id} runs`)
  await soon(
    async () => (await agent(1).get<JobShape>('/v1/jobs/web')).healthy === 3,
    'three servers answer',
  ).catch(async (error) => {
    const logs = (await allocationsOf(agent(1), 'web')).map((each) => logsOf(agent(1), each))
    throw new Error(`${error.message}. Their logs: ${(await Promise.all(logs)).join('\n')}`)
  })
  await soon(
    async () => (await runningOf(agent(1), 'everywhere')).length === 3,
    'the system job runs',
  )
  await soon(
    async () => (await stateOf(agent(1), 'report')) === 'complete',
    'one batch is complete',
  )
  await soon(() => existsSync(at('long')), 'the other has begun')
  await soon(() => agree(cluster.running), 'the replicas are equal')
  before = await tasksAt(agent(1))
  await isUndisturbed()
})

upgrade('a mixed cluster names the old nodes, and restarts no task', async () => {
  await upgradeAgent(agent(1))
  await says(agent(1), 'nodes', /n1: the cluster mixes formats: format 1 still runs on n2, n3\./)
  await isUndisturbed()
  await upgradeAgent(agent(2))
  await says(agent(2), 'doctor', /\(mixed-formats\).*still runs on n3\./)
  await isUndisturbed()
})

upgrade('the last agent is upgraded, and the batch that runs comes to its end', async () => {
  await upgradeAgent(agent(3))
  await soon(async () => {
    return !(await said(agent(1), 'nodes')).includes('mixes formats')
  }, 'no node has a trouble about formats')
  await soon(() => agree(cluster.running), 'the replicas are equal')
  await isUndisturbed()
  for (const id of Object.keys(running))
    assert.ok(
      (await allocationsOf(agent(1), id)).every(({ current }) => current),
      `${id} needs no update`,
    )
  writeFileSync(at('end'), '')
  await soon(async () => (await stateOf(agent(1), 'long')) === 'complete', 'the batch is complete')
  assert.equal(linesOf('long'), ['began'])
})

upgrade('new instances of the stored jobs get their port and their host mount', async () => {
  await said(agent(1), 'scale web 4')
  await said(agent(1), 'scale box 3')
  await soon(
    async () => (await agent(1).get<JobShape>('/v1/jobs/web')).healthy === 4,
    'four servers answer',
  )
  await soon(() => isRunning(agent(1), 'box', 3), 'three containers run')
  for (const each of await runningOf(agent(1), 'box'))
    await soon(
      async () => (await logsOf(agent(1), each)) === 'from the host\n',
      `${each.id} reads the mount`,
    )
})

upgrade('a new node fills the env of a stored task into its argument', async () => {
  await cluster.add(['--on-stop', 'stop'], {}, program)
  await cluster.whole()
  await soon(() => agree(cluster.running), 'the replicas are equal')
  await said(agent(1), 'cordon n1 n2 n3')
  await said(agent(1), 'scale own-env 2')
  await soon(() => isRunning(agent(1), 'own-env', 2), 'it runs twice')
  const [there] = (await runningOf(agent(1), 'own-env')).filter(({ node }) => node === 'n4')
  await soon(async () => (await logsOf(agent(1), there!)) !== '', 'it prints')
  assert.is(await logsOf(agent(1), there!), 'argument-b\n')
})

upgrade.run()
