/** The DHT's model: who finds what, how long a record outlives its provider, and what a walk costs. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { DhtTable } from '../../../sim/network/dht-table.ts'
import { walk } from '../../../sim/network/dht-walk.ts'
import { boot } from '../../../sim/scenario/run.ts'
import { Simulator } from '../../../sim/simulator/simulator.ts'

const dht = suite('sim/dht')
const second = 1_000_000

function booted(members: number): Simulator {
  const simulator = new Simulator({ seed: 1, members, network: { latencyMaxUs: 1000 } })
  boot(simulator, [])
  return simulator
}

dht('a service is found by everyone, from all who provide it', () => {
  const simulator = booted(12)
  const [first, second_] = simulator.machines
  simulator.dht.provide(first!, 'web')
  simulator.dht.provide(second_!, 'web')
  simulator.run(second)
  for (const machine of simulator.machines) {
    const { providers, stale } = simulator.dht.find(machine, 'web')
    assert.equal(providers.map((each) => each.machine).sort(), [0, 1])
    assert.is(stale, 0)
  }
  assert.equal(simulator.dht.find(first!, 'another').providers, [])
})

dht('a provider that is gone is found for as long as its record lives, and no longer', () => {
  const simulator = booted(12)
  const [first, other] = simulator.machines
  simulator.dht.provide(first!, 'web')
  // Renewed in time, again and again.
  simulator.run(700 * second)
  assert.is(simulator.dht.find(other!, 'web').providers.length, 1)
  assert.ok(simulator.dht.counts.renewed >= 3)
  first!.killAgent()
  simulator.run(30 * second)
  const { providers, stale } = simulator.dht.find(other!, 'web')
  assert.equal([providers.length, stale], [1, 1])
  assert.is(simulator.dht.counts.stale, 1)
  simulator.run(320 * second)
  assert.equal(simulator.dht.find(other!, 'web').providers, [])
})

dht('withdrawn, it is still a hint at the others, and none at the provider itself', () => {
  const simulator = booted(12)
  const [first, other] = simulator.machines
  simulator.dht.provide(first!, 'web')
  simulator.run(second)
  simulator.dht.withdraw(first!, 'web')
  assert.is(simulator.dht.find(other!, 'web').stale, 1)
  simulator.run(320 * second)
  assert.equal(simulator.dht.find(other!, 'web').providers, [])
})

dht('members without power cost a walk a time-out each, and it still finds', () => {
  const simulator = booted(12)
  const [first, other] = simulator.machines
  simulator.dht.provide(first!, 'web')
  simulator.run(second)
  for (const machine of simulator.machines.slice(6)) machine.powerOff()
  const { providers, walk: walked } = simulator.dht.find(other!, 'web')
  assert.is(providers.length, 1)
  assert.ok(walked.failed >= 3, 'at most five of the eight nearest are alive')
  assert.ok(walked.endUs >= 5 * second)
  assert.ok(providers[0]!.atUs < second, 'those that live answer first')
  simulator.run(3 * second)
  assert.is(simulator.dht.find(other!, 'web').walk.failed, 0, 'the dead are not asked for long')
})

dht('the table finds the nearest machines that are known', async () => {
  const table = new DhtTable()
  const machines = Array.from({ length: 500 }, (_, machine) => machine)
  for (const machine of machines) table.add(machine, `member-${machine}`)
  await fc.assert(
    fc.property(fc.nat(2 ** 32 - 1), fc.integer({ min: 1, max: 100 }), (place, every) => {
      const isKnown = (machine: number) => machine % every === 0
      const distance = (machine: number) => (table.placeOf(machine) ^ place) >>> 0
      const expected = machines.filter(isKnown).sort((a, b) => distance(a) - distance(b))
      assert.equal(table.closest(place, 8, isKnown), expected.slice(0, 8))
    }),
  )
})

dht('a walk follows answers to the nearest, asks nobody twice, and ends at its limit', () => {
  // Each knows the next ten: places are their own numbers, the key is 0.
  const closer = (machine: number) =>
    Array.from({ length: 10 }, (_, i) => Math.max(0, machine - 1 - i))
  const init = {
    start: [1000, 990],
    k: 20,
    limitUs: 10 * second,
    distance: (machine: number) => machine,
    closer,
    ask: () => ({ us: 1000, isThere: true }),
  }
  const walked = walk(init)
  const asked = walked.answers.map(({ machine }) => machine)
  assert.is(new Set(asked).size, asked.length)
  assert.ok(asked.includes(0))
  const depth = Math.max(...walked.answers.map((answer) => answer.depth))
  assert.ok(depth >= 99 && depth <= 105, String(depth))
  assert.is(walked.endUs, depth * 1000)
  assert.is(walk({ ...init, limitUs: 5000 }).endUs, 5000)
})

dht.run()
