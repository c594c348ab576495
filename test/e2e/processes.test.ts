/** What a user of another orchestrator expects of tasks that are processes, on two whole agents. In order. */
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readOrEmpty } from '../../node/base/attempt.ts'
import { readProcess, isRunning as runs } from '../../node/tasks/runtime/process-identity.ts'
import { LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { untilAnswer } from '../../scripts/cluster/wait.ts'
import {
  type Allocation,
  allocationsOf,
  logsOf,
  submit,
} from '../../scripts/testbed/client/allocations.ts'
import { agree, isRunning, type JobShape, runningOf } from '../../scripts/testbed/client/shapes.ts'
import { limitsHere, noLimits } from '../node/tasks/runtime/fixture.ts'
import { skipIf } from '../skip.ts'

const e2e = suite('e2e/processes')
let cluster: LocalCluster
/** Of a machine that is busy with other things; nothing here is about how fast it is. */
const boundMs = 60_000
const agent = (i: number) => cluster.agents[i]!

e2e.before(async () => {
  cluster = await LocalCluster.start({ agents: 2, cpu: 2000, memory: 2048 })
  await until(() => agree(cluster.agents), 'each knows what the other has', boundMs)
})

e2e.after(async () => {
  await cluster?.stop()
})

function task(script: string, more: object = {}) {
  return { name: 'main', process: { command: ['sh', '-c', script] }, stopGrace: '1s', ...more }
}

async function jobState(id: string): Promise<string> {
  return (await agent(1).get<JobShape>(`/v1/jobs/${id}`)).state
}

async function failedOf(id: string): Promise<Allocation | undefined> {
  return (await allocationsOf(agent(1), id)).find(({ state }) => state === 'failed')
}

e2e('checks of every type turn it healthy, and one that fails starts it again', async () => {
  const script = 'touch ready; exec python3 -m http.server "$PORT_HTTP" --bind 127.0.0.1'
  const every = { interval: '200ms', failures: 2 }
  const checks = [
    { type: 'http', port: 'http', ...every },
    { type: 'tcp', port: 'http', ...every },
    { type: 'command', command: ['test', '-e', 'ready'], ...every },
  ]
  const restart = { delay: '200ms' }
  await submit(agent(0), {
    id: 'checked',
    tasks: [task(script, { ports: [{ name: 'http' }], checks })],
    restart,
  })
  const healthy = async () =>
    (await allocationsOf(agent(1), 'checked')).find((each) => each.healthy)
  await until(async () => (await healthy()) !== undefined, 'it is healthy', boundMs)
  const { id, node, ports } = (await healthy())!
  const { status } = await fetch(`http://127.0.0.1:${ports.http}/ready`)
  assert.is(status, 200)
  const host = cluster.agents.find(({ name }) => name === node)!
  rmSync(`${host.data}/allocations/${id}/main/work/ready`)
  await until(
    async () => (await healthy())?.tasks[0]?.restarts === 1,
    'it was started again, and is healthy',
    boundMs,
  )
  const series = `starling_task_restarts_total{job_name="checked",slot="0",task="main",node="${node}"} 1`
  const isCounted = async () =>
    (await (await host.request('GET', '/metrics')).text()).split('\n').includes(series)
  await until(isCounted, 'the metrics tell of it', boundMs)
  await agent(0).request('DELETE', '/v1/jobs/checked')
})

e2e('a task is told of itself, runs in a folder of its own, and gets its time to end', async () => {
  const told =
    'echo "$STARLING_JOB $STARLING_SLOT $STARLING_TASK $STARLING_NODE $PORT_HTTP_ADMIN $PWD"'
  const rude = `${told}; trap "" TERM; while :; do sleep 0.1; done`
  const ports = [{ name: 'http-admin' }]
  await submit(agent(0), { id: 'told', tasks: [task(rude, { ports })] })
  await until(() => isRunning(agent(0), 'told', 1), 'it runs', boundMs)
  const [allocation] = (await allocationsOf(agent(0), 'told')) as [Allocation]
  const { id, node, ports: given } = allocation
  const { data } = cluster.agents.find(({ name }) => name === node)!
  const folder = `${data}/allocations/${id}/main/work`
  const said = `told 0 main ${node} ${given['http-admin']} ${folder}\n`
  await until(async () => (await logsOf(agent(1), allocation)) === said, 'what it says', boundMs)
  const { pid } = allocation.tasks[0]!
  const deletedAt = performance.now()
  await agent(1).request('DELETE', '/v1/jobs/told')
  await until(() => !existsSync(`/proc/${pid}`), 'it is killed', boundMs)
  assert.ok(performance.now() - deletedAt > 900, 'not before its grace is over')
})

const hasLimits = (await limitsHere()) !== 'none'
const endings: [id: string, script: string, exitCode: number, reason: string][] = [
  ['code', 'exit 7', 7, 'exited with 7'],
  ['signal', 'kill -SEGV $$', 139, 'killed by SIGSEGV'],
  ['memory', 'tail /dev/zero', 137, 'killed by SIGKILL: out of memory (16 MiB)'],
]
for (const [id, script, exitCode, reason] of endings) {
  const test = skipIf(id === 'memory' && !hasLimits && noLimits, e2e)
  test(`how a task ended is seen: ${reason}`, async () => {
    const restart = { attempts: 0, delay: '60s' }
    await submit(agent(0), { id, restart, tasks: [task(script, { resources: { memory: 16 } })] })
    await until(async () => (await failedOf(id)) !== undefined, `${id} fails`, boundMs)
    const [ended] = (await failedOf(id))!.tasks
    assert.equal([ended!.exitCode, ended!.reason], [exitCode, reason])
    await agent(0).request('DELETE', `/v1/jobs/${id}`)
  })
}

e2e(
  'a batch is done once with 0, tries again as often as it may, and then has failed',
  async () => {
    const restart = { attempts: 2, delay: '100ms', delayMax: '60s' }
    await submit(agent(0), { id: 'done', type: 'batch', count: 3, restart, tasks: [task('true')] })
    const third = 'echo try >>tries; [ "$(wc -l <tries)" = 3 ]'
    await submit(agent(1), { id: 'third', type: 'batch', restart, tasks: [task(third)] })
    await submit(agent(1), { id: 'never', type: 'batch', restart, tasks: [task('exit 5')] })
    for (const id of ['done', 'third'])
      await until(async () => (await jobState(id)) === 'complete', `${id} is complete`, boundMs)
    const of = async (id: string) =>
      (await allocationsOf(agent(1), id)).map(({ state, tasks }) => [state, tasks[0]!.restarts])
    assert.equal(await of('done'), Array(3).fill(['complete', 0]))
    assert.equal(await of('third'), [['complete', 2]])
    await until(async () => (await failedOf('never')) !== undefined, 'it has failed', boundMs)
    assert.is((await failedOf('never'))!.reason, 'main: exited with 5')
    assert.is.not(await jobState('never'), 'complete')
    for (const id of ['done', 'third', 'never']) await agent(0).request('DELETE', `/v1/jobs/${id}`)
  },
)

e2e(
  'tasks run before and after the main one, and a volume is prepared once and moves with its slot',
  async () => {
    const noted = (name: string, more = '') => ({
      ...task(`echo ${name} >>"$VOLUME_DATA/order"${more}`),
      name,
    })
    const tasks = [
      { ...noted('clean'), role: 'last' },
      { ...noted('format'), role: 'prepare' },
      { ...noted('migrate'), role: 'init' },
      noted('main', '; cat "$VOLUME_DATA/order"; exec sleep 3600'),
    ]
    await submit(agent(0), { id: 'staged', volumes: [{ name: 'data', size: 1 }], tasks })
    await until(() => isRunning(agent(1), 'staged', 1), 'it runs', boundMs)
    const [first] = await runningOf(agent(1), 'staged')
    await agent(1).request('POST', `/v1/allocations/${first!.id}/stop`)
    const successor = async () =>
      (await runningOf(agent(1), 'staged')).find(({ id }) => id !== first!.id)
    await until(async () => (await successor()) !== undefined, 'another instance runs', boundMs)
    const logs = async () => (await agent(1).request('GET', '/v1/jobs/staged/logs')).text()
    const tells = async (steps: string) => {
      const expected = steps.replaceAll(/(\w+) ?/g, 'main| $1\n')
      await until(async () => (await logs()) === expected, `it tells of ${steps}`, boundMs)
    }
    await tells('format migrate main clean migrate main')
    const path = '/v1/volumes?job=staged'
    const { items } = await (await agent(0).request('GET', path)).json()
    const to = items[0].node === 'n1' ? 'n2' : 'n1'
    await agent(0).request('POST', `/v1/volumes/${items[0].id}/move`, { to })
    await tells('format migrate main clean migrate main clean migrate main')
    await until(() => isRunning(agent(1), 'staged', 1), 'it runs again', boundMs)
    assert.equal(
      (await runningOf(agent(1), 'staged')).map(({ node }) => node),
      [to],
    )
    await agent(0).request('DELETE', '/v1/jobs/staged')
  },
)

e2e(
  'a group runs together, on every node where its job is a system job, also later ones',
  async () => {
    const sidecar = { ...task('echo "beside $PORT_HTTP"; exec sleep 3600'), name: 'sidecar' }
    const main = task('echo "main $PORT_HTTP"; exec sleep 3600', { ports: [{ name: 'http' }] })
    await submit(agent(0), { id: 'everywhere', type: 'system', tasks: [main, sidecar] })
    const nodesOf = async () =>
      (await runningOf(agent(0), 'everywhere')).map(({ node }) => node).sort()
    await until(async () => (await nodesOf()).join() === 'n1,n2', 'one on each', boundMs)
    await cluster.add()
    await until(
      async () => (await nodesOf()).join() === 'n1,n2,n3',
      'one on the new one too',
      boundMs,
    )
    for (const allocation of await allocationsOf(agent(0), 'everywhere')) {
      const { http } = allocation.ports
      await until(
        async () => (await logsOf(agent(1), allocation, 'sidecar')) === `beside ${http}\n`,
        'both know the port',
        boundMs,
      )
      await untilAnswer(
        () => logsOf(agent(1), allocation),
        (log) => log === `main ${http}\n`,
        'the main task has the port',
        boundMs,
      )
    }
    await agent(2).request('DELETE', '/v1/jobs/everywhere')
    const isOfIt = (id: string) => id.startsWith('everywhere.')
    await until(async () => (await nodesOf()).length === 0, 'all have ended', boundMs)
    for (const each of cluster.agents)
      await until(() => !each.taskAllocations().some(isOfIt), 'no process is left', boundMs)
  },
)

e2e('an afterStart command runs again after an agent restart, and its result counts', async () => {
  const pathOf = (name) => join(cluster.directory, name)
  const hookPids = () => readOrEmpty(pathOf('hooks')).split('\n').filter(Boolean).map(Number)
  const hook = `echo $$ >> ${pathOf('hooks')}; until [ -e ${pathOf('warm')} ]; do sleep 0.1; done`
  await submit(agent(0), {
    id: 'warming',
    constraints: [{ attribute: 'node.name', operator: '=', value: 'n1' }],
    tasks: [
      task(`echo $$ >> ${pathOf('tasks')}; exec sleep 3600`, { afterStart: ['sh', '-c', hook] }),
    ],
  })
  await until(() => hookPids().length === 1, 'the command runs', boundMs)
  const first = readProcess(hookPids()[0])
  // Alone, so that no other node replaces the instance.
  await agent(1).kill()
  await agent(0).kill()
  agent(0).start()
  await until(() => hookPids().length === 2, 'the command runs again', boundMs)
  assert.not(runs(first))
  const isHealthy = async () => (await allocationsOf(agent(0), 'warming'))[0].healthy
  assert.not(await isHealthy())
  writeFileSync(pathOf('warm'), '')
  await until(isHealthy, 'it is healthy', boundMs)
  assert.match(readOrEmpty(pathOf('tasks')), /^\d+\n$/)
})

e2e('an afterStart command that fails during a stop leaves the task its grace', async () => {
  const [up, stopping, flushed] = ['up', 'stopping', 'flushed'].map((name) =>
    join(cluster.directory, name),
  )
  // The shutdown takes longer than the 2 s that a task gets at least.
  const shutdown = `trap "" TERM; touch ${stopping}; sleep 4; touch ${flushed}; exit 0`
  const script = `trap '${shutdown}' TERM; touch ${up}; while :; do sleep 0.1; done`
  const afterStart = ['sh', '-c', `until [ -e ${stopping} ]; do sleep 0.1; done; exit 1`]
  await submit(agent(0), {
    id: 'flushing',
    constraints: [{ attribute: 'node.name', operator: '=', value: 'n1' }],
    tasks: [task(script, { afterStart, stopGrace: '1m' })],
  })
  await until(() => existsSync(up!), 'it runs', boundMs)
  await agent(0).request('DELETE', '/v1/jobs/flushing')
  const hasEnded = async () => (await allocationsOf(agent(0), 'flushing'))[0].state === 'complete'
  await until(hasEnded, 'it has ended', boundMs)
  assert.ok(existsSync(flushed!))
})

e2e(
  'an afterStart command that fails during beforeStop does not signal the task early',
  async () => {
    const [up, draining, events] = ['waiting', 'draining', 'drain-events'].map((name) =>
      join(cluster.directory, name),
    )
    const script = `trap 'echo signal >> ${events}; exit 0' TERM; touch ${up}; while :; do sleep 0.1; done`
    const afterStart = ['sh', '-c', `until [ -e ${draining} ]; do sleep 0.1; done; exit 1`]
    const beforeStop = ['sh', '-c', `touch ${draining}; sleep 2; echo drained >> ${events}`]
    await submit(agent(0), {
      id: 'draining',
      constraints: [{ attribute: 'node.name', operator: '=', value: 'n1' }],
      tasks: [task(script, { afterStart, beforeStop, stopGrace: '1m' })],
    })
    await until(() => existsSync(up!), 'it runs', boundMs)
    await agent(0).request('DELETE', '/v1/jobs/draining')
    const hasEnded = async () => (await allocationsOf(agent(0), 'draining'))[0].state === 'complete'
    await until(hasEnded, 'it has ended', boundMs)
    assert.is(readOrEmpty(events!), 'drained\nsignal\n')
  },
)

e2e.run()
