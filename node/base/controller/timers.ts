/** The clock of background work. It is passed in, so that tests and the fuzzer can use virtual time. */
import { timerMaxMs } from '../timer.ts'

export interface Timers {
  /** Monotonic milliseconds, from any start. */
  now(): number
  /** Returns a function that cancels the call. */
  after(delayMs: number, run: () => void): () => void
}

/** Its timers do not keep the process alive. A delay of more than 24 days ends early. */
export const systemTimers: Timers = {
  now: () => performance.now(),
  after(delayMs, run) {
    const timer = setTimeout(run, Math.min(delayMs, timerMaxMs)).unref()
    return () => clearTimeout(timer)
  },
}
