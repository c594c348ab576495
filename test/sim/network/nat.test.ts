/** Regions behind NAT reach each other only through a public machine whose agent runs. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { drawMixedScenario } from '../../../sim/fuzz/mixed.ts'
import type { Machine } from '../../../sim/machine/machine.ts'
import { Topology } from '../../../sim/network/topology.ts'
import { parseScenario } from '../../../sim/scenario/file.ts'
import { networkPlan } from '../../../sim/scenario/plan.ts'
import { Simulator } from '../../../sim/simulator/simulator.ts'

const nat = suite('sim/nat')
const second = 1_000_000

const scenarioWith = (cloud: string) =>
  parseScenario(
    `name: nat
about: Three regions.
members:
  count: 6
  regions: [{ name: cloud${cloud} }, { name: office, nat: true }, { name: shop, nat: true }]
links: { sameRack: { latency: 1ms }, betweenRegions: { latency: 10ms } }`,
    'nat.yaml',
  )

/** Each region has two machines. `downs` has the machines that anybody has declared down. */
function bed() {
  const { members, links } = scenarioWith('')
  const geography = { topology: new Topology(members), plan: networkPlan(links) }
  const simulator = new Simulator({ seed: 1, members: 6, geography })
  const [p1, a1, b1, p2, a2] = simulator.machines as [Machine, Machine, Machine, Machine, Machine]
  for (const machine of simulator.machines) machine.start([p1])
  simulator.run(10 * second)
  const downs = new Set<string>()
  simulator.onNotified = (_, told) => {
    if (told.type === 'member-changed' && told.update.state === 'down')
      downs.add(told.update.member)
  }
  return { simulator, downs, p1, p2, a1, a2, b1 }
}

const stateAt = (at: Machine, of: Machine) => at.core.view().memberState(of.id)

nat('a message between two NATs takes both ways', () => {
  const { simulator, p1, a1, a2, b1 } = bed()
  const latencies = [a2, p1, b1].map(({ index }) => simulator.network.latencyUs(a1.index, index))
  assert.equal(latencies, [1000, 10_000, 20_000])
  assert.ok(simulator.links.isOpen(a1, b1))
})

for (const loss of ['killAgent', 'powerOff'] as const) {
  nat(`${loss} of one relay is no other death`, () => {
    for (const name of ['p1', 'p2'] as const) {
      const { simulator, downs, a1, b1, [name]: relay } = bed()
      relay[loss]()
      simulator.run(40 * second)
      assert.equal([...downs], [relay.id])
      assert.ok(simulator.links.isOpen(a1, b1))
    }
  })

  nat(`${loss} of all relays is a network partition, which ends with the first relay`, () => {
    const { simulator, p1, p2, a1, a2, b1 } = bed()
    for (const relay of [p1, p2]) relay[loss]()
    simulator.run(40 * second)
    assert.equal([stateAt(a1, a2), stateAt(a1, b1), stateAt(b1, a1)], ['alive', 'down', 'down'])
    p2.start([])
    const isHealed = () => stateAt(a1, b1) === 'alive' && stateAt(b1, a1) === 'alive'
    assert.ok(simulator.runUntil(isHealed, 30 * second))
  })
}

nat('a scenario needs a region that can relay', () => {
  assert.throws(() => scenarioWith(', nat: true'), /none can relay/)
})

nat('the fuzzer draws NAT and sites, each with and without the other', () => {
  const drawn = Array.from({ length: 100 }, (_, seed) => drawMixedScenario(seed).members.regions[1])
  const kinds = new Set(drawn.map((region) => `${region?.nat} ${region?.site}`))
  assert.equal([...kinds].sort(), ['false true', 'true false', 'true true', 'undefined undefined'])
})

nat.run()
