/**
 * Notices that somebody has deleted, emptied or replaced the files of an open LevelDB. It would go on writing into
 * them, and say that the writes are durable. People who have to make room on a disk delete all that is called `*.log`.
 */
import { closeSync, existsSync, openSync, readdirSync, readSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { lacksDescriptors } from '../../base/errors.ts'
import type { Database } from './database.ts'

/** The header of a record of the log. Its last byte is the type, which is never 0. */
const headerBytes = 7

export function inodeOf(path: string): string | undefined {
  const found = statSync(path, { throwIfNoEntry: false, bigint: true })
  return found && `${found.dev}:${found.ino}`
}

export class OpenFiles {
  readonly database: Database
  readonly #lock: string | undefined
  #intactListing: string | undefined
  /** The log is empty until then. */
  hasWritten = false

  constructor(database: Database) {
    this.database = database
    this.#lock = inodeOf(join(database.location, 'LOCK'))
  }

  /** Says what is lost, if anything. No write may be under way. */
  loss(): string | undefined {
    try {
      return this.#look()
    } catch (error) {
      // Open files take writes without a further descriptor, but could not be opened again. A later look will tell.
      if (lacksDescriptors(error)) return undefined
      throw error
    }
  }

  /** May be called during a write, which can begin a new log. So false only means that `loss` has to be asked. */
  seemsIntact(): boolean {
    try {
      return this.hasWritten && this.#look() === undefined
    } catch {
      return false
    }
  }

  /** A compaction may be under way, so the tables are asked for twice. */
  #look(): string | undefined {
    const { location } = this.database
    if (inodeOf(join(location, 'LOCK')) !== this.#lock) return 'its files were deleted or replaced'
    const names = readdirSync(location)
    // A table that comes or goes changes the listing.
    const tables = names.join() === this.#intactListing ? [] : this.#tables()
    const table = tables.find(
      (each) =>
        !names.includes(each) && !existsSync(join(location, each)) && this.#tables().includes(each),
    )
    if (table !== undefined) return `${table} was deleted`
    this.#intactListing = names.join()
    if (!names.includes('CURRENT') || !names.some((name) => name.startsWith('MANIFEST-')))
      return 'its manifest was deleted'
    const logs = names.filter((name) => /^\d+\.log$/.test(name))
    const log = logs.sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10)).at(-1)
    if (log === undefined) return 'its log was deleted'
    return this.hasWritten && isEmptied(join(location, log)) ? `${log} was emptied` : undefined
  }

  #tables(): string[] {
    const listed = this.database.getProperty('leveldb.sstables').matchAll(/^ (\d+):\d+\[/gm)
    return [...listed].map(([, number]) => `${number!.padStart(6, '0')}.ldb`)
  }
}

/** LevelDB goes on where it was, so a file that was emptied begins with a hole. */
function isEmptied(log: string): boolean {
  const [file, header] = [openSync(log, 'r'), Buffer.alloc(headerBytes)]
  try {
    readSync(file, header)
    return header[headerBytes - 1] === 0
  } finally {
    closeSync(file)
  }
}
