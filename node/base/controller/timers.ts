/** The clock of background work. It is passed in, so that tests and the fuzzer can use virtual time. */
import { timerMaxMs } from '../timer.ts'

export interface Timers {
  /** Monotonic milliseconds, from any start. */
  now(): number
  /** Returns a function that cancels the call. */
  after(delayMs: number, run: () => void): () => void
  /** Adjusts the delay of periodic work, so that it shares one wake-up of the process with other such work. */
  coalesce?(intervalMs: number): number
}

const tickMs = 500

/** Returns the delay to the tick that is nearest to the interval's end. Only multiples of a tick are adjusted. */
export function delayToTick(now: number, intervalMs: number): number {
  if (intervalMs % tickMs !== 0) return intervalMs
  return Math.round(now / tickMs) * tickMs + intervalMs - Math.floor(now)
}

/** Its timers do not keep the process alive. A delay of more than 24 days ends early. */
export const systemTimers: Timers = {
  now: () => performance.now(),
  coalesce: (intervalMs) => delayToTick(performance.now(), intervalMs),
  after(delayMs, run) {
    const timer = setTimeout(run, Math.min(delayMs, timerMaxMs)).unref()
    return () => clearTimeout(timer)
  },
}
