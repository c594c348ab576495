/** The capacity planner, on cases whose answer can be worked out by hand. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { check } from '../../protocol/base/schema.ts'
import { sizingSchema } from '../../protocol/contract/sizing.ts'
import { summarise } from '../../sim/report/summary.ts'
import { reportTable } from '../../sim/report/table.ts'
import { readScenario } from '../../sim/scenario/library.ts'
import { Run } from '../../sim/scenario/run.ts'
import { scenarioSchema } from '../../sim/scenario/shape.ts'
import { findSize } from '../../sim/sizing/search.ts'
import { sizingTable } from '../../sim/sizing/table.ts'
import { runTrial } from '../../sim/sizing/trial.ts'

const test = suite('sim/sizing')
const machine = { capacity: { cpu: 4000, memory: 8192 }, labels: {} }

function job(id, count, cpu, fields = {}) {
  const task = { name: 'main', process: { command: ['x'] }, resources: { cpu, memory: 100 } }
  return { id, count, tasks: [{ ...task, env: { KEY: { secret: 'unset' } } }], ...fields }
}

function valid(schema, value) {
  const checked = check(schema, value)
  assert.ok(checked.ok, JSON.stringify(checked.issues))
  return checked.value
}

function questionOf(jobs, fields = {}) {
  const usual = { jobs, machine, survive: 'node', zones: 1, racks: 1, seeds: 2 }
  return valid(sizingSchema, { ...usual, ...fields })
}

async function size(jobs, fields = {}) {
  const question = questionOf(jobs, fields)
  const sizing = await findSize(question, async (all) =>
    all.map((each) => runTrial(question, each)),
  )
  const at = (nodes) => sizing.sizes.find((each) => each.nodes === nodes)
  return { ...sizing, at, text: sizingTable(question, sizing) }
}

test('fragmentation and system jobs need more nodes than the sum says', async () => {
  assert.is((await size([job('web', 4, 2000)])).nodes, 3)
  const { nodes, at, text } = await size([
    job('web', 4, 2000),
    job('logs', 1, 100, { type: 'system' }),
  ])
  assert.is(nodes, 5)
  assert.ok(at(4).load < 1 && at(5).recoveryMs > 1000, text)
  assert.match(text, /^4 .* shortage: 1 instance \(2,000 millicores, 100 MiB\)$/m, text)
})

test('a zone takes a third of the nodes with it', async () => {
  assert.is((await size([job('web', 4, 3000)], { survive: 'zone', zones: 3 })).nodes, 6)
})

test('constraints, the quorum of a singleton and the maximum of autoscaling count', async () => {
  const constraints = [{ attribute: 'node.name', operator: 'unique' }]
  assert.is((await size([job('web', 5, 100, { constraints })])).nodes, 6)
  assert.is((await size([job('leader', 1, 100, { singleton: true })])).nodes, 3)
  const autoscale = { min: 1, max: 3, cpu: 50 }
  assert.is((await size([job('web', 1, 3000, { autoscale })])).nodes, 4)
})

test('a volume fails over after lostAfter, or is named as one that does not', async () => {
  const db = (onLost) =>
    job('db', 1, 100, { lostAfter: '1m', volumes: [{ name: 'data', size: 1, onLost }] })
  const moving = await size([db('copy')])
  assert.ok(moving.at(moving.nodes).recoveryMs > 60_000, moving.text)
  const waiting = await size([db('wait')])
  assert.equal([moving.tiedJobs, waiting.tiedJobs], [[], ['db']])
  assert.match(waiting.text, /^2 nodes have room for db, but no job can fail over/)
})

test('it names the system job beside which an instance never fits', async () => {
  const jobs = [job('web', 1, 2000), job('logs', 1, 3000, { type: 'system' })]
  const { nodes, text } = await size(jobs, { seeds: 1 })
  assert.is(nodes, null)
  assert.match(text, /more nodes do not help.*\n.*each node: logs/)
})

const pinnedTo = (value) => ({ constraints: [{ attribute: 'node.name', operator: '=', value }] })

test('a pinned job gets its node, whatever that is called', async () => {
  const jobs = [
    job('web', 2, 2000),
    job('db', 1, 3000, pinnedTo('db1')),
    job('queue', 1, 3000, pinnedTo('n1')),
  ]
  assert.is((await size(jobs)).nodes, 4)
})

test('the loss of a busy node whose work stays there is not the worst', async () => {
  assert.is((await size([job('db', 1, 3500, pinnedTo('n1')), job('web', 1, 1000)])).nodes, 3)
})

test('the search ends if no size helps', async () => {
  const { nodes, sizes, text } = await size([job('large', 1, 5000)])
  assert.equal([nodes, sizes.at(-1).nodes < 20], [null, true])
  assert.match(text, /large: cpu: needs 5000/, text)
})

test('a stack beyond the limit is refused without a simulation', async () => {
  const constraints = [{ attribute: 'node.name', operator: 'unique' }]
  const cases: [jobs: object[], minNodes: string, fields?: object][] = [
    [[job('a', 900, 4000), job('b', 800, 1000)], '1,101'],
    [[job('a', 600, 2100), job('b', 600, 2200)], '1,201'],
    [[job('a', 1000, 2000), job('logs', 1, 100, { type: 'system' })], '1,001'],
    [[job('a', 1000, 100, { constraints })], '1,001'],
    [[job('a', 701, 4000)], '1,052', { survive: 'zone', zones: 3 }],
  ]
  for (const [jobs, minNodes, fields] of cases) {
    const question = questionOf(jobs, fields)
    const sizing = await findSize(question, () => Promise.reject(new Error('it simulates')))
    assert.is(sizing.nodes, null)
    assert.match(sizingTable(question, sizing), `at least ${minNodes} nodes`)
  }
})

function afterRackLoss(count, fault) {
  const scenario = valid(scenarioSchema, {
    name: 'rack',
    about: 'A rack fails.',
    start: 'warm',
    members: {
      count,
      classes: [{ name: 'a', ...machine.capacity }],
      regions: [{ name: 'a', racks: 3 }],
    },
    workload: [{ load: 'jobs', jobs: 5, count: 4, cpu: 1000, memory: 100 }],
    faults: [{ fault, at: '15s', target: { racks: 1 } }],
    durations: { safety: '40s', liveness: '30s' },
  })
  return reportOf(scenario)
}

function reportOf(scenario) {
  const run = new Run({ ...scenario, seed: 1 })
  for (const _ of run.steps());
  return summarise(run, { command: '', wallMs: 1, credit: null })
}

test('a scenario tells what ran before the repair', () => {
  const [small, large] = [6, 9].map((count) => afterRackLoss(count, 'power-off').measured)
  assert.equal([small['running.beforeRepair'], small['utilisation.cpu']], [800_000, 1_000_000])
  assert.is(large['running.beforeRepair'], 1_000_000)
  assert.ok(small.recovery > 25_000_000 && large.recovery < 25_000_000)
})

test('a shortage is no broken guarantee', () => {
  const report = afterRackLoss(6, 'destroy')
  const text = reportTable(report)
  assert.match(text, /SHORTAGE.*4 instances \(4,000 millicores, 400 MiB\)/s, text)
  assert.not.match(text, 'BROKEN')
  assert.equal([report.verdict, report.measured.recovery], ['failed', null])
})

test('the built-in rack loss moves work on small clusters too', () => {
  for (const count of [6, 30]) {
    const scenario = readScenario('rack-loss', (read) => ({
      ...read,
      members: { ...read.members, count },
    }))
    const report = reportOf(scenario)
    assert.is(report.verdict, 'passed', reportTable(report))
    assert.ok(report.measured.moves > 0)
  }
})

test.run()
