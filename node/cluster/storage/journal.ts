/**
 * Stores the journal in LevelDB. Writes that arrive during an fsync go together into the next batch (group commit),
 * so a burst of submissions costs a few fsyncs, and not one each.
 *
 * After a failed write, LevelDB's log has half a record in the middle. LevelDB still accepts writes and says that
 * they are durable, but when it is opened again it drops everything behind that record. So we close the database
 * after a failure, and open it again for the next write. That moves all acknowledged writes into new files. While
 * the disk is full, opening fails too, and so does the write. It is tried once every `reopenMs` at most.
 *
 * The journal remembers its values, which are objects that the core holds anyway. So it writes itself anew if its files
 * are lost while the agent runs.
 */

import { existsSync } from 'node:fs'
import { rm, utimes, writeFile } from 'node:fs/promises'
import type { Value } from '../../../protocol/base/value.ts'
import type { StoreWrite } from '../../../protocol/contract/effect.ts'
import { type Condition, raise } from '../../../protocol/records/condition.ts'
import { nodeConditions } from '../../../protocol/records/node-conditions.ts'
import {
  batchOperationsMax,
  type Checked,
  commit,
  damagedJournal,
  openChecked,
  openDatabase,
  operation,
  pidFile,
  replace,
  type Salvage,
} from './database.ts'
import { inodeOf, OpenFiles } from './lost-files.ts'
import { Preallocation } from './preallocation.ts'
import { Reserve } from './reserve.ts'
import { type Store, StoreFailure, storeFailure } from './store.ts'
import { type Operation, type Tally, tallyKey } from './tally.ts'

interface Waiting {
  readonly writes: readonly StoreWrite[]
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

export interface JournalListener {
  onHung(): void
  /** The disk that hung has answered, if only with an error. */
  onAnswer(afterMs: number): void
  onRewritten(loss: string): void
}

const reopenMs = 500
/** The files are checked while the disk writes. After a slower write they are checked again. */
const recheckMs = 10
/**
 * A short job costs each agent some ten writes of what others tell of it. An fsync takes 1 to 10 ms, and whatever is
 * urgent would wait for it.
 */
const gatherMs = 50
/**
 * The disk hangs if it owes one answer for so many looks, which is 20 to 25 s. Time is not what counts, because a
 * process that was frozen has not let the disk answer.
 */
const hungLooks = 5

export async function openJournal(
  directory: string,
  salvage?: Salvage,
  hasRun = false,
): Promise<Journal> {
  const reserve = new Reserve(directory)
  if (hasRun) await reserve.releaseIfFull()
  const checked = await openChecked(directory, salvage, hasRun)
  await writeFile(pidFile(directory), `${process.pid}\n`).catch(() => undefined)
  return new Journal(directory, checked, reserve)
}

class DirectoryLost extends StoreFailure {
  constructor() {
    super('io', 'the data directory was deleted or replaced')
  }
}

export class Journal implements Store {
  readonly counters: JournalCounters = { batches: 0, writes: 0, failures: 0, seconds: 0 }
  /** What was wrong with the journal that this start has set aside. */
  readonly damage: string | undefined
  readonly reserve: Reserve
  listener: JournalListener | undefined
  readonly #directory: string
  readonly #inode: string | undefined
  readonly #values: Map<string, Value>
  readonly #preallocation = new Preallocation()
  #tally: Tally
  /** Undefined after a failure, until it is opened again. */
  #files: OpenFiles | undefined
  /** Why the journal has to be written anew. */
  #loss: string | undefined
  /** Looks since the disk was asked for what it has not answered yet. */
  #looks = 0
  #failure: StoreFailure | undefined
  #failedAt = 0
  #waiting: Waiting[] = []
  /** Whether any of those that wait has to be written now. */
  #isDue = false
  #timer: NodeJS.Timeout | undefined
  /** Settles when no writes wait. */
  #writing: Promise<void> | undefined
  #isClosed = false

  constructor(directory: string, { database, tally, values, damage }: Checked, reserve: Reserve) {
    this.reserve = reserve
    this.#directory = directory
    this.#inode = inodeOf(directory)
    if (database instanceof StoreFailure) this.#failure = database
    else this.#files = new OpenFiles(database)
    this.#tally = tally
    this.#values = values
    this.damage = damage
  }

  get isHung(): boolean {
    return this.#looks >= hungLooks
  }

  /** The disk has refused every write since the start, so the agent has not joined its cluster. */
  get isUnwritten(): boolean {
    return this.#failure !== undefined && this.counters.batches === 0
  }

  /** Has to be called every five seconds. It finds a hung disk and lost files also while nothing is written. */
  look(): void {
    if (this.#isClosed) return
    this.#writing ??= this.#writeAll(() => this.#probe())
    if (++this.#looks === hungLooks) this.listener?.onHung()
  }

  /** A disk that has lost data once may do it again, so this is told until somebody has looked. */
  conditions(): Condition[] {
    if (this.#failure instanceof DirectoryLost) {
      const message = `${this.#failure.message}: restore it, or drain this node and join it again`
      return [raise(nodeConditions.dataLost, message)]
    }
    const aside = damagedJournal(this.#directory)
    if (!existsSync(aside)) return []
    const message = `its journal was damaged and has been rebuilt: check the disk, then remove ${aside}`
    return [raise(nodeConditions.journalRebuilt, message)]
  }

  async *entries(): AsyncIterable<{ key: string; value: Value }> {
    yield* this.#held().sort((a, b) => (a.key < b.key ? -1 : 1))
  }

  #held(): { key: string; value: Value }[] {
    return [...this.#values].map(([key, value]) => ({ key, value }))
  }

  write(writes: readonly StoreWrite[], canWait = false): Promise<void> {
    if (this.#isClosed) return Promise.reject(closed())
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    this.#waiting.push({ writes, operations: writes.map(operation), resolve, reject })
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
    if (this.#isClosed) return
    this.#isClosed = true
    this.#begin()
    await this.#writing
    await this.#probe()
    await this.#shut()
    await rm(pidFile(this.#directory)).catch(() => undefined)
  }

  async #writeAll(first?: () => Promise<void>): Promise<void> {
    if (first) await this.#watch(first)
    while (this.#isDue && this.#waiting.length > 0) {
      const batch = this.#takeBatch()
      this.#isDue = this.#waiting.length > 0
      await this.#watch(() => this.#commit(batch))
      if (this.#preallocation.count(this.#files?.log))
        await this.#watch(() => this.#preallocation.fill())
    }
    this.#writing = undefined
  }

  async #watch(work: () => Promise<void>): Promise<void> {
    const startedAt = performance.now()
    await work()
    const wasHung = this.isHung
    this.#looks = 0
    if (wasHung) this.listener?.onAnswer(performance.now() - startedAt)
  }

  /** To set a time waits for a file system that hangs, as the writes of tasks and guards do, and needs no fsync. */
  async #probe(): Promise<void> {
    await utimes(this.#directory, new Date(), new Date()).catch(() => undefined)
    await this.#rewriteIfLost().catch((error) => this.#fail(error))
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
      const files = this.#files ?? (await this.#open())
      const committed = commit(files.database, this.#tally, lastOperations(batch))
      const wasIntact = files.seemsIntact()
      await committed
      files.hasWritten = true
      for (const { writes } of batch) this.#remember(writes)
      const wasSlow = performance.now() - startedAt > recheckMs
      if (!wasIntact || (wasSlow && !files.seemsIntact())) await this.#rewriteIfLost()
      this.#count(batch, startedAt)
      for (const each of batch) each.resolve()
    } catch (error) {
      this.counters.failures++
      const failure = await this.#fail(error)
      for (const each of batch) each.reject(failure)
    }
  }

  #remember(writes: readonly StoreWrite[]): void {
    for (const { key, value } of writes)
      if (value === null) this.#values.delete(key)
      else this.#values.set(key, value)
  }

  #count(batch: readonly Waiting[], startedAt: number): void {
    this.counters.batches++
    for (const { writes } of batch) this.counters.writes += writes.length
    this.counters.seconds += (performance.now() - startedAt) / 1000
  }

  async #rewriteIfLost(): Promise<void> {
    this.#loss ??= this.#files?.loss()
    if (this.#files !== undefined && this.#loss === undefined) return
    await this.#shut()
    await this.#open()
  }

  async #open(): Promise<OpenFiles> {
    if (this.#files !== undefined) return this.#files
    const isEarly = !this.#isClosed && performance.now() - this.#failedAt < reopenMs
    if (this.#failure && isEarly) throw this.#failure
    // A new journal does not belong into a directory that is another's now, or onto the disk under a mount point.
    if (inodeOf(this.#directory) !== this.#inode) throw new DirectoryLost()
    this.#loss ??= await this.#reopen()
    if (this.#loss !== undefined) await this.#rewrite(this.#loss)
    this.#failure = undefined
    return this.#files!
  }

  /** Returns what is wrong, if the files do not end with the last write that was acknowledged. */
  async #reopen(): Promise<string | undefined> {
    try {
      this.#files = new OpenFiles(await openDatabase(this.#directory))
      const written = await this.#files.database.get(tallyKey)
      const isSame = written && Buffer.compare(written, this.#tally.after([]).value) === 0
      return isSame ? undefined : 'its entries differ from those that were written'
    } catch (error) {
      const failure = storeFailure(error)
      if (failure.code === 'corrupt' || /no such file/i.test(failure.message))
        return failure.message
      throw failure
    }
  }

  async #rewrite(loss: string): Promise<void> {
    await this.#shut()
    this.#tally = await replace(this.#directory, async () => this.#held())
    this.#loss = undefined
    this.listener?.onRewritten(loss)
    this.#files = new OpenFiles(await openDatabase(this.#directory))
  }

  async #fail(error: unknown): Promise<StoreFailure> {
    if (error === this.#failure && error instanceof StoreFailure) return error
    this.#failure = storeFailure(error)
    this.#failedAt = performance.now()
    await this.#shut()
    return this.#failure
  }

  async #shut(): Promise<void> {
    const files = this.#files
    this.#files = undefined
    await files?.close().catch(() => undefined)
  }
}

/** A batch is atomic, so only the last operation on each key counts. */
function lastOperations(batch: readonly Waiting[]): Operation[] {
  const last = new Map<string, Operation>()
  for (const { operations } of batch) for (const each of operations) last.set(each.key, each)
  return [...last.values()]
}

function closed(): StoreFailure {
  return new StoreFailure('io', 'the store is closed')
}
