/** Reads lines again where it was interrupted: an agent was restarted, an engine did not answer, a link broke. */
import { setTimeout as wait } from 'node:timers/promises'
import type { Line } from './line.ts'
import { Progress } from './progress.ts'

export interface Interruptible {
  /** `since` is undefined in the first attempt. */
  read(since: number | undefined): AsyncIterable<readonly Line[]>
  /** It is asked after each failure, and is given that failure. */
  mayGoOn(failure: unknown): boolean
  /** Unix time in milliseconds. */
  now(): number
  readonly signal: AbortSignal
}

const retryAfterMs = 1000

/** Rejects with the last failure, once it may not go on. */
export async function* keepReading(
  { read, mayGoOn, now, signal }: Interruptible,
  progress = new Progress(),
): AsyncGenerator<readonly Line[], void, void> {
  while (!signal.aborted) {
    try {
      for await (const lines of read(progress.begin(now()))) yield progress.take(lines, now())
      return
    } catch (error) {
      if (signal.aborted) return
      if (!mayGoOn(error)) throw error
    }
    await wait(retryAfterMs, undefined, { signal }).catch(() => undefined)
  }
}
