/**
 * Stores the journal in LevelDB. Writes that arrive during an fsync go together into the next batch (group commit),
 * so a burst of submissions costs a few fsyncs, and not one each.
 *
 * After a failed write, LevelDB's log has half a record in the middle. LevelDB still accepts writes and says that
 * they are durable, but when it is opened again it drops everything behind that record. So we close the database
 * after a failure, and open it again for the next write. That moves all acknowledged writes into new files. While
 * the disk is full, opening fails too, and so does the write. It is tried once every `reopenMs` at most.
 */
import { existsSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import type { Value } from '../../protocol/base/value.ts'
import type { StoreWrite } from '../../protocol/contract/effect.ts'
import {
  type Checked,
  type Database,
  damagedJournal,
  decodeValue,
  openChecked,
  openDatabase,
  operation,
  pagesOf,
  pidFile,
  type Salvage,
} from './database.ts'
import { type Store, StoreFailure, storeFailure } from './store.ts'
import { type Change, type Operation, type Tally, tallyKey } from './tally.ts'

interface Waiting {
  readonly operations: Operation[]
  readonly resolve: () => void
  readonly reject: (failure: StoreFailure) => void
}

export interface JournalCounters {
  batches: number
  writes: number
  failures: number
  /** Time that all batches took together. */
  seconds: number
}

const reopenMs = 500
/**
 * A short job costs each agent some ten writes of what others tell of it. An fsync takes 1 to 10 ms, and whatever is
 * urgent would wait for it.
 */
const gatherMs = 50
/** Records in one batch. LevelDB has a batch in memory twice: 2 × 4,096 × 1 KiB = 8 MiB. */
const batchOperationsMax = 4096

export async function openJournal(directory: string, salvage?: Salvage): Promise<Journal> {
  const checked = await openChecked(directory, salvage)
  await writeFile(pidFile(directory), `${process.pid}\n`).catch(() => undefined)
  return new Journal(directory, checked)
}

export class Journal implements Store {
  readonly counters: JournalCounters = { batches: 0, writes: 0, failures: 0, seconds: 0 }
  /** What was wrong with the journal that this start has set aside. */
  readonly damage: string | undefined
  readonly #directory: string
  readonly #tally: Tally
  /** The change by a batch that has failed, which may be on the disk all the same. */
  #unsure: Change | undefined
  /** Undefined after a failure, until it is opened again. */
  #database: Database | undefined
  #failure: StoreFailure | undefined
  #failedAt = 0
  #waiting: Waiting[] = []
  /** Whether any of those that wait has to be written now. */
  #isDue = false
  #timer: NodeJS.Timeout | undefined
  /** Settles when no writes wait. */
  #writing: Promise<void> | undefined
  #isClosed = false

  constructor(directory: string, { database, tally, damage }: Checked) {
    this.#directory = directory
    this.#database = database
    this.#tally = tally
    this.damage = damage
  }

  /** A disk that has lost data once may do it again, so this is told until somebody has looked. */
  troubles(): string[] {
    const aside = damagedJournal(this.#directory)
    if (!existsSync(aside)) return []
    return [`its journal was damaged and has been rebuilt: check the disk, then remove ${aside}`]
  }

  async *entries(): AsyncIterable<{ key: string; value: Value }> {
    if (this.#database === undefined) throw this.#failure ?? closed()
    try {
      for await (const page of pagesOf(this.#database))
        for (const [key, bytes] of page)
          if (key !== tallyKey) yield { key, value: read(key, bytes) }
    } catch (error) {
      throw storeFailure(error)
    }
  }

  write(writes: readonly StoreWrite[], canWait = false): Promise<void> {
    if (this.#isClosed) return Promise.reject(closed())
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    this.#waiting.push({ operations: writes.map(operation), resolve, reject })
    if (canWait) this.#timer ??= setTimeout(() => this.#begin(), gatherMs)
    else this.#begin()
    return promise
  }

  #begin(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    this.#isDue = this.#waiting.length > 0
    // Without anything to write it would end at once, and `#writing` would stay set.
    if (this.#isDue) this.#writing ??= this.#writeAll()
  }

  /** Finishes the writes that wait, and closes the database. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#begin()
    await this.#writing
    await this.#database?.close()
    this.#database = undefined
    await rm(pidFile(this.#directory), { force: true })
  }

  async #writeAll(): Promise<void> {
    while (this.#isDue && this.#waiting.length > 0) {
      const batch = this.#takeBatch()
      this.#isDue = this.#waiting.length > 0
      await this.#commit(batch)
    }
    this.#writing = undefined
  }

  #takeBatch(): Waiting[] {
    const waiting = this.#waiting
    let operations = 0
    let count = 0
    while (count < waiting.length && (count === 0 || operations < batchOperationsMax)) {
      operations += waiting[count]!.operations.length
      count++
    }
    return waiting.splice(0, count)
  }

  async #commit(batch: readonly Waiting[]): Promise<void> {
    const startedAt = performance.now()
    try {
      const database = await this.#openAgain()
      const operations = batch.flatMap((each) => each.operations)
      const change = this.#tally.after(operations)
      const tally: Operation = { type: 'put', key: tallyKey, value: change.value }
      this.#unsure = change
      await database.batch([...operations, tally], { sync: true })
      this.#unsure = undefined
      change.apply()
      this.#count(operations.length, startedAt)
      for (const each of batch) each.resolve()
    } catch (error) {
      this.counters.failures++
      const failure = await this.#fail(error)
      for (const each of batch) each.reject(failure)
    }
  }

  #count(writes: number, startedAt: number): void {
    this.counters.batches++
    this.counters.writes += writes
    this.counters.seconds += (performance.now() - startedAt) / 1000
  }

  async #openAgain(): Promise<Database> {
    if (this.#database !== undefined) return this.#database
    if (this.#failure && performance.now() - this.#failedAt < reopenMs) throw this.#failure
    this.#database = await openDatabase(this.#directory)
    const written = await this.#database.get(tallyKey)
    if (written && this.#unsure && Buffer.compare(written, this.#unsure.value) === 0)
      this.#unsure.apply()
    this.#unsure = undefined
    this.#failure = undefined
    return this.#database
  }

  async #fail(error: unknown): Promise<StoreFailure> {
    if (error === this.#failure && error instanceof StoreFailure) return error
    this.#failure = storeFailure(error)
    this.#failedAt = performance.now()
    const database = this.#database
    this.#database = undefined
    await database?.close().catch(() => undefined)
    return this.#failure
  }
}

function read(key: string, bytes: Uint8Array): Value {
  const value = decodeValue(bytes)
  if (value === undefined) throw new StoreFailure('corrupt', `the value of ${key} cannot be read`)
  return value
}

function closed(): StoreFailure {
  return new StoreFailure('io', 'the store is closed')
}
