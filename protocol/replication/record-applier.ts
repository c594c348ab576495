/**
 * How records become part of what is held, and how they cease to be. A record of another member is looked up first,
 * then checked, then joined with what is held, put on the disk and noted as a change. So a duplicate costs a look,
 * and only a new record a signature.
 */

import type { ClusterTime } from '../base/cluster-time.ts'
import type { Config } from '../base/config.ts'
import {
  compareText,
  type MemberId,
  type Millis,
  millisOf,
  type Stamp,
  stampAt,
} from '../base/id.ts'
import type { Seal } from '../base/seal.ts'
import type { StoreWrite } from '../contract/effect.ts'
import type { Rejection } from '../contract/message.ts'
import { kinds, ownerOf } from '../records/kinds.ts'
import type { GossipQueue } from './gossip-queue.ts'
import { journaledRecords } from './journaled-records.ts'
import type { RecordStorage } from './record-storage.ts'
import type { RecordWriter } from './record-writer.ts'
import { isExpired } from './store/entry.ts'
import { compareRecords, dotName, inReadForm, type ReplicaRecord } from './store/record.ts'
import { type Joined, nothingExpired, type RecordMap } from './store/record-map.ts'
import { rejectionOf } from './store/rejection.ts'
import type { DeltaLog } from './sync/delta-log.ts'
import type { Tombstones } from './tombstones.ts'
import { TravelTimes } from './travel-times.ts'

export interface RecordApplierInit {
  readonly self: MemberId
  readonly config: Config
  readonly seal: Seal
  readonly time: ClusterTime
  readonly map: RecordMap
  readonly writer: RecordWriter
  readonly log: DeltaLog
  readonly gossip: GossipQueue
  readonly storage: RecordStorage
  readonly tombstones: Tombstones
  /** Returns the record as it is to be held: see set-aside.ts. */
  readonly asHeld: (record: ReplicaRecord) => ReplicaRecord
  /**
   * For a sender that is back from a long outage: what others wrote up to this time may have been deleted here and
   * forgotten since. Undefined for all other senders.
   */
  readonly staleUpTo: (sender: MemberId, now: Millis) => Millis | undefined
  /** Is called before a record joins the map. */
  readonly onApplying: (record: ReplicaRecord, isAutomatic: boolean, now: Millis) => void
}

export interface Received {
  /** Those of the records that were new, and were taken in. */
  readonly joined: readonly ReplicaRecord[]
  /** Expired deletions that the sender has not heard of: it sent what they deleted. */
  readonly deletions: readonly ReplicaRecord[]
  /** Every record is held now, or a newer one of its key is. */
  readonly isComplete: boolean
}

export class RecordApplier {
  readonly travelTimes = new TravelTimes()
  readonly #init: RecordApplierInit
  #changed = new Set<string>()
  #rejections: Rejection[] = []
  #unapplied: readonly ReplicaRecord[] | undefined

  constructor(init: RecordApplierInit) {
    this.#init = init
  }

  /** Takes in the records of the journal. Nothing has expired yet, since nobody has told us the time. */
  replay(entries: Iterable<StoreWrite>): void {
    const { map, writer, storage, tombstones } = this.#init
    for (const stored of journaledRecords(entries)) {
      const record = inReadForm(stored)
      writer.observe(record)
      if (map.covers(record, nothingExpired)) {
        storage.delete(record)
        continue
      }
      this.#dropPushedOut(map.join(this.#init.asHeld(record), nothingExpired))
      tombstones.watch(map.get(record.key)!, undefined)
    }
  }

  /** Takes in a record that is to be believed. `isAutomatic`: this member wrote it, and no client asked for it. */
  apply(record: ReplicaRecord, now: Millis, isAutomatic = false): void {
    const { map, writer, log, tombstones } = this.#init
    writer.observe(record)
    const held = this.#init.asHeld(record)
    this.#init.onApplying(held, isAutomatic, now)
    this.#dropPushedOut(map.join(held, tombstones.expiredUpTo(now)))
    tombstones.watch(map.get(record.key)!, now)
    log.add(record.key)
    this.#changed.add(record.key)
  }

  #dropPushedOut({ superseded, unlisted, trimmed }: Joined): void {
    const { storage, tombstones } = this.#init
    for (const record of trimmed) {
      storage.delete(record)
      this.#changed.add(record.key)
    }
    for (const record of superseded) storage.delete(record)
    for (const record of unlisted) {
      storage.delete(record)
      tombstones.forget(record.key)
      this.#changed.add(record.key)
    }
  }

  /** Takes in what is new of the records that another member sent. `voucher`: see `Receiver` in store/rejection.ts. */
  receive(
    from: MemberId,
    records: readonly ReplicaRecord[],
    now: Millis,
    voucher: MemberId | null = null,
  ): Received {
    const { map, storage, tombstones } = this.#init
    const expiredUpTo = tombstones.expiredUpTo(now)
    const staleUpTo = this.#init.staleUpTo(from, now)
    const joined: ReplicaRecord[] = []
    const deletions: ReplicaRecord[] = []
    let isComplete = true
    for (const sent of records) {
      if (map.covers(sent, expiredUpTo)) {
        deletions.push(...this.#expiredDeletionOf(sent, expiredUpTo))
        continue
      }
      const record = inReadForm(sent)
      const isTaken =
        !this.#isStale(from, record, staleUpTo) && this.#isBelieved(from, record, voucher, now)
      isComplete &&= isTaken
      if (!isTaken || this.#overruleOwn(record, now)) continue
      this.apply(record, now)
      storage.put(record)
      this.travelTimes.note(millisOf(record.stamp), this.#init.time.at(now))
      joined.push(record)
    }
    return { joined, deletions, isComplete }
  }

  /** Whether each of the records is held, or would be taken in. */
  wouldTake(from: MemberId, records: readonly ReplicaRecord[], now: Millis): boolean {
    const { map, tombstones } = this.#init
    const expiredUpTo = tombstones.expiredUpTo(now)
    return records.every(
      (record) => map.covers(record, expiredUpTo) || this.#isBelieved(from, record, from, now),
    )
  }

  /** Takes in and broadcasts records that a quorum has chosen. Returns true if one of them was new. */
  takeChosen(records: readonly ReplicaRecord[], now: Millis): boolean {
    const { self, map, storage, tombstones, gossip } = this.#init
    const expiredUpTo = tombstones.expiredUpTo(now)
    const news = records.filter(
      (record) => !map.covers(record, expiredUpTo) && this.#isBelieved(self, record, self, now),
    )
    if (news.length === 0) return false
    const taken = news.map(inReadForm)
    for (const record of taken) {
      this.apply(record, now)
      storage.put(record, true)
    }
    gossip.addWrite(taken, now)
    return true
  }

  /**
   * Writes new records to the disk without applying them. `wouldTake` must have allowed them. Nothing may follow in
   * this step but its write, and the next step must begin with `applyStored`.
   */
  storeAhead(records: readonly ReplicaRecord[]): void {
    this.#unapplied = records.map(inReadForm)
    for (const record of this.#unapplied) this.#init.storage.put(record)
  }

  get hasUnapplied(): boolean {
    return this.#unapplied !== undefined
  }

  applyStored(now: Millis): void {
    const { map, storage, tombstones } = this.#init
    const records = this.#unapplied ?? []
    this.#unapplied = undefined
    for (const record of records)
      if (map.covers(record, tombstones.expiredUpTo(now))) storage.delete(record)
      else this.apply(record, now)
  }

  /**
   * Drops what others have written up to that time. Deletions stay: they cannot bring anything back, and maybe nobody
   * else has heard of them.
   */
  dropOthersUpTo(time: Millis, now: Millis): void {
    const { self } = this.#init
    const isDropped = ({ key, stamp, body }: ReplicaRecord) =>
      body !== null && ownerOf(key) !== self && stamp <= stampAt(time)
    this.dropWhere(isDropped, now)
  }

  dropWhere(isDropped: (record: ReplicaRecord) => boolean, now: Millis): readonly ReplicaRecord[] {
    const { map, storage, tombstones } = this.#init
    const dropped = map.removeWhere(isDropped, tombstones.expiredUpTo(now))
    for (const record of dropped) {
      storage.delete(record)
      const left = map.get(record.key)
      if (left === undefined) tombstones.forget(record.key)
      else tombstones.watch(left, now)
      this.#changed.add(record.key)
    }
    return dropped
  }

  /** The keys that have changed since the last call, sorted. Those that only the journal has told do not count. */
  takeChanges(): string[] {
    if (this.#changed.size === 0) return []
    const changed = [...this.#changed].sort(compareText)
    this.#changed = new Set()
    return changed
  }

  takeRejections(): Rejection[] {
    const rejections = this.#rejections
    if (rejections.length > 0) this.#rejections = []
    return rejections
  }

  /**
   * The deletion of the record's key, if there is one that has expired, also where the key was written again since.
   * Such a deletion is in no hash, so the sender would not hear of it otherwise.
   */
  #expiredDeletionOf(record: ReplicaRecord, expiredUpTo: Stamp): readonly ReplicaRecord[] {
    if (record.body === null) return []
    const deletion = this.#init.map
      .get(record.key)
      ?.versions.find((held) => isExpired(held, expiredUpTo) && compareRecords(held, record) > 0)
    return deletion === undefined ? [] : [deletion]
  }

  /**
   * If the time has gone back, an older record of this member has a greater stamp than a newer one, and others may
   * still hold it. The counter tells the true order, so the newer one is written again. Returns true if it was.
   */
  #overruleOwn(record: ReplicaRecord, now: Millis): boolean {
    const { self, map, writer, storage, gossip } = this.#init
    const { author, key, counter } = record
    // With a later stamp, a list of kept records would end those that were written since.
    if (author !== self || ownerOf(key) !== self || kinds.kept.isKindOf(key)) return false
    const held = map.get(key)?.versions[0]
    if (held === undefined || held.counter < counter) return false
    writer.observe(record)
    const again = writer.write(key, held.body, null, now)
    this.apply(again, now)
    storage.put(again)
    gossip.add(again, now)
    return true
  }

  #isStale(from: MemberId, record: ReplicaRecord, staleUpTo: Millis | undefined): boolean {
    if (staleUpTo === undefined || record.stamp > stampAt(staleUpTo)) return false
    return ownerOf(record.key) !== from && this.#init.map.get(record.key) === undefined
  }

  #isBelieved(
    from: MemberId,
    record: ReplicaRecord,
    voucher: MemberId | null,
    now: Millis,
  ): boolean {
    const { seal, config, map, time } = this.#init
    const { maxClockDriftMs } = config
    const receiver = { seal, now: time.at(now), maxClockDriftMs, room: map.room, voucher }
    const reason = rejectionOf(record, receiver)
    if (reason === undefined) return true
    this.#rejections.push({ from, reason, detail: `${record.key} ${dotName(record)}` })
    return false
  }
}
