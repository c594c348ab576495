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

/** File times move in ticks of the kernel's clock. After this long, another change gets another time. */
const tickMs = 20

/** What a look has found, if nothing was lost. */
interface Seen {
  /** It changes when a file of the directory comes, goes or is replaced. */
  readonly version: string
  /** When a look first found this version. */
  readonly since: number
  /** Whether a look found it after its tick had passed. */
  readonly isSettled: boolean
  /** The descriptor of the newest log. */
  readonly log: number
  readonly logPath: string
}

export class OpenFiles {
  readonly database: Database
  readonly #lock: string | undefined
  #intactListing: string | undefined
  #seen: Seen | undefined
  /** The log is empty until then. */
  hasWritten = false

  constructor(database: Database) {
    this.database = database
    this.#lock = inodeOf(join(database.location, 'LOCK'))
  }

  /** The path of the newest log, as of the last look. */
  get log(): string | undefined {
    return this.#seen?.logPath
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
      if (!this.hasWritten) return false
      const seen = this.#seen
      if (seen?.isSettled && versionOf(this.database.location) === seen.version)
        return !isEmptied(seen.log)
      return this.#look() === undefined
    } catch {
      return false
    }
  }

  close(): Promise<void> {
    this.#forget()
    return this.database.close()
  }

  #forget(): void {
    if (this.#seen !== undefined) closeSync(this.#seen.log)
    this.#seen = undefined
  }

  /** A compaction may be under way, so the tables are asked for twice. */
  #look(): string | undefined {
    const { location } = this.database
    const before = this.#seen
    this.#forget()
    const startedAt = performance.now()
    const version = versionOf(location)
    const since = before?.version === version ? before.since : performance.now()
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
    const isSettled = version !== '' && startedAt - since > tickMs
    const logPath = join(location, log)
    this.#seen = { version, since, isSettled, logPath, log: openSync(logPath, 'r') }
    return this.hasWritten && isEmptied(this.#seen.log) ? `${log} was emptied` : undefined
  }

  #tables(): string[] {
    const listed = this.database.getProperty('leveldb.sstables').matchAll(/^ (\d+):\d+\[/gm)
    return [...listed].map(([, number]) => `${number!.padStart(6, '0')}.ldb`)
  }
}

/** It is empty if the directory is gone, or if its file system counts only whole seconds. */
function versionOf(directory: string): string {
  const found = statSync(directory, { throwIfNoEntry: false })
  return found === undefined || found.ctimeMs % 1000 === 0 ? '' : `${found.ino}:${found.ctimeMs}`
}

const header = Buffer.alloc(headerBytes)

/** LevelDB goes on where it was, so a file that was emptied begins with a hole. */
function isEmptied(log: number): boolean {
  return readSync(log, header, 0, headerBytes, 0) < headerBytes || header[headerBytes - 1] === 0
}
