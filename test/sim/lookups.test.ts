/** Generated jobs with services, and clients that look them up. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { measure } from '../../sim/report/summary.ts'
import { parseScenario } from '../../sim/scenario/file.ts'
import { Run } from '../../sim/scenario/run.ts'

const lookups = suite('sim/lookups')

function played(services: string, faults = ''): Run {
  const file = `
name: lookups
about: Clients look up services.
members: { count: 6 }
start: warm
workload:
  - { load: jobs, jobs: 3, count: 4, folder: shop, services: ${services} }
  - { load: lookups, at: 4s, mean: 20ms }
faults: [${faults}]
durations: { safety: 15s }`
  const run = new Run({ ...parseScenario(file, 'lookups.yaml'), seed: 1 })
  for (const _ of run.steps());
  return run
}

lookups('in a healthy cluster, all lead to running instances', () => {
  const run = played('100%')
  const measured = measure(run)
  assert.ok(measured.lookups! > 400)
  assert.is(measured['lookups.failed'], 0)
  assert.ok(run.simulator.dht.counts.found >= measured.lookups!)
})

lookups('some fail until a loss is noticed', () => {
  const measured = measure(played('100%', '{ fault: power-off, at: 6s, target: { count: 2 } }'))
  const failed = measured['lookups.failed']!
  assert.ok(failed > 0 && failed < measured.lookups! / 5, `${failed} failed`)
})

lookups('without a service, the load is reported as idle', () => {
  assert.match(played('0%').outcome().idle.join(), 'there was no service')
})

lookups.run()
