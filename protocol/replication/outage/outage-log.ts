/**
 * Keeps this replica's own outages (see outage.ts) in the journal, and notes from time to time that the replica is
 * there, so that the next life of the agent knows for how long it was off.
 */
import type { ClusterTime } from '../../base/cluster-time.ts'
import { hashText } from '../../base/hash.ts'
import type { MemberId, Millis } from '../../base/id.ts'
import { check, natural, nullable, object } from '../../base/schema.ts'
import type { StoreWrite } from '../../contract/effect.ts'
import { OffTimes } from './off-times.ts'
import {
  harmlessOutageMs,
  type Interval,
  isStale,
  type Outages,
  outagesSchema,
  withUnwitnessed,
} from './outage.ts'

const key = 'self/outages'
const noteSchema = object({
  /** The last time at which the replica is known to have been there. */
  seenAt: natural,
  /** Since when nobody else has been there, or null while somebody is. */
  aloneSince: nullable(natural),
  outages: outagesSchema,
})

/** Notes within the life of a tombstone: one in 45 minutes of 24 hours. */
const notesPerTombstoneLife = 32

export interface OutageLogInit {
  readonly self: MemberId
  readonly tombstoneTtlMs: Millis
  /** Times that are told or kept are the cluster's. */
  readonly time: ClusterTime
  readonly journal: Iterable<StoreWrite>
}

/**
 * The note for a journal that has lost entries. Among those may be the removal of a record whose deletion everybody has
 * forgotten, and that record would come back. So the replica counts as one that was off for too long.
 */
export function notesAfterLoss(
  journal: readonly StoreWrite[],
  { now, tombstoneTtlMs }: { readonly now: Millis; readonly tombstoneTtlMs: Millis },
): StoreWrite[] {
  const read = check(noteSchema, journal.find((entry) => entry.key === key)?.value)
  if (!read.ok) return []
  const seenAt = Math.max(0, Math.min(read.value.seenAt, now) - tombstoneTtlMs)
  return [{ key, value: { ...read.value, seenAt } }]
}

export class OutageLog {
  readonly #self: MemberId
  readonly #harmlessMs: Millis
  readonly #noteEveryMs: Millis
  readonly #time: ClusterTime
  readonly #offTimes: OffTimes
  #outages: Outages | undefined
  #aloneSince: Millis | null = null
  #seenAt: Millis | undefined
  /** When the next note is due. Undefined before the start. */
  #dueAt: Millis | undefined
  #hasMet = false

  constructor(init: OutageLogInit) {
    this.#self = init.self
    this.#time = init.time
    this.#harmlessMs = harmlessOutageMs(init.tombstoneTtlMs)
    this.#noteEveryMs = Math.max(1, Math.floor(init.tombstoneTtlMs / notesPerTombstoneLife))
    this.#offTimes = new OffTimes({ ...init, shortestMs: this.#noteEveryMs })
    for (const entry of init.journal) if (entry.key === key) this.#recall(entry.value)
  }

  /** The last time at which an earlier life is known to have been there. */
  get seenAt(): Millis | undefined {
    return this.#seenAt
  }

  /** It may have been off for long, and no other replica has told its outages since this life began. */
  mayBeStale(now: Millis): boolean {
    if (this.#dueAt === undefined) return this.staleUpTo(now) > (this.#seenAt ?? Infinity)
    return !this.#hasMet && this.#outages?.off !== undefined
  }

  /** What others are told. Undefined before the start. */
  outages(now: Millis): Outages | undefined {
    if (this.#outages === undefined || this.#dueAt === undefined) return undefined
    if (this.#aloneSince === null) return this.#outages
    // A member that has just appeared may hear of this outage before we know that it is over.
    const alone = { from: this.#aloneSince, to: this.#time.at(now) }
    return this.#isLong(alone) ? { ...this.#outages, alone } : this.#outages
  }

  /** What a member is told that has told these outages. */
  outagesFor(told: Outages | undefined, now: Millis): Outages | undefined {
    const own = this.outages(now)
    if (own === undefined || told === undefined) return own
    const future = { from: this.#time.at(now), to: Number.POSITIVE_INFINITY }
    return withUnwitnessed(own, told, [this.#time.skipped, future], this.#harmlessMs)
  }

  /** Whether `meet` would find this replica stale. */
  seemsStale(other: MemberId, told: Outages, now: Millis): boolean {
    const own = this.outages(now)
    return own !== undefined && isStale(own, told, this.#meeting(other))
  }

  /** Goes on as if it had been there with the other replica all the time. */
  adopt(other: OutageLog): void {
    this.#outages = other.#outages
  }

  /** After a long outage: records that others wrote up to this time may have been deleted unseen. */
  staleUpTo(now: Millis): Millis {
    return this.#time.at(now) - this.#harmlessMs
  }

  /** The time is known now, and with it how long the agent was off. */
  start(now: Millis): void {
    const to = this.#time.at(now)
    const off = { from: this.#seenAt ?? to, to }
    const clusterId = to * 1024 + (hashText(this.#self) & 1023)
    this.#outages ??= { isNew: true, clusterId }
    if (this.#isLong(off)) this.#outages = { ...this.#outages, off }
    this.#offTimes.start(this.#seenAt, now)
    this.#dueAt = now
  }

  /** For how long the agent was off since then, in all. Until the time is known, it may have been off for ever. */
  offSince(time: Millis): Millis {
    const isUnknown = this.#dueAt === undefined && this.#seenAt !== undefined
    return isUnknown ? Infinity : this.#offTimes.since(time)
  }

  /** Whether the agent has been up for so long since then that it may have removed a tombstone of that time. */
  mayHaveForgotten(time: Millis, now: Millis): boolean {
    return this.staleUpTo(now) > time + this.offSince(time)
  }

  /** `present` counts this member as well. */
  onMembersChanged(present: number, now: Millis): void {
    if (this.#outages === undefined || this.#dueAt === undefined) return
    if (present <= 1) {
      // A replica that has never met anybody misses nothing.
      if (!this.#outages.isNew && this.#aloneSince === null) this.#setAlone(now, now)
      return
    }
    if (this.#aloneSince === null) return
    const alone = { from: this.#aloneSince, to: this.#time.at(now) }
    if (this.#isLong(alone)) this.#outages = { ...this.#outages, alone }
    this.#setAlone(null, now)
  }

  /**
   * Another replica has told its outages. A stale or a new replica continues with those of the other, since that is
   * where its records come from. True if this one is stale and has to drop what may have been deleted.
   */
  meet(other: MemberId, told: Outages, now: Millis): boolean {
    const own = this.outages(now)
    if (own === undefined) return false
    this.#hasMet = true
    const isOwnStale = isStale(own, told, this.#meeting(other))
    if (isOwnStale || joinsClusterOf(own, told)) this.#continueWith(told, now)
    else if (own.isNew) this.#continueWith(own, now)
    return isOwnStale
  }

  isOtherStale(other: MemberId, told: Outages, now: Millis): boolean {
    const own = this.outagesFor(told, now)
    if (own === undefined) return false
    return isStale(told, own, { ...this.#meeting(other), self: other, other: this.#self })
  }

  deadline(): Millis | undefined {
    return this.#dueAt
  }

  /** What is to be noted now, if anything. It goes to the disk after whatever was dropped before. */
  takeNotes(now: Millis): readonly StoreWrite[] {
    if (this.#outages === undefined || this.#dueAt === undefined || now < this.#dueAt) return []
    this.#dueAt = now + this.#noteEveryMs
    const note = {
      seenAt: this.#time.at(now),
      aloneSince: this.#aloneSince,
      outages: this.#outages,
    }
    const offTimes = this.#offTimes.note()
    return [...(offTimes ? [offTimes] : []), { key, value: note }]
  }

  #recall(value: unknown): void {
    const read = check(noteSchema, value)
    if (!read.ok) return
    this.#seenAt = read.value.seenAt
    this.#outages = read.value.outages
    this.#aloneSince = read.value.aloneSince
  }

  #continueWith(told: Outages, now: Millis): void {
    const { isNew: _, ...outages } = told
    this.#outages = outages
    this.#dueAt = now
  }

  #setAlone(since: Millis | null, now: Millis): void {
    this.#aloneSince = since === null ? null : this.#time.at(since)
    this.#dueAt = now
  }

  #isLong({ from, to }: Interval): boolean {
    return to - from > this.#harmlessMs
  }

  #meeting(other: MemberId): { self: MemberId; other: MemberId; harmlessMs: Millis } {
    return { self: this.#self, other, harmlessMs: this.#harmlessMs }
  }
}

/**
 * Two replicas of different clusters become one cluster, which has the name of one of the two: if only one replica is
 * new, the name of the other's, else the smaller name.
 */
function joinsClusterOf(own: Outages, told: Outages): boolean {
  if (own.clusterId === told.clusterId) return false
  return own.isNew === told.isNew ? told.clusterId < own.clusterId : own.isNew === true
}
