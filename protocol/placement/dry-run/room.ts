/**
 * The room on the nodes while a roll-out is thought through: what the steward knows, with the instances that would have
 * started and stopped by then.
 */

import type { MemberId } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { SparseMap, SparseSet } from '../../base/sparse.ts'
import type { PlannedVictim } from '../../contract/plan.ts'
import { fixedPorts } from '../../records/job/job.ts'
import {
  add,
  dimensions,
  noResources,
  type Resources,
  subtract,
} from '../../records/job/resources.ts'
import { hasKeptVolumes, sharedVolumes } from '../../records/job/volume.ts'
import type { Reason } from '../../records/reasons.ts'
import { causeOf } from '../contention/victims.ts'
import { type Candidate, describeRefusal, portIsTaken, type Refusal } from '../fit/feasibility.ts'
import { findCandidates } from '../search/candidates.ts'
import type { Placed } from '../state/placed.ts'
import { keyOfSlot } from '../state/placement-ring.ts'
import type { WhyFacts } from '../steward/why.ts'

export interface Place {
  /** Undefined if no node fits, or if too many were looked at before. */
  readonly member: MemberId | undefined
  /** What the nodes lack, if none fits. */
  readonly missing: string | undefined
  /** No other slot of the job fits either. Slots differ only in their volumes and ports. */
  readonly isFull?: boolean
  /** The instances of other jobs that have to stop there first. */
  readonly preempts?: PlannedVictim[]
}

/** So many reasons are named. */
const reasonsMax = 3

/** What the nodes lack, each thing once. Of a resource it tells how much there is where there is most. */
class Missing {
  readonly #words = new Map<unknown, { readonly text: string; readonly free: number }>()

  note(what: unknown, text: string, free = 0): void {
    const held = this.#words.get(what)
    if (held === undefined || free > held.free) this.#words.set(what, { text, free })
  }

  noteRefusal(refusal: Refusal, candidate: Candidate, need: Resources): void {
    const dimension = dimensions.find((each) => each === refusal)
    const free = dimension === undefined ? 0 : candidate.free[dimension]
    this.note(refusal, describeRefusal(refusal, candidate, need).message, free)
  }

  toString(): string {
    const texts = [...this.#words.values()].map(({ text }) => text)
    return texts.slice(0, reasonsMax).join('; ') || 'no node is known'
  }
}

export class Room {
  readonly #facts: WhyFacts
  readonly #ports: readonly number[]
  /** What is free on a member beyond what is free now. It may be less than nothing. */
  readonly #gained = new SparseMap<MemberId, Resources>()
  readonly #taken = new SparseSet<MemberId>()
  readonly #gone = new SparseSet<string>()
  #hindrance: string | undefined
  #budget: number = limits.candidatesPerStep

  constructor(facts: WhyFacts) {
    this.#facts = facts
    this.#ports = fixedPorts(facts.job.spec)
  }

  /** Finds the best node for a slot. `old` is what the slot has now, which does not count among the others. */
  find(slot: number, old?: Placed): Place {
    if (this.#budget <= 0) return { member: undefined, missing: undefined }
    const { job, ring, slotSearch, config } = this.#facts
    if (old !== undefined) slotSearch.occupancy.remove(old.member)
    const missing = new Missing()
    let dependsOnSlot = hasKeptVolumes(job.spec) || sharedVolumes(job.spec).length > 0
    const score = (member: MemberId): number | undefined => {
      this.#budget -= 1
      const known = slotSearch.candidate(member)
      const candidate = { ...known, free: add(known.free, this.#gainedOn(member)) }
      const refusal = slotSearch.refusal(candidate, slot)
      const port = refusal === undefined ? this.#portProblem(member, slot) : undefined
      if (refusal === undefined && port === undefined) return slotSearch.score(candidate, slot)
      dependsOnSlot ||= port !== undefined
      if (refusal === undefined) missing.note(port!.message, port!.message)
      else missing.noteRefusal(refusal, candidate, slotSearch.requirements.need)
      return undefined
    }
    const [best] = findCandidates(ring.walk(keyOfSlot(job.id, slot)), score, config)
    if (old !== undefined) slotSearch.occupancy.add(old.member)
    if (best !== undefined) return { member: best.member, missing: undefined }
    return { member: undefined, missing: missing.toString(), isFull: !dependsOnSlot }
  }

  /** If the place is none, this finds a node on which others can make room, and stops them. */
  orPreempt(place: Place, slot: number): Place {
    if (place.missing === undefined) return place
    const { best, seen } = this.#facts.contest.preemption(slot)
    this.#budget -= seen
    if (best === undefined) {
      this.#hindrance ??= this.#facts.contest.hindrance(slot)?.message ?? ''
      return { ...place, missing: [place.missing, this.#hindrance].filter(Boolean).join('; ') }
    }
    const { member, victims } = best
    const preempts = victims.map(({ placed: { body }, rank }): PlannedVictim => {
      this.#gained.set(member, add(this.#gainedOn(member), body.resources))
      return { allocation: body.id, job: body.job, slot: body.slot, because: causeOf(rank) }
    })
    return { member, missing: undefined, ...(preempts.length > 0 && { preempts }) }
  }

  fitsInPlaceOf(old: Placed): boolean {
    return this.#facts.slotSearch.fitsInPlaceOf(old)
  }

  beyondLimit(slot: number): Reason | undefined {
    return this.#facts.contest.beyondLimit(slot)
  }

  /** An instance starts at the place, if that is one. */
  take(slot: number, { member, preempts = [] }: Place): void {
    if (member === undefined) return
    const { job, contest, slotSearch } = this.#facts
    const { occupancy, requirements } = slotSearch
    const victims = preempts.map(({ allocation }) => allocation)
    contest.noteThought({ job: job.id, slot, member, need: requirements.need, victims })
    occupancy.add(member)
    this.#taken.add(member)
    this.#gained.set(member, subtract(this.#gainedOn(member), requirements.need))
  }

  /** An instance stops. */
  free({ member, body }: Placed): void {
    this.#facts.slotSearch.occupancy.remove(member)
    this.#gone.add(body.id)
    this.#facts.contest.standing.going.add(body.id)
    this.#gained.set(member, add(this.#gainedOn(member), body.resources))
  }

  #gainedOn(member: MemberId): Resources {
    return this.#gained.get(member) ?? noResources
  }

  #portProblem(member: MemberId, slot: number): Reason | undefined {
    const [port] = this.#ports
    if (port !== undefined && this.#taken.has(member)) return portIsTaken(port)
    return this.#facts.slotSearch.portProblem(member, slot, ({ body }) => this.#gone.has(body.id))
  }
}
