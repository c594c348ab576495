/**
 * Writes, confirms, reports and expires conflict records. Each member has a fixed number of slots for them.
 *
 * An author that cannot tell whether its write was replaced or lost writes an unconfirmed record. The member whose own
 * writes skipped that write confirms it. If the author was only behind, there is no such member. A member that has
 * replaced the write withdraws the record, even if a third side of a partition has confirmed it.
 */
import { canonicalLength } from '../../base/bytes.ts'
import type { ClusterTime } from '../../base/cluster-time.ts'
import type { Config } from '../../base/config.ts'
import { Deadlines, earliest } from '../../base/deadline.ts'
import { hashText } from '../../base/hash.ts'
import { type MemberId, type Millis, millisOf, type Stamp } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { SparseMap, SparseSet } from '../../base/sparse.ts'
import type { Value } from '../../base/value.ts'
import type { WriteLost } from '../../contract/conflict.ts'
import type { ConflictBody } from '../../records/conflict.ts'
import { kinds } from '../../records/kinds.ts'
import type { WriteClass } from '../../records/write-class.ts'
import { compareRecords, type ReplicaRecord } from '../store/record.ts'
import type { RecordMap } from '../store/record-map.ts'
import { judgeAfterMs, type RecentWrites } from './recent-writes.ts'
import { changeOf, conflictId, subjectOfConflict } from './subject.ts'
import type { Witness } from './witness.ts'

/** The author deletes an expired record. In case it is gone, the others follow at different times within this span. */
const takeOverMs: Millis = 3_600_000

export interface ConflictLogInit {
  readonly self: MemberId
  readonly config: Config
  readonly time: ClusterTime
  readonly map: RecordMap
  readonly recent: RecentWrites
  readonly witness: Witness
}

/** The replica's methods of the same names. */
export interface ConflictWriter {
  writeOwn(key: string, body: Value, now: Millis): void
  expire(keys: readonly string[], endedAt: Stamp, now: Millis): void
  lacksRoomFor(kind: WriteClass): boolean
}

export interface HeldConflict {
  /** The author and a witness may both have reported it. */
  readonly keys: readonly string[]
  readonly body: ConflictBody
}

export class ConflictLog {
  readonly #init: ConflictLogInit
  /** The keys of conflict records that have a value. */
  readonly #keys = new SparseSet<string>()
  /** In the cluster's time. */
  readonly #expiries = new Deadlines()
  readonly #confirmations = new Deadlines()
  readonly #withdrawals = new Deadlines()
  /** By the ID of a conflict that has had a record: whether it was confirmed. */
  readonly #reported = new SparseMap<string, boolean>()
  #events: WriteLost[] = []

  constructor(init: ConflictLogInit) {
    this.#init = init
  }

  /** The map must already have the records of the journal. */
  replay(): void {
    for (const key of this.#init.map.scanKeys(kinds.conflict.prefix)) {
      this.#keys.add(key)
      const body = this.#bodyOf(key)
      if (body !== undefined) this.#remember(body)
    }
  }

  start(now: Millis): void {
    this.#init.recent.start(now)
    for (const key of [...this.#keys]) this.#watch(key, this.#newest(key), now)
  }

  /** Is called before a conflict record joins the map. */
  onApplying(record: ReplicaRecord, now: Millis): void {
    const body = kinds.conflict.read(record.body)
    const isNews = body !== undefined && this.#isNews(body)
    if (isNews) this.#remember(body)
    const newest = this.#newest(record.key)
    if (newest !== undefined && compareRecords(record, newest) < 0) return
    this.#watch(record.key, record, now)
    if (this.#canWithdraw(body)) this.#withdrawals.set(record.key, now)
    if (!isNews || !body.isConfirmed || this.#hasExpired(record, now)) return
    const subject = subjectOfConflict(body)
    if (subject === undefined) return
    this.#events.push({
      type: 'write-lost',
      conflict: conflictId(body),
      ...subject,
      member: body.loser.author,
      change: changeOf(body.loser),
      winner: body.winner.author,
    })
  }

  takeEvents(): readonly WriteLost[] {
    const events = this.#events
    if (events.length > 0) this.#events = []
    return events
  }

  /** The confirmed conflicts that have not expired, in no order. */
  list(now: Millis): HeldConflict[] {
    const byId = new Map<string, HeldConflict>()
    for (const key of [...this.#keys].sort()) {
      const body = this.#bodyOf(key)
      if (!body?.isConfirmed || this.#hasExpired(this.#newest(key)!, now)) continue
      const id = conflictId(body)
      const other = byId.get(id)
      const keys = [...(other?.keys ?? []), key]
      byId.set(id, { keys, body: other?.body.body === undefined ? body : other.body })
    }
    return [...byId.values()]
  }

  deadline(): Millis | undefined {
    const { recent, witness, time } = this.#init
    const expiry = this.#expiries.next()
    const expiresAt = expiry === undefined ? undefined : time.toNow(expiry)
    return earliest(
      recent.deadline(),
      witness.deadline(),
      this.#withdrawals.next(),
      this.#confirmations.next(),
      expiresAt,
    )
  }

  onDeadlines(now: Millis, writer: ConflictWriter): void {
    const { self, config, recent, witness, time } = this.#init
    for (const found of witness.takeConflicts(now)) recent.report(found)
    if (writer.lacksRoomFor('control')) recent.pauseUntil(now + config.waitingRetryMs)
    for (const found of recent.takeConflicts(now)) {
      // Others may confirm the author's record, although they could not confirm that of a witness.
      const isOwn = found.loser.author === self
      if (isOwn ? !this.#wasConfirmed(found) : this.#isNews(found))
        writer.writeOwn(this.#freeSlot(), this.#withinBudget(found) as Value, now)
    }
    for (const key of this.#withdrawals.due(now))
      if (this.#canWithdraw(this.#bodyOf(key))) writer.expire([key], this.#newest(key)!.stamp, now)
    for (const key of this.#confirmations.due(now))
      if (this.#canConfirm(this.#newest(key)))
        writer.writeOwn(key, { ...this.#bodyOf(key), isConfirmed: true } as Value, now)
    for (const key of this.#expiries.due(time.at(now))) {
      const record = this.#newest(key)
      if (record !== undefined) writer.expire([key], record.stamp, now)
      this.#keys.delete(key)
    }
  }

  #watch(key: string, record: ReplicaRecord | undefined, now: Millis): void {
    if (record === undefined || record.body === null) {
      this.#keys.delete(key)
      this.#expiries.clear(key)
      return
    }
    const { self, config } = this.#init
    const delayMs = record.author === self ? 0 : takeOverMs + ((hashText(self) >>> 0) % takeOverMs)
    this.#keys.add(key)
    this.#expiries.set(key, millisOf(record.stamp) + 1 + config.tombstoneTtlMs + delayMs)
    // This member first judges its own write, which may have lost as well, and leaves time for a withdrawal.
    if (this.#canConfirm(record)) this.#confirmations.set(key, now + 4 * judgeAfterMs)
  }

  #canConfirm(record: ReplicaRecord | undefined): boolean {
    const body = kinds.conflict.read(record?.body ?? null)
    if (body === undefined || body.isConfirmed || this.#wasConfirmed(body)) return false
    return this.#init.recent.hasSkipped(body, record!.author)
  }

  #canWithdraw(body: ConflictBody | undefined): boolean {
    return body !== undefined && this.#init.recent.hasReplaced(body.key, body.loser)
  }

  #wasConfirmed(body: ConflictBody): boolean {
    return this.#reported.get(conflictId(body)) === true
  }

  #isNews(body: ConflictBody): boolean {
    return body.isConfirmed ? !this.#wasConfirmed(body) : !this.#reported.has(conflictId(body))
  }

  #remember(body: ConflictBody): void {
    const reported = this.#reported
    reported.set(conflictId(body), body.isConfirmed || this.#wasConfirmed(body))
    if (reported.size > limits.recentWrites) reported.delete(reported.keys().next().value!)
  }

  /** The oldest slot that is empty, or else unconfirmed, or else any. */
  #freeSlot(): string {
    const slots = this.#ownSlots().map((key) => {
      const body = this.#bodyOf(key)
      const rank = body === undefined ? 0 : body.isConfirmed ? 2 : 1
      return { key, rank, stamp: this.#newest(key)?.stamp ?? 0 }
    })
    return slots.reduce((a, b) => ((b.rank - a.rank || b.stamp - a.stamp) < 0 ? b : a)).key
  }

  /** Leaves out the body that lost if it is too large for a record, or for what this member may keep in all. */
  #withinBudget(conflict: ConflictBody): ConflictBody {
    const { body: _, ...withoutBody } = conflict
    let bytes = canonicalLength(conflict as Value)
    if (bytes > limits.recordBodyBytes) return withoutBody
    for (const key of this.#ownSlots())
      for (const { body } of this.#init.map.get(key)?.versions ?? []) bytes += sizeOf(body)
    return bytes > limits.conflictBytes ? withoutBody : conflict
  }

  #ownSlots(): string[] {
    const keyOf = (_: unknown, slot: number) => kinds.conflict.key(this.#init.self, String(slot))
    return Array.from({ length: limits.conflictSlots }, keyOf)
  }

  #hasExpired({ stamp }: ReplicaRecord, now: Millis): boolean {
    return millisOf(stamp) + this.#init.config.tombstoneTtlMs <= this.#init.time.at(now)
  }

  #newest(key: string): ReplicaRecord | undefined {
    return this.#init.map.get(key)?.versions[0]
  }

  #bodyOf(key: string): ConflictBody | undefined {
    return kinds.conflict.read(this.#newest(key)?.body ?? null)
  }
}

/** A body is immutable, so it is measured once. */
const sizes = new WeakMap<object, number>()

function sizeOf(body: Value): number {
  if (typeof body !== 'object' || body === null) return 0
  const size = sizes.get(body) ?? canonicalLength(body)
  sizes.set(body, size)
  return size
}
