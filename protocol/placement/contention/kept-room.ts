/**
 * What can run on one node only goes first there. Each steward leaves the room that such a slot needs alone, for as
 * long as the slot waits and would fit once the batches there have ended. So it does not matter which steward is
 * faster, and a queue of small jobs cannot starve the slot. It never keeps more room than it would take if it ran.
 */
import type { JobId, MemberId } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { isEnded } from '../../records/allocation.ts'
import { slotResources } from '../../records/job/job.ts'
import {
  add,
  dimensions,
  gpuMilliOf,
  type Resources,
  shortage,
  subtract,
} from '../../records/job/resources.ts'
import type { Reason } from '../../records/reasons.ts'
import { deviceShortage, withChosenGpu } from '../fit/devices.ts'
import { type Candidate, isMisplaced } from '../fit/feasibility.ts'
import type { Job } from '../job/job.ts'
import type { SlotSearch } from '../search/slot-search.ts'
import { numberedPorts } from '../state/numbered-ports.ts'
import { ofSlot } from '../state/placed-list.ts'
import type { BoundSlot, BoundSlots } from './bound-slots.ts'
import type { Contest } from './contest.ts'
import { beyondLimit } from './permits.ts'
import type { Sources } from './standing.ts'
import { noUse, useOf } from './use.ts'

export interface Asking {
  readonly job: Job
  readonly slotSearch: SlotSearch
  readonly contest: Contest
  /** Returns a slot of another job that its steward would place now. */
  wantedSlot(job: Job): number | undefined
}

interface KeptSources extends Sources {
  readonly bound: BoundSlots
}

/** Whether this steward has asked the member for the slot. Then the member's free room is without it already. */
type IsAsked = (slot: BoundSlot) => boolean

/** What is kept from one slot of a job. */
export class KeptRoom {
  /** Why a member was left out that has room for the slot, for a person. */
  reason: Reason | undefined
  readonly #sources: KeptSources
  readonly #isAsked: IsAsked
  readonly #asking: Asking
  readonly #slot: number
  readonly #wanted = new Map<JobId, boolean>()

  constructor(sources: KeptSources, isAsked: IsAsked, asking: Asking, slot: number) {
    this.#sources = sources
    this.#isAsked = isAsked
    this.#asking = asking
    this.#slot = slot
  }

  /** Whether the slot fits on the member, but only in room that another one waits for. */
  has(member: MemberId): boolean {
    const all = this.#sources.bound.on(member)
    if (all.length === 0) return false
    const { job, slotSearch, contest } = this.#asking
    const own = all.filter((each) => each.job.id === job.id && each.forRevert === undefined)
    if (own.some(({ slot, hasVolume }) => hasVolume && slot === this.#slot)) return false
    const candidate = slotSearch.candidate(member)
    if (slotSearch.refusal(candidate, this.#slot) !== undefined) return false
    const isBound = own.some(({ hasVolume }) => !hasVolume)
    const comesFirst = (other: BoundSlot) => {
      const order = contest.standing.compareWith(other.job.spec)
      return order > 0 || (order === 0 && (other.hasVolume || !isBound))
    }
    const rivals = all
      .slice(0, limits.rivalsCompared)
      .filter((each) => each.job.id !== job.id && comesFirst(each))
    if (rivals.length === 0) return false
    const first = this.#displaced(rivals, candidate)
    if (first === undefined) return false
    const node = candidate.node?.name ?? member
    const message = first.forRevert
      ? `${first.job.id} keeps its capacity on ${node} until its new version is stable`
      : `${first.job.id} takes precedence on ${node}, because it can only run there`
    this.reason ??= { code: 'capacity-held', message }
    return true
  }

  /** Returns the first of the rivals that would have to wait longer if the slot went there. */
  #displaced(rivals: readonly BoundSlot[], candidate: Candidate): BoundSlot | undefined {
    const { inventory } = this.#sources
    const { member, node } = candidate
    const { job, slotSearch } = this.#asking
    const own = withChosenGpu(slotSearch.requirements.need, candidate.free)
    const ownPorts = this.#portsOf(job, this.#slot)
    const running = inventory.allocationsOn(member).filter(({ body }) => !isEnded(body.state))
    const ending = running.filter(
      ({ body }) => body.state === 'stopping' || inventory.job(body.job)?.spec.type === 'batch',
    )
    const lasting = running.filter((each) => !ending.includes(each))
    const takenPorts = lasting.flatMap(({ body }) => Object.values(body.ports))
    let free = candidate.free
    let soonFree = ending.reduce((sum, { body }) => add(sum, body.resources), free)
    for (const rival of rivals) {
      const need = rival.forRevert ?? slotResources(rival.job.spec)
      const ports = rival.forRevert ? [] : this.#portsOf(rival.job, rival.slot)
      const isHopeless =
        (shortage(need, soonFree) ?? deviceShortage(need, soonFree, node?.devices)) !== undefined ||
        ports.some((port) => takenPorts.includes(port))
      if (isHopeless || !this.#isWanted(rival)) continue
      const sharesPort = ports.some((port) => ownPorts.includes(port))
      if (sharesPort || takesFrom(own, need, { ...candidate, free })) return rival
      const taken = withChosenGpu(need, soonFree)
      free = subtract(free, taken)
      soonFree = subtract(soonFree, taken)
    }
    return undefined
  }

  #portsOf({ id, spec }: Job, slot: number): number[] {
    return numberedPorts(spec, slot, this.#sources.inventory.allocationsOf(id))
  }

  /**
   * A slot that waits for something else, such as another job or its quota, keeps no room. One that backs off or is
   * being restored does.
   */
  #isWanted(bound: BoundSlot): boolean {
    const { job, slot, member, forRevert } = bound
    if (forRevert !== undefined) return true
    if (this.#isAsked(bound)) return false
    const { inventory } = this.#sources
    if (isMisplaced(job.spec, member, inventory.node(member))) return false
    const use = useOf(slotResources(job.spec))
    if (beyondLimit({ job: job.id, slot, use }, () => noUse, this.#sources)) return false
    if (inventory.volumes.restoreOf(job.id) !== undefined) return true
    const last = ofSlot(inventory.allocationsOf(job.id), slot).at(-1)?.body.state
    if (job.spec.type === 'service' && (last === 'failed' || last === 'stopping')) return true
    const isWanted = this.#wanted.get(job.id) ?? this.#asking.wantedSlot(job) !== undefined
    this.#wanted.set(job.id, isWanted)
    return isWanted
  }
}

/** Whether a slot that takes `own` leaves too little of something that it takes for another one that has `need`. */
function takesFrom(own: Resources, need: Resources, { free, node }: Candidate): boolean {
  const left = subtract(free, own)
  if (dimensions.some((each) => own[each] > 0 && need[each] > Math.max(0, left[each]))) return true
  const short = deviceShortage(need, left, node?.devices)
  return short === 'gpu' ? gpuMilliOf(own) > 0 : short !== undefined && own.devices !== undefined
}
