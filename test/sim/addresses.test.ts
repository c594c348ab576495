/**
 * Both sides of a partition make new services, and many of these would like to have the same address. Once it has
 * healed, each has one of its own, and of two that had the same one the older has kept it.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Random } from '../../protocol/base/random.ts'
import { isConverged } from '../../sim/checker/convergence.ts'
import type { Machine } from '../../sim/machine/machine.ts'
import { Barrier } from '../../sim/network/network.ts'
import { boot } from '../../sim/scenario/run.ts'
import { Simulator } from '../../sim/simulator/simulator.ts'
import { pairsOfOneAddress } from '../protocol/worlds/same-address.ts'
import { seedsOf } from '../protocol/worlds/seeds.ts'

const addresses = suite('sim/addresses')
const pairs = pairsOfOneAddress(20)

/** A service with this name, and a block of addresses for its slots. There are so few blocks that many are the same. */
function submit(machine: Machine, id: string): void {
  const tasks = [{ name: 'main', process: { command: ['serve'] }, ports: [{ name: 'http' }] }]
  const services = [{ name: id, port: 'http' }]
  const spec = { id, count: 0, tasks, services, slotAddresses: true }
  const command = { type: 'submit-job', spec, mode: 'upsert', ifMatch: null, copies: null } as const
  machine.request(command, (reply) => assert.ok(reply.ok))
}

/** The names by their addresses. */
function namesAt(machine: Machine): Map<string, string> {
  const view = machine.core.view()
  const all = ['/', ...view.jobIds().flatMap((id) => [id, `${id}#`])]
  const found = all.map((name) => [name, view.address(name)!])
  const names = new Map(found.map(([name, address]) => [address, name]))
  assert.is(names.size, found.length, 'each has an address of its own')
  return names
}

for (const seed of seedsOf(1, 5))
  addresses(`seed ${seed}`, () => {
    const random = new Random(seed)
    const violations: string[] = []
    const simulator = new Simulator({ seed, members: 6, encode: true })
    boot(simulator, violations)
    assert.equal(violations, [])
    const { machines, network } = simulator
    /** In the order of their submission. */
    const submitted: string[] = []
    const submitSome = (names: readonly string[]) => {
      for (const name of names.filter((each) => !submitted.includes(each))) {
        submitted.push(name)
        submit(machines[random.below(machines.length)]!, name)
        simulator.run(random.below(2_000_000))
      }
    }
    submitSome(pairs.slice(0, 10).map((pair) => pair[random.below(2)]!))
    simulator.runUntil(() => isConverged(simulator), 60_000_000)
    const [some, others] = [new Set([0, 1, 2]), new Set([3, 4, 5])]
    const barriers = [new Barrier(some, others), new Barrier(others, some)]
    for (const barrier of barriers) network.raise(barrier)
    submitSome(pairs.flat().sort(() => random.below(3) - 1))
    const sides = [namesAt(machines[0]!), namesAt(machines[3]!)] as const
    for (const barrier of barriers) network.lower(barrier)
    assert.ok(
      simulator.runUntil(() => isConverged(simulator), 300_000_000),
      'it has healed',
    )
    const after = namesAt(machines[0]!)
    for (const machine of machines) assert.equal(namesAt(machine), after)
    assert.is(after.size, 1 + 2 * pairs.flat().length)
    const ageOf = (name: string) => submitted.indexOf(name.replace('#', ''))
    let shared = 0
    for (const [address, name] of new Map([...sides[0], ...sides[1]])) {
      const other = sides[0].get(address) ?? name
      if (other !== name) shared++
      assert.is(after.get(address), ageOf(other) < ageOf(name) ? other : name)
    }
    assert.ok(shared > 0, 'some had the same address')
  })

addresses.run()
