/** What a run will take is estimated from its scenario, and is said if it is much. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { estimateLine } from '../../../sim/cli/progress.ts'
import { Topology } from '../../../sim/network/topology.ts'
import { type Estimate, estimate } from '../../../sim/scenario/estimate.ts'
import { libraryNames, readScenario } from '../../../sim/scenario/library.ts'

const estimates = suite('sim/scenario/estimate')

function estimateOf(name: string, count: number, fields = {}): Estimate {
  const scenario = readScenario(name, (read) => ({ ...read, members: { ...read.members, count } }))
  return estimate({ ...scenario, ...fields }, new Topology(scenario.members))
}

estimates('each scenario takes more with more members', () => {
  for (const name of libraryNames()) {
    const [small, large] = [estimateOf(name, 1000), estimateOf(name, 10_000)]
    assert.ok(small.cpuMs > 0 && large.cpuMs > small.cpuMs, name)
    assert.ok(large.memoryMiB > small.memoryMiB, name)
  }
})

estimates(
  'a load that fills the cluster costs by the square of the members, unless it is sharded',
  () => {
    const growth = (name: string, fields = {}) =>
      estimateOf(name, 10_000, fields).cpuMs / estimateOf(name, 1000, fields).cpuMs
    assert.is(Math.ceil(growth('rack-loss')), 10)
    assert.ok(growth('many-instances', { shardHolders: undefined }) > 90)
    assert.ok(growth('many-instances') < 12, `${growth('many-instances')}`)
  },
)

estimates('instances that come at once cost less than those that come one by one', () => {
  const [load] = readScenario('rack-loss').workload
  const cpuMs = (within: string): number =>
    estimateOf('rack-loss', 1000, { faults: [], workload: [{ ...load, within }] }).cpuMs
  assert.ok(cpuMs('40s') > 2 * cpuMs('1s'))
})

estimates('only a long run is announced', () => {
  assert.is(estimateLine(estimateOf('rack-loss', 200)), '')
  assert.match(
    estimateLine({ cpuMs: 600_000, memoryMiB: 3072 }),
    /about 10 min of CPU and 3\.0 GiB/,
  )
})

estimates.run()
