/**
 * What the jobs of each folder take, and which jobs have slots without an instance. It follows from the records and
 * from who is present. It is made when somebody first asks, so a member that never meets a quota or a full cluster pays
 * nothing for it. From then on the jobs that have changed are counted again at the next question.
 *
 * Invariant: no answer depends on when it was asked before. Views ask as well, and they are in no flight record.
 */

import { compareText, type JobId, type MemberId } from '../../base/id.ts'
import { lowerBound } from '../../base/list.ts'
import { isPresent } from '../../base/member-state.ts'
import { SparseMap, SparseSet } from '../../base/sparse.ts'
import { isEnded, isLive } from '../../records/allocation.ts'
import { hasOnlyRuns, slotResources } from '../../records/job/job.ts'
import { folderOf, foldersOf, isWithin } from '../../records/job/job-id.ts'
import { kinds } from '../../records/kinds.ts'
import { completeSlots } from '../job/batch.ts'
import type { Job } from '../job/job.ts'
import { fallbackOf } from '../job/proven-version.ts'
import { madeWayForUpdate, stopCodeOf, wasScaledAway } from '../job/stop-reasons.ts'
import { changeCodes } from '../job/system-rollout.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Inventory, InventoryChange } from '../state/inventory.ts'
import type { Placed } from '../state/placed.ts'
import { ofSlot } from '../state/placed-list.ts'
import { firmSlotsOf } from './promise.ts'
import { beforeRollout } from './revert-room.ts'
import { growthOf, isNone, least, most, noUse, plus, type Use, useOf } from './use.ts'

export interface FolderUse {
  /** What counts against a limit: see `heldBy`. */
  readonly held: Use
  /** `held` without the room for rollbacks: see `takenBy`. */
  readonly taken: Use
  /** What counts against a share: what runs and is not stopping, and what is being stopped for the folder. */
  readonly live: Use
  /** The part of `held` that its jobs could not give back: see `firmSlotsOf`. */
  readonly firm: Use
}

interface Entry {
  /** By job. What a victim takes counts for the job that gets its room. */
  readonly uses: readonly (FolderUse & { readonly job: JobId })[]
  /** Set if the job has slots without an instance. */
  readonly group: string | undefined
  /** The sum of `#outgrownBy` over its slots. */
  readonly outgrown: Use
}

const unused: FolderUse = { held: noUse, taken: noUse, live: noUse, firm: noUse }

export class Ledger {
  readonly #context: PlacementContext
  readonly #inventory: Inventory
  /** Who was present at the last question. Undefined before the first. */
  #present: readonly MemberId[] | undefined
  #capacity: Use | undefined
  readonly #stale = new SparseSet<JobId>()
  readonly #entries = new SparseMap<JobId, Entry>()
  readonly #folders = new SparseMap<string, FolderUse>()
  readonly #systemJobs = new SparseMap<JobId, Job>()
  readonly #unfilled = new SparseMap<string, Job[]>()

  constructor(context: PlacementContext, inventory: Inventory) {
    this.#context = context
    this.#inventory = inventory
  }

  note({ jobs, placedJobs, members }: InventoryChange): void {
    if (this.#present === undefined) return
    if (members.length > 0) this.#capacity = undefined
    for (const id of [...jobs, ...placedJobs]) {
      const isKnown =
        this.#entries.has(id) || this.#systemJobs.has(id) || this.#inventory.job(id) !== undefined
      if (isKnown || this.#inventory.allocationsOf(id).length > 0) this.#stale.add(id)
      else this.#stale.delete(id)
    }
  }

  /** Includes the folders within it. */
  of(folder: string): FolderUse {
    this.#refresh()
    return this.#folders.get(folder) ?? unused
  }

  /** The jobs with slots that have no instance, in groups that have the same folder and priority. */
  unfilled(): (readonly Job[])[] {
    this.#refresh()
    const groups = [...this.#unfilled.values()]
    return groups.sort(
      ([a], [b]) => b!.spec.priority - a!.spec.priority || compareText(a!.id, b!.id),
    )
  }

  systemJobs(): Job[] {
    this.#refresh()
    return [...this.#systemJobs.values()].sort((a, b) => compareText(a.id, b.id))
  }

  /** What the present nodes have together. */
  capacity(): Use {
    this.#refresh()
    this.#capacity ??= this.#present!.reduce((sum, member) => {
      const node = this.#inventory.node(member)
      return node === undefined ? sum : plus(sum, useOf(node.capacity))
    }, noUse)
    return this.#capacity
  }

  /**
   * A slot counts once, with the most that one of its instances takes, so a folder at its limit can still roll out and
   * be drained. The slot keeps its place while its node is lost, and that of a service also between two instances.
   */
  takenBy(id: JobId, slot: number): Use {
    const job = this.#inventory.job(id)
    const all = ofSlot(this.#inventory.allocationsOf(id), slot)
    const counted = all.filter((placed) => this.#takesRoom(placed)).map(useOfInstance)
    const newest = all.at(-1)
    // An instance that has ended keeps nothing while an older one runs in its slot.
    const mayKeep = newest !== undefined && (counted.length === 0 || !isEnded(newest.body.state))
    if (mayKeep && keepsPlace(job, newest)) counted.push(placeKeptBy(newest, all))
    return counted.reduce(most, noUse)
  }

  /**
   * During a rollout, a slot also keeps what a rollback would need. A new spec can begin such a reservation without a
   * permit. So it keeps other slots out, but this one may use it unchecked only if `predatesLimit`.
   */
  heldBy(id: JobId, slot: number, taken = this.takenBy(id, slot)): Use {
    if (isNone(taken)) return taken
    const all = ofSlot(this.#inventory.allocationsOf(id), slot)
    const before = beforeRollout(this.#inventory.job(id), all)
    return before === undefined ? taken : most(taken, useOfInstance(before))
  }

  /**
   * Whether the slot's old instance is older than the folder's limit, and nothing new has started in the folder since
   * it ended. Then a rollback only restores what the folder had.
   */
  predatesLimit(folder: string, id: JobId, slot: number): boolean {
    const inventory = this.#inventory
    const own = inventory.allocationsOf(id)
    const before = beforeRollout(inventory.job(id), ofSlot(own, slot))
    const limitStamp = this.#context.read(kinds.quota.key(folder))?.stamp ?? 0
    if (before === undefined || before.body.createdStamp > limitStamp) return false
    const isLater = ({ body }: Placed): boolean => body.createdStamp > before.stamp
    if (own.some(({ body }) => ofSlot(own, body.slot).every(isLater))) return false
    this.#refresh()
    const others = [...this.#entries.keys()].filter((each) => each !== id && isWithin(folder, each))
    return !others.some((each) => inventory.allocationsOf(each).some(isLater))
  }

  /** What `takenBy` is for the instance of a system job on one node. */
  heldOn(id: JobId, host: MemberId): Use {
    return heldByNode(this.#inventory.allocationsOf(id).filter(({ member }) => member === host))
  }

  /** The places that the other slots of the job keep and cannot use. */
  outgrownBeside(id: JobId, slot: number): Use {
    this.#refresh()
    return plus(this.#entries.get(id)?.outgrown ?? noUse, this.#outgrownBy(id, slot), -1)
  }

  /**
   * The place of an empty slot, if its next instance needs more. A slot that has made way for an update was within the
   * limit, and is about to start.
   */
  #outgrownBy(id: JobId, slot: number): Use {
    const job = this.#inventory.job(id)
    const all = ofSlot(this.#inventory.allocationsOf(id), slot)
    const newest = all.at(-1)?.body
    if (job === undefined || newest === undefined || !isEnded(newest.state)) return noUse
    if (madeWayForUpdate(newest) || all.some((placed) => this.#takesRoom(placed))) return noUse
    const need = useOf(slotResources((fallbackOf(job) ?? job).spec))
    return isNone(growthOf(need, this.heldBy(id, slot))) ? noUse : this.takenBy(id, slot)
  }

  /** What the job alone takes. */
  ofJob(id: JobId): FolderUse {
    this.#refresh()
    return this.#entries.get(id)?.uses.findLast(({ job }) => job === id) ?? unused
  }

  #takesRoom({ member, body }: Placed): boolean {
    return !isEnded(body.state) && isPresent(this.#context.stateOf(member))
  }

  #refresh(): void {
    const present = this.#context.present()
    if (present !== this.#present) {
      this.#present = present
      this.#capacity = undefined
      const inventory = this.#inventory
      const runs = inventory.jobIds().flatMap((id) => inventory.runsOf(id).map((run) => run.id))
      for (const id of [...inventory.jobIds(), ...runs, ...inventory.placedJobIds()])
        this.#stale.add(id)
    }
    if (this.#stale.size === 0) return
    for (const id of this.#stale) this.#recount(id)
    this.#stale.clear()
  }

  #recount(id: JobId): void {
    const before = this.#entries.get(id)
    const job = this.#inventory.job(id)
    if (job?.spec.type === 'system' && job.count > 0) this.#systemJobs.set(id, job)
    else this.#systemJobs.delete(id)
    const uses = this.#usesOf(id, job)
    const group = job && this.#isUnfilled(job) ? `${job.spec.priority} ${folderOf(id)}` : undefined
    this.#count(before?.uses ?? [], -1)
    this.#count(uses, 1)
    if (before?.group !== undefined) this.#list(before.group, id, undefined)
    if (group !== undefined) this.#list(group, id, job)
    if (uses.length === 0 && group === undefined) this.#entries.delete(id)
    else this.#entries.set(id, { uses, group, outgrown: this.#outgrownOf(id) })
  }

  #outgrownOf(id: JobId): Use {
    if (!id.includes('/') || this.#inventory.job(id)?.spec.type !== 'service') return noUse
    const slots = new Set(this.#inventory.allocationsOf(id).map(({ body }) => body.slot))
    return [...slots].reduce((sum, slot) => plus(sum, this.#outgrownBy(id, slot)), noUse)
  }

  /** Puts the job into the group, or takes it out. */
  #list(group: string, id: JobId, job: Job | undefined): void {
    const jobs = this.#unfilled.get(group) ?? []
    const at = lowerBound(jobs, (each) => compareText(each.id, id) < 0)
    if (job === undefined) jobs.splice(at, 1)
    else jobs.splice(at, 0, job)
    if (jobs.length === 0) this.#unfilled.delete(group)
    else this.#unfilled.set(group, jobs)
  }

  #count(uses: Entry['uses'], sign: 1 | -1): void {
    for (const { job, held, taken, live, firm } of uses)
      for (const folder of foldersOf(job)) {
        const sum = this.#folders.get(folder) ?? unused
        const after = {
          held: plus(sum.held, held, sign),
          taken: plus(sum.taken, taken, sign),
          live: plus(sum.live, live, sign),
          firm: plus(sum.firm, firm, sign),
        }
        if (after.held.instances + after.live.instances === 0) this.#folders.delete(folder)
        else this.#folders.set(folder, after)
      }
  }

  #usesOf(id: JobId, job: Job | undefined): Entry['uses'] {
    const all = this.#inventory.allocationsOf(id)
    const here = all.filter((placed) => this.#takesRoom(placed))
    const sumOf = (uses: readonly Use[]) => uses.reduce((sum, use) => plus(sum, use), noUse)
    const given = here.flatMap(({ body: { preemptedFor, resources } }) =>
      preemptedFor ? [{ job: preemptedFor.job, ...unused, live: useOf(resources) }] : [],
    )
    if (!id.includes('/') || all.length === 0) return given
    const running = here.filter(({ body }) => isLive(body.state))
    const live = sumOf(running.map(({ body }) => useOf(body.resources)))
    const slots = [...new Set(all.map(({ body }) => body.slot))]
    // A system job has the same slot on each node.
    if (job?.spec.type === 'system') {
      const byNode = [...Map.groupBy(all, ({ member }) => member).values()]
      const held = sumOf(byNode.map(heldByNode))
      return [...given, { job: id, held, taken: held, live, firm: live }]
    }
    const taken = slots.map((n) => this.takenBy(id, n))
    const held = slots.map((n, i) => this.heldBy(id, n, taken[i])).filter((use) => !isNone(use))
    const firm = sumOf(held.slice(0, job === undefined ? 0 : firmSlotsOf(job)))
    return [...given, { job: id, held: sumOf(held), taken: sumOf(taken), live, firm }]
  }

  #isUnfilled(job: Job): boolean {
    if (job.spec.type === 'system' || hasOnlyRuns(job.spec) || hasEnded(job)) return false
    const all = this.#inventory.allocationsOf(job.id)
    const filled = new Set(job.spec.type === 'batch' ? completeSlots(job, all) : [])
    for (const placed of all)
      if (this.#takesRoom(placed) && placed.body.slot < job.count) filled.add(placed.body.slot)
    return filled.size < job.count
  }
}

function useOfInstance({ body }: Placed): Use {
  return useOf(body.resources)
}

/** While an older instance outlived the newest one, the slot held only its size. Others may have taken the rest. */
function placeKeptBy(newest: Placed, all: readonly Placed[]): Use {
  if (!isEnded(newest.body.state)) return useOfInstance(newest)
  const outlived = all.filter(({ body, stamp }) => isEnded(body.state) && stamp > newest.stamp)
  return outlived.map(useOfInstance).reduce(least, useOfInstance(newest))
}

/** The instance of a system job keeps its place while its node is lost, and while it is updated. */
function heldByNode(all: readonly Placed[]): Use {
  const newest = all.at(-1)?.body
  const holds = newest && (!isEnded(newest.state) || changeCodes.includes(stopCodeOf(newest)))
  return holds ? useOf(newest.resources) : noUse
}

function hasEnded({ endedAt, scheduled }: Job): boolean {
  return endedAt !== undefined || scheduled?.end !== undefined
}

/** `placed` is the newest allocation of its slot, and has ended or is lost. */
function keepsPlace(job: Job | undefined, { body }: Placed): boolean {
  if (job === undefined || body.slot >= job.count || hasEnded(job) || job.isCancelled) return false
  if (body.createdStamp < job.born || body.preemptedFor || wasScaledAway(body)) return false
  return job.spec.type === 'service' || !isEnded(body.state)
}
