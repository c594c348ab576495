/** How many files a process may have open. */
import { readFileSync } from 'node:fs'

/** Throws if the process cannot be examined. */
export function fileLimitOf(pid: number | 'self'): number {
  const [, limit] =
    /^Max open files +(\d+)/m.exec(readFileSync(`/proc/${pid}/limits`, 'latin1')) ?? []
  return limit === undefined ? Number.POSITIVE_INFINITY : Number(limit)
}
