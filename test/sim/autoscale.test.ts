/** The scenarios of autoscaling meet what they expect. `starling sim --seeds` runs them with many seeds. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { summarise } from '../../sim/report/summary.ts'
import { readScenario } from '../../sim/scenario/library.ts'
import { Run } from '../../sim/scenario/run.ts'
import type { Scenario } from '../../sim/scenario/shape.ts'

const autoscale = suite('sim/autoscale')

function unmet(scenario: Scenario, count: number): string[] {
  const run = new Run({
    ...scenario,
    members: { ...scenario.members, count },
    seed: 1,
    encode: true,
  })
  for (const _ of run.steps());
  const { expectations } = summarise(run, { command: '', wallMs: 0, credit: null })
  return [...run.violations, ...expectations.flatMap(({ passed, text }) => (passed ? [] : text))]
}

autoscale('instances follow a spike of requests', () => {
  assert.equal(unmet(readScenario('load-spike'), 4), [])
})

autoscale('the same scenario fails where they may not follow', () => {
  const scenario = readScenario('load-spike')
  const slow = { min: 1, max: 20, requests: 120, upAfter: '30s' }
  const workload = scenario.workload.map((each) => ({ ...each, autoscale: slow }))
  assert.equal(unmet({ ...scenario, workload }, 2), [
    'scaling.follow <= 15s',
    'requests.failed = 0',
  ])
})

autoscale('machines come for what waits, and go when they are empty', () => {
  assert.equal(unmet(readScenario('more-machines'), 3), [])
})

autoscale.run()
