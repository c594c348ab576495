/** Times actions, and waits for conditions. */
import { setTimeout as sleep } from 'node:timers/promises'

/** Returns a function that gives the seconds since this call. */
export function stopwatch(): () => number {
  const startedAt = performance.now()
  return () => (performance.now() - startedAt) / 1000
}

/** Runs the action several times in a row, and returns the milliseconds of each run. */
export async function timeEach(times: number, action: (i: number) => unknown): Promise<number[]> {
  const took: number[] = []
  for (let i = 0; i < times; i++) {
    const elapsed = stopwatch()
    await action(i)
    took.push(1000 * elapsed())
  }
  return took
}

/**
 * Checks at a fixed interval until the condition holds. The growing interval of `until` would add up to a tenth to a
 * long measurement. An error counts as "not yet", because an agent that starts refuses requests.
 */
export async function poll(
  what: string,
  condition: () => Promise<boolean> | boolean,
  everyMs = 50,
  withinSeconds = 150,
): Promise<void> {
  const elapsed = stopwatch()
  let lastError = ''
  while (elapsed() < withinSeconds) {
    try {
      if (await condition()) return
    } catch (error) {
      lastError = ` (${(error as Error).message})`
    }
    await sleep(everyMs)
  }
  throw new Error(`not within ${withinSeconds} s: ${what}${lastError}`)
}
