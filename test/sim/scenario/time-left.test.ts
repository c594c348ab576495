/** The time left follows the work that is left, also when that comes in bursts. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parseScenario } from '../../../sim/scenario/file.ts'
import { Run } from '../../../sim/scenario/run.ts'
import { timeLeftMs } from '../../../sim/scenario/time-left.ts'

const timeLeft = suite('sim/scenario/time-left')

const scenario = `
name: bursts
about: Instances start, become stable, and move to other nodes.
members: { count: 12 }
start: warm
workload:
  - { load: jobs, within: 3s, jobs: 30, count: 3, cpu: 50, memory: 64 }
faults:
  - { fault: drain, at: 15s, target: { count: 4 } }
durations: { safety: 30s }
`

timeLeft('it is about right on a machine whose time goes into starts and records', () => {
  const run = new Run({ ...parseScenario(scenario, 'bursts.yaml'), seed: 1 })
  const { work, starts } = run.simulator.metrics
  const elapsedMs = (): number => (work.records.allocation ?? 0) / 6 + 3 * starts.tasks
  const estimates = Array.from(run.steps(), () => ({
    atMs: elapsedMs(),
    leftMs: timeLeftMs(run, elapsedMs()),
  }))
  // At first the speed of the machine is unknown.
  for (const { atMs, leftMs } of estimates.filter((each) => each.atMs >= elapsedMs() / 3)) {
    const share = (atMs + leftMs) / elapsedMs()
    assert.ok(share > 0.7 && share < 1.4, `after ${atMs} ms it expects ${share} of the whole`)
  }
})

timeLeft.run()
