/** Ends a copy before it has filled the disk of the node. */
import { statfsSync } from 'node:fs'
import { FilesFailure } from './failure.ts'

/**
 * The agent's journal is on the same disk, so 1 GiB of that stays free. It is looked at after each 64 MiB: even if
 * eight copies do that at the same moment, they take no more than 8 × 64 MiB = 0.5 GiB of it.
 */
export const freeBytes = 2 ** 30
const lookBytes = 2 ** 26

/** Passes on what comes. Fails once the disk of the directory has no room for more. */
export async function* whileThereIsRoom(
  archive: AsyncIterable<Buffer>,
  directory: string,
): AsyncGenerator<Buffer> {
  let unseen = 0
  for await (const bytes of archive) {
    unseen += bytes.length
    if (unseen > lookBytes) {
      requireRoom(directory)
      unseen = 0
    }
    yield bytes
  }
}

/** Throws if fewer than so many bytes, besides those that stay free, are left on the disk of the directory. */
export function requireRoom(directory: string, bytes = 0): void {
  const { bavail, bsize } = statfsSync(directory)
  if (bavail * bsize >= freeBytes + bytes) return
  const need = bytes === 0 ? 'more' : `${Math.ceil(bytes / 2 ** 20)} MiB`
  const message = `the node has too little disk space for ${need}, because 1 GiB must stay free: free disk space there`
  throw new FilesFailure('disk-full', message)
}
