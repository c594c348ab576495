import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Clock } from '../../../node/base/clock.ts'

const clocks = suite('clock')

/** A machine whose clocks the test sets. */
class Machine {
  wall = 1_700_000_000_000
  steady = 5000

  wallMs(): number {
    return this.wall
  }

  steadyMs(): number {
    return this.steady
  }

  pass(ms: number): void {
    this.wall += ms
    this.steady += ms
  }
}

clocks('it runs with the machine', () => {
  const machine = new Machine()
  const clock = new Clock(machine)
  machine.pass(1234)
  assert.is(clock.now(), machine.wall)
  assert.is(clock.takeStep(), undefined)
})

clocks('whoever sets the machine moves nothing, but it is known', async () => {
  const steps = fc.array(
    fc.record({ jump: fc.integer({ min: -1e11, max: 1e11 }), pass: fc.nat(100_000) }),
  )
  await fc.assert(
    fc.property(steps, (changes) => {
      const machine = new Machine()
      const clock = new Clock(machine)
      let [expected, ahead] = [machine.wall, 0]
      for (const { jump, pass } of changes) {
        machine.wall += jump
        machine.pass(pass)
        expected += pass
        ahead += jump
        assert.is(clock.now(), expected)
        const step = clock.takeStep()
        if (Math.abs(jump) >= 2000) assert.is(step, ahead)
        assert.is(clock.takeStep(), undefined)
      }
    }),
  )
})

clocks('a monotonic clock that is none does not take it back', () => {
  const machine = new Machine()
  const clock = new Clock(machine)
  machine.pass(1000)
  const before = clock.now()
  machine.steady -= 90_000
  assert.is(clock.now(), before)
  machine.pass(5)
  assert.is(clock.now(), before + 5)
})

clocks.run()
