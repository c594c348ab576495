/**
 * Finds members for the slots of one job and asks them, as far as one step may. A slot that fits nowhere is reported
 * with the reason. If all members that could take it have lately declined, it is reported with the time of the next
 * attempt.
 */

import type { MemberId, Millis } from '../../base/id.ts'
import type { EffectSink } from '../../contract/effect.ts'
import { isEnded, isLive } from '../../records/allocation.ts'
import { hasFullDisk } from '../../records/node-conditions.ts'
import type { Reason } from '../../records/reasons.ts'
import type { BoundSlot } from '../contention/bound-slots.ts'
import { Contest } from '../contention/contest.ts'
import { type Asking, KeptRoom } from '../contention/kept-room.ts'
import { isBeyondLimit } from '../contention/permits.ts'
import type { Scarcity } from '../contention/scarcity.ts'
import { portIsTaken, refusalOf, type SlotRequirements } from '../fit/feasibility.ts'
import { Occupancy } from '../fit/occupancy.ts'
import type { Job } from '../job/job.ts'
import { fallbackOf } from '../job/proven-version.ts'
import { reasonOf } from '../job/stop-reasons.ts'
import { stopsFirst } from '../job/update-policy.ts'
import type { CandidateSearch } from '../search/candidate-search.ts'
import { CapacityIndex } from '../search/capacity-index.ts'
import { SlotSearch } from '../search/slot-search.ts'
import type { MemberStatus } from '../state/member-status.ts'
import { numberedPorts } from '../state/numbered-ports.ts'
import type { Placed } from '../state/placed.ts'
import type { PlacementRing } from '../state/placement-ring.ts'
import { type BlockedJobs, shapeOf } from './blocked-jobs.ts'
import { FailureBaseline } from './failure-baseline.ts'
import type { AllocationToStop, JobPlan, SlotToMove } from './job-plan.ts'
import { MemberRoom } from './member-room.ts'
import type { PendingPlacements } from './pending-placements.ts'
import { type Placing, SlotRequests, type SlotResult, type Wanted } from './slot-requests.ts'
import type { StewardInit } from './steward-init.ts'
import {
  heldBack,
  PassedOver,
  refused,
  type Unplaced,
  type WaitingSlot,
  withoutVolume,
} from './unplaced.ts'

export interface PlacingResult {
  /** The first slot that could not be placed, and why it has to wait. */
  readonly waiting: WaitingSlot | undefined
  /** True if all members refuse that slot. False if some are only avoided for a while. */
  readonly isRefused: boolean
  /** When one of the avoided members may be asked again. */
  readonly retryAt: Millis | undefined
  /** Old allocations that have to end before the new ones begin. */
  readonly stop: readonly AllocationToStop[]
  /** True if the budget of the step was used up before the last slot. */
  readonly isUnfinished: boolean
  /** The job in the version of the first slot that could not be placed, and what that slot requires. */
  readonly job: Job
  readonly requirements: SlotRequirements
  /** How many candidates were looked at. */
  readonly seen: number
}

/** 4^5 is more than the number of candidates. */
const wideningsMax = 5

/** What all slots of a job have in common while the job is evaluated. */
export interface Evaluation {
  readonly job: Job
  readonly ring: PlacementRing
  readonly statusOf: (member: MemberId) => MemberStatus
  /** Returns a slot of another job that its steward would place now. */
  readonly wantedSlot: (job: Job) => number | undefined
  /** How many candidates may be looked at. */
  readonly budget: number
  readonly now: Millis
  readonly out: EffectSink
}

export class SlotPlacer {
  readonly #init: StewardInit
  readonly #pending: PendingPlacements
  readonly #blocked: BlockedJobs
  readonly #scarcity: Scarcity
  readonly #requests: SlotRequests
  readonly #room: MemberRoom
  readonly #capacityIndex = new CapacityIndex((member) => this.#room.known(member))
  readonly #failureBaseline: FailureBaseline

  constructor(
    init: StewardInit,
    pending: PendingPlacements,
    blocked: BlockedJobs,
    scarcity: Scarcity,
  ) {
    this.#init = init
    this.#room = new MemberRoom(init, pending)
    this.#failureBaseline = new FailureBaseline(init.config, init.inventory, this.#room)
    this.#pending = pending
    this.#blocked = blocked
    this.#scarcity = scarcity
    this.#requests = new SlotRequests(init, { pending, scarcity, baseline: this.#failureBaseline })
  }

  /** The room on these members, or another reason why a slot fits there or not, may have changed. */
  note(members: readonly MemberId[]): void {
    for (const member of members) this.#capacityIndex.note(member)
  }

  /** A member is gone, or is being drained. */
  noteDeparture(member: MemberId, now: Millis): void {
    this.#failureBaseline.note(member, now)
  }

  /** Whether such a slot may have a chance, now that the member has more room. */
  isWorthTrying(requirements: SlotRequirements, member: MemberId, now: Millis): boolean {
    return (
      this.#fits(requirements, member, now) ||
      this.#scarcity.mayHelp(requirements, this.#room.candidate(member), now)
    )
  }

  mayStopOthers({ spec }: Job): boolean {
    return this.#scarcity.rules.mayStopOthers(spec)
  }

  /** True if a quota or the slot's volumes block the last proven version, but not the current one. */
  isFallbackBarred(
    slot: number,
    of: Pick<Evaluation, 'job' | 'ring' | 'statusOf' | 'now'>,
  ): boolean {
    const { job } = of
    const fallback = fallbackOf(job)
    if (fallback === undefined) return false
    const isBeyond = (version: Job): boolean => isBeyondLimit(version, slot, this.#scarcity)
    if (isBeyond(fallback)) return !isBeyond(job)
    if (fallback.spec.volumes === undefined || !this.#blocked.has(job.id)) return false
    const { volumes } = this.#init.inventory
    if (volumes.areSplit(fallback.spec, slot)) return !volumes.areSplit(job.spec, slot)
    const holder = this.searchFor({ ...of, job: fallback }).refusingHolder(slot)
    return holder !== undefined && this.searchFor(of).refusal(holder, slot) === undefined
  }

  contestFor(slotSearch: SlotSearch, of: Pick<Evaluation, 'job' | 'ring' | 'now'>): Contest {
    return new Contest({ ...of, slotSearch, asked: () => this.#pending.all() }, this.#scarcity)
  }

  /** Whether the member could take such a slot, if the job had no other slots. */
  #fits(requirements: SlotRequirements, member: MemberId, now: Millis): boolean {
    const nowhere = new Occupancy(requirements.spec, () => undefined)
    return refusalOf(requirements, this.#room.candidate(member), nowhere, now) === undefined
  }

  searchFor({
    job,
    ring,
    statusOf,
    now,
  }: Pick<Evaluation, 'job' | 'ring' | 'statusOf' | 'now'>): SlotSearch {
    const { config, context, inventory } = this.#init
    const slotSearch = new SlotSearch({
      job,
      config,
      context,
      inventory,
      ring,
      capacityIndex: this.#capacityIndex,
      candidate: (member) => this.#room.candidate(member),
      reserved: (member) => this.#pending.reserved(member),
      uncounted: this.#failureBaseline.placedByOthers(now),
      statusOf,
      now,
    })
    for (const { member, body } of inventory.allocationsOf(job.id))
      if (isLive(body.state) && statusOf(member).type !== 'lost') slotSearch.occupancy.add(member)
    for (const { id, member } of this.#pending.slotsOf(job.id).values())
      if (inventory.allocation(id) === undefined) slotSearch.occupancy.add(member)
    return slotSearch
  }

  /**
   * Places the slots in this order. First come those whose old allocation has stopped to make room, alone, because
   * others could take that room. Then come those that fall back to an earlier version, because they have lost what they
   * had.
   */
  place(
    { place, replace }: Pick<JobPlan, 'place' | 'replace'>,
    evaluation: Evaluation,
  ): PlacingResult {
    const all: readonly Wanted[] = [...place, ...replace]
    const changing = place.filter((each) => each.isChanging)
    if (changing.length > 0 && changing.length < all.length) {
      const result = this.#placeByVersion(changing, evaluation)
      if (result.waiting === undefined) return { ...result, isUnfinished: true }
    }
    const asked = this.#pending.slotsOf(evaluation.job.id)
    return this.#placeByVersion(
      all.filter(({ slot }) => !asked.has(slot)),
      evaluation,
    )
  }

  /** Asks the members that a rebalance has chosen, if they can take the slots. Returns what has to stop first. */
  move(moves: readonly SlotToMove[], evaluation: Evaluation): AllocationToStop[] {
    const { job, now } = evaluation
    const slotSearch = this.searchFor(evaluation)
    const placing = { ...evaluation, slotSearch, contest: this.contestFor(slotSearch, evaluation) }
    return moves.flatMap((move) => {
      const { slot, to, old } = move
      if (this.#pending.isFull || this.#pending.avoided(job.id, slot, to, now)) return []
      if (slotSearch.refusalToMove(to, old) || this.#requests.barOf(slot, placing)) return []
      if (old && stopsFirst(job)) return { placed: old, reason: reasonOf('rebalance') }
      this.#requests.send(move, { member: to }, placing)
      return []
    })
  }

  #placeByVersion(all: readonly Wanted[], evaluation: Evaluation): PlacingResult {
    const lost = all.filter((each) => each.isFallback)
    const fallback = lost.length === 0 ? undefined : fallbackOf(evaluation.job)
    if (fallback === undefined) return this.#placeAll(all, evaluation)
    const first = this.#placeAll(lost, { ...evaluation, job: fallback })
    const rest = all.filter((each) => !each.isFallback)
    if (rest.length === 0 || first.isUnfinished) return first
    const second = this.#placeAll(rest, { ...evaluation, budget: evaluation.budget - first.seen })
    const waiting = first.waiting === undefined ? second : first
    const { isUnfinished } = second
    const stop = [...first.stop, ...second.stop]
    return { ...waiting, stop, isUnfinished, seen: first.seen + second.seen }
  }

  /** Places slots that all get the same version of the job. */
  #placeAll(all: readonly Wanted[], evaluation: Evaluation): PlacingResult {
    const slotSearch = this.searchFor(evaluation)
    const contest = this.contestFor(slotSearch, evaluation)
    const placing = { ...evaluation, slotSearch, contest }
    let first: (WaitingSlot & Unplaced) | undefined
    const stop: AllocationToStop[] = []
    let isUnfinished = false
    let seen = 0
    const queue = [...all]
    for (const wanted of queue) {
      isUnfinished = this.#pending.isFull || seen >= evaluation.budget
      if (isUnfinished) break
      const barred = this.#requests.barOf(wanted.slot, placing)
      const result = barred ? { seen: 1, unplaced: barred } : this.#placeOne(wanted, placing)
      seen += result.seen
      const { old, cause = 'update', stopsOld } = wanted
      // Only one allocation is stopped to make room at a time. The next evaluation then sees that its slot is empty.
      const isTurn = stopsOld === 'first' || cause === 'leave' || stop.length === 0
      const mayStop = isTurn && barred === undefined && !result.unplaced?.isYielding
      if (mayStop && old !== undefined && this.#stopsNow(wanted, result, slotSearch, evaluation)) {
        const obstacle = cause === 'update' && this.#obstacleAfterStop(old, result, slotSearch)
        if (obstacle) {
          first ??= { slot: wanted.slot, ...heldBack(obstacle) }
          continue
        }
        stop.push({ placed: old, reason: reasonOf(cause) })
        const freed = stopsOld === 'for-port' ? slotSearch.agentsBeside(old.member) : [old.member]
        for (const member of freed)
          this.#pending.forgiveMember(evaluation.job.id, wanted.slot, member)
        continue
      }
      const { unplaced, seen: more } = this.#requests.makeRoom(wanted, result.unplaced, placing)
      seen += more
      if (unplaced !== undefined) first ??= { slot: wanted.slot, ...unplaced }
      if (unplaced?.isYielding) break
      const next = unplaced && wanted.next
      if (next && !this.#pending.slotsOf(evaluation.job.id).has(next.slot)) queue.push(next)
    }
    const { isRefused = false, retryAt } = first ?? {}
    const { job } = evaluation
    const { requirements } = slotSearch
    seen += contest.seenInVain
    return { waiting: first, isRefused, retryAt, stop, isUnfinished, job, requirements, seen }
  }

  #placeOne(wanted: Wanted, placing: Placing): SlotResult {
    const { job, now, slotSearch } = placing
    const because = this.#blocked.refusalOf(shapeOf(job, slotSearch.requirements))
    if (because !== undefined) return { seen: 1, unplaced: refused(because) }
    const declines = this.#pending.declines(job.id, wanted.slot)
    const passedOver = new PassedOver(this.#pending, { job: job.id, slot: wanted.slot, now })
    const kept = this.#keptFrom(wanted, placing)
    const skips =
      declines === 0 && kept === undefined
        ? undefined
        : (member: MemberId) => passedOver.has(member) || kept?.has(member) === true
    const { old } = wanted
    if (old) slotSearch.occupancy.remove(old.member)
    const search = slotSearch.search(wanted.slot, skips, (member) => passedOver.isRestoring(member))
    const unplaced = search.isEmpty
      ? (withoutVolume(slotSearch, wanted.slot) ?? behind(kept) ?? passedOver.outcome(slotSearch))
      : undefined
    if (old) slotSearch.occupancy.add(old.member)
    const isFit = (member: MemberId): boolean =>
      !skips?.(member) &&
      slotSearch.refusal(slotSearch.candidate(member), wanted.slot) === undefined
    const preferred = search.isEmpty ? undefined : wanted.preferred?.find(isFit)
    const chosen = preferred ?? this.#choose(search, declines)
    if (chosen === undefined || wanted.stopsOld === 'first') return { seen: search.seen, unplaced }
    const { seen, unplaced: yielding } = this.#yieldOf(chosen, placing)
    if (yielding === undefined) this.#requests.send(wanted, { member: chosen }, placing)
    return { seen: search.seen + seen, unplaced: yielding }
  }

  /** Returns the reason if all the room in which the slot would fit is kept for others. */
  whyKept(slot: number, asking: Asking): Reason | undefined {
    if (this.#scarcity.bound.isEmpty) return undefined
    const kept = this.#keptRoom(asking, slot)
    return asking.slotSearch.search(slot, (member) => kept.has(member)).isEmpty
      ? kept.reason
      : undefined
  }

  #keptRoom(asking: Asking, slot: number): KeptRoom {
    const isAsked = (bound: BoundSlot): boolean =>
      this.#pending.slotsOf(bound.job.id).get(bound.slot)?.member === bound.member
    return new KeptRoom(this.#scarcity, isAsked, asking, slot)
  }

  /** A slot that has room already, or has just given it back for its next version, takes none from others. */
  #keptFrom({ slot, old, isChanging }: Wanted, placing: Placing): KeptRoom | undefined {
    if (old !== undefined || isChanging || this.#scarcity.bound.isEmpty) return undefined
    return this.#keptRoom(placing, slot)
  }

  /** A job that has waited leaves the room to a more urgent one that has, too. */
  #yieldOf(member: MemberId, { job, contest, wantedSlot, now }: Placing): SlotResult {
    let seen = 0
    if (!this.#blocked.has(job.id)) return { seen }
    const fits = (requirements: SlotRequirements) => {
      seen += 1
      return this.#fits(requirements, member, now)
    }
    const rivalry = { standing: contest.standing, member, fits, wantedSlot }
    const first = this.#scarcity.precedence.yieldOf(rivalry, now)
    const unplaced =
      first &&
      heldBack({ code: 'capacity-held', message: `${first.to} takes precedence` }, first.until)
    return { seen, unplaced: unplaced && { ...unplaced, isYielding: true } }
  }

  /**
   * Whether the old allocation of a slot has to stop before a new one can be placed. That is only done if the new one
   * then fits in its place, or follows its volumes to another node.
   */
  #stopsNow(
    { old, stopsOld, cause }: Wanted,
    result: SlotResult,
    slotSearch: SlotSearch,
    { job }: Evaluation,
  ): boolean {
    // The agent of its node waits for nothing else.
    if (cause === 'leave' && result.unplaced?.isRefused) return true
    if (old === undefined || stopsOld === undefined || stopsOld === 'when-replaced') return false
    const mayGo = () => slotSearch.destinationOf(old.body.slot, old) !== undefined
    if (cause === 'move') return mayGo()
    if (result.unplaced === undefined) return stopsOld === 'first'
    if (stopsOld !== 'first' && !result.unplaced.hasNoRoom) return false
    const all = this.#init.inventory.allocationsOf(job.id)
    const ports = numberedPorts(job.spec, old.body.slot, all)
    if (stopsOld === 'for-port') return sharesPort(ports, [old]) && slotSearch.fitsBeside(old)
    if (mayGo()) return true
    const others = this.#init.inventory.allocationsOn(old.member).filter((each) => each !== old)
    return slotSearch.fitsInPlaceOf(old) && !sharesPort(ports, others)
  }

  /** Why the slot would stay empty without its old allocation: its only nodes have a full disk, or lack its port. */
  #obstacleAfterStop(
    old: Placed,
    { unplaced }: SlotResult,
    slotSearch: SlotSearch,
  ): Reason | undefined {
    const { inventory } = this.#init
    const { member, body } = old
    const obstacleOn = (each: MemberId): Reason | undefined => {
      if (hasFullDisk(inventory.node(each))) return onlyFullDisks
      const port = slotSearch.takenPortOn(each)
      return port === undefined ? undefined : portIsTaken(port)
    }
    let obstacle = obstacleOn(member)
    if (!obstacle && (unplaced !== undefined || slotSearch.fitsInPlaceOf(old))) return undefined
    slotSearch.occupancy.remove(member)
    const { isEmpty } = slotSearch.search(body.slot, (each) => {
      const found = obstacleOn(each)
      obstacle ??= found
      return found !== undefined
    })
    slotSearch.occupancy.add(member)
    return isEmpty ? (obstacle ?? onlyFullDisks) : undefined
  }

  /**
   * Returns the best member. If members have declined the slot, other stewards want the same ones. Then it returns any
   * of the best 4, 16 or more. When 200 jobs come to 20 nodes at once, this takes 3 requests a job instead of 8.
   */
  #choose(search: CandidateSearch, declines: number): MemberId | undefined {
    if (declines === 0 || search.isEmpty) return search.best()
    const found = search.ranked()
    const among = Math.min(found.length, 4 ** Math.min(declines, wideningsMax))
    return found[this.#init.random.below(among)]?.member
  }
}

const onlyFullDisks: Reason = {
  code: 'storage-failed',
  message: 'only a node with a full disk could take the new version',
}

function behind(kept: KeptRoom | undefined): Unplaced | undefined {
  return kept?.reason === undefined ? undefined : heldBack(kept.reason)
}

function sharesPort(ports: readonly number[], others: readonly Placed[]): boolean {
  const held = others.filter(({ body }) => !isEnded(body.state))
  return held.some(({ body }) => ports.some((port) => Object.values(body.ports).includes(port)))
}
