/** Tells whether a process is running out of file descriptors. */
import { readFileSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { fileLimitOf } from '../../base/file-limit.ts'

/** A table at its limit frees a few entries again and again, so it counts as full from this share on. */
export const fullShare = 0.95

/** Resolves with the limit if the process has nearly reached it. Rejects if the process cannot be examined. */
export async function reachedFileLimit(pid: number | 'self'): Promise<number | undefined> {
  const limit = fileLimitOf(pid)
  // The size of the table is an upper bound, and far cheaper than a listing.
  const [, size = 0] = /^FDSize:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1')) ?? []
  if (Number(size) < fullShare * limit) return undefined
  const open = await readdir(`/proc/${pid}/fd`)
  return open.length >= fullShare * limit ? limit : undefined
}
