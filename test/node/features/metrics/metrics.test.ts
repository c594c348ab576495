import { Registry } from 'prom-client'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { EventLoopLag } from '../../../../node/features/metrics/event-loop.ts'
import { until } from '../../../../scripts/cluster/cluster.ts'
import { MeasuredAgents, parse, type Sample } from './agents.ts'

const metrics = suite('metrics')

const main = (command: string[]) => [
  { name: 'main', process: { command }, resources: { cpu: 100, memory: 64 } },
]
const forever = main(['serve'])

/** The figures of a job in the whole cluster. Each may be there only once. */
function figuresOf(samples: readonly Sample[], job: string): { [name: string]: number } {
  const its = samples.filter(
    ({ name, labels }) => name.startsWith('starling_job_') && labels.job_name === job,
  )
  const figures = Object.fromEntries(
    its.map(({ name, value }) => [name.replace('starling_job_', ''), value]),
  )
  assert.is(its.length, Object.keys(figures).length, 'one agent tells of a job')
  return figures
}

metrics('one agent tells of each job, whichever steward it has', async () => {
  const world = new MeasuredAgents()
  const jobs = ['web', 'api', 'db', 'cache', 'mail']
  for (const id of jobs)
    world.agents.submit('a', { id, count: 3, tasks: forever, update: { minHealthy: 2 } })
  world.agents.advance(5000)
  const told = { wanted: 3, running: 3, healthy: 3, waiting: 0, restarts: 0, min_healthy: 2 }
  for (const id of jobs) assert.equal(figuresOf(await world.samples(), id), told)
  world.agents.powerOff('b')
  world.agents.advance(30_000)
  const samples = await world.samples(['a', 'c', 'd'])
  for (const id of jobs) assert.equal(figuresOf(samples, id), told)
  const down = samples.filter(({ name }) => name === 'starling_node_down')
  assert.equal(new Set(down.map(({ labels }) => labels.node)), new Set(['b']))
})

metrics('what cannot run and what is restarted is told', async () => {
  const world = new MeasuredAgents()
  const tasks = [{ ...forever[0], resources: { cpu: 3000, memory: 64 } }]
  world.agents.submit('a', { id: 'big', count: 6, tasks })
  const restart = { attempts: 9, delay: '1s' }
  world.agents.submit('a', { id: 'bad', count: 1, restart, tasks: main(['crash', '500', '1']) })
  world.agents.advance(6000)
  const samples = await world.samples()
  const { wanted, waiting, running, healthy } = figuresOf(samples, 'big')
  assert.equal([wanted, waiting, running, healthy], [6, 2, 4, 4])
  assert.ok(figuresOf(samples, 'bad').restarts! > 0)
})

metrics('the runs of a job count with it', async () => {
  const world = new MeasuredAgents()
  const tasks = main(['crash', '500', '0'])
  world.agents.submit('a', { id: 'backup', type: 'batch', parameters: {}, count: 2, tasks })
  world.agents.advance(1000)
  for (const token of ['1', '2', '3', '4'])
    world.agents.ask('b', { type: 'dispatch-job', job: 'backup', token, given: {}, copies: null })
  world.agents.advance(5000)
  const samples = await world.samples()
  const none = { running: 0, healthy: 0, waiting: 0, restarts: 0, failed: 0 }
  assert.equal(figuresOf(samples, 'backup'), { ...none, wanted: 8, complete: 8 })
  assert.is(
    samples.find(({ labels }) => labels.job_name?.includes('@')),
    undefined,
  )
})

metrics('of a schedule the last run counts, so a failure is told until the next one', async () => {
  const world = new MeasuredAgents()
  const job = { id: 'nightly', type: 'batch', schedule: { every: '10s' }, restart: { attempts: 0 } }
  world.agents.submit('a', { ...job, tasks: main(['crash', '500', '1']) })
  world.agents.advance(35_000)
  const { wanted, complete, failed } = figuresOf(await world.samples(), 'nightly')
  assert.equal([wanted, complete, failed], [1, 0, 1])
})

metrics('a schedule tells its next time, its last success, and since when one is due', async () => {
  const world = new MeasuredAgents()
  const job = { type: 'batch', schedule: { every: '10s' }, restart: { attempts: 0 } }
  world.agents.submit('a', { ...job, id: 'good', tasks: main(['crash', '500', '0']) })
  world.agents.submit('a', { ...job, id: 'bad', tasks: main(['crash', '500', '1']) })
  const followers = { ...job, schedule: { after: ['good'] } }
  world.agents.submit('a', { ...followers, id: 'next', tasks: main(['crash', '500', '0']) })
  world.agents.submit('a', { ...followers, id: 'broken', tasks: main(['crash', '500', '1']) })
  world.agents.submit('a', { id: 'web', count: 1, tasks: forever })
  world.agents.advance(45_000)
  const now = world.agents.core('a').view().time() / 1000
  const samples = await world.samples()
  const [good, bad] = [figuresOf(samples, 'good'), figuresOf(samples, 'bad')]
  const next = Math.ceil(now / 10) * 10
  assert.is(good.next_run_timestamp_seconds, next)
  assert.is(good.last_success_timestamp_seconds, next - 10)
  assert.is(good.overdue_seconds, 0)
  assert.is(bad.last_success_timestamp_seconds, undefined)
  assert.ok(bad.overdue_seconds! > 30 && bad.overdue_seconds! < 45, String(bad.overdue_seconds))
  assert.is(figuresOf(samples, 'next').overdue_seconds, 0)
  assert.ok(figuresOf(samples, 'broken').overdue_seconds! > 30)
  assert.is(figuresOf(samples, 'web').overdue_seconds, undefined)
  for (const paused of [true, false]) {
    const target = { job: 'bad', ifMatch: null, copies: null }
    world.agents.ask('a', { type: 'pause-job', ...target, paused })
    world.agents.advance(1000)
    assert.is(figuresOf(await world.samples(), 'bad').overdue_seconds, 0)
  }
})

metrics('the lag of the event loop does not contain the time between two looks', async () => {
  const registry = new Registry()
  const lag = new EventLoopLag(registry, 50)
  const isShort = async () => {
    lag.fill()
    const least = parse(await registry.metrics()).find(({ name }) => name.includes('_lag_min_'))
    return least!.value > 0 && least!.value < 0.05
  }
  await until(isShort, 'a lag is less than that time', 20_000)
})

metrics('each agent tells what its own tasks use, and what its node has', async () => {
  const world = new MeasuredAgents()
  world.agents.submit('a', { id: 'web', count: 4, tasks: forever })
  world.agents.advance(5000)
  await world.samples()
  const samples = await world.samples()
  const all = (name: string) => samples.filter((each) => each.name === `starling_${name}`)
  const cpu = all('task_cpu_seconds_total')
  assert.equal(cpu.map(({ labels }) => labels.slot).sort(), ['0', '1', '2', '3'])
  assert.equal(Object.keys(cpu[0]!.labels), ['job_name', 'slot', 'task', 'node'])
  assert.equal([cpu[0]!.value, all('task_memory_bytes')[0]!.value], [1.5, 2 * 1024 * 1024])
  assert.is(all('task_restarts_total').length, 4)
  const sum = (name: string) => all(name).reduce((total, { value }) => total + value, 0)
  assert.is(sum('node_capacity_cpu_cores'), 16)
  assert.is(sum('node_committed_memory_bytes'), 4 * 64 * 1024 * 1024)
  assert.is(sum('left_out'), 0)
})

metrics('the metrics say what the parts have counted, each time anew', async () => {
  const world = new MeasuredAgents()
  const agent = world.of('a')
  agent.count({ type: 'storage-recovered' })
  await agent.text()
  world.agents.submit('a', { id: 'web', count: 4, tasks: forever })
  world.agents.advance(5000)
  const lines = (await agent.text()).split('\n')
  for (const line of [
    'starling_members{state="alive"} 4',
    'starling_jobs 1',
    'starling_network_dropped_total{reason="queue-full"} 3',
    'starling_persist_seconds_total 0.5',
    'starling_storage_failed 0',
    'starling_links 2',
    'starling_notifications_total{type="storage-recovered"} 1',
  ])
    assert.ok(lines.includes(line), line)
  assert.ok(lines.some((line) => line.startsWith('process_resident_memory_bytes ')))
  const lags = parse(lines.join('\n')).filter(({ name }) =>
    name.startsWith('nodejs_eventloop_lag_m'),
  )
  assert.is(lags.length, 3)
  for (const { name, value } of lags) assert.ok(value < 60, `${name} ${value}`)
})

metrics.run()
