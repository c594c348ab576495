/**
 * Writes, confirms, reports and expires conflict records. Each member has a fixed number of slots for them.
 *
 * An author that cannot tell whether its write was replaced or lost writes an unconfirmed record. The member whose own
 * writes skipped that write confirms it. If the author was only behind, there is no such member.
 */
import { canonicalLength } from '../../base/bytes.ts'
import type { ClusterTime } from '../../base/cluster-time.ts'
import type { Config } from '../../base/config.ts'
import { Deadlines, earliest } from '../../base/deadline.ts'
import { hashText } from '../../base/hash.ts'
import { type MemberId, type Millis, millisOf, type Stamp } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { SparseSet } from '../../base/sparse.ts'
import type { Value } from '../../base/value.ts'
import type { WriteLost } from '../../contract/conflict.ts'
import type { ConflictBody } from '../../records/conflict.ts'
import { kinds } from '../../records/kinds.ts'
import { compareRecords, type ReplicaRecord } from '../store/record.ts'
import type { RecordMap } from '../store/record-map.ts'
import { judgeAfterMs, type RecentWrites } from './recent-writes.ts'
import { changeOf, conflictId, subjectOf } from './subject.ts'

/** The author deletes an expired record. In case it is gone, the others follow at different times within this span. */
const takeOverMs: Millis = 3_600_000

export interface ConflictLogInit {
  readonly self: MemberId
  readonly config: Config
  readonly time: ClusterTime
  readonly map: RecordMap
  readonly recent: RecentWrites
}

/** The replica's methods of the same names. */
export interface ConflictWriter {
  writeOwn(key: string, body: Value, now: Millis): void
  expire(keys: readonly string[], endedAt: Stamp, now: Millis): void
}

export interface HeldConflict {
  readonly key: string
  readonly body: ConflictBody
}

export class ConflictLog {
  readonly #init: ConflictLogInit
  /** The keys of conflict records that have a value. */
  readonly #keys = new SparseSet<string>()
  /** In the cluster's time. */
  readonly #expiries = new Deadlines()
  readonly #confirmations = new Deadlines()
  #events: WriteLost[] = []

  constructor(init: ConflictLogInit) {
    this.#init = init
  }

  /** The map must already have the records of the journal. */
  replay(): void {
    for (const key of this.#init.map.keys(kinds.conflict.prefix)) this.#keys.add(key)
  }

  start(now: Millis): void {
    this.#init.recent.start(now)
    for (const key of [...this.#keys]) this.#watch(key, this.#newest(key), now)
  }

  /** Is called before a conflict record joins the map. */
  onApplying(record: ReplicaRecord, now: Millis): void {
    const newest = this.#newest(record.key)
    if (newest !== undefined && compareRecords(record, newest) < 0) return
    this.#watch(record.key, record, now)
    const body = kinds.conflict.read(record.body)
    const subject = body && subjectOf(body.key)
    if (!body?.isConfirmed || subject === undefined || this.#hasExpired(record, now)) return
    const conflict = conflictId(body)
    const before = this.#bodyOf(record.key)
    if (before?.isConfirmed && conflictId(before) === conflict) return
    this.#events.push({
      type: 'write-lost',
      conflict,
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
    return [...this.#keys].flatMap((key) => {
      const body = this.#bodyOf(key)
      return body?.isConfirmed && !this.#hasExpired(this.#newest(key)!, now) ? { key, body } : []
    })
  }

  deadline(): Millis | undefined {
    const { recent, time } = this.#init
    const expiry = this.#expiries.next()
    const expiresAt = expiry === undefined ? undefined : time.toNow(expiry)
    return earliest(recent.deadline(), this.#confirmations.next(), expiresAt)
  }

  onDeadlines(now: Millis, writer: ConflictWriter): void {
    const { recent, time } = this.#init
    for (const found of recent.takeConflicts(now))
      writer.writeOwn(this.#freeSlot(), this.#withinBudget(found) as Value, now)
    for (const key of this.#confirmations.due(now)) {
      const body = this.#bodyOf(key)
      if (body !== undefined && !body.isConfirmed && recent.hasSkipped(body.key, body.loser))
        writer.writeOwn(key, { ...body, isConfirmed: true } as Value, now)
    }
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
    const { self, config, recent } = this.#init
    const delayMs = record.author === self ? 0 : takeOverMs + ((hashText(self) >>> 0) % takeOverMs)
    this.#keys.add(key)
    this.#expiries.set(key, millisOf(record.stamp) + 1 + config.tombstoneTtlMs + delayMs)
    const body = kinds.conflict.read(record.body)
    // This member first judges its own write, which may have lost as well.
    if (body !== undefined && !body.isConfirmed && recent.hasSkipped(body.key, body.loser))
      this.#confirmations.set(key, now + 2 * judgeAfterMs)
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
