/** The counters of tasks: they stay and only grow, whatever comes and goes on the node. */
import { readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { TaskTotals } from '../../../../node/features/metrics/task-totals.ts'
import { root } from '../../../../scripts/cluster/checkout.ts'
import { Agents } from '../../../../scripts/testbed/worlds/agents.ts'
import { MeasuredAgents, type Sample } from './agents.ts'

const tasks = suite('metrics of tasks')

const main = (command: string[]) => [{ name: 'main', process: { command } }]
const failing = main(['crash', '500', '1'])

const all = (samples: readonly Sample[], name: string) =>
  samples.filter((each) => each.name === `starling_task_${name}`)

const sum = (samples: readonly Sample[], name: string) =>
  all(samples, name).reduce((total, { value }) => total + value, 0)

interface Growth {
  readonly labels: Sample['labels']
  last: number
  /** Since its first value, which is how Prometheus counts. */
  amount: number
}

/** Asks again and again, and finds that each series of restarts stays and never falls. */
async function follow(world: MeasuredAgents, everyMs: number, times: number): Promise<Growth[]> {
  const known = new Map<string, Growth>()
  for (let i = 0; i < times; i++) {
    world.agents.advance(everyMs)
    const told = all(await world.samples(), 'restarts_total')
    for (const { labels, value } of told) {
      const series = JSON.stringify(labels)
      const growth = known.get(series) ?? { labels, last: value, amount: 0 }
      assert.ok(value >= growth.last, `${series} has fallen to ${value}`)
      growth.amount += value - growth.last
      growth.last = value
      known.set(series, growth)
    }
    assert.is(told.length, known.size, 'a series has gone')
  }
  return [...known.values()]
}

tasks('the restarts of a task are told while it waits for the next one', async () => {
  const world = new MeasuredAgents()
  const restart = { attempts: 1000, delay: '15s', delayMax: '15s' }
  world.agents.submit('a', { id: 'bad', count: 1, restart, tasks: failing })
  const series = await follow(world, 1000, 100)
  assert.is(series.length, 1)
  const [{ labels, amount }] = series as [Growth]
  const [{ member, body }] = world.agents.core('a').view().allocations() as [never]
  assert.equal(labels, { job_name: 'bad', slot: '0', task: 'main', node: member })
  assert.is(amount, (body as { tasks: { restarts: number }[] }).tasks[0]!.restarts)
})

/** The greatest value that the query of the alert can have, and its limit. */
function alertOn(series: readonly Growth[]) {
  const rules = readFileSync(
    `${root}/node/features/packages/catalog/prometheus/alerts.yaml`,
    'utf8',
  )
  const [, rule = ''] = /StarlingTaskRestartsOften([\s\S]*?)labels:/.exec(rules) ?? []
  const sums = [...rule.matchAll(/sum by \(([^)]*)\) \(increase\(starling_task_restarts_total/g)]
  const values = sums.flatMap(([, labels]) => {
    const groups = Map.groupBy(series, (each) =>
      labels!
        .split(', ')
        .map((label) => each.labels[label])
        .join(),
    )
    return [...groups.values()].map((group) => group.reduce((all, { amount }) => all + amount, 0))
  })
  return { value: Math.max(...values), limit: Number(/> (\d+)/.exec(rule)?.[1]) }
}

tasks('the alert sees a crash loop that goes from node to node', async () => {
  for (const attempts of [3, 0]) {
    const world = new MeasuredAgents()
    world.agents.submit('a', { id: 'bad', count: 1, restart: { attempts }, tasks: failing })
    const { value, limit } = alertOn(await follow(world, 15_000, 60))
    assert.ok(value > limit, `${value} restarts with ${attempts} attempts`)
  }
})

function dispatch(world: MeasuredAgents, job: string, token: number): void {
  const given = { token: String(token), given: {}, copies: null }
  world.agents.ask('b', { type: 'dispatch-job', job, ...given })
}

tasks('fifty short runs have one series on each node, and all their restarts count', async () => {
  const world = new MeasuredAgents()
  const restart = { attempts: 1, delay: '1s' }
  const job = { id: 'backup', type: 'batch', parameters: {}, restart, tasks: failing }
  world.agents.submit('a', job)
  world.agents.advance(1000)
  for (let run = 0; run < 50; run++) {
    dispatch(world, 'backup', run)
    world.agents.advance(500)
  }
  assert.is(sum(await world.samples(), 'restarts_total'), 0, 'a series begins with 0')
  world.agents.advance(20_000)
  const samples = await world.samples()
  assert.is(sum(samples, 'restarts_total'), 50)
  const nodes = all(samples, 'restarts_total').map(({ labels }) => labels.node)
  assert.is(new Set(nodes).size, nodes.length)
  assert.is(sum(samples, 'memory_bytes'), 0)
})

tasks('what several runs use at the same time is added up', async () => {
  const world = new MeasuredAgents()
  world.agents.submit('a', { id: 'sum', type: 'batch', parameters: {}, tasks: main(['serve']) })
  world.agents.advance(1000)
  for (let run = 0; run < 9; run++) dispatch(world, 'sum', run)
  world.agents.advance(5000)
  // Each task says that it has used 1.5 s and 2 MiB.
  for (const cpuSeconds of [0, 9 * 1.5, 9 * 1.5]) {
    const samples = await world.samples()
    assert.is(sum(samples, 'cpu_seconds_total'), cpuSeconds)
    assert.is(sum(samples, 'memory_bytes'), 9 * 2 * 1024 * 1024)
    assert.ok(all(samples, 'memory_bytes').length <= 4)
  }
})

tasks(
  'a new version goes on with the counters of the old one, and a new agent begins anew',
  async () => {
    const world = new MeasuredAgents()
    const job = { id: 'web', count: 4, update: { minHealthyTime: '1s' } }
    world.agents.submit('a', { ...job, tasks: main(['serve']) })
    world.agents.advance(5000)
    await world.samples()
    assert.is(sum(await world.samples(), 'cpu_seconds_total'), 4 * 1.5)
    world.agents.submit('a', { ...job, tasks: main(['serve', 'better']) })
    world.agents.advance(60_000)
    await world.samples()
    assert.is(sum(await world.samples(), 'cpu_seconds_total'), 8 * 1.5)
    for (const member of world.agents.members()) world.agents.kill(member)
    world.start()
    world.agents.advance(5000)
    for (let i = 0; i < 2; i++) {
      const samples = await world.samples()
      assert.equal(
        [all(samples, 'cpu_seconds_total').length, sum(samples, 'cpu_seconds_total')],
        [4, 0],
      )
    }
  },
)

tasks('counters are forgotten an hour after their job, or when there are too many', () => {
  const agents = new Agents()
  agents.start('a')
  agents.advance(1000)
  const totals = new TaskTotals(3)
  const told = () => {
    totals.look(agents.core('a').view(), [])
    return totals.tell().map(({ job }) => job)
  }
  totals.begin(agents.core('a').view())
  const submit = (id: string) => {
    agents.submit('a', { id, count: 1, tasks: main(['serve']) })
    agents.advance(2000)
  }
  const remove = (id: string) => {
    agents.ask('a', { type: 'delete-job', job: id, ifMatch: null, copies: null })
    agents.advance(10_000)
  }
  for (const id of ['one', 'two', 'three']) submit(id)
  assert.equal(told().sort(), ['one', 'three', 'two'])
  remove('two')
  assert.is(told().length, 3)
  submit('four')
  assert.equal(told().sort(), ['four', 'one', 'three'], 'who has ended gives its place')
  remove('four')
  assert.is(told().length, 3)
  agents.advance(59 * 60_000)
  assert.is(told().length, 3)
  agents.advance(2 * 60_000)
  assert.equal(told().sort(), ['one', 'three'])
})

tasks.run()
