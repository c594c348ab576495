/** Tells whether a process is running out of file descriptors. */
import { readFileSync } from 'node:fs'
import { readdir } from 'node:fs/promises'

/** A process at its limit closes a few descriptors again and again, so the last twentieth counts as none. */
const fullShare = 0.95

/** Resolves with the limit if the process has nearly reached it. Rejects if the process cannot be examined. */
export async function reachedFileLimit(pid: number | 'self'): Promise<number | undefined> {
  const numberIn = (file: string, pattern: RegExp): number =>
    Number(pattern.exec(readFileSync(`/proc/${pid}/${file}`, 'latin1'))?.[1])
  const limit = numberIn('limits', /^Max open files +(\d+)/m)
  // The size of the table is an upper bound, and far cheaper than a listing.
  if (!(numberIn('status', /^FDSize:\s+(\d+)/m) >= fullShare * limit)) return undefined
  const open = await readdir(`/proc/${pid}/fd`)
  return open.length >= fullShare * limit ? limit : undefined
}
