/** Waits on an injected clock. */
import type { Timers } from './timers.ts'

/** Rejects if the signal aborts first. */
export function sleep(timers: Timers, delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted()
    const abort = (): void => {
      cancel()
      reject(signal!.reason)
    }
    const cancel = timers.after(delayMs, () => {
      signal?.removeEventListener('abort', abort)
      resolve()
    })
    signal?.addEventListener('abort', abort, { once: true })
  })
}

/** Polls for at most `limitMs`. The pauses double up to `pauseMaxMs`. */
export async function sleepWhile(
  timers: Timers,
  limitMs: number,
  waits: () => boolean,
  pauseMaxMs = 10,
): Promise<void> {
  const until = timers.now() + limitMs
  for (let ms = 5; waits() && timers.now() < until; ms = Math.min(2 * ms, pauseMaxMs))
    await sleep(timers, ms)
}
