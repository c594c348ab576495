/** Applies the causal context to records: which ones enter it, and which arriving ones it proves to be obsolete. */
import type { MemberId, Millis, Stamp } from '../../base/id.ts'
import { isNodeStatus, kinds } from '../../records/kinds.ts'
import {
  compareRecords,
  type Dot,
  isSameDot,
  type ReplicaRecord,
  type Stamped,
} from '../store/record.ts'
import type { RecordMap } from '../store/record-map.ts'
import type { CausalContext } from './causal-context.ts'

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
  #lastRefused: { from: MemberId; record: ReplicaRecord; at: Millis } | undefined

  constructor(init: ProofsInit) {
    this.#init = init
  }

  /** The record was dropped for a newer one. The write that it replaced is obsolete too, even if it never came here. */
  noteSuperseded(record: ReplicaRecord): void {
    const { key, replaces, stamp } = record
    if (isNodeStatus(key)) return
    const isLinkNew = this.replacesUnknown(record)
    this.#init.context.add(record)
    if (isLinkNew) this.#init.context.add({ ...replaces!, stamp })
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
    if (isNodeStatus(record.key)) {
      const before = context.retiredBefore(record.author)
      return (
        record.stamp < before && from !== record.author && this.isRetired(record.author, before)
      )
    }
    if (!context.has(record)) return this.#followsRefused(from, record, now)
    if (this.#isHistory(record, expiredUpTo)) return false
    this.#lastRefused = { from, record, at: now }
    return true
  }

  /** A retirement ends when its node is back. */
  isRetired(member: MemberId, before: Stamp): boolean {
    const { self, map, isPresent } = this.#init
    const describedAt = map.get(kinds.node.key(member))?.versions[0]?.stamp ?? 0
    return member !== self && !isPresent(member) && describedAt < before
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
