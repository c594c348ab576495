/**
 * Puts records on the disk and knows which are there. All writes of one step are one effect. Deletions of records
 * that are held no more are not urgent, because a restart would drop these records again: they go along with other
 * writes. Whoever waits for a copy is told when it is on the disk, and never before.
 *
 * When the disk fails, the records of others and those about this member stay in memory and are written again in
 * bounded batches, one a second until the first succeeds. If the bytes of a client's failed proposal reached the disk
 * after all, the next successful write deletes them. A restart before that write loads them.
 */

import type { EffectId, MemberId, Millis } from '../base/id.ts'
import { invariant } from '../base/invariant.ts'
import { limits } from '../base/limits.ts'
import { sortedValues } from '../base/order.ts'
import { SparseMap, SparseSet } from '../base/sparse.ts'
import type { EffectSink, Persist, StoreWrite } from '../contract/effect.ts'
import type { CausalContext } from './context/causal-context.ts'
import { journalKeyOf, recordWrite } from './journaled-records.ts'
import type { ReplicaRecord } from './store/record.ts'
import type { Proposal } from './write-concern.ts'

/** Tells `to` that the records of its message `id` are on the disk here. */
export interface Receipt {
  readonly to: MemberId
  readonly id: number
}

export function sendReceipt({ to, id }: Receipt, out: EffectSink): void {
  out.push({ type: 'send', to, message: { type: 'replicated', id } })
}

/** A receipt that is owed as soon as this many more records are on the disk. */
interface OwedReceipt extends Receipt {
  missing: number
}

/** What one effect writes. */
interface Batch {
  readonly records: readonly ReplicaRecord[]
  readonly proposals: readonly Proposal[]
  /** Without those that have been put again since. */
  readonly deletes: Set<string>
  readonly notes: readonly StoreWrite[]
  /** Changes of the causal context. They are never written later than the deletions that they stand for. */
  readonly context: readonly StoreWrite[]
  readonly isRetry: boolean
  /** See `Persist`. */
  canWait: boolean
}

export interface Persisted {
  readonly proposals: readonly Proposal[]
  readonly receipts: readonly Receipt[]
  /** The disk works again. */
  readonly hasRecovered: boolean
}

/** Stands for the effect of a record that has not been sent to the disk yet. */
const unsent: EffectId = 0

export class RecordStorage {
  readonly #self: MemberId
  readonly #retryMs: Millis
  /** What the next effect writes. Records are sorted by their keys in the journal. */
  #records = new SparseMap<string, ReplicaRecord>()
  #proposals: Proposal[] = []
  readonly #deletes = new SparseSet<string>()
  readonly #notes = new SparseMap<string, StoreWrite>()
  /** Own records and notes in the next effect that nobody relies on yet. */
  readonly #lazy = new SparseSet<ReplicaRecord | StoreWrite>()
  readonly #underWay = new SparseMap<EffectId, Batch>()
  /** Records that are not safely on the disk yet, each with the last effect that writes it. */
  readonly #unsafe = new SparseMap<string, EffectId>()
  /** Records whose write has failed. */
  readonly #failed = new SparseMap<string, ReplicaRecord>()
  readonly #owed = new SparseMap<string, OwedReceipt[]>()
  #receiptsOwed = 0
  #hasFailed = false
  #retryAt: Millis | undefined
  #isRetryDue = false
  readonly #context: CausalContext
  /** The newest value of each entry of the context that is not known to be on the disk. */
  readonly #unsafeContext = new SparseMap<string, StoreWrite>()
  #isContextDue = false

  constructor(self: MemberId, retryMs: Millis, context: CausalContext) {
    this.#context = context
    this.#self = self
    this.#retryMs = retryMs
  }

  get hasFailed(): boolean {
    return this.#hasFailed
  }

  /** `canWait` is for an own record that other disks have already. Those of other members can always wait. */
  put(record: ReplicaRecord, canWait = false): void {
    if (canWait) this.#lazy.add(record)
    const key = journalKeyOf(record)
    this.#records.set(key, record)
    this.#unsafe.set(key, unsent)
    this.#deletes.delete(key)
    for (const { deletes } of this.#underWay.values()) deletes.delete(key)
  }

  delete(record: ReplicaRecord): void {
    const key = journalKeyOf(record)
    const wasUnsent = this.#records.delete(key)
    const hadFailed = this.#failed.delete(key)
    if (wasUnsent || hadFailed) this.#unsafe.delete(key)
    if (wasUnsent) this.#cancelReceipts(key)
    else this.#deletes.add(key)
  }

  /** Puts something that is no record. It is written once all that was deleted before is gone from the disk. */
  putNote(write: StoreWrite, canWait = false): void {
    if (canWait) this.#lazy.add(write)
    this.#notes.set(write.key, write)
  }

  /** Changes of the causal context usually wait for the next write. This writes them now. */
  putContext(): void {
    this.#isContextDue ||= this.#context.hasWrites
  }

  isDurable(record: ReplicaRecord): boolean {
    return !this.#unsafe.has(journalKeyOf(record))
  }

  putProposal(proposal: Proposal): void {
    this.#proposals.push(proposal)
  }

  /** True if all the records are on the disk now. If not, `persisted` hands out the receipt when they are. */
  awaitDurable(records: readonly ReplicaRecord[], receipt: Receipt): boolean {
    const keys = records.map(journalKeyOf).filter((key) => this.#unsafe.has(key))
    if (keys.length === 0) return true
    if (this.#receiptsOwed >= limits.pendingWrites) return false
    this.secure(records.filter((record) => this.#isWaiting(record)))
    const owed = { ...receipt, missing: keys.length }
    this.#receiptsOwed += 1
    for (const key of keys) {
      const others = this.#owed.get(key)
      if (others === undefined) this.#owed.set(key, [owed])
      else others.push(owed)
    }
    return false
  }

  /**
   * Writes those again that have gone to the disk and may not be there yet. So whatever this step tells others leaves
   * after they are.
   */
  secure(records: readonly ReplicaRecord[]): void {
    for (const record of records) {
      const key = journalKeyOf(record)
      const isUnderWay = (this.#unsafe.get(key) ?? unsent) !== unsent
      if (isUnderWay && !this.#deletes.has(key)) this.put(record)
    }
  }

  #isWaiting(record: ReplicaRecord): boolean {
    const id = this.#unsafe.get(journalKeyOf(record)) ?? unsent
    return this.#underWay.get(id)?.canWait === true
  }

  /**
   * The effect that writes all that has gathered. Undefined while there is nothing, or nothing urgent.
   *
   * A retry will probably fail, and the driver then drops the effects that follow it. An effect that is also repeated
   * every second would never be performed. So `mayRetry` is false in a step with such effects.
   */
  flush(nextEffectId: () => EffectId, mayRetry = true): Persist | undefined {
    if (!mayRetry) this.#isRetryDue = false
    const persist = this.#flush(nextEffectId)
    if (this.#lazy.size > 0) this.#lazy.clear()
    return persist
  }

  #flush(nextEffectId: () => EffectId): Persist | undefined {
    if (this.#hasFailed && !this.#isRetryDue) this.#holdBack()
    else this.#retryFailed()
    const hasNotes = (this.#notes.size > 0 || this.#isContextDue) && !this.#hasFailed
    const isUrgent =
      this.#records.size > 0 || this.#proposals.length > 0 || this.#isRetryDue || hasNotes
    const hasDeletes = this.#deletes.size >= limits.lazyDeletes && !this.#hasFailed
    if (!isUrgent && !hasDeletes) return undefined
    const id = nextEffectId()
    const batch = this.#takeBatch()
    this.#underWay.set(id, batch)
    for (const record of batch.records) this.#unsafe.set(journalKeyOf(record), id)
    const isCopy = (record: ReplicaRecord) => record.author !== this.#self || this.#lazy.has(record)
    batch.canWait =
      !this.isAwaited(id) &&
      batch.notes.every((note) => this.#lazy.has(note)) &&
      batch.records.every(isCopy)
    return { type: 'persist', id, writes: writesOf(batch), ...(batch.canWait && { canWait: true }) }
  }

  /** Whether anybody may wait for the end of the effect. */
  isAwaited(id: EffectId): boolean {
    const proposals = this.#underWay.get(id)?.proposals.length ?? 0
    return proposals > 0 || this.#receiptsOwed > 0 || this.#hasFailed
  }

  /** Undefined for an effect that is not of this storage. */
  persisted(id: EffectId): Persisted | undefined {
    const batch = this.#underWay.get(id)
    if (batch === undefined) return undefined
    this.#underWay.delete(id)
    const receipts: Receipt[] = []
    for (const record of batch.records) {
      const key = journalKeyOf(record)
      if (this.#unsafe.get(key) === id) this.#markSafe(key, receipts)
    }
    for (const write of batch.context)
      if (this.#unsafeContext.get(write.key) === write) this.#unsafeContext.delete(write.key)
    const hasRecovered = batch.isRetry && this.#hasFailed
    if (hasRecovered) this.#hasFailed = false
    return { proposals: batch.proposals, receipts, hasRecovered }
  }

  /** Undefined for an effect that is not of this storage. */
  failed(
    id: EffectId,
    now: Millis,
  ): { readonly proposals: readonly Proposal[]; readonly isFirst: boolean } | undefined {
    const batch = this.#underWay.get(id)
    if (batch === undefined) return undefined
    this.#underWay.delete(id)
    for (const record of batch.records) {
      const key = journalKeyOf(record)
      if (this.#unsafe.get(key) === id) this.#setAside(key, record)
    }
    for (const key of batch.deletes) this.#deletes.add(key)
    for (const note of batch.notes) if (!this.#notes.has(note.key)) this.#notes.set(note.key, note)
    for (const { records } of batch.proposals)
      for (const record of records) this.#deletes.add(journalKeyOf(record))
    const isFirst = !this.#hasFailed
    this.#hasFailed = true
    this.#retryAt = now + this.#retryMs
    return { proposals: batch.proposals, isFirst }
  }

  deadline(): Millis | undefined {
    return this.#hasFailed ? this.#retryAt : undefined
  }

  onDeadline(now: Millis): void {
    if (!this.#hasFailed || this.#retryAt === undefined || now < this.#retryAt) return
    this.#isRetryDue = true
  }

  #takeBatch(): Batch {
    const deletes = new Set<string>()
    for (const key of this.#deletes) {
      if (deletes.size === limits.lazyDeletes) break
      deletes.add(key)
    }
    for (const key of deletes) this.#deletes.delete(key)
    const notes = this.#deletes.size === 0 ? sortedValues(this.#notes) : []
    if (notes.length > 0) this.#notes.clear()
    const records = sortedValues(this.#records)
    const proposals = this.#proposals
    const context = this.#takeContext()
    const batch = {
      records,
      proposals,
      deletes,
      notes,
      context,
      isRetry: this.#isRetryDue,
      canWait: false,
    }
    this.#records = new SparseMap()
    this.#proposals = []
    if (batch.isRetry) this.#retryAt = undefined
    this.#isRetryDue = false
    return batch
  }

  #takeContext(): readonly StoreWrite[] {
    // The disk must not call a write superseded while it lacks the newer one.
    const changes = this.#failed.size > 0 ? [] : this.#context.takeWrites()
    this.#isContextDue = false
    for (const write of changes) this.#unsafeContext.set(write.key, write)
    return this.#hasFailed ? sortedValues(this.#unsafeContext) : changes
  }

  /** While the disk fails, nothing but a retry is sent to it. */
  #holdBack(): void {
    for (const [key, record] of this.#records) this.#setAside(key, record)
    this.#records.clear()
  }

  #retryFailed(): void {
    for (const [key, record] of this.#failed) {
      if (this.#records.size >= limits.recordsPerMessage) return
      this.#records.set(key, record)
      this.#failed.delete(key)
    }
  }

  #setAside(key: string, record: ReplicaRecord): void {
    this.#failed.set(key, record)
    this.#cancelReceipts(key)
  }

  #markSafe(key: string, receipts: Receipt[]): void {
    this.#unsafe.delete(key)
    for (const owed of this.#owed.get(key) ?? []) {
      owed.missing -= 1
      if (owed.missing !== 0) continue
      this.#countReceiptOut()
      receipts.push({ to: owed.to, id: owed.id })
    }
    this.#owed.delete(key)
  }

  /** Nobody is told of a record that did not reach the disk in time: they ask another member. */
  #cancelReceipts(key: string): void {
    for (const owed of this.#owed.get(key) ?? []) {
      if (owed.missing > 0) this.#countReceiptOut()
      owed.missing = -1
    }
    this.#owed.delete(key)
  }

  #countReceiptOut(): void {
    invariant(
      this.#receiptsOwed > 0,
      'a receipt for records on the disk was given that nobody owed',
    )
    this.#receiptsOwed -= 1
  }
}

/** Tries the disk where there is nothing else to write. */
const probe: StoreWrite = { key: 'storage-probe', value: true }

function writesOf({ records, proposals, deletes, notes, context }: Batch): StoreWrite[] {
  const writes: StoreWrite[] = []
  for (const key of deletes) writes.push({ key, value: null })
  for (const record of records) writes.push(recordWrite(record))
  for (const proposal of proposals) writes.push(...proposal.records.map(recordWrite))
  writes.push(...context, ...notes)
  return writes.length > 0 ? writes : [probe]
}
