/**
 * The requests of this steward to place a slot that are still pending. It keeps how much they take of the members that
 * were asked, until those answer, and which members have lately declined which slot. A member that declines or does not
 * answer is avoided for a while. The time grows and is partly drawn at random, so that competing stewards do not ask
 * the same members again and again.
 *
 * A request that was accepted stays pending until the allocation appears in the records. Otherwise the slot would be
 * placed twice whenever a record is late.
 *
 * Invariant: there is at most one pending request for a slot.
 *
 * The time-out is learned from the time that answers take, late ones too, and the number of requests that may be
 * pending at once follows from it (Jacobson and Karels, SIGCOMM 1988, section 3). With a fixed second and 256 requests
 * at once, a hundred slots on fifty overloaded agents were each asked for twice, which kept the agents overloaded.
 */

import type { Config } from '../../base/config.ts'
import { Deadlines } from '../../base/deadline.ts'
import type { AllocationId, JobId, MemberId, Millis } from '../../base/id.ts'
import { invariant } from '../../base/invariant.ts'
import { limits } from '../../base/limits.ts'
import { Patience } from '../../base/patience.ts'
import type { Random } from '../../base/random.ts'
import { SparseMap, SparseSet } from '../../base/sparse.ts'
import {
  add,
  isNegative,
  isNothing,
  noResources,
  type Resources,
  subtract,
} from '../../records/job/resources.ts'
import type { Reason } from '../../records/reasons.ts'
import type { PermitRequest, PlaceRequest, PreemptRequest } from '../state/message.ts'

export interface PendingPlacement {
  readonly id: AllocationId
  readonly job: JobId
  readonly slot: number
  readonly member: MemberId
  readonly need: Resources
  readonly createsVolume?: boolean
  /** Set if the member is asked to make room, with the instances that are to stop. */
  readonly victims?: readonly AllocationId[] | undefined
  /** Set if the keeper of a limit is asked first. The request to the member is held until then. */
  readonly permit?: {
    readonly keeper: MemberId
    readonly request: PermitRequest
    readonly held: PlaceRequest | PreemptRequest
  }
}

export interface Avoided {
  readonly until: Millis
  readonly times: number
  readonly reason: Reason
  /** True if the member did not decline itself: it did not answer in time, or it is gone. */
  readonly isSilent: boolean
  /** True if it was asked to make room. One that only had none may still be asked for that. */
  readonly wasToMakeRoom: boolean
}

/** Why a member is avoided from now on. */
export type AvoidReason = Pick<Avoided, 'reason' | 'isSilent'>

/** What is remembered of one job while something of it is pending. */
interface JobPlacements {
  readonly slots: Map<number, PendingPlacement>
  readonly avoided: Map<number, Map<MemberId, Avoided>>
}

const doublingsMax = 5
/** A member that declines is avoided for this long at first. Others are asked meanwhile. */
const declinePauseMs = 1000
/** A second host would create a second volume, which only a user may delete. So a slow host gets this long. */
const firstVolumeMs = 20_000

export class PendingPlacements {
  readonly #config: Config
  readonly #random: Random
  readonly #pending = new SparseMap<AllocationId, PendingPlacement>()
  readonly #accepted = new SparseSet<AllocationId>()
  readonly #jobs = new SparseMap<JobId, JobPlacements>()
  readonly #reserved = new SparseMap<MemberId, Resources>()
  readonly #unrecorded = new SparseMap<MemberId, Resources>()
  readonly #deadlines = new Deadlines()
  readonly #patience = new Patience()
  /** When each request was sent that has not been answered, even if it was given up. */
  readonly #sentAt = new SparseMap<AllocationId, Millis>()
  #window: number = limits.pendingPlacementsAtFirst
  #nextCutAt: Millis = 0
  /** How many of the pending requests wait for other instances to stop. That can take minutes. */
  #makingRoom = 0
  /** How many others may be pending, answered or not. See start-window.ts. */
  unrecordedMax: number = limits.startWindow

  constructor(config: Config, random: Random) {
    this.#config = config
    this.#random = random
  }

  get isFull(): boolean {
    const { size } = this.#pending
    return (
      size - this.#accepted.size >= this.#window || size - this.#makingRoom >= this.unrecordedMax
    )
  }

  get(id: AllocationId): PendingPlacement | undefined {
    return this.#pending.get(id)
  }

  isAccepted(placement: PendingPlacement): boolean {
    return this.#accepted.has(placement.id)
  }

  add(placement: PendingPlacement, now: Millis): void {
    const { slots } = this.#placementsOf(placement.job)
    invariant(!slots.has(placement.slot), 'a slot was asked for twice at the same time')
    this.#pending.set(placement.id, placement)
    slots.set(placement.slot, placement)
    if (placement.victims !== undefined) this.#makingRoom += 1
    this.#reserve(placement.member, add(this.reserved(placement.member), placement.need))
    this.#noteSent(placement.id, now)
    const timeoutMs = Math.max(this.#timeoutMs(), placement.createsVolume ? firstVolumeMs : 0)
    this.#deadlines.set(placement.id, now + timeoutMs)
  }

  /** The answer may belong to a request that was given up. How long it took counts all the same. */
  noteAnswer(id: AllocationId, now: Millis): void {
    const sentAt = this.#sentAt.get(id)
    if (sentAt === undefined) return
    this.#sentAt.delete(id)
    this.#patience.observe(now - sentAt)
    this.#window = Math.min(limits.pendingPlacements, this.#window + 1)
  }

  /** This agent was asleep, and has not read the answers yet that came meanwhile. */
  postpone(byMs: Millis): void {
    for (const id of this.#pending.keys()) this.#deadlines.postpone(id, byMs)
  }

  /** The job's slots that a member was asked for, and those that were accepted but do not show in the records yet. */
  slotsOf(job: JobId): ReadonlyMap<number, PendingPlacement> {
    return this.#jobs.get(job)?.slots ?? noSlots
  }

  all(): Iterable<PendingPlacement> {
    return this.#pending.values()
  }

  /** How much the pending requests take of the member. */
  reserved(member: MemberId): Resources {
    return this.#reserved.get(member) ?? noResources
  }

  /** How much the member has accepted of this steward's requests that does not show in the records yet. */
  unrecorded(member: MemberId): Resources {
    return this.#unrecorded.get(member) ?? noResources
  }

  /**
   * The member has taken the slot. Its availability and its record count the allocation from now on, so nothing is
   * reserved any more. A member that makes room says so again and again, until the allocation is there.
   */
  accept(placement: PendingPlacement, now: Millis): void {
    if (!this.isAccepted(placement)) {
      this.#release(placement)
      this.#unrecorded.set(placement.member, add(this.unrecorded(placement.member), placement.need))
    }
    this.#accepted.add(placement.id)
    this.#jobs.get(placement.job)?.avoided.delete(placement.slot)
    this.#deadlines.set(placement.id, now + this.#config.waitingRetryMs)
  }

  /** The allocation appears in the records, or the request is given up. */
  close(placement: PendingPlacement): void {
    const wasPending = this.#pending.delete(placement.id)
    invariant(wasPending, 'a request for a slot was closed twice')
    if (placement.victims !== undefined) this.#makingRoom -= 1
    if (this.#accepted.delete(placement.id)) this.#releaseAccepted(placement)
    else this.#release(placement)
    this.#deadlines.clear(placement.id)
    const of = this.#jobs.get(placement.job)
    if (of?.slots.get(placement.slot) === placement) of.slots.delete(placement.slot)
    this.#prune(placement.job)
  }

  /** Avoids the member that was asked, for this slot. */
  avoid({ job, slot, member, victims }: PendingPlacement, reason: AvoidReason, now: Millis): void {
    const { avoided } = this.#placementsOf(job)
    const members = avoided.get(slot) ?? new Map<MemberId, Avoided>()
    avoided.set(slot, members)
    const times = Math.min((members.get(member)?.times ?? 0) + 1, doublingsMax)
    const pauseMs = Math.min(declinePauseMs * 2 ** (times - 1), this.#config.waitingRetryMs)
    const until = now + pauseMs + 1 + this.#random.below(pauseMs)
    members.set(member, { ...reason, until, times, wasToMakeRoom: victims !== undefined })
  }

  /** Returns until when and why the member is avoided for the slot, or undefined when it may be asked. */
  avoided(job: JobId, slot: number, member: MemberId, now: Millis): Avoided | undefined {
    const avoided = this.#jobs.get(job)?.avoided.get(slot)?.get(member)
    return avoided !== undefined && now < avoided.until ? avoided : undefined
  }

  /** How many members have declined the slot since it was last placed. */
  declines(job: JobId, slot: number): number {
    return this.#jobs.get(job)?.avoided.get(slot)?.size ?? 0
  }

  /** The member is about to have room for the slot, so its refusal no longer counts. */
  forgiveMember(job: JobId, slot: number, member: MemberId): void {
    this.#jobs.get(job)?.avoided.get(slot)?.delete(member)
  }

  /** Nothing of the job is being placed any more, so all refusals are forgotten. */
  forgive(job: JobId): void {
    this.#jobs.get(job)?.avoided.clear()
    this.#prune(job)
  }

  /** The job is deleted, or has another steward now. Returns what was pending. */
  forget(job: JobId): PendingPlacement[] {
    const pending = [...this.slotsOf(job).values()]
    for (const placement of pending) this.close(placement)
    this.#jobs.delete(job)
    return pending
  }

  deadline(): Millis | undefined {
    return this.#deadlines.next()
  }

  /** Returns a request that was not answered in time, or whose allocation did not appear. */
  takeDue(now: Millis): PendingPlacement | undefined {
    for (
      let id = this.#deadlines.takeDue(now);
      id !== undefined;
      id = this.#deadlines.takeDue(now)
    ) {
      const placement = this.#pending.get(id)
      if (placement === undefined) continue
      if (!this.#accepted.has(id)) this.#noteSilence(now)
      return placement
    }
    return undefined
  }

  /** Halves the number of requests that may be pending at once, but only once for each time-out. */
  #noteSilence(now: Millis): void {
    if (now < this.#nextCutAt) return
    this.#nextCutAt = now + this.#timeoutMs()
    this.#window = Math.max(limits.pendingPlacementsAtLeast, this.#window >> 1)
  }

  get isEmpty(): boolean {
    return this.#pending.size === 0
  }

  awaitedFrom(member: MemberId): PendingPlacement[] {
    return [...this.#pending.values()].filter(
      (placement) => placement.member === member && !this.#accepted.has(placement.id),
    )
  }

  #timeoutMs(): Millis {
    return this.#patience.atLeast(this.#config.placementTimeoutMs)
  }

  #noteSent(id: AllocationId, now: Millis): void {
    this.#sentAt.set(id, now)
    if (this.#sentAt.size <= limits.pendingPlacements + limits.lateAnswersRemembered) return
    for (const oldest of this.#sentAt.keys()) {
      this.#sentAt.delete(oldest)
      return
    }
  }

  #placementsOf(job: JobId): JobPlacements {
    let of = this.#jobs.get(job)
    if (of === undefined) {
      of = { slots: new Map(), avoided: new Map() }
      this.#jobs.set(job, of)
    }
    return of
  }

  #release(placement: PendingPlacement): void {
    this.#reserve(placement.member, subtract(this.reserved(placement.member), placement.need))
  }

  #releaseAccepted({ member, need }: PendingPlacement): void {
    const rest = subtract(this.unrecorded(member), need)
    if (isNothing(rest)) this.#unrecorded.delete(member)
    else this.#unrecorded.set(member, rest)
  }

  #reserve(member: MemberId, held: Resources): void {
    invariant(!isNegative(held), 'more was released on a member than had been reserved')
    if (isNothing(held)) this.#reserved.delete(member)
    else this.#reserved.set(member, held)
  }

  #prune(job: JobId): void {
    const of = this.#jobs.get(job)
    if (of?.slots.size === 0 && of.avoided.size === 0) this.#jobs.delete(job)
  }
}

const noSlots: ReadonlyMap<number, PendingPlacement> = new Map()
