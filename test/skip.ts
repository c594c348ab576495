/** The one way to say that a test cannot run on this machine. It then counts as skipped, and never as passed. */
import type { Test } from 'uvu'

/** Why tests cannot run. With `false` or `undefined` they can. */
export type Obstacle = string | false | undefined

/**
 * Returns the suite, unless there is an obstacle. Then it returns a stand-in that skips each test, prints the reason,
 * and ignores hooks. So it serves for one test, `skipIf(why, tests)('name', body)`, and for a whole suite.
 */
export function skipIf(obstacle: Obstacle, tests: Test): Test {
  if (obstacle === undefined || obstacle === false) return tests
  const skip = (name = ''): void => {
    process.stdout.write(`skipped: ${obstacle.replace(/\s+/g, ' ').trim()}\n`)
    tests.skip(name)
  }
  const hook = Object.assign(() => {}, { each: () => {} })
  return Object.assign(skip, { skip, only: skip, before: hook, after: hook, run: tests.run })
}

export const needsLinux: Obstacle = process.platform !== 'linux' && 'it needs Linux'
export const needsRoot: Obstacle = needsLinux || (process.getuid?.() !== 0 && 'it needs root')
