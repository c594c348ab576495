/** Each node learns what the others have free, also after restarts. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { boot } from '../../sim/scenario/run.ts'
import { Simulator } from '../../sim/simulator/simulator.ts'
import { startWarm } from '../../sim/simulator/warm-start.ts'

const test = suite('sim/capacity-reports')
const second = 1_000_000

const reportOf = (machine, holder) => holder.core.parts.placement.availability.get(machine.id)

for (const members of [3, 100])
  test(`${members} nodes take the capacity report of a node that reboots with a slow clock`, () => {
    for (const seed of [1, 2, 3]) {
      const cluster = new Simulator({ seed, members, fullCoresOnly: true })
      startWarm(cluster)
      const [machine, ...others] = cluster.machines
      for (const behind of [0, 20]) {
        machine.powerOff()
        machine.jumpClock(-behind * second)
        machine.start(others)
        cluster.run(8 * second)
      }
      for (const other of others)
        assert.equal(reportOf(machine, other), reportOf(machine, machine), `seed ${seed}`)
    }
  })

test('a node that restarts in an idle cluster gets the reports of all peers', () => {
  // Large clusters do not repeat their reports.
  const config = { availabilityIntervalMs: 4_000_000 }
  const cluster = new Simulator({ seed: 1, members: 30, config, fullCoresOnly: true })
  boot(cluster, [])
  for (const [index, stop] of [
    [29, 'killAgent'],
    [7, 'powerOff'],
  ]) {
    cluster.run(150 * second)
    const machine = cluster.machines[index]
    machine[stop]()
    machine.start(cluster.machines.slice(0, 1))
    cluster.run(15 * second)
    const missing = cluster.machines.filter((other) => reportOf(other, machine) === undefined)
    assert.is(missing.length, 0, stop)
  }
})

test.run()
