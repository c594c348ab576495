/** Event loops are blocked for seconds, and nobody dies of it; who dies is found as soon as ever. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Machine } from '../../sim/machine/machine.ts'
import { Simulator } from '../../sim/simulator/simulator.ts'
import { startWarm } from '../../sim/simulator/warm-start.ts'

const busy = suite('sim/busy')
const secondUs = 1_000_000

/** From now on each of them comes to whatever it is told 1 to 3 s late, and then is itself again. */
function block(simulator: Simulator, machines: readonly number[], forUs: number): void {
  const delayUs = { min: secondUs, max: 3 * secondUs }
  for (const machine of machines) simulator.network.setLag(machine, delayUs)
  simulator.run(forUs)
  for (const machine of machines) simulator.network.setLag(machine, undefined)
}

busy('a member whose event loop is blocked for 1 to 3 s is not held for dead', () => {
  const simulator = new Simulator({ seed: 1, members: 40 })
  startWarm(simulator)
  // Deaths within 20 s of a start do not count as false.
  simulator.run(25 * secondUs)
  for (const machines of [[3], [11, 12], [20, 27, 34]]) {
    block(simulator, machines, 4 * secondUs)
    simulator.run(10 * secondUs)
  }
  assert.ok(simulator.network.counts.lagged > 100)
  assert.is(simulator.metrics.deaths.falseDeaths, 0)
})

function warm(members: number, seed: number): Simulator {
  const simulator = new Simulator({ seed, members, fullCoresOnly: true })
  startWarm(simulator)
  simulator.run(25 * secondUs)
  return simulator
}

/** Runs until all other members that are up see the machine down. Returns the seconds that took. */
function secondsUntilDown(simulator: Simulator, machine: Machine): number {
  const fromUs = simulator.nowUs
  const others = simulator.up().filter((each) => each !== machine)
  const isDown = () => others.every((each) => each.core.view().node(machine.id)?.state === 'down')
  while (!isDown() && simulator.nowUs - fromUs < 60 * secondUs) simulator.run(secondUs / 20)
  return (simulator.nowUs - fromUs) / secondUs
}

for (const members of [3, 30]) {
  busy(`${members} members: one that is frozen for 25 s is not declared down`, () => {
    const simulator = warm(members, 2)
    const machine = simulator.machines[1]!
    const incarnation = () => machine.core.view().node(machine.id)!.incarnation
    const before = incarnation()
    const thaw = machine.freeze()
    simulator.run(25 * secondUs)
    thaw()
    simulator.run(10 * secondUs)
    assert.is(incarnation(), before)
    for (const each of simulator.up()) assert.is(each.core.view().node(machine.id)!.state, 'alive')
  })

  busy(`${members} members: one that stays frozen is down after 30 to 33 s`, () => {
    const simulator = warm(members, 3)
    const machine = simulator.machines[1]!
    machine.freeze()
    const seconds = secondsUntilDown(simulator, machine)
    assert.ok(seconds >= 30 && seconds <= 33, `${seconds} s`)
  })

  for (const [end, frozenSeconds, mostSeconds] of [
    ['killAgent', 0, 1.5],
    ['powerOff', 0, 3.5],
    ['killAgent', 10, 1.5],
    ['powerOff', 10, 4.5],
  ] as const)
    busy(
      `${members} members: ${end} after ${frozenSeconds} s frozen is known in ${mostSeconds} s`,
      () => {
        const simulator = warm(members, 4)
        const machine = simulator.machines[1]!
        machine.freeze()
        simulator.run(frozenSeconds * secondUs)
        machine[end]()
        const seconds = secondsUntilDown(simulator, machine)
        assert.ok(seconds > 0 && seconds <= mostSeconds, `${seconds} s`)
      },
    )
}

busy.run()
