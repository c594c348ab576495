/**
 * What placement needs from the rest of the core: the membership as it is now, the replicated records, and a way to
 * write records. It is an interface, so that placement does not import the other modules.
 */

import type { EffectId, JobId, MemberId, Millis, Stamp } from '../../base/id.ts'
import type { MemberState } from '../../base/member-state.ts'
import type { Value } from '../../base/value.ts'
import type { EffectSink } from '../../contract/effect.ts'
import type { PresenceChange } from '../../membership/member.ts'
import type { JobSpec } from '../../records/job/job.ts'
import type { WriteClass } from '../../records/write-class.ts'
import type { Job } from '../job/job.ts'

/** A record: the newest version of its key, or a tombstone where `body` is null. */
export interface Written {
  readonly author: MemberId
  readonly counter: number
  readonly stamp: Stamp
  /** The version that its author replaced; null where there was none. */
  readonly replaces?: { readonly author: MemberId; readonly counter: number } | null
  readonly body: Value
  readonly shard?: number | undefined
}

/** What a host's list says about an allocation. */
export interface ListedInstance {
  readonly member: MemberId
  readonly slot: number
  /** Of its last record. */
  readonly stamp: Stamp
  readonly isLive: boolean
}

/** See protocol/shards/. */
export interface ShardFacts {
  /** Whether any record may be sharded. */
  readonly isInUse: boolean
  /** Whether new records may be. */
  readonly isOn: boolean
  /** Whether the job's new allocations are. */
  isSharded(job: Job): boolean
  /** The nodes that keep the job's sharded records. The steward comes first. */
  holdersOf(job: JobId): readonly MemberId[]
  /** How many allocations of the job its hosts list. */
  listedCount(job: JobId): number
  /** Subscribes to the allocations of these jobs for some minutes. */
  want(jobs: readonly JobId[], now: Millis): void
  /** The hosts that have listed records of the job which this node lacks. */
  missingHosts(job: JobId): readonly MemberId[]
  /** The instances of the job that those hosts list, and that have not ended. */
  missingInstances(job: JobId): readonly ListedInstance[]
  /** Fetches such records from now on, while this node is the job's steward. */
  collect(job: JobId, now: Millis): void
}

export interface NetworkWishes {
  readonly isUnderPolicy: boolean
  readonly wantsAddress: boolean
  /** Set if the job is under a policy that no node could enforce. It says what to change. */
  readonly unenforceable?: string | undefined
}

export interface PlacementContext {
  readonly self: MemberId
  /** All members that are alive or suspect, this one included, sorted. It stays the same array until they change. */
  present(): readonly MemberId[]
  presentCount(): number
  /** Who came and went since the last call. The first call returns all present members as new ones. */
  takeMoves(): PresenceChange
  /** Undefined for a member that is not known. */
  stateOf(member: MemberId): MemberState | undefined
  /** The latest incarnation that is known of the member; undefined for a member that is not known. */
  incarnationOf(member: MemberId): number | undefined
  /** All members that are known, also those that are down or have left, in no order. */
  known(): Iterable<MemberId>
  /** What the replica knows about the age of its disk. Left out, the disk is current. */
  disk?(): {
    readonly disk: 'unconfirmed' | 'behind' | 'current'
    readonly wasRolledBack: boolean
    readonly followsUncheckedLife: boolean
  }
  /** See joining.ts. Left out, this node is established. */
  readonly joining?: {
    readonly isActive: boolean
    awaits(member: MemberId): boolean
    awaitsAny(): boolean
  }
  /** Whether the replica has what the others wrote before this life. Left out, it has. */
  hasCaughtUp?(now: Millis): boolean
  /** Left out, this node has all records. */
  shards?(): ShardFacts
  /** Asks the member whether it is there. */
  probe(member: MemberId, out: EffectSink): void
  read(key: string): Written | undefined
  /** Whether the absent spec of a job is known to be deleted, although it has no tombstone. */
  wasDropped?(key: string): boolean
  /** All versions of a shared key that are kept, with the newest first. */
  versions?(key: string): Iterable<Written>
  /**
   * Writes a record, or deletes it when `body` is null. The key has to be this member's own, or one that stewards
   * write. The record can be read at once and is durable after this step. With `isOnTheWay`, a newer version follows
   * soon, so others need not hear of this one at once.
   */
  write(key: string, body: Value, isOnTheWay?: boolean): void
  /**
   * Deletes records about something that has ended by itself. The deletions are as old as that end, so whatever people
   * have written since then stays.
   */
  expire(keys: readonly string[], endedAt: Stamp): void
  nextEffectId(): EffectId
  /** Returns a fresh stamp of the hybrid logical clock. */
  stamp(now: Millis): Stamp
  /** What time it is: the median of the clocks of the members that this one compares with. */
  medianTime(now: Millis): Millis
  /** Whether something that was to be kept for `keepMs`, until that `now`, may go even if our clock is wrong. */
  hasSurelyPassed(until: Millis, keepMs: Millis): boolean
  /** How far the time by which schedules go is behind that (timekeeping/schedule-lag.ts). */
  scheduleLag(): Millis
  /** The monotonic time of the driver at our `now`, which leaps where the clock was far behind. */
  steadyTime(now: Millis): Millis
  /** Converts a time from a record to this member's `now`, which may have begun with a wrong clock. */
  toNow(time: Millis): Millis
  /** What the job needs of the network, under the policies of now. */
  networkWishesOf?(spec: JobSpec): NetworkWishes
  /** Whether the newest record of the key is on the disk. */
  isDurable?(key: string): boolean
  /** False while the disk refuses writes. Nothing new is admitted then. */
  canPersist(): boolean
  /** Whether such a write has to wait, because the replicated state is full. See `Replica.lacksRoomFor`. */
  lacksRoomFor?(kind: WriteClass, weight?: number): boolean
}

/** True while no other member is known to be here. */
export function isAlone({
  self,
  present,
  presentCount,
}: Pick<PlacementContext, 'self' | 'present' | 'presentCount'>): boolean {
  return presentCount() <= 1 && present().every((member) => member === self)
}
