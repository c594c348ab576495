/**
 * The clocks of one machine, and the time that its agent reads from them. The monotonic clock only drifts. The wall
 * clock drifts as much, is off, and jumps when somebody sets it. An agent reads the wall clock once, when it starts,
 * and counts on with the monotonic one (node/base/clock.ts). This is the same rule in integers.
 *
 * Not modelled: a drift that changes with the temperature, the slewing of NTP, and a monotonic clock that stands still
 * while the machine sleeps.
 */
import { invariant } from '../../protocol/base/invariant.ts'

export interface ClockInit {
  /** Unix time of the simulation's start. */
  readonly epochMs: number
  /** How far the wall clock is ahead of the true time. */
  readonly offsetUs: number
  /** The microseconds that both clocks gain in a second. */
  readonly driftPpm: number
}

/** The longest and the shortest timer of Node.js. */
const timerMaxMs = 2 ** 31 - 1
const timerMinMs = 1

/** The time after which Node.js fires a timer that is set for `delayMs`. */
export function timerMs(delayMs: number): number {
  return Math.min(timerMaxMs, Math.max(timerMinMs, delayMs))
}

export class MachineClock {
  jumps = 0
  readonly #epochMs: number
  readonly #driftPpm: number
  /** How far the wall clock is ahead now, and how far it was when the agent started. */
  #wallOffsetUs: number
  #offsetUs: number

  constructor({ epochMs, offsetUs, driftPpm }: ClockInit) {
    const areIntegers = Number.isInteger(offsetUs) && Number.isInteger(driftPpm)
    invariant(areIntegers, `a clock got a fraction: ${offsetUs} µs, ${driftPpm} ppm`)
    this.#epochMs = epochMs
    this.#wallOffsetUs = offsetUs
    this.#offsetUs = offsetUs
    this.#driftPpm = driftPpm
  }

  /** An agent starts and reads the wall clock. */
  start(): void {
    this.#offsetUs = this.#wallOffsetUs
  }

  /** The time that the agent reads, in Unix milliseconds. It never goes back. */
  nowMs(trueUs: number): number {
    return this.#epochMs + Math.floor((this.#steady(trueUs) + this.#offsetUs) / 1000)
  }

  /** How far the wall clock is ahead of the time that the agent reads. */
  get wallAheadMs(): number {
    return Math.round((this.#wallOffsetUs - this.#offsetUs) / 1000)
  }

  /** How far the agent's time is ahead of the true time; undefined if that changes, because the clocks drift. */
  get steadyOffsetUs(): number | undefined {
    return this.#driftPpm === 0 ? this.#offsetUs : undefined
  }

  /**
   * The true time at which a timer fires that is set now for `deadlineMs`. The agent may read a slightly earlier time.
   */
  timerAtUs(deadlineMs: number, trueUs: number): number {
    const delayMs = timerMs(deadlineMs - this.nowMs(trueUs))
    if (this.#driftPpm === 0) return trueUs + delayMs * 1000
    return trueUs + Math.ceil((delayMs * 1_000_000_000) / (1_000_000 + this.#driftPpm))
  }

  /** Sets the wall clock forward, or back by a negative number. */
  jump(byUs: number): void {
    invariant(Number.isInteger(byUs), `a clock was set by a fraction: ${byUs} µs`)
    this.#wallOffsetUs += byUs
    this.jumps++
  }

  /** Both clocks advance at once, without drift. */
  skip(us: number): void {
    this.#wallOffsetUs += us
    this.#offsetUs += us
  }

  /** The microseconds that the monotonic clock has counted. */
  #steady(trueUs: number): number {
    if (this.#driftPpm === 0) return trueUs
    return trueUs + Math.floor((trueUs * this.#driftPpm) / 1_000_000)
  }
}
