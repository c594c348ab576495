/** Exponential backoff. */

export interface Backoff {
  readonly firstMs: number
  readonly maxMs: number
}

/** Returns the delay after this many consecutive failures. It doubles from the second failure on. */
export function backoffMs({ firstMs, maxMs }: Backoff, failures: number): number {
  return Math.min(maxMs, firstMs * 2 ** Math.max(0, failures - 1))
}
