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

const cases = {
  'a partition that heals': `start: warm
workload: [{ load: jobs, jobs: 20, count: 3, cpu: 50, memory: 64 }]
faults: [{ fault: cut, at: 12s, target: { share: 50% }, for: 25s }]
durations: { safety: 45s }`,
  'a cold boot': 'durations: { bootSpread: 2s, safety: 5s }',
}

for (const [name, fields] of Object.entries(cases))
  timeLeft(`it is steady during ${name}`, () => {
    const text = `name: steady\nabout: A case.\nmembers: { count: 12 }\n${fields}`
    const run = new Run({ ...parseScenario(text, 'steady.yaml'), seed: 1 })
    const { work, starts } = run.simulator.metrics
    const elapsedMs = (): number =>
      (work.records.allocation ?? 0) / 20 +
      3 * (work.broadcasts.records ?? 0) +
      3 * starts.tasks +
      1.5 * run.simulator.memberChanges
    const totalsMs = Array.from(run.steps(), () => elapsedMs() + timeLeftMs(run, elapsedMs()))
    const shares = totalsMs.slice(4).map((ms) => ms / elapsedMs())
    const [min, max] = [Math.min(...shares), Math.max(...shares)]
    assert.ok(min > 0.7 && max < 1.4, `it expects ${min} to ${max} of the whole`)
  })

timeLeft.run()
