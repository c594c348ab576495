/** Times actions, and waits for conditions. */
import { untilPrecisely } from '../../cluster/wait.ts'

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

/** Waits for a measured condition. An error counts as "not yet", because an agent that starts refuses requests. */
export async function poll(
  what: string,
  condition: () => Promise<boolean> | boolean,
  everyMs = 50,
  withinSeconds = 150,
): Promise<void> {
  let lastError = ''
  const holds = async (): Promise<boolean> => {
    try {
      return await condition()
    } catch (error) {
      lastError = ` (${(error as Error).message})`
      return false
    }
  }
  await untilPrecisely(holds, what, 1000 * withinSeconds, everyMs).catch(({ message }: Error) => {
    throw new Error(message + lastError)
  })
}
