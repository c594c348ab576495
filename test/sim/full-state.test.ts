/** A node whose share of the state fills up drops old versions, and keeps a reserve. The checker sees it if not. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { drawMixedScenario } from '../../sim/fuzz/mixed.ts'
import { parseScenario } from '../../sim/scenario/file.ts'
import { Run } from '../../sim/scenario/run.ts'

const test = suite('sim/full-state')

const text = `
name: full-state
about: One node's share of the state fills up.
members: { count: 3 }
start: warm
workload: [{ load: fill-state, at: 1s }]
durations: { safety: 40s }
`

function newRun(): Run {
  return new Run({ ...parseScenario(text, 'full-state.yaml'), seed: 1 })
}

test('more than a share is rewritten, and the commands of the reserve are accepted when it is full', () => {
  const run = newRun()
  for (const _ of run.steps());
  assert.equal(run.violations, [])
  const { rewrite, fill, reserve } = run.workload.room.accepted
  assert.equal({ rewrite, reserve }, { rewrite: 161, reserve: 6 })
  assert.ok(fill > 0)
})

test('the checker fails if nothing is trimmed, as beside an agent of an earlier release', () => {
  const run = newRun()
  const { trims: _, ...node } = run.simulator.machines[0]!.node
  run.simulator.addMachine({ id: 'older', node: { ...node, name: 'older' }, starts: 0 })
  for (const _ of run.steps());
  assert.match(run.violations[0], /^room: n0 refused set-variables .* old versions/)
})

test('a Mesos framework hears of the end of its tasks on a full node', () => {
  const scenario = drawMixedScenario(175)
  const loads = scenario.workload.map(({ load }) => load)
  assert.ok(loads.includes('framework') && loads.includes('fill-state'))
  const run = new Run(scenario)
  for (const _ of run.steps());
  assert.equal(run.violations, [])
})

test.run()
