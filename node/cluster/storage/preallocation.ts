/**
 * Fills the rest of LevelDB's log with zeros, which LevelDB then overwrites. An fsync is faster if the file has not
 * grown, because the file system has no metadata to commit. Readers of the log take zeros for its end.
 */
import { constants } from 'node:fs'
import { open, statfs } from 'node:fs/promises'
import { logBytes } from './database.ts'

/** A log that takes few batches is not worth being written twice. So it has to be small after this many. */
const afterBatches = 16
const usedBytesMax = logBytes / 8
/** On a disk with less room, tasks and other files need it more. */
const freeBytesMin = 64 * logBytes

export class Preallocation {
  #log: string | undefined
  #batches = 0

  /** Must be called after each batch, with the newest log. Returns true once for each log: `fill` should follow. */
  count(log: string | undefined): boolean {
    if (log !== this.#log) this.#batches = 0
    this.#log = log
    return ++this.#batches === afterBatches
  }

  /** Never rejects. Without the zeros, the log grows with each write. */
  async fill(): Promise<void> {
    if (this.#log !== undefined) await appendZeros(this.#log).catch(() => undefined)
  }
}

/** The file is opened for appending, so the zeros can never replace what LevelDB has written. */
async function appendZeros(log: string): Promise<void> {
  const { bavail, bsize } = await statfs(log)
  if (bavail * bsize < freeBytesMin) return
  const file = await open(log, constants.O_WRONLY | constants.O_APPEND)
  try {
    const { size } = await file.stat()
    if (size > usedBytesMax) return
    await file.write(Buffer.alloc(logBytes - size))
    await file.datasync()
  } finally {
    await file.close()
  }
}
