/** The checkers of S3, S4, S9 and quota limits raise no false alarm, and do raise a true one. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { summarise } from '../../../sim/report/summary.ts'
import { parseScenario } from '../../../sim/scenario/file.ts'
import { Run } from '../../../sim/scenario/run.ts'

const checkers = suite('sim/checker')

/** `meddle` is called after each step. */
function run(text, meddle = () => {}) {
  const head =
    'name: x\nabout: X.\nstart: warm\nmembers: { count: 3 }\npromises: [S4, S9, quotas]\n'
  const played = new Run({ ...parseScenario(head + text, 'x.yaml'), seed: 1 })
  for (const _ of played.steps()) meddle(played)
  return played
}

const atLimit = `
quotas: { lab: { limit: { cpu: 100 } } }
workload: [{ load: jobs, at: 5s, folder: lab, jobs: 1, count: 2, cpu: 100 }]
durations: { safety: 10s, liveness: 5s }`

checkers('a slot that waits at its limit breaks nothing', () => {
  const { violations, quotas, convergedUs } = run(atLimit)
  assert.equal([violations, quotas.checked, convergedUs], [[], 1, 0])
})

checkers('an instance beyond the limit is found', () => {
  let isDone = false
  const { violations } = run(atLimit, ({ simulator }) => {
    const machine = simulator.machines.find(({ runtime }) => runtime.running().length > 0)
    if (machine === undefined || isDone) return
    isDone = true
    const [{ allocation, job }] = machine.runtime.running()
    const [task] = machine.core.view().job(job).spec.tasks
    const second = { allocation, job, slot: 1, ports: {}, task: { ...task, name: 'second' } }
    machine.runtime.restore(second, { pid: 1, containerId: null, ranUs: 0 })
  })
  assert.match(violations[0], /^quotas: .* takes lab to 200 of 100 cpu/)
})

checkers('a slot that has room and does not run is found, also beside a quota', () => {
  const { violations } = run(`
mayBeFull: true
quotas: { lab: { limit: { cpu: 1000 } } }
workload:
  - { load: jobs, folder: lab, jobs: 1, count: 1, cpu: 100, constraints: [{ attribute: label.rack, value: none }] }
  - { load: jobs, jobs: 1, type: batch, count: 50, cpu: 1000, runs: 100ms }
durations: { safety: 2s, liveness: 2s }`)
  assert.equal(violations, ['S4: lab/job-0 runs 0 tasks in 0 of 1 slots'])
})

const rollOut = `
workload:
  - { load: jobs, jobs: 1, count: 4, fields: { update: { order: stop-first, parallel: 2 } } }
faults: [{ fault: drain, at: 20s, target: { count: 1 }, for: 30s }]
durations: { safety: 60s }`

checkers('a drain within minHealthy is checked, and breaks nothing', () => {
  const { violations, minHealthy } = run(rollOut)
  assert.equal(violations, [])
  assert.ok(minHealthy.checked > 0)
})

checkers('one stop too many is found', () => {
  const { violations } = run(rollOut, ({ simulator }) => {
    if (simulator.nowUs !== 15_000_000) return
    for (const { runtime } of simulator.machines)
      for (const { allocation, task } of runtime.running())
        runtime.stop({ type: 'stop-task', id: 0, allocation, task, delayMs: 0, graceMs: 0 })
  })
  assert.match(violations[0], /^S9: job-0 has 3 of 4 instances stopped, and needs 2 healthy/)
})

checkers('a promise that the scenario does not list is reported under its own name', () => {
  const played = run('durations: { safety: 1s }')
  played.violations.push('S5: instance 0 of job-0 runs on n1 and n0')
  const broken = summarise(played, { command: '', wallMs: 0 }).promises.filter(
    ({ state }) => state === 'broken',
  )
  assert.equal(
    broken.map(({ name }) => name),
    ['S5'],
  )
})

checkers.run()
