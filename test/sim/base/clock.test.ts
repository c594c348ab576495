/** The simulated clock reads as the agent's own does, whatever the machine's clocks do. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Clock } from '../../../node/base/clock.ts'
import { MachineClock } from '../../../sim/base/clock.ts'

const clock = suite('sim/clock')
const epochMs = 1_700_000_000_000

/** The agent's clock on a machine of the same history. */
class Machine {
  trueUs = 0
  offsetUs: number
  readonly driftPpm: number
  readonly agent: Clock

  constructor(offsetUs: number, driftPpm: number) {
    this.offsetUs = offsetUs
    this.driftPpm = driftPpm
    const steadyUs = () => this.trueUs + (this.trueUs * this.driftPpm) / 1_000_000
    this.agent = new Clock({
      steadyMs: () => steadyUs() / 1000,
      wallMs: () => epochMs + (steadyUs() + this.offsetUs) / 1000,
    })
  }
}

const act = fc.record({
  passUs: fc.integer({ min: 0, max: 3_000_000 }),
  jumpUs: fc.oneof(fc.constant(0), fc.integer({ min: -5_000_000, max: 5_000_000 })),
})

clock('reads within a millisecond of the agent’s clock, and never goes back', async () => {
  await fc.assert(
    fc.property(
      fc.integer({ min: -300_000, max: 300_000 }),
      fc.integer({ min: -500, max: 500 }),
      fc.array(act, { maxLength: 100 }),
      (offsetUs, driftPpm, acts) => {
        const machine = new Machine(offsetUs, driftPpm)
        const simulated = new MachineClock({ epochMs, offsetUs, driftPpm })
        let last = simulated.nowMs(0)
        for (const { passUs, jumpUs } of acts) {
          machine.trueUs += passUs
          if (jumpUs !== 0) {
            simulated.jump(jumpUs)
            machine.offsetUs += jumpUs
          }
          const [real, read] = [machine.agent.now(), simulated.nowMs(machine.trueUs)]
          assert.ok(Math.abs(real - read) <= 1, `${real} against ${read}`)
          assert.ok(read >= last)
          last = read
        }
      },
    ),
  )
})

clock('set by years, it only says so; the next agent begins with what it finds', () => {
  const simulated = new MachineClock({ epochMs, offsetUs: 0, driftPpm: 0 })
  const yearMs = 365 * 86_400_000
  simulated.jump(-yearMs * 1000)
  assert.is(simulated.nowMs(6_000_000), epochMs + 6000)
  assert.is(simulated.wallAheadMs, -yearMs)
  simulated.start()
  assert.is(simulated.nowMs(6_000_000), epochMs + 6000 - yearMs)
  assert.is(simulated.wallAheadMs, 0)
})

clock('a timer runs on the steady clock: a jump does not move it, a drift does', () => {
  const simulated = new MachineClock({ epochMs, offsetUs: 0, driftPpm: 0 })
  assert.is(simulated.timerAtUs(epochMs + 100, 0), 100_000)
  simulated.jump(60_000)
  assert.is(simulated.timerAtUs(epochMs + 100, 0), 100_000)
  assert.is(simulated.timerAtUs(epochMs, 0), 1000)
  const fast = new MachineClock({ epochMs, offsetUs: 0, driftPpm: 1000 })
  const at = fast.timerAtUs(epochMs + 10_000, 0)
  assert.is(at, 9_990_010)
  assert.is(fast.nowMs(at), epochMs + 10_000)
})

clock.run()
