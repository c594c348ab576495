/**
 * The steward's search for the best member for a slot. It follows the rule of `findCandidates`, as a fast loop over
 * numbers. Most members are judged by their row in the capacity index alone. The plain rules (feasibility.ts and
 * score.ts) judge a member where a constraint, an affinity or a GPU asks for more than numbers can say. The result is
 * always the one that the plain rules would give. The search does not say why a member is refused. Whoever needs to
 * know asks the plain rules.
 */
import type { MemberId } from '../../base/id.ts'
import { noResources, type Resources } from '../../records/job/resources.ts'
import { hasKeptVolumes } from '../../records/job/volume.ts'
import type { SlotRequirements } from '../fit/feasibility.ts'
import { forbiddenBy } from '../fit/policy/rules.ts'
import { fitOfLeft, idleDevices } from '../fit/score.ts'
import type { PlacementRing, Visit } from '../state/placement-ring.ts'
import type { Breadth, Scored } from './candidates.ts'
import { type CapacityIndex, column, fact, factsWanted, rowMax } from './capacity-index.ts'

export interface CandidateSearchInit {
  readonly ring: PlacementRing
  readonly key: number
  readonly capacityIndex: CapacityIndex
  readonly requirements: SlotRequirements
  readonly breadth: Breadth
  /** Members that are not to be asked now. Undefined if there are none. */
  readonly skips: ((member: MemberId) => boolean) | undefined
  /** What pending requests take of a member. */
  readonly reserved: (member: MemberId) => Resources
  /** What has just been placed on a member and does not count in its score. */
  readonly uncounted?: ((member: MemberId) => Resources) | undefined
  /** What is added to the fit in a member's score, for a slot that has nothing but needs. */
  readonly penalty: (member: MemberId) => number
  /** The plain rules. They return the score, or undefined if the member cannot take the slot. */
  readonly judge: (member: MemberId) => number | undefined
}

export class CandidateSearch {
  /** How many members were looked at. */
  seen = 0
  readonly #init: CandidateSearchInit
  readonly #wanted: number
  readonly #hasOthers: boolean
  /** The indices of the members that can take the slot, in the order of the walk, and their scores. */
  readonly #found: number[] = []
  readonly #scores: number[] = []

  constructor(init: CandidateSearchInit) {
    const { ring, key, capacityIndex } = init
    this.#init = init
    this.#wanted = factsWanted(init.requirements)
    this.#hasOthers = !hasOnlyNeeds(init.requirements)
    capacityIndex.follow(ring)
    this.#walk(ring.positionOf(key), ring.beginVisit())
  }

  get isEmpty(): boolean {
    return this.#found.length === 0
  }

  best(): MemberId | undefined {
    return this.#init.ring.members[this.bestIndex()]
  }

  /** Returns the index of the best member on the ring, or -1. */
  bestIndex(): number {
    const scores = this.#scores
    let best = 0
    for (let i = 1; i < scores.length; i++) if (this.#compare(i, best) < 0) best = i
    return this.#found[best] ?? -1
  }

  /** Returns all that can take the slot, the best first. */
  ranked(): Scored[] {
    const order = [...this.#found.keys()].sort((a, b) => this.#compare(a, b))
    const { members } = this.#init.ring
    return order.map((i) => ({ member: members[this.#found[i]!]!, score: this.#scores[i]! }))
  }

  /** The members on the ring are sorted by id, so of two equal scores the lower index wins, as in the plain rules. */
  #compare(a: number, b: number): number {
    return this.#scores[a]! - this.#scores[b]! || this.#found[a]! - this.#found[b]!
  }

  /**
   * While a cluster fills up, this visits some fifty members for each slot. So it neither creates an object nor calls a
   * function for those that have no room.
   */
  #walk(start: number, { metIn, visit }: Visit): void {
    const { ring, capacityIndex, requirements, skips, breadth } = this.#init
    const { owners, members } = ring
    const { rows, stride } = capacityIndex
    const { candidates, candidatesSpilled } = breadth
    const cpu = Math.min(requirements.need.cpu, rowMax)
    const memory = Math.min(requirements.need.memory, rowMax)
    const found = this.#found
    let seen = 0
    for (let left = owners.length, at = start; left > 0; left--) {
      const index = owners[at]!
      at = at + 1 === owners.length ? 0 : at + 1
      if (metIn[index] === visit) continue
      metIn[index] = visit
      seen++
      const row = index * stride
      if (stride === 0) capacityIndex.read(index)
      const isSkipped = skips?.(members[index]!)
      // One branch for both, because it cannot be predicted which of the two is short. An unread row has room for
      // everything.
      const left = (rows[row + column.cpu]! - cpu) | (rows[row + column.memory]! - memory)
      if (left >= 0 && !isSkipped) this.#consider(index, row)
      if (found.length >= candidates || (found.length > 0 && seen >= candidatesSpilled)) break
    }
    this.seen = seen
  }

  /** The member has enough CPU and memory, as far as its row says. */
  #consider(index: number, row: number): void {
    const { ring, capacityIndex, requirements, penalty, judge } = this.#init
    const { rows } = capacityIndex
    const { need } = requirements
    if (rows[row + column.facts] === 0) capacityIndex.read(index)
    const cpu = rows[row + column.cpu]! - need.cpu
    const memory = rows[row + column.memory]! - need.memory
    const gpu = rows[row + column.gpu]! - need.gpu
    const facts = rows[row + column.facts]!
    if ((facts & this.#wanted) !== this.#wanted) return
    const member = ring.members[index]!
    let score: number | undefined
    if (this.#hasOthers || (facts & fact.isSpecial) !== 0 || this.#isChanging(member))
      score = judge(member)
    else if (cpu >= 0 && memory >= 0 && rows[row + column.disk]! >= need.disk && gpu >= 0) {
      const idle = need.gpu === 0 && gpu > 0 ? idleDevices : 0
      const cpuCapacity = rows[row + column.cpuCapacity]!
      const memoryCapacity = rows[row + column.memoryCapacity]!
      score = fitOfLeft(cpu, cpuCapacity, memory, memoryCapacity) + idle + penalty(member)
    }
    if (score === undefined) return
    this.#found.push(index)
    this.#scores.push(score)
  }

  /** True if the row of the member does not have all that matters now. */
  #isChanging(member: MemberId): boolean {
    const { reserved, uncounted } = this.#init
    return reserved(member) !== noResources || (uncounted?.(member) ?? noResources) !== noResources
  }
}

/** The rows can judge a slot if no constraint, affinity or network matters, and the usual policy allows it. */
function hasOnlyNeeds({
  spec,
  need,
  gpuKinds,
  wishes,
  network,
  neighbours,
}: SlotRequirements): boolean {
  const { constraints, spread, affinities } = spec
  const others = constraints.length + spread.length + affinities.length + gpuKinds.length
  return (
    others === 0 &&
    neighbours === undefined &&
    !(network?.hasPorts || network?.isUnderPolicy || network?.isRequiredByNodes()) &&
    need.devices === undefined &&
    !hasKeptVolumes(spec) &&
    forbiddenBy({}, wishes) === undefined &&
    Math.max(need.cpu, need.memory, need.disk, need.gpu) <= rowMax
  )
}
