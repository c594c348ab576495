/**
 * The slots without an instance that can run on one node only: their volume is there, or no other node meets their
 * constraints, has their devices, or has their port free. It follows from the records, so all stewards see the same.
 * A slot of such a job that has shrunk in a roll-out is listed too, with the room that a revert would need back.
 *
 * Like the ledger it is made at the first question, and later only the jobs that have changed are looked at again.
 */
import { compareText, type JobId, type MemberId } from '../../base/id.ts'
import { isPresent } from '../../base/member-state.ts'
import { remembered } from '../../base/remembered.ts'
import { SparseMap, SparseSet } from '../../base/sparse.ts'
import { isLive } from '../../records/allocation.ts'
import {
  fixedPorts,
  hasOnlyRuns,
  type JobSpec,
  slotResources,
  stablePortNames,
} from '../../records/job/job.ts'
import { greatest, isNothing, type Resources, subtract } from '../../records/job/resources.ts'
import { hasKeptVolumes, hasVolumesOf } from '../../records/job/volume.ts'
import { refusalOf, requirementsOf } from '../fit/feasibility.ts'
import { Occupancy } from '../fit/occupancy.ts'
import { completeSlots } from '../job/batch.ts'
import type { Job } from '../job/job.ts'
import { rollbackTargetOf } from '../job/proven-version.ts'
import { madeWayForUpdate } from '../job/stop-reasons.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Inventory, InventoryChange } from '../state/inventory.ts'
import { numberedPorts } from '../state/numbered-ports.ts'
import type { Placed } from '../state/placed.ts'
import { ofSlot } from '../state/placed-list.ts'
import { beforeRollout } from './revert-room.ts'

export interface BoundSlot {
  readonly job: Job
  readonly slot: number
  readonly member: MemberId
  /** Its data is there. Another node that fits may come for the others, but never for this one. */
  readonly hasVolume: boolean
  /** Set if the entry stands only for what a revert would need beyond the current version. */
  readonly forRevert?: Resources
}

/** So many slots of one job are looked at. The others follow as these are placed. */
const slotsMax = 64
const none: readonly BoundSlot[] = []

const mayBeBound = remembered((spec: JobSpec): boolean => {
  if (spec.type === 'system' || hasOnlyRuns(spec)) return false
  const { gpu, devices } = slotResources(spec)
  const hasPorts = fixedPorts(spec).length + stablePortNames(spec).length > 0
  const hasDevices = gpu > 0 || devices !== undefined
  return hasKeptVolumes(spec) || spec.constraints.length > 0 || hasPorts || hasDevices
})

export class BoundSlots {
  readonly #context: PlacementContext
  readonly #inventory: Inventory
  /** Who was present at the last question. Undefined before the first. */
  #present: readonly MemberId[] | undefined
  #haveNodesChanged = false
  readonly #stale = new SparseSet<JobId>()
  /** All jobs whose slots may be bound. */
  readonly #byJob = new SparseMap<JobId, readonly BoundSlot[]>()
  readonly #byMember = new SparseMap<MemberId, readonly BoundSlot[]>()

  constructor(context: PlacementContext, inventory: Inventory) {
    this.#context = context
    this.#inventory = inventory
  }

  note({ jobs, placedJobs, members }: InventoryChange): void {
    if (this.#present === undefined) return
    if (members.length > 0) this.#haveNodesChanged = true
    for (const id of [...jobs, ...placedJobs]) this.#touch(id)
  }

  get isEmpty(): boolean {
    this.#refresh()
    return this.#byMember.size === 0
  }

  /** By priority, and then those with volumes first. */
  on(member: MemberId): readonly BoundSlot[] {
    this.#refresh()
    return this.#byMember.get(member) ?? none
  }

  #touch(id: JobId): void {
    const job = this.#inventory.job(id)
    if (this.#byJob.has(id) || (job !== undefined && mayBeBound(job.spec))) this.#stale.add(id)
    else this.#stale.delete(id)
  }

  #refresh(): void {
    const inventory = this.#inventory
    const present = this.#context.present()
    if (this.#present === undefined)
      for (const id of inventory.jobIds())
        for (const each of [id, ...inventory.runsOf(id).map((run) => run.id)]) this.#touch(each)
    else if (present !== this.#present || this.#haveNodesChanged)
      for (const id of this.#byJob.keys()) this.#stale.add(id)
    this.#present = present
    this.#haveNodesChanged = false
    if (this.#stale.size === 0) return
    for (const id of this.#stale) this.#recount(id)
    this.#stale.clear()
  }

  #recount(id: JobId): void {
    const job = this.#inventory.job(id)
    const before = this.#byJob.get(id) ?? none
    const isKept = job !== undefined && mayBeBound(job.spec)
    const after = isKept ? [...this.#slotsOf(job), ...this.#shrunkSlotsOf(job)] : none
    if (isKept) this.#byJob.set(id, after)
    else this.#byJob.delete(id)
    for (const member of new Set([...before, ...after].map((each) => each.member))) {
      const others = (this.#byMember.get(member) ?? none).filter((each) => each.job.id !== id)
      const all = [...others, ...after.filter((each) => each.member === member)]
      if (all.length === 0) this.#byMember.delete(member)
      else this.#byMember.set(member, all.sort(compare))
    }
  }

  #slotsOf(job: Job): readonly BoundSlot[] {
    if (job.endedAt !== undefined || job.scheduled?.end !== undefined) return none
    const { id, spec } = job
    const all = this.#inventory.allocationsOf(id)
    const live = all.filter(
      ({ member, body }) => isLive(body.state) && isPresent(this.#context.stateOf(member)),
    )
    const done = spec.type === 'batch' ? completeSlots(job, all) : []
    const filled = new Set([...done, ...live.map(({ body }) => body.slot)])
    const bound: BoundSlot[] = []
    const free: number[] = []
    for (let slot = 0, seen = 0; slot < job.count && seen < slotsMax; slot++) {
      if (filled.has(slot)) continue
      seen++
      const isKept = hasVolumesOf('slot', spec)
      const member = isKept ? this.#inventory.volumes.holderOf(id, slot, spec) : undefined
      if (member === undefined) free.push(slot)
      else bound.push({ job, slot, member, hasVolume: true })
    }
    // The slots without a volume are all alike, so the next one stands for those that had no room.
    const member = free.length === 0 ? undefined : this.#onlyNodeFor(job, free[0]!, live)
    if (member === undefined) return bound
    const isUpdating = (slot: number): boolean => {
      const last = ofSlot(all, slot).at(-1)
      return last?.member === member && madeWayForUpdate(last.body)
    }
    for (const slot of free)
      if (slot === free[0] || isUpdating(slot)) bound.push({ job, slot, member, hasVolume: false })
    return bound
  }

  #shrunkSlotsOf(job: Job): readonly BoundSlot[] {
    const target = rollbackTargetOf(job)
    if (target === undefined) return none
    const all = this.#inventory.allocationsOf(job.id)
    const hasVolume = hasVolumesOf('slot', job.spec)
    const shrunk: BoundSlot[] = []
    for (let slot = 0; slot < job.count && shrunk.length < slotsMax; slot++) {
      const own = ofSlot(all, slot)
      const before = beforeRollout(job, own)
      if (before === undefined || isLive(before.body.state)) continue
      const { member } = before
      const last = own.at(-1)!
      // An empty slot keeps the room for the current version by itself.
      const need = isLive(last.body.state) ? last.body.resources : slotResources(job.spec)
      const forRevert = subtract(greatest(slotResources(target.spec), need), need)
      if (last.member === member && !isNothing(forRevert))
        shrunk.push({ job, slot, member, hasVolume, forRevert })
    }
    return shrunk
  }

  /** Returns the node that could take the slot if no other job ran there, unless there are several. */
  #onlyNodeFor({ id, spec }: Job, slot: number, live: readonly Placed[]): MemberId | undefined {
    const inventory = this.#inventory
    const requirements = requirementsOf(spec)
    const occupancy = new Occupancy(spec, (member) => inventory.node(member))
    for (const { member } of live) occupancy.add(member)
    const ports = numberedPorts(spec, slot, inventory.allocationsOf(id))
    const isInTheWay = ({ body }: Placed) =>
      hasVolumesOf('node', spec) || Object.values(body.ports).some((port) => ports.includes(port))
    const taken = new Set(live.filter(isInTheWay).map(({ member }) => member))
    let only: MemberId | undefined
    for (const member of this.#present!) {
      const node = inventory.node(member)
      if (node === undefined || taken.has(member) || inventory.isCordoned(member)) continue
      const draining = inventory.isDraining(member)
      const empty = { member, state: 'alive', node, draining, free: node.capacity } as const
      // An agent that is away for a restart counts, too.
      if (refusalOf(requirements, empty, occupancy, Number.POSITIVE_INFINITY)) continue
      if (only !== undefined) return undefined
      only = member
    }
    return only
  }
}

function compare(a: BoundSlot, b: BoundSlot): number {
  return (
    b.job.spec.priority - a.job.spec.priority ||
    Number(b.hasVolume) - Number(a.hasVolume) ||
    compareText(a.job.id, b.job.id) ||
    a.slot - b.slot
  )
}
