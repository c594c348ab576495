/**
 * The two ways to crash. Both mean a bug of ours: the driver writes the flight record and ends the process. Nothing
 * that a remote member sends may ever lead to either.
 */

export class InvariantError extends Error {
  override name = 'InvariantError'
}

/**
 * The message says what went wrong, to a person who reads a crash and not the code. Where this is called very often, a
 * message with values in it is a function, so that it is put together only for a crash.
 */
export function invariant(condition: unknown, message: string | (() => string)): asserts condition {
  if (!condition) throw new InvariantError(typeof message === 'string' ? message : message())
}

/** Ends an exhaustive switch: a new variant does not compile until every switch names it. */
export function unreachable(value: never): never {
  throw new InvariantError(`unreachable: no code handles ${JSON.stringify(value)}`)
}

const blamed = new WeakMap<object, readonly string[]>()

/**
 * Notes the keys of the records that were being worked on when the error was thrown, and returns the error. The
 * innermost caller knows best, so its keys stay. See replication/set-aside.ts.
 */
export function blame(error: unknown, keys: readonly string[]): unknown {
  if (error instanceof Error && !blamed.has(error)) blamed.set(error, keys)
  return error
}

export function blamedKeys(error: unknown): readonly string[] {
  return blamed.get(error as object) ?? []
}
