/**
 * A fingerprint is a file's ctime, inode and size. A task can set an mtime, but no ctime. Fingerprints only save reads:
 * a file without one is read and compared by its hash.
 */
import { run } from './archive.ts'
import type { Header } from './snapshot/pax.ts'
import { splitAt } from './snapshot/split.ts'

/**
 * A write leaves the ctime as it is within one tick of the clock, and in a mapped page that is dirty already. Linux
 * writes such pages back after 30 s. So a recent ctime proves nothing.
 */
export const settleMs = 120_000

/** Yields nothing without GNU find. */
export async function* fingerprintsIn(
  directory: string,
): AsyncGenerator<[path: string, fingerprint: string]> {
  const { child } = run(['find', '-H', directory, '-type', 'f', '-printf', '%C@:%i:%s ./%P\\0'], 1)
  for await (const line of splitAt('\0', child.stdout!)) {
    const space = line.indexOf(' ')
    yield [line.toString('latin1', space + 1), line.toString('latin1', 0, space)]
  }
}

/** Whether the archive's entry has the ctime of the fingerprint, and that is before `settledAt`. */
export function isSettled(fingerprint: string, { records }: Header, settledAt: number): boolean {
  const seconds = Number.parseFloat(fingerprint)
  return seconds === Number(records.get('ctime')) && seconds * 1000 < settledAt
}
