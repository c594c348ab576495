/**
 * The cluster as it would be after the moves that are planned so far. The rules of placement say where an instance
 * may go and how well its job likes it there, so a rebalance wants nothing that a steward would not.
 */
import { compareText, type MemberId, type Millis, millisOf } from '../base/id.ts'
import { mulDiv } from '../base/integer.ts'
import { limits } from '../base/limits.ts'
import { lowerBound } from '../base/list.ts'
import type { Candidate } from '../placement/fit/feasibility.ts'
import { affinityOf, penaltyOf, spreadOf } from '../placement/fit/score.ts'
import type { FailureCounts } from '../placement/search/failed-nodes.ts'
import { numberedPorts } from '../placement/state/numbered-ports.ts'
import { type Placed, takenBy } from '../placement/state/placed.ts'
import { isEnded } from '../records/allocation.ts'
import {
  add,
  gpuMilliOf,
  noResources,
  type Resources,
  shortage,
  subtract,
} from '../records/job/resources.ts'
import type { NodeBody } from '../records/node.ts'
import { type Aim, lineOf, type Move } from '../records/rebalance.ts'
import type { JobFacts, Sources } from './sources.ts'

/** This is the load of a node that is full. */
export const full = 1_000_000

export interface Scope {
  /** These nodes take part. */
  readonly members: readonly MemberId[]
  /** Batches that were placed later do not count as load, since they may be gone before anything has moved. */
  readonly batchesBefore?: Millis
}

export interface Site {
  readonly member: MemberId
  readonly node: NodeBody
  /** These of its instances may move. */
  readonly slots: Set<Slot>
  /** So much was free after each move to it. */
  readonly arrivals: Resources[]
  taken: Resources
  load: number
  /** The planned moves have freed this much. It is negative where they fill the node. */
  freed: Resources
  candidate?: Candidate
}

export interface Service extends JobFacts {
  readonly failures: FailureCounts
}

export interface Slot {
  readonly service: Service
  readonly placed: Placed
  /** It runs there now. */
  readonly origin: Site
  /** It runs there after the planned moves. */
  site: Site
  /** So many moves to its origin were planned before it left. */
  arrivalsBefore?: number
}

/** The load of a node is the greater one of the shares of its CPU and its memory that instances have asked for. */
export function loadOf(taken: Resources, capacity: Resources): number {
  const share = (amount: number, of: number) => (of === 0 ? 0 : Math.round((amount / of) * full))
  return Math.max(share(taken.cpu, capacity.cpu), share(taken.memory, capacity.memory))
}

export function percentOf(load: number): number {
  return mulDiv(load + full / 200, 100, full)
}

/** The lower the score, the better is the job spread with one more instance on the node. */
export function spreadScore({ slotSearch }: Service, site: Site): number {
  const { requirements, occupancy } = slotSearch
  return (
    penaltyOf(requirements, site.member, occupancy, 0) + spreadOf(requirements, site, occupancy)
  )
}

/** This is the score of placement without the fit. */
export function scoreAt(service: Service, site: Site): number {
  return spreadScore(service, site) + affinityOf(service.slotSearch.requirements, site)
}

/** Returns what `look` finds while the job's other instances are counted, and not this one. */
export function without<T>({ service, site }: Slot, look: () => T): T {
  service.slotSearch.occupancy.remove(site.member)
  const found = look()
  service.slotSearch.occupancy.add(site.member)
  return found
}

export function isCooler(a: Site, b: Site): boolean {
  return (a.load - b.load || compareText(a.member, b.member)) < 0
}

export class Layout {
  /** The least loaded one is the first. */
  readonly sites: Site[]
  /** It counts the moves that were planned or changed. */
  changes = 0
  /** This is the load of all sites together. No move changes it. */
  readonly load: number
  /** A move was left out because the plan is full. */
  isFull = false
  readonly #sources: Sources
  readonly #maxMoves: number
  readonly #moves = new Map<Slot, Move>()
  readonly #targets = new Set<MemberId>()
  #bytes = 0
  /** Each is a machine and a port that is taken there. Agents of one machine share its ports. */
  #ports: Set<string> | undefined

  constructor({ members, batchesBefore }: Scope, maxMoves: number, sources: Sources) {
    const { inventory } = sources
    this.#sources = sources
    this.#maxMoves = maxMoves
    this.sites = members
      .map((member): Site => {
        const [node, taken] = [inventory.node(member)!, takenOn(member, batchesBefore, sources)]
        const load = loadOf(taken, node.capacity)
        return { member, node, slots: new Set(), arrivals: [], taken, load, freed: noResources }
      })
      .sort((a, b) => (isCooler(a, b) ? -1 : 1))
    const sum = (of: (site: Site) => Resources) => this.sites.map(of).reduce(add, noResources)
    this.load = loadOf(
      sum(({ taken }) => taken),
      sum(({ node }) => node.capacity),
    )
  }

  /** Whether the instance would take CPU beside free GPUs, which other jobs of the cluster could use. */
  strandsGpus(target: Site, { service, site }: Slot): boolean {
    const isWanted = service.slotSearch.requirements.gpuKinds.length > 0
    return (
      isWanted && site.node.capacity.gpu === 0 && gpuMilliOf(candidateOf(target, service).free) > 0
    )
  }

  /** Whether the node can take the instance. It has to be asked within `without`. */
  takes(target: Site, slot: Slot): boolean {
    const { service, placed, site } = slot
    const { slotSearch, failures } = service
    if (target === site || failures(placed.body.slot, target.member) > 0) return false
    if (!this.mayMove(slot)) return false
    const candidate = candidateOf(target, service)
    if (slotSearch.refusal(candidate) !== undefined) return false
    return !portsAt(target, slot).some((port) => this.#takenPorts().has(port))
  }

  /** They can be made in this order. */
  get moves(): Move[] {
    return [...this.#moves.values()]
  }

  /** Whether the plan moves the instance already, so that another target for it costs nothing. */
  hasMoved(slot: Slot): boolean {
    return this.#moves.has(slot)
  }

  /** A move that gets another target comes last then. That cannot be if a move since has needed the room that it left. */
  mayMove(slot: Slot): boolean {
    const { origin, placed, arrivalsBefore } = slot
    const isNeeded = (free: Resources) => shortage(placed.body.resources, free) !== undefined
    return !this.hasMoved(slot) || !origin.arrivals.slice(arrivalsBefore).some(isNeeded)
  }

  /** Plans the move, unless the plan is full. An instance that moves already gets another target. */
  move(slot: Slot, target: Site, aim: Aim): void {
    const { service, placed, site, origin } = slot
    const { job, slot: number, id: allocation } = placed.body
    const earlier = this.#moves.get(slot)
    const first = { job, slot: number, allocation, from: origin.node.name, aim }
    const move = { ...(earlier ?? first), to: target.member }
    if (!this.#hasRoomFor(move, earlier === undefined)) return
    this.changes += 1
    this.#moves.delete(slot)
    if (target !== origin) this.#moves.set(slot, move)
    const { arrivals } = origin
    for (let i = earlier ? slot.arrivalsBefore! : arrivals.length; i < arrivals.length; i++)
      arrivals[i] = subtract(arrivals[i]!, placed.body.resources)
    slot.arrivalsBefore = arrivals.length
    site.slots.delete(slot)
    target.slots.add(slot)
    slot.site = target
    const { occupancy, requirements } = service.slotSearch
    occupancy.remove(site.member)
    occupancy.add(target.member)
    for (const port of portsAt(target, slot)) this.#takenPorts().add(port)
    // The old copy of a volume stays on its disk.
    const takenAt = (each: Site) => (each === origin ? placed.body.resources : requirements.need)
    this.#change(site, takenAt(site))
    this.#change(target, subtract(noResources, takenAt(target)))
    target.arrivals.push(candidateOf(target, service).free)
  }

  #hasRoomFor(move: Move, isNew: boolean): boolean {
    // A character takes up to 3 bytes, and only the name of a node has others than ASCII.
    const beyondAscii = 2 * move.from.replace(/[ -~]/g, '').length
    if (isNew) this.#bytes += lineOf(move, limits.rebalanceMoves).length + beyondAscii + 3
    if (!this.#targets.has(move.to)) this.#bytes += move.to.length + 2
    this.#targets.add(move.to)
    const isOneTooMany = isNew && this.#moves.size >= this.#maxMoves
    this.isFull ||= isOneTooMany || this.#bytes > limits.rebalanceBytes
    return !this.isFull
  }

  #change(site: Site, freed: Resources): void {
    const placeOf = () => lowerBound(this.sites, (other) => isCooler(other, site))
    this.sites.splice(placeOf(), 1)
    site.freed = add(site.freed, freed)
    site.taken = subtract(site.taken, freed)
    site.load = loadOf(site.taken, site.node.capacity)
    this.sites.splice(placeOf(), 0, site)
  }

  #takenPorts(): Set<string> {
    const { inventory, present } = this.#sources
    this.#ports ??= new Set(
      present().flatMap((member) =>
        inventory
          .allocationsOn(member)
          .flatMap(({ body }) => (isEnded(body.state) ? [] : Object.values(body.ports)))
          .map((port) => `${inventory.node(member)?.host} ${port}`),
      ),
    )
    return this.#ports
  }
}

function takenOn(
  member: MemberId,
  batchesBefore: Millis | undefined,
  { inventory }: Sources,
): Resources {
  if (batchesBefore === undefined) return inventory.committed(member)
  const isBrief = ({ body }: Placed) =>
    inventory.job(body.job)?.spec.type === 'batch' && millisOf(body.createdStamp) > batchesBefore
  const brief = inventory.allocationsOn(member).filter(isBrief)
  return brief.map(takenBy).reduce(subtract, inventory.committed(member))
}

function candidateOf(site: Site, { slotSearch }: Service): Candidate {
  site.candidate ??= slotSearch.candidate(site.member)
  return { ...site.candidate, free: add(site.candidate.free, site.freed) }
}

function portsAt({ node }: Site, { service, placed }: Slot): string[] {
  const ports = numberedPorts(service.job.spec, placed.body.slot, [placed])
  return ports.map((port) => `${node.host} ${port}`)
}

/** It counts the nodes that a part of the planning may still look at. */
export class Effort {
  #left: number = limits.rebalanceLooks

  spend(looks: number): void {
    this.#left -= looks
  }

  get isSpent(): boolean {
    return this.#left <= 0
  }
}
