/** The one way in which tests and trials wait. */
import { setTimeout as sleep } from 'node:timers/promises'

type Condition = () => Promise<boolean> | boolean

/**
 * Checks the condition again and again until it holds. Returns the milliseconds that it took, right to 10 %: the
 * longer it takes, the longer are the pauses, since every check costs the agents something.
 */
export function until(
  condition: Condition,
  what: string,
  withinMs: number,
  everyMs = 50,
): Promise<number> {
  return poll(condition, what, withinMs, (waitedMs) => Math.max(everyMs, waitedMs / 10))
}

/** Like `until`, but the pauses do not grow. Use it where the time is a measurement. */
export function untilPrecisely(
  condition: Condition,
  what: string,
  withinMs: number,
  everyMs: number,
): Promise<number> {
  return poll(condition, what, withinMs, () => everyMs)
}

async function poll(
  condition: Condition,
  what: string,
  withinMs: number,
  pauseMs: (waitedMs: number) => number,
): Promise<number> {
  const startedAt = performance.now()
  for (;;) {
    if (await condition()) return performance.now() - startedAt
    const waitedMs = performance.now() - startedAt
    if (waitedMs > withinMs) throw new Error(`not within ${withinMs} ms: ${what}`)
    await sleep(pauseMs(waitedMs))
  }
}

/** Returns `until` with a default time limit. */
export function untilWithin(
  defaultMs: number,
  everyMs?: number,
): (condition: Condition, what: string, withinMs?: number) => Promise<number> {
  return (condition, what, withinMs = defaultMs) => until(condition, what, withinMs, everyMs)
}

/** Asks until the answer is the wanted one, and returns it. The error of a timeout has the last answer. */
export async function untilAnswer<T>(
  ask: () => Promise<T>,
  isWanted: (answer: T) => boolean,
  what: string,
  withinMs: number,
  everyMs?: number,
): Promise<T> {
  let last: T | undefined
  const holds = async (): Promise<boolean> => {
    last = await ask()
    return isWanted(last)
  }
  await until(holds, what, withinMs, everyMs).catch((cause: Error) => {
    throw new Error(`${cause.message}; the last answer was ${JSON.stringify(last)}`, { cause })
  })
  return last as T
}

/** Repeats the action until it does not throw, and returns its result. The error of a timeout has the last error. */
export async function untilSucceeds<T>(
  act: () => Promise<T>,
  what: string,
  withinMs: number,
): Promise<T> {
  let result: T | undefined
  let lastError: unknown
  const succeeds = async (): Promise<boolean> => {
    try {
      result = await act()
      return true
    } catch (error) {
      lastError = error
      return false
    }
  }
  await until(succeeds, what, withinMs).catch(({ message }: Error) => {
    throw new Error(`${message}; the last error was ${lastError}`, { cause: lastError })
  })
  return result as T
}
