/** The measurements that are sampled during a run. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parseScenario } from '../../../sim/scenario/file.ts'
import { Run } from '../../../sim/scenario/run.ts'

const sample = suite('sim/metrics/sample')

function runningLeastPpm(faults: string): number | undefined {
  const scenario = `
    name: late-jobs
    about: More jobs come when the first one runs.
    members: { count: 3 }
    start: warm
    workload:
      - { load: jobs, jobs: 1, count: 3 }
      - { load: jobs, at: 2s, within: 500ms, jobs: 30, count: 1, cpu: 50, memory: 64 }
    faults: [${faults}]
    durations: { safety: 6s }
  `
  const run = new Run({ ...parseScenario(scenario, 'late-jobs.yaml'), seed: 1 })
  for (const { runtime } of run.simulator.machines) runtime.failedPpm = 0
  for (const _ of run.steps());
  return run.sampler.runningLeastPpm
}

sample('a lost node lowers running.least, and a job that is still being placed does not', () => {
  assert.is(runningLeastPpm(''), 1_000_000)
  assert.ok(runningLeastPpm('{ fault: power-off, at: 4s, target: { count: 1 } }')! < 1_000_000)
})

sample.run()
