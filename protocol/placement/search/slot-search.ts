/**
 * The search for the slots of one job. It prepares once what is the same for all slots, such as what they require and
 * where the job's other slots are. The steward acts on the result and `why` prints it, so both show the same.
 */

import type { Config } from '../../base/config.ts'
import type { MemberId, Millis } from '../../base/id.ts'
import { isEnded } from '../../records/allocation.ts'
import { add, type Resources } from '../../records/job/resources.ts'
import { hasVolumesOf, sharedVolumes, spaceOf } from '../../records/job/volume.ts'
import type { Reason } from '../../records/reasons.ts'
import {
  type Candidate,
  describeRefusal,
  type GroupedNode,
  groupsOf,
  noStateRoom,
  portIsTaken,
  type Refusal,
  refusalOf,
  requirementsOf,
  type SlotRequirements,
  volumeIsElsewhere,
  volumeIsNotCreated,
  volumeIsRolledBack,
  volumeIsTaken,
  volumeIsTooFull,
} from '../fit/feasibility.ts'
import { countsSlots, Occupancy } from '../fit/occupancy.ts'
import { penaltyOf, scoreOf } from '../fit/score.ts'
import type { Job } from '../job/job.ts'
import { leavesVolumes } from '../job/strict.ts'
import { neighbourhoodOf } from '../neighbours/neighbourhood.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Inventory } from '../state/inventory.ts'
import type { MemberStatus } from '../state/member-status.ts'
import { numberedPorts, portOfOtherJob } from '../state/numbered-ports.ts'
import type { Placed } from '../state/placed.ts'
import { keyOfSlot, type PlacementRing } from '../state/placement-ring.ts'
import { mayCreate } from '../volumes/shared-volumes.ts'
import { CandidateSearch } from './candidate-search.ts'
import type { CapacityIndex } from './capacity-index.ts'
import { type FailureCounts, failureCountsOf } from './failed-nodes.ts'

export interface SlotSearchInit {
  readonly job: Job
  readonly config: Pick<Config, 'candidates' | 'candidatesSpilled'>
  readonly context: PlacementContext
  readonly inventory: Inventory
  readonly ring: PlacementRing
  readonly capacityIndex: CapacityIndex
  readonly candidate: (member: MemberId) => Candidate
  /** What pending requests take of a member. */
  readonly reserved: (member: MemberId) => Resources
  /** What others have placed on a member since a death a moment ago. It does not count in the member's score. */
  readonly uncounted?: ((member: MemberId) => Resources) | undefined
  /** What becomes of the job's slots on the member. */
  readonly statusOf: (member: MemberId) => MemberStatus
  readonly now: Millis
}

interface VolumesAt {
  readonly member: MemberId
  /** The allocation that still uses them. */
  readonly body?: Placed['body'] | undefined
}

const nobody = (_: MemberId) => false

export class SlotSearch {
  readonly requirements: SlotRequirements
  readonly occupancy: Occupancy
  readonly #init: SlotSearchInit
  readonly #failures: FailureCounts
  /** Where slots will run that wait now, because their volumes are there. */
  readonly #awaited: readonly MemberId[]

  constructor(init: SlotSearchInit) {
    const { job, inventory } = init
    this.#init = init
    this.#failures = failureCountsOf(job, inventory.allocationsOf(job.id))
    this.requirements = requirementsOf(
      job.spec,
      groupsOf(job.spec, () => nodesOf(init)),
      inventory.gpuKinds(),
      inventory.networking.needsOf(job.spec),
      neighbourhoodOf(init),
    )
    this.occupancy = new Occupancy(job.spec, (member) => inventory.node(member))
    this.#awaited = this.#homesOfWaiting()
  }

  /** A slot without a volume may run anywhere, so it leaves these places to those that may not. */
  #homesOfWaiting(): MemberId[] {
    const { job, inventory } = this.#init
    const { spec, count } = job
    const isFree = !hasVolumesOf('slot', spec) || !spec.constraints.some(countsSlots)
    if (isFree || spec.type === 'system') return []
    const live = inventory.allocationsOf(job.id).filter(({ body }) => !isEnded(body.state))
    const running = new Set(live.map(({ body }) => body.slot))
    const waiting = Array.from({ length: count }, (_, slot) => slot).filter(
      (slot) => !running.has(slot),
    )
    return waiting.flatMap((slot) => this.#holderOf(slot) ?? [])
  }

  /** Avoided members are not asked now. The slot waits for one that has its data if `isAwaited` says so. */
  search(
    slot: number,
    avoids?: (member: MemberId) => boolean,
    isAwaited = nobody,
  ): CandidateSearch {
    const holder = this.#holderOf(slot)
    const homes = holder === undefined ? this.#homesFor(slot) : [holder]
    if (homes.length === 0) return this.#search(slot, avoids)
    const isNoHome = (member: MemberId) => !homes.includes(member) || (avoids?.(member) ?? false)
    const atHome = this.#search(slot, isNoHome)
    const staysHome = holder !== undefined || !atHome.isEmpty || homes.some(isAwaited)
    return staysHome ? atHome : this.#search(slot, avoids)
  }

  /** The slot goes to a node that has a volume of the job already, unless it has failed there. */
  #homesFor(slot: number): MemberId[] {
    const { job, inventory } = this.#init
    if (!hasVolumesOf('node', job.spec)) return []
    const members = [...inventory.volumes.ofNodes(job.id)].map(({ member }) => member)
    return members.filter((member) => this.#failures(slot, member) === 0)
  }

  /**
   * Returns where the volumes go that the slot has on a member, if they are wanted elsewhere and another node could
   * take the slot.
   */
  destinationOf(slot: number, { member, body }: VolumesAt, avoids = nobody): MemberId | undefined {
    const { job, inventory } = this.#init
    const wish = inventory.volumes.wishFor(member, job.id, slot)
    if (wish === undefined && !inventory.volumes.areDrained(member)) return undefined
    if (body !== undefined) this.occupancy.remove(member)
    const skips = (each: MemberId) =>
      each === member || avoids(each) || inventory.node(each)?.lacksStateRoom === true
    const found =
      wish === undefined
        ? this.#search(slot, skips, 'away').best()
        : this.refusalToMove(wish) === undefined
          ? wish
          : undefined
    if (body !== undefined) this.occupancy.add(member)
    return found
  }

  /** Why the member cannot take a slot with its volumes. `old` is the allocation that leaves. */
  refusalToMove(to: MemberId, old?: Placed): Reason | undefined {
    if (this.#init.inventory.node(to)?.lacksStateRoom) return noStateRoom
    const candidate = this.candidate(to)
    if (old) this.occupancy.remove(old.member)
    const refusal = this.refusal(candidate)
    if (old) this.occupancy.add(old.member)
    return refusal && describeRefusal(refusal, candidate, this.requirements.need)
  }

  /** With `away`, the slot need not be where its volumes are. */
  #search(
    slot: number,
    skips: ((member: MemberId) => boolean) | undefined,
    from?: 'away',
  ): CandidateSearch {
    const { job, config } = this.#init
    const { requirements, occupancy } = this
    return new CandidateSearch({
      ...this.#init,
      key: keyOfSlot(job.id, slot),
      requirements,
      breadth: config,
      skips,
      penalty: (member) => penaltyOf(requirements, member, occupancy, this.#failures(slot, member)),
      judge: (member) => this.#judge(member, slot, from),
    })
  }

  /** Whether a new allocation would fit on the node of this one, if this one were gone. */
  fitsInPlaceOf({ member, body }: Placed): boolean {
    const seen = this.candidate(member)
    this.occupancy.remove(member)
    const refusal = this.refusal({ ...seen, free: add(seen.free, body.resources) }, body.slot)
    this.occupancy.add(member)
    return refusal === undefined
  }

  takenPortOn(member: MemberId): number | undefined {
    return portOfOtherJob(this.requirements.spec, member, this.#init.inventory)
  }

  /** Whether another agent of the same machine could take the slot if this allocation gave its ports back. */
  fitsBeside({ member, body }: Placed): boolean {
    this.occupancy.remove(member)
    const fits = (other: MemberId): boolean =>
      other !== member && this.refusal(this.candidate(other), body.slot) === undefined
    const found = this.agentsBeside(member).some(fits)
    this.occupancy.add(member)
    return found
  }

  /** The agents of the member's machine, with which it shares the ports. It is one of them. */
  agentsBeside(member: MemberId): MemberId[] {
    const { inventory, ring } = this.#init
    const host = inventory.node(member)?.host
    return ring.members.filter((each) => each === member || inventory.node(each)?.host === host)
  }

  /** Returns all reasons for which members on the ring cannot take a slot. */
  refusals(): ReadonlySet<Refusal> {
    const refusals = new Set<Refusal>()
    for (const member of this.#init.ring.members) {
      const refusal = this.refusal(this.candidate(member))
      if (refusal !== undefined) refusals.add(refusal)
    }
    return refusals
  }

  candidate(member: MemberId): Candidate {
    return this.#init.candidate(member)
  }

  /** Without a slot, it tells of a slot that has no volume yet. */
  refusal(candidate: Candidate, slot?: number): Refusal | undefined {
    const { now, job, inventory } = this.#init
    const { member } = candidate
    if (slot !== undefined && this.#awaitsSharedVolume(slot)) return volumeIsNotCreated
    const holder = slot === undefined ? undefined : this.#holderOf(slot)
    if (holder !== undefined && holder !== member) return volumeIsElsewhere
    const obstacle = holder && inventory.volumes.obstacleOf(job.spec, slot!, holder)
    if (obstacle) return obstacle.code === 'volume-full' ? volumeIsTooFull : volumeIsRolledBack
    const isShared = hasVolumesOf('node', job.spec)
    if (isShared && this.occupancy.on(member) > 0) return volumeIsTaken
    if (holder === undefined && !isShared) {
      for (const home of this.#awaited) this.occupancy.add(home)
      const refusal = refusalOf(this.requirements, candidate, this.occupancy, now)
      for (const home of this.#awaited) this.occupancy.remove(home)
      return refusal
    }
    const free = add(candidate.free, this.#spaceHeldOn(member, slot))
    return refusalOf(this.requirements, { ...candidate, free }, this.occupancy, now)
  }

  /** The node that has the slot's volume, if it cannot run the slot now. */
  refusingHolder(slot: number): Candidate | undefined {
    const holder = this.#holderOf(slot)
    const candidate = holder === undefined ? undefined : this.candidate(holder)
    return candidate && this.refusal(candidate, slot) ? candidate : undefined
  }

  /** Returns why the slot cannot run now where its volume is. Undefined if it can, or if it has none. */
  volumeProblem(slot: number): Reason | undefined {
    if (this.#awaitsSharedVolume(slot)) return volumeIsNotCreated
    const holder = this.#holderOf(slot)
    if (holder === undefined) return undefined
    const { job, inventory } = this.#init
    const candidate = this.candidate(holder)
    const refusal = this.refusal(candidate, slot)
    if (refusal === undefined) return undefined
    if (refusal === volumeIsTooFull || refusal === volumeIsRolledBack)
      return inventory.volumes.obstacleOf(job.spec, slot, holder)
    const { code, message: words } = describeRefusal(refusal, candidate, this.requirements.need)
    const hasNoCopy = this.#isLost(holder) && leavesVolumes(job.spec) ? ', and has no snapshot' : ''
    const node = candidate.node?.name ?? holder
    const message = `the volume is on ${node} (${words})${hasNoCopy}`
    return { code: 'waiting-for-volume', node, error: code, message }
  }

  /** When the slot goes on without the node that has its volume, if that does not come back. */
  volumeLostAt(slot: number): Millis | undefined {
    const { job, inventory, statusOf } = this.#init
    const holder = this.#holderOf(slot)
    const status = holder === undefined ? undefined : statusOf(holder)
    const isAway = status?.type === 'away' && inventory.volumes.canLeave(job.spec, slot)
    return isAway ? status.until : undefined
  }

  /** What the volumes that the slot would use take of the member already. A new version may ask for more. */
  #spaceHeldOn(holder: MemberId, slot: number | undefined): Resources {
    const { id } = this.#init.job
    const { volumes } = this.#init.inventory
    const all = [...volumes.ofNodes(id), ...(slot === undefined ? [] : volumes.of(id, slot))]
    return spaceOf(all.filter(({ member }) => member === holder).map(({ body }) => body))
  }

  #holderOf(slot: number): MemberId | undefined {
    const { job, inventory } = this.#init
    if (job.spec.volumes === undefined) return undefined
    const [shared] = sharedVolumes(job.spec).flatMap(
      (each) => inventory.volumes.sharedHolderOf(each) ?? [],
    )
    if (shared !== undefined || !hasVolumesOf('slot', job.spec)) return shared
    const holder = inventory.volumes.holderOf(job.id, slot, job.spec)
    const isLost = holder !== undefined && this.#isLost(holder)
    return isLost && inventory.volumes.canLeave(job.spec, slot) ? undefined : holder
  }

  #awaitsSharedVolume(slot: number): boolean {
    const { job, inventory } = this.#init
    if (job.spec.volumes === undefined) return false
    return sharedVolumes(job.spec).some(
      (each) => !mayCreate(each, job.spec, slot) && !inventory.volumes.sharedHolderOf(each),
    )
  }

  #isLost(member: MemberId): boolean {
    return this.#init.statusOf(member).type === 'lost'
  }

  /**
   * Returns why the member will decline the slot, if another allocation there has a host port that the slot needs by
   * its number. The steward does not look for it: it asks, and hears of it.
   */
  portProblem(
    member: MemberId,
    slot: number,
    isGone: (placed: Placed) => boolean,
  ): Reason | undefined {
    const { job, inventory } = this.#init
    const wanted = numberedPorts(job.spec, slot, inventory.allocationsOf(job.id))
    if (wanted.length === 0) return undefined
    // Agents of one machine share its ports.
    const beside = this.agentsBeside(member)
    const held = inventory
      .allocationsOf(job.id)
      .filter((placed) => placed.member !== member && beside.includes(placed.member))
      .concat(inventory.allocationsOn(member))
      .filter((placed) => !isEnded(placed.body.state) && !isGone(placed))
      .flatMap(({ body }) => Object.values(body.ports))
    const taken = wanted.find((port) => held.includes(port))
    return taken === undefined ? undefined : portIsTaken(taken)
  }

  score(candidate: Candidate, slot: number): number {
    const failures = this.#failures(slot, candidate.member)
    const { uncounted } = this.#init
    const free = uncounted ? add(candidate.free, uncounted(candidate.member)) : candidate.free
    return scoreOf(this.requirements, { ...candidate, free }, this.occupancy, failures)
  }

  #judge(member: MemberId, slot: number, from?: 'away'): number | undefined {
    const candidate = this.candidate(member)
    return this.refusal(candidate, from ? undefined : slot) === undefined
      ? this.score(candidate, slot)
      : undefined
  }
}

function* nodesOf({ context, inventory }: SlotSearchInit): Generator<GroupedNode> {
  for (const member of context.present())
    yield { member, node: inventory.node(member), draining: inventory.isDraining(member) }
}
