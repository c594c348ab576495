/** Applies the causal context to records: which ones enter it, and which arriving ones it proves to be obsolete. */
import type { MemberId, Millis, Stamp } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { SparseSet } from '../../base/sparse.ts'
import { isNodeStatus, kinds, ownerOf } from '../../records/kinds.ts'
import {
  compareRecords,
  type Dot,
  isSameDot,
  type ReplicaRecord,
  type Stamped,
} from '../store/record.ts'
import type { RecordMap } from '../store/record-map.ts'
import { type CausalContext, statusPartOf } from './causal-context.ts'

export interface ProofsInit {
  readonly self: MemberId
  readonly map: RecordMap
  readonly context: CausalContext
  readonly isPresent: (member: MemberId) => boolean
}

/** The versions of one key can be split over two messages of a comparison, which follow each other within this time. */
const nextMessageMs: Millis = 3000

export class Proofs {
  readonly #init: ProofsInit
  /** The last jobs whose records were dropped on a peer's proof. They have no tombstone. */
  readonly #droppedJobs = new SparseSet<string>()
  #lastRefused: { from: MemberId; record: ReplicaRecord; at: Millis } | undefined

  constructor(init: ProofsInit) {
    this.#init = init
  }

  /** The record was dropped for a newer one. The write that it replaced is obsolete too, even if it never came here. */
  noteSuperseded(record: ReplicaRecord): void {
    const { key, replaces, stamp } = record
    if (isNodeStatus(key) || this.#lostToEarlierWrite(record)) return
    const isLinkNew = this.replacesUnknown(record)
    this.#init.context.add(record)
    if (isLinkNew) this.#init.context.add({ ...replaces!, stamp })
  }

  /**
   * The owner's clock was ahead, so its earlier write has the greater stamp. That write goes once this replica's time
   * is right, and the record must then be able to come back.
   */
  #lostToEarlierWrite({ key, counter, stamp }: ReplicaRecord): boolean {
    const winner = ownerOf(key) === undefined ? undefined : this.#versions(key)[0]
    return winner !== undefined && winner.stamp > stamp && winner.counter < counter
  }

  /** The record was dropped because a peer has proof. */
  noteDropped(record: ReplicaRecord): void {
    this.noteSuperseded(record)
    const dropped = this.#droppedJobs
    if (kinds.spec.isKindOf(record.key)) dropped.add(record.key)
    if (dropped.size > limits.droppedJobs) dropped.delete(dropped.keys().next().value!)
  }

  wasDropped(key: string): boolean {
    return this.#droppedJobs.has(key)
  }

  replacesUnknown({ key, replaces }: ReplicaRecord): boolean {
    return replaces !== null && !this.hasSeen(key, { ...replaces, stamp: 0 })
  }

  hasSeen(key: string, write: Stamped): boolean {
    return this.#isHeld(key, write) || this.#init.context.has(write)
  }

  isSuperseded(key: string, write: Stamped): boolean {
    return !this.#isHeld(key, write) && this.#init.context.has(write)
  }

  /** Whether a record that the map does not cover must stay out of it. */
  refuses(from: MemberId, record: ReplicaRecord, expiredUpTo: Stamp, now: Millis): boolean {
    const { context } = this.#init
    if (context.isEmpty) return false
    if (isNodeStatus(record.key)) return from !== record.author && this.#isRetired(record)
    if (!context.has(record)) return this.#followsRefused(from, record, now)
    if (this.#isHistory(record, expiredUpTo)) return false
    this.#lastRefused = { from, record, at: now }
    return true
  }

  /** Whether the record's author was retired, and seems to be back. It has to write its node record again. */
  showsReturn(from: MemberId, record: ReplicaRecord): boolean {
    const { context, isPresent } = this.#init
    if (context.isEmpty || !isNodeStatus(record.key) || !this.#isRetired(record)) return false
    return from === record.author || isPresent(record.author)
  }

  /** A host's next list ends the global version of a record that it has sharded. An absent host writes none. */
  shardedVersionOf({ key, author, shard }: ReplicaRecord): ReplicaRecord[] {
    if (shard !== undefined || this.#init.isPresent(author)) return []
    return this.#versions(key).filter((held) => held.shard !== undefined)
  }

  /** Whether this replica follows another one that has retired the member. */
  mayRetire(member: MemberId, before: Stamp): boolean {
    return !this.#init.isPresent(member) && this.#describedAt(member) < before
  }

  /** A newer node record ends a retirement. */
  #isRetired({ key, author, stamp }: ReplicaRecord): boolean {
    const before = this.#init.context.retiredBefore(author, statusPartOf(key))
    return stamp < before && author !== this.#init.self && this.#describedAt(author) < before
  }

  #describedAt(member: MemberId): Stamp {
    return this.#versions(kinds.node.key(member))[0]?.stamp ?? 0
  }

  /** Versions come newest first. The sender has superseded this one by a version that is obsolete itself. */
  #followsRefused(from: MemberId, record: ReplicaRecord, now: Millis): boolean {
    const last = this.#lastRefused
    if (last?.record.key !== record.key || last.from !== from || record.body === null) return false
    return now <= last.at + nextMessageMs && compareRecords(record, last.record) < 0
  }

  /**
   * Other replicas rightly hold such a record, and it cannot bring a value back. This one dropped it early, because of
   * a wrong clock or a trim.
   */
  #isHistory(record: ReplicaRecord, expiredUpTo: Stamp): boolean {
    const isRecent = record.stamp > expiredUpTo
    if (record.body === null) return isRecent
    return this.#versions(record.key).some(
      (held) => compareRecords(held, record) > 0 && (isRecent || held.body === null),
    )
  }

  #isHeld(key: string, write: Dot): boolean {
    return this.#versions(key).some((held) => isSameDot(held, write))
  }

  #versions(key: string): readonly ReplicaRecord[] {
    return this.#init.map.get(key)?.versions ?? []
  }
}
