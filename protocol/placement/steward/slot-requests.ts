/** Asks a member to take a slot, or to make room for it. The keeper of a folder's limit is asked before that. */
import type { AllocationId, MemberId } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { isLive } from '../../records/allocation.ts'
import { allocationIdOf } from '../../records/job/job-id.ts'
import type { Contest } from '../contention/contest.ts'
import type { Scarcity } from '../contention/scarcity.ts'
import { highestRank, type Victim } from '../contention/victims.ts'
import type { SlotSearch } from '../search/slot-search.ts'
import type { PlaceRequest, PreemptRequest } from '../state/message.ts'
import { ofSlot } from '../state/placed-list.ts'
import type { FailureBaseline } from './failure-baseline.ts'
import type { SlotToMove, SlotToPlace, SlotToReplace } from './job-plan.ts'
import type { PendingPlacement, PendingPlacements } from './pending-placements.ts'
import type { Evaluation } from './slot-placer.ts'
import type { StewardInit } from './steward-init.ts'
import { heldBack, type Unplaced } from './unplaced.ts'

export type Wanted = SlotToPlace &
  Partial<Pick<SlotToReplace, 'old' | 'cause' | 'stopsOld'> & Pick<SlotToMove, 'succeeds'>>

/** What the slots have in common that get the same version of a job. */
export interface Placing extends Evaluation {
  readonly slotSearch: SlotSearch
  readonly contest: Contest
}

export interface SlotResult {
  readonly seen: number
  readonly unplaced?: Unplaced | undefined
}

interface Place {
  readonly member: MemberId
  /** Set if the member has to make room. */
  readonly victims?: readonly Victim[]
}

interface Parts {
  readonly pending: PendingPlacements
  readonly scarcity: Scarcity
  readonly baseline: FailureBaseline
}

/** The reason is kept for all jobs of the shape (blocked-jobs.ts), so this saves them the search. */
function withoutVictims(unplaced: Unplaced): Unplaced {
  const { because } = unplaced
  if (because.code !== 'no-node-fits') return unplaced
  const message = `${because.message}, and nothing can be preempted for it`
  return { ...unplaced, because: { ...because, preemptionFailed: true, message } }
}

function hasNoVictims({ because }: Unplaced): boolean {
  return because.code === 'no-node-fits' && because.preemptionFailed === true
}

export class SlotRequests {
  readonly #init: StewardInit
  readonly #parts: Parts

  constructor(init: StewardInit, parts: Parts) {
    this.#init = init
    this.#parts = parts
  }

  /** Returns why a quota does not let the slot be asked for now. */
  barOf(slot: number, { job, contest, now }: Placing): Unplaced | undefined {
    const because = contest.beyondLimit(slot)
    if (because !== undefined) return heldBack(because)
    const refusal = this.#parts.scarcity.refusalOf(job.id, now)
    if (refusal === undefined || contest.permitFor(slot) === undefined) return undefined
    return heldBack({ code: 'quota-exceeded', message: refusal.because }, refusal.retryAt)
  }

  /** Asks a member to stop others for a slot that fits nowhere. */
  makeRoom(wanted: Wanted, unplaced: Unplaced | undefined, placing: Placing): SlotResult {
    const { job, slotSearch, contest, now } = placing
    // With `first` the slot is not asked for before its old instance has stopped.
    const mayStop = contest.mayStopOthers && wanted.stopsOld !== 'first'
    if (!mayStop || !unplaced?.hasNoRoom || hasNoVictims(unplaced)) return { seen: 0, unplaced }
    const wait = this.#init.isolation.ofAnyHarm(now)
    if (wait !== undefined) return { seen: 0, unplaced: heldBack(wait.reason, wait.reviewAt) }
    const { slot, old } = wanted
    const skips = (member: MemberId) =>
      this.#parts.pending.avoided(job.id, slot, member, now)?.wasToMakeRoom ?? false
    if (old) slotSearch.occupancy.remove(old.member)
    const { best, seen } = contest.preemption(slot, skips)
    if (old) slotSearch.occupancy.add(old.member)
    // A search in vain does not count, or each step would end with it and begin with it again.
    if (best === undefined) return { seen: 0, unplaced: withoutVictims(unplaced) }
    this.send(wanted, best, placing)
    return { seen }
  }

  send(wanted: Wanted, place: Place, placing: Placing): void {
    const { job, slotSearch, contest, now, out } = placing
    const { random, hooks, context } = this.#init
    const { slot } = wanted
    const { member } = place
    const id = allocationIdOf(job.id, slot, random.hex(8))
    const request = this.#requestOf(id, wanted, place, placing)
    const permit = this.#permitOf(request, placing)
    const placement = {
      id,
      job: job.id,
      slot,
      member,
      need: slotSearch.requirements.need,
      createsVolume: this.#lacksVolume(slot, placing),
      ...(request.type === 'preempt-request' && { victims: request.victims }),
      ...(permit && { permit }),
    }
    this.#parts.baseline.asked(id, now)
    this.#parts.pending.add(placement, now)
    contest.note(placement)
    slotSearch.occupancy.add(member)
    const [to, message] = permit ? [permit.keeper, permit.request] : [member, request]
    if (to === context.self) hooks.askSelf(message)
    else out.push({ type: 'send', to, message })
  }

  #lacksVolume(slot: number, { job }: Placing): boolean {
    const { volumes } = this.#init.inventory
    return (job.spec.volumes ?? []).some(
      ({ name, keep = 'slot' }) =>
        keep === 'slot' && volumes.lastOf(job.id, slot, name) === undefined,
    )
  }

  #permitOf(held: PlaceRequest | PreemptRequest, { contest, ring }: Placing) {
    const { job, slot, allocation } = held
    const needed = contest.permitFor(slot)
    if (needed === undefined) return undefined
    const request = { type: 'permit-request', job, slot, allocation, use: needed.use } as const
    const keeper = this.#parts.scarcity.keeperOf(needed.folder, ring)
    return { keeper, request, held } satisfies PendingPlacement['permit']
  }

  #requestOf(
    allocation: AllocationId,
    { slot, failures, tries, old, succeeds }: Wanted,
    { member, victims }: Place,
    placing: Placing,
  ): PlaceRequest | PreemptRequest {
    const { job } = placing
    const follows = this.#init.inventory.volumes.lostBy(job.spec, slot, member)
    const request: PlaceRequest = {
      type: 'place-request',
      job: job.id,
      slot,
      version: job.version,
      specHash: job.specHash,
      allocation,
      failures,
      ...(tries !== undefined && { tries }),
      replaces: old?.body.id ?? null,
      ...(succeeds && { succeeds }),
      ...(this.#hasMoved(slot, member, placing) && { hasMoved: true }),
      ...(follows && { follows: follows.id }),
      ended: this.#endedOf(slot, placing),
      records: [...this.#init.hooks.records(job.id)],
    }
    if (victims === undefined) return request
    const ids = victims.map(({ placed }) => placed.body.id)
    return { ...request, type: 'preempt-request', victims: ids, rankMax: highestRank(victims) }
  }

  #hasMoved(slot: number, to: MemberId, { job }: Evaluation): boolean {
    if (!job.spec.tasks.some(({ docker }) => docker?.inPlace)) return false
    return ofSlot(this.#init.inventory.allocationsOf(job.id), slot).some(
      ({ member, body }) => body.createdStamp > job.born && (member !== to || body.hasMoved),
    )
  }

  #endedOf(slot: number, { job, statusOf }: Evaluation): AllocationId[] {
    const earlier = ofSlot(this.#init.inventory.allocationsOf(job.id), slot)
    return earlier
      .filter(({ member, body }) => !isLive(body.state) || statusOf(member).type === 'lost')
      .slice(-limits.endedPerJob)
      .map(({ body }) => body.id)
  }
}
