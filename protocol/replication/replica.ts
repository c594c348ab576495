/**
 * This member's copy of the replicated state. Its parts decide; this class passes records between them in the right
 * order.
 *
 * What a client writes is visible to anybody once it is on the disk here (client-writes.ts). What this member says of
 * itself, and what it hears from others, is visible at once.
 */

import { earliest, isDue } from '../base/deadline.ts'
import {
  type EffectId,
  type MemberId,
  type Millis,
  millisOf,
  type RequestId,
  type Stamp,
} from '../base/id.ts'
import { invariant, unreachable } from '../base/invariant.ts'
import type { Value } from '../base/value.ts'
import type { EffectSink, Persist } from '../contract/effect.ts'
import type { Rejection } from '../contract/message.ts'
import { kindOf, kinds, ownerOf } from '../records/kinds.ts'
import type { WriteClass } from '../records/write-class.ts'
import type { Drafted, Proposed, ProposedWrite } from './client-writes.ts'
import type { ConflictLog } from './conflicts/conflict-log.ts'
import type { StatusPart } from './context/causal-context.ts'
import type { DiskState } from './disk-check.ts'
import type { DiskAnswer, Introduce, Replicate, ReplicationMessage } from './message.ts'
import { sendReceipt } from './record-storage.ts'
import { createReplicaParts, type ReplicaInit, type ReplicaParts } from './replica-parts.ts'
import { dotOf, isSameDot, type ReplicaRecord, type Stamped } from './store/record.ts'
import type { Used } from './store/room.ts'
import type { AntiEntropy } from './sync/anti-entropy.ts'
import type { Settled } from './write-concern.ts'

export class Replica {
  readonly self: MemberId
  readonly antiEntropy: AntiEntropy
  readonly conflicts: ConflictLog
  readonly #init: ReplicaInit
  readonly #parts: ReplicaParts

  constructor(init: ReplicaInit) {
    this.self = init.self
    this.#init = init
    this.#parts = createReplicaParts(init)
    this.antiEntropy = this.#parts.antiEntropy
    this.conflicts = this.#parts.conflicts
    this.#parts.applier.replay(init.journal)
    this.#parts.disk.replay(init.journal)
    this.#parts.recent.replay(init.journal)
    this.conflicts.replay()
  }

  /** Takes over what another replica holds, including that one's records of this member. */
  adopt(other: Replica): void {
    const { map, writer } = this.#parts
    map.adopt(other.#parts.map)
    writer.adopt(other.#parts.writer)
    const own = this.get(kinds.node.key(this.self))
    if (own !== undefined) writer.observe(own)
    this.antiEntropy.catchUp.skip()
  }

  /** The last time that an earlier life of the agent knew; undefined in its first life. */
  get lastLifeEndedAt(): Millis | undefined {
    return this.#parts.disk.lastLifeEndedAt
  }

  get disk(): DiskState {
    return this.#parts.disk.state
  }

  /** Whether this life began with an old or damaged disk, as far as is known. */
  get wasRolledBack(): boolean {
    return this.#parts.disk.wasRolledBack
  }

  get followsUncheckedLife(): boolean {
    return this.#parts.disk.followsUncheckedLife
  }

  /** See `DiskCheck.ask`. */
  checkDisk(to: MemberId, now: Millis, out: EffectSink): void {
    this.#parts.disk.ask(to, now, out)
  }

  /** A machine that resumes from a snapshot notices only a step of its clock. */
  onClockSet(): void {
    this.#parts.writer.renumber()
  }

  /** The time is in doubt. Until `onTimeMoved`, nothing expires and nothing is compared. */
  pause(): void {
    this.#parts.tombstones.isPaused = true
    this.antiEntropy.pause()
  }

  /** The time is known now. */
  start(now: Millis): void {
    this.#parts.disk.start(now)
    this.conflicts.start(now)
  }

  /** The time has become known, or has changed. */
  onTimeMoved(now: Millis, out: EffectSink): void {
    this.#parts.tombstones.lookAgain(now)
    this.antiEntropy.compareAnew(now, out)
  }

  /** Whether there may be records that were written by a clock that was far ahead. */
  hasFutureRecords(now: Millis): boolean {
    return this.#parts.futureRecords.mayExist(now)
  }

  /** Writes such records again, with the right time, so that others take them. */
  rewriteFutureRecords(now: Millis): void {
    const { futureRecords, gossip } = this.#parts
    for (const record of futureRecords.rewrite(now)) gossip.add(record, now)
  }

  /** How long the latest changes by others have taken to get here, the shortest first. */
  travelTimes(): readonly Millis[] {
    return this.#parts.applier.travelTimes.sorted()
  }

  get storageFailed(): boolean {
    return this.#parts.storage.hasFailed
  }

  /** The newest record of the key, which may be a tombstone. */
  get(key: string): ReplicaRecord | undefined {
    return this.#parts.map.get(key)?.versions[0]
  }

  /** Whether the newest record of the key is on the disk. */
  isDurable(key: string): boolean {
    const record = this.get(key)
    return record === undefined || this.#parts.storage.isDurable(record)
  }

  /** Undefined if the key was never written, or was deleted. */
  value(key: string): Value | undefined {
    return this.get(key)?.body ?? undefined
  }

  /** Newest first. */
  versions(key: string): readonly ReplicaRecord[] {
    return this.#parts.map.get(key)?.versions ?? []
  }

  /** Keys that have a value, sorted. */
  keys(prefix: string): readonly string[] {
    return this.#parts.map.keys(prefix)
  }

  /** See `RecordMap.scanKeys`. */
  scanKeys(prefix: string): string[] {
    return this.#parts.map.scanKeys(prefix)
  }

  /** Whether it holds a record that this version cannot read. */
  get hasUnreadable(): boolean {
    return this.#parts.map.room.hasUnreadable
  }

  /** Keys that were deleted, while what they had is kept. They are sorted. */
  deletedKeys(prefix: string): string[] {
    return this.#parts.map.deletedKeys(prefix)
  }

  /** All records that have not expired, by key, then newest first. */
  records(): Iterable<ReplicaRecord> {
    return this.#parts.map.records()
  }

  /** A hash of everything: equal replicas have an equal root. */
  root(): string {
    return this.#parts.map.tree.root()
  }

  /** How many changes of records were logged (sync/delta-log.ts). */
  get position(): number {
    return this.#parts.log.position
  }

  size(): { records: number; tombstones: number } {
    return this.#parts.map.size()
  }

  /** Whether such a write has to wait. Ask before each `writeOwn` or `expire` whose keys have no fixed number. */
  lacksRoomFor(kind: WriteClass, weight = 0): boolean {
    return this.#parts.clientWrites.refusalOf(kind, weight) !== undefined
  }

  /** How full the replica is, and this member's share of it. */
  used(): Used {
    return this.#parts.map.room.usedBy(this.self)
  }

  /** See `RecordMap.trimmableStamps`. */
  trimmableStamps(): Stamp[] {
    return this.#parts.map.trimmableStamps(this.self)
  }

  /** A stamp that is greater than all that this member has seen. */
  stamp(now: Millis): Stamp {
    return this.#parts.writer.stamp(now)
  }

  /**
   * Writes a key that this member owns, or one of a steward's findings; a body of null deletes it. If more of the
   * same is about to come (`isOnTheWay`), the others may hear of it a little later.
   */
  writeOwn(key: string, body: Value, now: Millis, isOnTheWay = false, shard?: number): void {
    const { futureRecords, writer, applier, storage, gossip } = this.#parts
    const owner = ownerOf(key)
    invariant((owner ?? this.self) === this.self, `a member wrote ${key}, which another owns`)
    invariant(kindOf(key)?.writer !== 'people', `a steward wrote ${key}, which only people write`)
    const replaced = owner === undefined ? this.get(key) : undefined
    const told = futureRecords.withRightTimes(key, body, now)
    const replaces = replaced ? dotOf(replaced) : null
    const record = writer.write(key, told, replaces, now, shard)
    applier.apply(record, now)
    const newest = this.get(key)
    const hasWon = newest !== undefined && isSameDot(newest, record)
    invariant(hasWon, `a member wrote ${key}, and lost against a record that it held`)
    storage.put(record)
    gossip.add(record, now, isOnTheWay ? this.#init.config.gossipGatherMs : 0)
  }

  /**
   * Deletes what is about something that has ended by itself. Each deletion is only as old as that end, so it loses to
   * whatever people have written since then, here or anywhere else. If the end was a day ago, the deletions have
   * expired already, and cost nothing for long.
   */
  expire(keys: readonly string[], endedAt: Stamp, now: Millis): void {
    const { writer, applier, storage, gossip } = this.#parts
    for (const key of keys) {
      const held = this.get(key)
      if (held === undefined || held.body === null || held.stamp > endedAt) continue
      const record = writer.writeAt(endedAt + 1, { key, body: null, replaces: dotOf(held) })
      applier.apply(record, now, true)
      storage.put(record)
      gossip.add(record, now)
    }
  }

  /** See `ClientWrites.propose`. */
  propose(
    request: RequestId,
    writes: readonly ProposedWrite[],
    copies: number | null,
    now: Millis,
  ): Proposed {
    return this.#parts.clientWrites.propose(request, writes, copies, now)
  }

  /** See `ClientWrites.draft`. */
  draft(writes: readonly ProposedWrite[], now: Millis): Drafted {
    return this.#parts.clientWrites.draft(writes, now)
  }

  /** Whether this very write is held, or is known to be superseded. */
  hasSeen(record: ReplicaRecord): boolean {
    return this.#parts.proofs.hasSeen(record.key, record)
  }

  /** Whether the write is not held, and the causal context proves that it was superseded or deleted. */
  isSuperseded(key: string, write: Stamped): boolean {
    return this.#parts.proofs.isSuperseded(key, write)
  }

  /** Whether a peer has proved, in this life, that the absent spec of a job was deleted. */
  wasDropped(key: string): boolean {
    return this.#parts.proofs.wasDropped(key)
  }

  /** Tells the member to drop a write for which `isSuperseded` is true. */
  reportSuperseded(to: MemberId, key: string, write: Stamped, now: Millis): void {
    this.#parts.notices.add(to, key, write, now)
  }

  /** Removes the node record or the allocations of an absent member, here and then on all replicas. */
  retire(member: MemberId, part: StatusPart, now: Millis): void {
    this.#parts.applier.retire(member, part, Infinity, now)
  }

  /**
   * Other nodes have removed this member's status records before this stamp. It is rounded up to a second, and only a
   * later node record ends the retirement. So this returns 0 until that second is over.
   */
  retiredBefore(now: Millis): Stamp {
    const { context, time } = this.#parts
    const before = context.retiredBefore(this.self, 'allocations')
    return millisOf(before) <= time.at(now) ? before : 0
  }

  /** See `RecordApplier.wouldTake`. */
  wouldTake(from: MemberId, records: readonly ReplicaRecord[], now: Millis): boolean {
    return this.#parts.applier.wouldTake(from, records, now)
  }

  /** See `RecordApplier.takeChosen`. */
  takeChosen(records: readonly ReplicaRecord[], now: Millis): boolean {
    return this.#parts.applier.takeChosen(records, now)
  }

  /** See `RecordApplier.storeAhead`. */
  storeAhead(records: readonly ReplicaRecord[]): void {
    this.#parts.applier.storeAhead(records)
  }

  /** Whether records of `storeAhead` wait for `applyStored`. */
  get hasUnapplied(): boolean {
    return this.#parts.applier.hasUnapplied
  }

  applyStored(now: Millis): void {
    this.#parts.applier.applyStored(now)
  }

  /** See `ClientWrites.isProposed`. */
  isProposed(key: string): boolean {
    return this.#parts.clientWrites.isProposed(key)
  }

  /** See `ClientWrites.confirm`. */
  confirm(
    request: RequestId,
    keys: readonly string[],
    copies: number | null,
    now: Millis,
    out: EffectSink,
  ): 'overloaded' | undefined {
    return this.#parts.clientWrites.confirm(request, keys, copies, now, out)
  }

  takeSettled(): Settled[] {
    return this.#parts.clientWrites.takeSettled()
  }

  /** All writes of this step, which have to be the first in its list of effects. */
  flush(mayRetry = true): Persist | undefined {
    this.#parts.disk.beforeFlush()
    return this.#parts.storage.flush(() => this.#init.hooks.nextEffectId(), mayRetry)
  }

  /** Whether anybody may wait for the end of the effect. */
  isAwaited(id: EffectId): boolean {
    return this.#parts.storage.isAwaited(id)
  }

  /** True if somebody waited for it. */
  onPersisted(id: EffectId, now: Millis, out: EffectSink): boolean {
    const { storage, clientWrites } = this.#parts
    const persisted = storage.persisted(id)
    if (persisted === undefined) return false
    const { proposals, receipts, hasRecovered } = persisted
    for (const proposal of proposals) clientWrites.onPersisted(proposal, now)
    for (const receipt of receipts)
      if (receipt.to === this.self) clientWrites.onDurableHere(receipt.id)
      else sendReceipt(receipt, out)
    if (hasRecovered) out.push({ type: 'notify', notification: { type: 'storage-recovered' } })
    clientWrites.send(now, out)
    return proposals.length + receipts.length > 0 || hasRecovered
  }

  onPersistFailed(id: EffectId, code: string, now: Millis, out: EffectSink): void {
    const failed = this.#parts.storage.failed(id, now)
    if (failed === undefined) return
    for (const proposal of failed.proposals) this.#parts.clientWrites.onPersistFailed(proposal)
    if (failed.isFirst) out.push({ type: 'notify', notification: { type: 'storage-failed', code } })
  }

  onMessage(from: MemberId, message: ReplicationMessage, now: Millis, out: EffectSink): void {
    switch (message.type) {
      case 'replicate':
        return this.#onReplicate(from, message, now, out)
      case 'replicated':
        return this.#parts.clientWrites.onReplicated(from, message.id, now, out)
      case 'introduce':
        return this.#onIntroduce(from, message, now)
      case 'sync-root':
        return this.antiEntropy.onRoot(from, message, now, out)
      case 'sync-ask':
        return this.antiEntropy.onAsk(from, message, now, out)
      case 'sync-answer':
        return this.antiEntropy.onAnswer(from, message, now, out)
      case 'superseded':
        return this.#parts.applier.onSuperseded(from, message, now)
      case 'context-ask':
        return this.#parts.exchange.onAsk(from, message, now, out)
      case 'context-answer':
        return this.#parts.exchange.onAnswer(from, message, now)
      case 'disk-ask':
        return this.#parts.disk.onAsk(from, message, out)
      case 'disk-answer':
        return this.#onDiskAnswer(from, message, now)
      default:
        unreachable(message)
    }
  }

  noteBroadcast(now: Millis, parts = 0): void {
    this.#parts.gossip.noteBroadcast(now, parts)
  }

  /** Takes in records of a message, and returns the new ones. `voucher`: see `Receiver` in store/rejection.ts. */
  joinRecords(
    from: MemberId,
    records: readonly ReplicaRecord[],
    now: Millis,
    voucher: MemberId | null = null,
  ): readonly ReplicaRecord[] {
    return this.#parts.applier.receive(from, records, now, voucher).joined
  }

  /** See `RecordApplier.evict`. */
  evict(key: string, now: Millis): void {
    this.#parts.applier.evict(key, now)
  }

  /** What this step tells others leaves once these records are on the disk here. */
  secure(records: readonly ReplicaRecord[]): void {
    this.#parts.storage.secure(records)
  }

  /** Tells a new link who we are. The other end may have come too late for the broadcast of our record. */
  introduce(to: MemberId, out: EffectSink): void {
    const own = this.get(kinds.node.key(this.self))
    if (own === undefined) return
    const isNew = !this.#parts.map.hasOther(kinds.node.prefix, own.key)
    out.push({ type: 'send', to, message: { type: 'introduce', isNew, records: [own] } })
  }

  onLinkOpened(member: MemberId, now: Millis, out: EffectSink): void {
    this.antiEntropy.onLinkOpened(member, now, out)
    if (this.disk !== 'current' || (this.#init.hooks.isNeighbour?.(member) ?? true))
      this.#parts.exchange.compareWith(member, now)
    this.#parts.clientWrites.send(now, out)
  }

  onMembersChanged(members: readonly MemberId[], now: Millis, out: EffectSink): void {
    const { hooks } = this.#init
    const { context, exchange } = this.#parts
    // A link can open before its member is known to be present.
    if (!context.isEmpty || context.hasGap)
      for (const peer of hooks.peers()) if (members.includes(peer)) exchange.compareWith(peer, now)
    this.antiEntropy.onMembersChanged(members)
    this.#parts.clientWrites.onMembersChanged(now, out)
  }

  /** Our new records that are to be broadcast now. */
  takeBatch(now: Millis, isEnding = false): ReplicaRecord[] {
    return this.#parts.gossip.take(now, isEnding)
  }

  /** The keys that have changed since the last call, sorted. Those that only the journal has told do not count. */
  takeChanges(): string[] {
    return this.#parts.applier.takeChanges()
  }

  takeRejections(): Rejection[] {
    return this.#parts.applier.takeRejections()
  }

  deadline(): Millis | undefined {
    const { gossip, storage, clientWrites, tombstones, disk, notices, exchange } = this.#parts
    return earliest(
      gossip.deadline(),
      storage.deadline(),
      clientWrites.deadline(),
      this.antiEntropy.deadline(),
      tombstones.deadline(),
      disk.deadline(),
      notices.deadline(),
      exchange.deadline(),
      this.conflicts.deadline(),
    )
  }

  onDeadlines(now: Millis, out: EffectSink): void {
    const { storage, clientWrites, tombstones, disk, notices, exchange } = this.#parts
    storage.onDeadline(now)
    clientWrites.onDeadlines(now, out)
    this.antiEntropy.onDeadlines(now, out)
    if (isDue(this.conflicts.deadline(), now)) this.conflicts.onDeadlines(now, this)
    if (isDue(notices.deadline(), now)) notices.send(out)
    if (isDue(exchange.deadline(), now)) exchange.onDeadline(now, out)
    if (isDue(disk.deadline(), now)) {
      disk.writeNote(now)
      exchange.compareWithAny(now)
    }
    if (!isDue(tombstones.deadline(), now)) return
    for (const record of tombstones.onDeadlines(now)) {
      this.#parts.applier.discard(record)
      this.#parts.recent.onRemoved(record.key)
    }
  }

  #onDiskAnswer(from: MemberId, { isEpochReused, records = [] }: DiskAnswer, now: Millis): void {
    if (isEpochReused) this.#parts.disk.onRolledBack(now)
    this.#parts.applier.receive(from, records, now)
  }

  /** A member that nobody else may know yet is made known to all. */
  #onIntroduce(from: MemberId, { isNew, records }: Introduce, now: Millis): void {
    const { applier, gossip } = this.#parts
    const { joined } = applier.receive(from, records, now)
    if (isNew) for (const record of joined) gossip.add(record, now)
  }

  #onReplicate(from: MemberId, message: Replicate, now: Millis, out: EffectSink): void {
    const { applier, storage } = this.#parts
    const records = message.records ?? []
    if (!applier.receive(from, records, now, from).isComplete) return
    const receipt = { to: from, id: message.id }
    if (storage.awaitDurable(records, receipt)) sendReceipt(receipt, out)
  }
}
