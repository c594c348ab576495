/**
 * How records become part of what is held, and how they cease to be. A record of another member is looked up first,
 * then checked, then joined with what is held, put on the disk and noted as a change. So a duplicate costs a look,
 * and only a new record a signature.
 */

import type { ClusterTime } from '../base/cluster-time.ts'
import type { Config } from '../base/config.ts'
import { compareText, type MemberId, type Millis, millisOf, type Stamp } from '../base/id.ts'
import type { Seal } from '../base/seal.ts'
import type { StoreWrite } from '../contract/effect.ts'
import type { Rejection } from '../contract/message.ts'
import { isNodeStatus, kinds, ownerOf } from '../records/kinds.ts'
import type { RecentWrites } from './conflicts/recent-writes.ts'
import { revivalOf } from './conflicts/revival.ts'
import type { Witness } from './conflicts/witness.ts'
import { type CausalContext, type StatusPart, statusPartOf } from './context/causal-context.ts'
import type { ContextExchange } from './context/context-exchange.ts'
import type { Notices } from './context/notices.ts'
import type { Proofs } from './context/proofs.ts'
import { readsContext } from './context/support.ts'
import { type Corrections, correctionsFirst } from './corrections.ts'
import type { DiskCheck } from './disk-check.ts'
import type { GossipQueue } from './gossip-queue.ts'
import { journaledRecords } from './journaled-records.ts'
import type { Superseded } from './message.ts'
import type { RecordStorage } from './record-storage.ts'
import type { RecordWriter } from './record-writer.ts'
import { isExpired } from './store/entry.ts'
import {
  compareRecords,
  type Dot,
  dotName,
  dotOf,
  inReadForm,
  isSameDot,
  type ReplicaRecord,
} from './store/record.ts'
import { type Joined, nothingExpired, type RecordMap } from './store/record-map.ts'
import { type Receiver, rejectionOf } from './store/rejection.ts'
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
  readonly context: CausalContext
  readonly proofs: Proofs
  readonly notices: Notices
  readonly exchange: ContextExchange
  readonly corrections: Corrections
  readonly disk: DiskCheck
  readonly recent: RecentWrites
  readonly witness: Witness
  /** Returns the record as it is to be held: see set-aside.ts. */
  readonly asHeld: (record: ReplicaRecord) => ReplicaRecord
  /** Is called before a record joins the map. */
  readonly onApplying: (record: ReplicaRecord, isAutomatic: boolean, now: Millis) => void
}

export interface Received {
  /** Those of the records that were new, and were taken in. */
  readonly joined: readonly ReplicaRecord[]
  /** Records that the sender should see now, because a comparison would find them late or never. */
  readonly handBack: readonly ReplicaRecord[]
  /** Every record is held now, or a newer one of its key is. */
  readonly isComplete: boolean
}

const enoughRoom: Receiver['room'] = { admits: () => true }
const noRoom: Receiver['room'] = { admits: () => false }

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
    const { map, writer, tombstones } = this.#init
    let hasCorrections = false
    for (const stored of journaledRecords(entries)) {
      const record = inReadForm(stored)
      hasCorrections ||= kinds.corrections.isKindOf(record.key)
      writer.observe(record)
      if (map.covers(record, nothingExpired)) {
        this.discard(record)
        continue
      }
      this.#dropPushedOut(map.join(this.#init.asHeld(record), nothingExpired))
      tombstones.watch(map.get(record.key)!, 0)
    }
    if (hasCorrections) this.#applyCorrections(0)
  }

  /** Takes in a record that is to be believed. `isAutomatic`: this member wrote it, and no client asked for it. */
  apply(record: ReplicaRecord, now: Millis, isAutomatic = false): void {
    const { map, writer, log, tombstones } = this.#init
    writer.observe(record)
    this.#dropYieldingTo(record, now)
    const held = this.#init.asHeld(record)
    this.#init.onApplying(held, isAutomatic, now)
    this.#dropPushedOut(map.join(held, tombstones.expiredUpTo(now)))
    const entry = map.get(record.key)!
    tombstones.watch(entry, now)
    // Expired versions are not replicated, so a new node learns of them only from the context.
    for (let i = entry.unexpired; i < entry.versions.length; i++)
      this.#init.proofs.noteSuperseded(entry.versions[i]!)
    if (record.shard === undefined) log.add(record.key)
    this.#changed.add(record.key)
    if (kinds.corrections.isKindOf(record.key)) this.#applyCorrections(now)
  }

  #applyCorrections(now: Millis): void {
    const { corrections, recent } = this.#init
    corrections.reload()
    const dropped = this.dropWhere((held) => corrections.successorOf(held) !== undefined, now)
    for (const record of dropped) recent.unwatch(record)
  }

  #dropYieldingTo(record: ReplicaRecord, now: Millis): void {
    const { map, corrections, tombstones, recent } = this.#init
    if (!corrections.displacesAny(record)) return
    const yields = (held: ReplicaRecord): boolean => corrections.yieldsTo(held, record)
    for (const dropped of map.removeFrom(record.key, yields, tombstones.expiredUpTo(now))) {
      recent.unwatch(dropped)
      this.#onRemoved(dropped, now)
    }
  }

  /** Applies corrections.ts to a record that another member sent. Returns true if nothing is left to do with it. */
  #correct(from: MemberId, sent: ReplicaRecord, voucher: MemberId | null, now: Millis): boolean {
    const { corrections, proofs, notices, tombstones, writer, storage, gossip } = this.#init
    const { key, stamp, body, shard } = sent
    const copy = corrections.copyOf(sent)
    if (copy !== undefined) {
      if (corrections.successorOf(sent) !== undefined) return true
      // The copy was deleted, and the tombstone has expired.
      const isDeleted = copy.stamp <= tombstones.expiredUpTo(now) && proofs.isSuperseded(key, copy)
      if (isDeleted) notices.add(from, key, sent, now)
      return isDeleted
    }
    if (!corrections.displacesAny(sent) || !this.#isBelieved(from, sent, voucher, now, enoughRoom))
      return false
    this.#dropYieldingTo(sent, now)
    if (!proofs.isSuperseded(key, sent)) return false
    // The obsolete record came before its correction, and pushed this one out. Only a new ID escapes that proof.
    const again = writer.writeAt(stamp + 1, { key, body, replaces: dotOf(sent), shard })
    this.apply(again, now, true)
    storage.put(again)
    gossip.add(again, now)
    return true
  }

  /** Moves a superseded record, which the map does not hold, from the disk into the causal context. */
  discard(record: ReplicaRecord): void {
    this.#init.proofs.noteSuperseded(record)
    this.#init.storage.delete(record)
  }

  #dropPushedOut({ superseded, unlisted, trimmed }: Joined): void {
    const { storage, tombstones } = this.#init
    for (const record of trimmed) {
      this.discard(record)
      this.#changed.add(record.key)
    }
    for (const record of superseded) this.discard(record)
    for (const record of unlisted) {
      storage.delete(record)
      tombstones.forget(record.key)
      this.#changed.add(record.key)
    }
  }

  /**
   * Takes in what is new of the records that another member sent. `voucher`: see `Receiver` in store/rejection.ts.
   * The caller will drop the `obsolete` writes of each key whose records are taken.
   */
  receive(
    from: MemberId,
    records: readonly ReplicaRecord[],
    now: Millis,
    voucher: MemberId | null = null,
    obsolete: Superseded['writes'] = [],
  ): Received {
    const { self, map, storage, tombstones, proofs, notices, disk } = this.#init
    const expiredUpTo = tombstones.expiredUpTo(now)
    const joined: ReplicaRecord[] = []
    const handBack: ReplicaRecord[] = []
    const refused: ReplicaRecord[] = []
    const beyondShare: ReplicaRecord[] = []
    let isComplete = true
    const take = (record: ReplicaRecord): void => {
      if (this.#overruleOwn(record, now)) return
      this.apply(record, now)
      storage.put(record)
      this.travelTimes.note(millisOf(record.stamp), this.#init.time.at(now))
      joined.push(record)
      handBack.push(...this.#earlierLifeOf(record, expiredUpTo))
    }
    for (const sent of correctionsFirst(records)) {
      if (sent.author === self && disk.isEvidence(sent) && this.#isBelieved(from, sent, null, now))
        disk.onRolledBack(now)
      if (this.#correct(from, sent, voucher, now)) continue
      if (map.covers(sent, expiredUpTo)) {
        handBack.push(
          ...this.#expiredDeletionOf(sent, expiredUpTo),
          ...proofs.shardedVersionOf(sent),
        )
        continue
      }
      if (proofs.showsReturn(from, sent)) notices.add(sent.author, sent.key, sent, now)
      if (proofs.refuses(from, sent, expiredUpTo, now)) {
        notices.add(from, sent.key, sent, now)
        handBack.push(...notices.tombstonesFor(from, sent, expiredUpTo))
        refused.push(sent)
        continue
      }
      const record = inReadForm(sent)
      if (!map.admits(record)) beyondShare.push(record)
      else if (this.#isBelieved(from, record, voucher, now, enoughRoom)) take(record)
      else isComplete = false
    }
    // A share may be full of versions that are obsolete elsewhere. Only several new ones together may displace them.
    for (const [key, versions] of Map.groupBy(beyondShare, (record) => record.key)) {
      const dropped = obsolete.filter((write) => write.key === key)
      const distinct = [...new Map(versions.map((each) => [dotName(each), each])).values()]
      const room = map.admitsTogether(distinct, expiredUpTo, dropped) ? enoughRoom : noRoom
      const believed = distinct.filter((each) => this.#isBelieved(from, each, voucher, now, room))
      if (believed.length < distinct.length) isComplete = false
      else for (const record of believed) if (!map.covers(record, expiredUpTo)) take(record)
    }
    this.#checkHistory(from, joined, refused, now)
    return { joined, handBack, isComplete: isComplete && refused.length === 0 }
  }

  /** Finds new records that undo a deletion, and those whose history this replica has missed. */
  #checkHistory(
    from: MemberId,
    joined: readonly ReplicaRecord[],
    refused: readonly ReplicaRecord[],
    now: Millis,
  ): void {
    const { map, context, proofs, exchange, recent, tombstones } = this.#init
    const unprovenUpTo = Math.min(context.unprovenUpTo, tombstones.expiredUpTo(now))
    for (const record of joined) {
      if (refused.length === 0 && record.stamp > unprovenUpTo) continue
      const conflict = revivalOf(record, { map, joined, refused, unprovenUpTo })
      if (conflict !== undefined) recent.report(conflict)
    }
    if (!joined.some((record) => proofs.replacesUnknown(record)) || !readsContext(map, from)) return
    context.setGap(true)
    exchange.compareWithAny(now, from)
  }

  /** Drops the writes for which another replica has proof. */
  onSuperseded(from: MemberId, { writes, records = [] }: Superseded, now: Millis): void {
    const { map, tombstones, proofs, recent, witness, storage } = this.#init
    const expiredUpTo = tombstones.expiredUpTo(now)
    this.receive(from, records, now, null, writes)
    const rejected = records.filter(
      (record) => !map.covers(record, expiredUpTo) && !proofs.hasSeen(record.key, record),
    )
    for (const write of writes) {
      const { key, author, retiredBefore = 0 } = write
      if (rejected.some((record) => record.key === key)) continue
      if (isNodeStatus(key)) {
        this.#onRetired(author, statusPartOf(key), retiredBefore, now)
        continue
      }
      for (const record of this.#removeWrite(key, write, expiredUpTo)) {
        proofs.noteDropped(record)
        recent.unwatch(record)
        witness.unwatch(record)
        this.#onRemoved(record, now)
      }
    }
    storage.putContext()
  }

  #onRetired(member: MemberId, part: StatusPart, before: Stamp, now: Millis): void {
    const { self, map, context, proofs } = this.#init
    if (member !== self) {
      if (proofs.mayRetire(member, before)) this.retire(member, part, before, now)
      return
    }
    const describedAt = map.get(kinds.node.key(self))?.versions[0]?.stamp ?? Infinity
    if (describedAt < before) context.retire(self, 'allocations', describedAt)
  }

  /** A tombstone goes only once it has expired here too, and takes the versions behind it along. */
  #removeWrite(key: string, write: Dot, expiredUpTo: Stamp): readonly ReplicaRecord[] {
    const { map } = this.#init
    const named = map.get(key)?.versions.find((held) => isSameDot(held, write))
    if (named === undefined) return []
    if (named.body !== null)
      return map.removeFrom(key, (held) => isSameDot(held, named), expiredUpTo)
    if (!isExpired(named, expiredUpTo)) return []
    return map.removeFrom(key, (held) => compareRecords(held, named) <= 0, expiredUpTo).toReversed()
  }

  /** Removes a part of the member's status before the stamp. Other replicas follow when they compare with this one. */
  retire(member: MemberId, part: StatusPart, before: Stamp, now: Millis): void {
    const { map, context, storage } = this.#init
    for (const record of map.statusOf(member)) {
      if (record.stamp >= before) continue
      context.retire(member, part, record.stamp)
      if (statusPartOf(record.key) !== part) continue
      map.removeFrom(record.key, () => true, nothingExpired)
      this.#onRemoved(record, now)
    }
    storage.putContext()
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
    const { self, map, storage, tombstones, gossip, proofs } = this.#init
    const expiredUpTo = tombstones.expiredUpTo(now)
    const news = records.filter(
      (record) =>
        !map.covers(record, expiredUpTo) &&
        !proofs.isSuperseded(record.key, record) &&
        this.#isBelieved(self, record, self, now),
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

  /** Drops records without calling them superseded, so they can come back. */
  dropWhere(isDropped: (record: ReplicaRecord) => boolean, now: Millis): readonly ReplicaRecord[] {
    const { map, tombstones } = this.#init
    const dropped = map.removeWhere(isDropped, tombstones.expiredUpTo(now))
    for (const record of dropped) this.#onRemoved(record, now)
    return dropped
  }

  /** Drops the copy of a sharded record. It can come back. */
  evict(key: string, now: Millis): void {
    const isSharded = ({ shard }: ReplicaRecord): boolean => shard !== undefined
    for (const record of this.#init.map.removeFrom(key, isSharded, nothingExpired))
      this.#onRemoved(record, now)
  }

  #onRemoved(record: ReplicaRecord, now: Millis): void {
    const { map, storage, tombstones } = this.#init
    storage.delete(record)
    const left = map.get(record.key)
    if (left === undefined) tombstones.forget(record.key)
    else tombstones.watch(left, now)
    this.#changed.add(record.key)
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
   * The old versions behind a record that has created its key. The sender may have proof that they were deleted. It
   * must say so before they are reported as lost.
   */
  #earlierLifeOf(record: ReplicaRecord, expiredUpTo: Stamp): readonly ReplicaRecord[] {
    if (record.replaces !== null || ownerOf(record.key) !== undefined) return []
    const { versions } = this.#init.map.get(record.key)!
    return versions.filter(({ stamp }) => stamp < record.stamp && stamp <= expiredUpTo)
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
    const again = writer.write(key, held.body, null, now, held.shard)
    this.apply(again, now)
    storage.put(again)
    gossip.add(again, now)
    return true
  }

  #isBelieved(
    from: MemberId,
    record: ReplicaRecord,
    voucher: MemberId | null,
    now: Millis,
    room: Receiver['room'] = this.#init.map,
  ): boolean {
    const { seal, config, time } = this.#init
    const { maxClockDriftMs } = config
    const receiver = { seal, now: time.at(now), maxClockDriftMs, room, voucher }
    const reason = rejectionOf(record, receiver)
    if (reason === undefined) return true
    this.#rejections.push({ from, reason, detail: `${record.key} ${dotName(record)}` })
    return false
  }
}
