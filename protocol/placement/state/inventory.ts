/**
 * The replicated records, indexed by job, by member and by allocation. The index is updated key by key. To read 100,000
 * records again in each step would cost more than everything else together.
 *
 * Invariant: the index depends only on the records, and not on the order in which they arrived. An array that was
 * returned is valid until the next `refresh`.
 */

import { type BigMap, type BigMaps, plainMaps } from '../../base/big-map.ts'
import {
  type AllocationId,
  compareText,
  type JobId,
  type MemberId,
  type Stamp,
} from '../../base/id.ts'
import { blame, invariant } from '../../base/invariant.ts'
import { SortedKeys } from '../../base/sorted-keys.ts'
import { SortedLists } from '../../base/sorted-lists.ts'
import { SparseMap, type SparseSet } from '../../base/sparse.ts'
import {
  exchanged,
  hasLess,
  isNothing,
  noResources,
  type Resources,
} from '../../records/job/resources.ts'
import { firstIdOf, kindOf, kinds } from '../../records/kinds.ts'
import { topFolder } from '../../records/network-policy.ts'
import type { DrainBody, NodeBody } from '../../records/node.ts'
import { jobOfOwner } from '../../records/restore.ts'
import { subjectOf } from '../../records/service-documents.ts'
import type { GpuKind } from '../fit/fragmentation.ts'
import { deployed } from '../job/deployment.ts'
import { GpuDemand } from '../job/gpu-demand.ts'
import { type Job, readJob } from '../job/job.ts'
import { changedRuns, idOfRun, scheduleOfRun } from '../job/scheduled-run.ts'
import { securityPrefix } from '../job/security-level.ts'
import type { PlacementContext } from './context.ts'
import { Dependents } from './dependents.ts'
import { byDocument } from './document-index.ts'
import { type InventoryChange, Touched } from './inventory-change.ts'
import { type IndexKind, type JobIndex, JobIndexes, type TermIndex } from './job-index.ts'
import { MeshRecords } from './mesh.ts'
import { Networking } from './networking.ts'
import { type Placed, readPlaced, takenBy } from './placed.ts'
import { compareByJob, comparePlaced } from './placed-list.ts'
import { RebalanceRecords } from './rebalance.ts'
import { bySharedOwner } from './shared-volume-index.ts'
import { Volumes } from './volumes.ts'
import { WrittenServices } from './written-services.ts'

export type { InventoryChange }

export class Inventory {
  readonly volumes: Volumes
  readonly rebalance: RebalanceRecords
  readonly mesh: MeshRecords
  readonly networking: Networking
  readonly written: WrittenServices
  readonly #context: PlacementContext
  readonly #maps: BigMaps
  #jobs: BigMap<Job>
  #jobIds: SortedKeys | undefined
  readonly #jobIndexes: JobIndexes
  /** The runs of scheduled jobs. They are jobs as well, but without records of their own. */
  #runs: BigMap<Job>
  readonly #runIndexes: JobIndexes
  #nodes: BigMap<NodeBody>
  #nodeIds: readonly MemberId[] | undefined
  #notAggregating: BigMap<true>
  /** This has the members that are draining or cordoned. */
  readonly #drains = new SparseMap<MemberId, DrainBody>()
  readonly #byMember: SortedLists<Placed>
  readonly #byJob: SortedLists<Placed>
  #placedJobIds: SortedKeys | undefined
  #byId: BigMap<Placed>
  /** Two members have used the same id, so `#byId` may lack an allocation. */
  #hasSharedIds = false
  /** Only of members that have allocations, and only from the first time that somebody asks. */
  readonly #committed = new SparseMap<MemberId, Resources>()
  readonly #gpuDemand = new GpuDemand()
  readonly #dependents = new Dependents()
  #jobsWithNeighbours = 0

  constructor(context: PlacementContext, maps: BigMaps = plainMaps) {
    this.#context = context
    this.rebalance = new RebalanceRecords(context)
    this.volumes = new Volumes(context, this.rebalance)
    this.mesh = new MeshRecords(context, this, maps)
    this.networking = new Networking(context, this)
    this.written = new WrittenServices(context)
    this.#maps = maps
    this.#jobIndexes = new JobIndexes(context)
    this.#runIndexes = new JobIndexes(context)
    this.#jobs = maps.create('jobs')
    this.#runs = maps.create('jobs')
    this.#nodes = maps.create('members')
    this.#notAggregating = maps.create('members')
    this.#byMember = new SortedLists(maps, 'members', compareByJob)
    this.#byJob = new SortedLists(maps, 'jobs', comparePlaced)
    this.#byId = maps.create('allocations')
  }

  /** Begins with what another inventory holds. */
  adopt(other: Inventory): void {
    this.#jobs = this.#maps.copy(other.#jobs)
    this.#runs = this.#maps.copy(other.#runs)
    this.#nodes = this.#maps.copy(other.#nodes)
    this.#notAggregating = this.#maps.copy(other.#notAggregating)
    this.#byMember.adopt(other.#byMember)
    this.#byJob.adopt(other.#byJob)
    this.#byId = this.#maps.copy(other.#byId)
    this.#hasSharedIds = other.#hasSharedIds
    this.#committed.clear()
    this.#jobIds = undefined
    this.#placedJobIds = undefined
    this.#jobIndexes.clear()
    this.#runIndexes.clear()
    for (const [member, drain] of other.#drains) this.#drains.set(member, drain)
    this.#gpuDemand.adopt(other.#gpuDemand)
    this.#dependents.adopt(other.#dependents)
    this.#jobsWithNeighbours = other.#jobsWithNeighbours
    this.volumes.adopt(other.volumes)
    this.rebalance.adopt(other.rebalance)
    this.mesh.adopt(other.mesh)
    this.networking.adopt(other.networking)
    this.written.adopt(other.written)
  }

  refresh(keys: readonly string[]): InventoryChange {
    const touched = new Touched()
    for (const key of keys) {
      try {
        this.#refreshKey(key, touched)
      } catch (error) {
        throw blame(error, [key])
      }
    }
    return {
      jobs: idsOf(touched.jobs),
      members: idsOf(touched.members),
      allocations: idsOf(touched.allocations),
      placedJobs: idsOf(touched.placedJobs),
      recounted: idsOf(touched.recounted),
      freed: idsOf(touched.freed),
      before: touched,
    }
  }

  /** The id may be that of a run, too. */
  job(id: JobId): Job | undefined {
    return this.#jobs.get(id) ?? this.#runs.get(id)
  }

  /** The jobs that name this one in `needs` or `after`. */
  dependentsOf(id: JobId): Iterable<JobId> {
    return this.#dependents.of(id)
  }

  /** All runs of the job that are remembered: those of its schedule, and those that somebody has dispatched. */
  runsOf(id: JobId): readonly Job[] {
    const scheduled = this.#jobs.get(id)?.schedule?.runs ?? []
    const ids = scheduled.map((run) => idOfRun(run, id))
    return [...ids, ...this.#dependents.runsOf(id)].flatMap((run) => this.job(run) ?? [])
  }

  /** The kinds of GPU slots that the jobs have. */
  gpuKinds(): readonly GpuKind[] {
    return this.#gpuDemand.kinds()
  }

  /** Without the runs of scheduled jobs. */
  jobIds(prefix = ''): readonly JobId[] {
    this.#jobIds ??= new SortedKeys(this.#jobs)
    return this.#jobIds.list(prefix)
  }

  get hasNeighbourRules(): boolean {
    return this.#jobsWithNeighbours > 0
  }

  get jobCount(): number {
    return this.#jobs.size
  }

  /** Returns an index over the jobs, without the runs of scheduled jobs. */
  index<T extends JobIndex>(kind: IndexKind<T>): T {
    const index = this.#jobIndexes.get(kind, () => this.#jobs.values())
    if (index.noteService !== undefined) this.written.feed(index)
    return index
  }

  indexSteps(kind: IndexKind<TermIndex>): Iterable<void> {
    return this.#jobIndexes.build(kind, this.#jobs)
  }

  node(member: MemberId): NodeBody | undefined {
    return this.#nodes.get(member)
  }

  get nodeCount(): number {
    return this.#nodes.size
  }

  nodeIds(): readonly MemberId[] {
    this.#nodeIds ??= sorted(this.#nodes.keys())
    return this.#nodeIds
  }

  /** The members whose agents cannot read aggregated broadcasts, in no order. */
  notAggregating(): Iterable<MemberId> {
    return this.#notAggregating.keys()
  }

  /**
   * Whether others have to take over what the member runs: somebody drains it, or its agent is about to end. An agent
   * that ends admits nothing. So an allocation with a later `createdStamp` shows that the node has started again.
   */
  isDraining(member: MemberId, createdStamp: Stamp = 0): boolean {
    if (this.#drains.get(member)?.draining) return true
    if (!this.#nodes.get(member)?.isLeaving) return false
    return createdStamp <= (this.#context.read(kinds.node.key(member))?.stamp ?? createdStamp)
  }

  /** Whether the member keeps what it runs and gets no more. */
  isCordoned(member: MemberId): boolean {
    return this.#drains.get(member)?.cordoned === true
  }

  /** The jobs that have allocations, including deleted jobs. */
  placedJobIds(prefix = ''): readonly JobId[] {
    this.#placedJobIds ??= new SortedKeys(this.#byJob)
    return this.#placedJobIds.list(prefix)
  }

  /** The members that have allocations, in no order. */
  hostIds(): MemberId[] {
    return [...this.#byMember.keys()]
  }

  /** By slot, and then by age. Includes those that have ended. */
  allocationsOf(job: JobId): readonly Placed[] {
    return this.#byJob.get(job)
  }

  /** By job, slot and age. Includes those that have ended. */
  allocationsOn(member: MemberId): readonly Placed[] {
    return this.#byMember.get(member)
  }

  allocation(id: AllocationId): Placed | undefined {
    return this.#byId.get(id)
  }

  /** What the member's allocations take that have not ended, as far as their records are known here. */
  committed(member: MemberId): Resources {
    const known = this.#committed.get(member)
    if (known !== undefined || !this.#byMember.has(member)) return known ?? noResources
    let sum = noResources
    for (const placed of this.allocationsOn(member))
      sum = exchanged(sum, noResources, takenBy(placed))
    this.#committed.set(member, sum)
    return sum
  }

  #refreshKey(key: string, touched: Touched): void {
    const kind = kindOf(key)
    if (kind === undefined) return
    if (kind === kinds.allocation) return this.#refreshAllocation(key, touched)
    const id = firstIdOf(key)
    if (kind === kinds.node) this.#refreshNode(id, touched)
    else if (kind === kinds.drain) this.#refreshDrain(id, touched)
    else if (kind === kinds.secret || kind === kinds.variable) this.#refreshUsers(key, touched)
    else if (kind === kinds.document) this.#refreshDocument(id, touched)
    else if (Volumes.has(kind)) this.#refreshVolume(key, touched)
    else if (RebalanceRecords.has(kind))
      for (const job of this.rebalance.refresh()) this.#touchJob(job, touched)
    else if (MeshRecords.has(kind))
      for (const member of this.mesh.refresh()) this.#touchHolder(member, touched)
    else if (Networking.has(kind)) this.#refreshPolicy(key, id, touched)
    else if (kind.prefix === kinds.spec.prefix) {
      const schedule = scheduleOfRun(id)
      this.#refreshJob(schedule ?? id, touched, schedule === undefined ? undefined : id)
    }
  }

  /** The jobs that name the secret or variable may have waited for it, or have to start anew. */
  #refreshUsers(key: string, touched: Touched): void {
    const runs = this.#runIndexes.get(byDocument, () => this.#runs.values())
    for (const id of runs.idsWith(key)) this.#touchJob(id, touched)
    for (const id of this.index(byDocument).idsWith(key)) this.#refreshJob(id, touched)
  }

  /** Other jobs may wait for the volume, to share it. */
  #refreshVolume(key: string, touched: Touched): void {
    const owner = this.volumes.refresh(key)
    if (owner === undefined) return
    for (const id of [owner, jobOfOwner(owner), ...this.index(bySharedOwner).idsWith(owner)])
      this.#touchJob(id, touched)
  }

  #refreshDocument(name: string, touched: Touched): void {
    for (const job of this.written.refresh(name)) touched.placedJobs.add(job)
    const folder = subjectOf(name, securityPrefix)
    if (folder === undefined) return
    for (const id of this.jobIds(folder && `${folder}/`))
      for (const job of [id, ...this.runsOf(id).map((run) => run.id)]) this.#touchJob(job, touched)
  }

  /** The jobs within the folder may need other nodes or addresses now. */
  #refreshPolicy(key: string, folder: string, touched: Touched): void {
    this.networking.refresh(key)
    for (const id of this.jobIds(folder === topFolder ? '' : `${folder}/`))
      this.#touchJob(id, touched)
  }

  /** Something has changed that the job waits for, or that its member has to see to. */
  #touchJob(id: JobId | undefined, touched: Touched): void {
    if (id !== undefined && !touched.jobs.has(id)) touched.jobs.set(id, this.job(id))
  }

  #refreshAllocation(key: string, touched: Touched): void {
    const written = this.#context.read(key)
    const placed = written && readPlaced(key, written)
    if (placed !== undefined) return this.#exchange(placed.member, placed.body.id, placed, touched)
    const [member, id] = kinds.allocation.idsOf(key)
    this.#exchange(member, id, undefined, touched)
  }

  /** `cancelled`: the scheduled run of the job that has news of its own. */
  #refreshJob(id: JobId, touched: Touched, cancelled?: JobId): void {
    const held = this.#jobs.get(id)
    const newest = readJob(this.#context, id)
    const job = newest && deployed(newest, this.#context)
    if (held === undefined && job === undefined) return
    if (job === undefined) this.#jobs.delete(id)
    else this.#jobs.set(id, job)
    if ((held === undefined) !== (job === undefined)) this.#jobIds?.touch(id)
    this.#jobIndexes.note(id, job)
    this.#gpuDemand.note(id, job)
    this.#dependents.note(id, held?.spec, job?.spec)
    if (held?.spec.neighbours) this.#jobsWithNeighbours--
    if (job?.spec.neighbours) this.#jobsWithNeighbours++
    if (!touched.jobs.has(id)) touched.jobs.set(id, held)
    if ((held?.schedule ?? job?.schedule) === undefined) return
    const before = { schedule: held?.schedule, run: (run: JobId) => this.#runs.get(run) }
    for (const [run, now] of changedRuns({ id, job, before, cancelled }, this.#context))
      this.#setRun(run, now, touched)
  }

  #setRun(id: JobId, run: Job | undefined, touched: Touched): void {
    const held = this.#runs.get(id)
    if (run === undefined) this.#runs.delete(id)
    else this.#runs.set(id, run)
    this.#runIndexes.note(id, run)
    this.#gpuDemand.note(id, run?.scheduled?.end === undefined ? run : undefined)
    if (!touched.jobs.has(id)) touched.jobs.set(id, held)
  }

  #refreshNode(member: MemberId, touched: Touched): void {
    const body = kinds.node.read(this.#context.read(kinds.node.key(member))?.body ?? null)
    const held = this.#nodes.get(member)
    if (body === held) return
    if (held !== undefined && !touched.nodes.has(member)) touched.nodes.set(member, held)
    if (body === undefined) this.#nodes.delete(member)
    else this.#nodes.set(member, body)
    if (body === undefined || body.aggregates) this.#notAggregating.delete(member)
    else this.#notAggregating.set(member, true)
    if ((held === undefined) !== (body === undefined)) this.#nodeIds = undefined
    touched.members.add(member)
    this.networking.noteNode(member, body)
    for (const other of this.mesh.noteClaim(member, held?.block, body?.block))
      this.#touchHolder(other, touched)
  }

  /** The member may have won or lost its block, and with it the addresses of its allocations. */
  #touchHolder(member: MemberId, touched: Touched): void {
    touched.members.add(member)
    for (const { body } of this.allocationsOn(member))
      if (body.host !== undefined) touched.placedJobs.add(body.job)
  }

  /** A change of the deadline alone is news as well: the member may have to be empty at once. */
  #refreshDrain(member: MemberId, touched: Touched): void {
    const drain = kinds.drain.read(this.#context.read(kinds.drain.key(member))?.body ?? null)
    if (drain === undefined && !this.#drains.has(member)) return
    if (drain === undefined) this.#drains.delete(member)
    else this.#drains.set(member, drain)
    touched.members.add(member)
  }

  /** Puts an allocation in the place of the one with the same id. `placed` is undefined if its record is gone. */
  #exchange(
    member: MemberId,
    id: AllocationId,
    placed: Placed | undefined,
    touched: Touched,
  ): void {
    const held = this.#heldOn(member, id)
    if (held === undefined && placed === undefined) return
    this.#recount(member, held, placed, touched)
    const keepsPlace = held && placed && compareByJob(held, placed) === 0
    if (held !== undefined && !keepsPlace) this.#unlist(held)
    if (placed !== undefined) this.#list(placed)
    else if (!this.#byMember.has(member)) {
      invariant(
        isNothing(this.committed(member)),
        'a member without allocations has resources in use',
      )
      this.#committed.delete(member)
    }
    if (!touched.allocations.has(id)) touched.allocations.set(id, held)
    if (held !== undefined) touched.placedJobs.add(held.body.job)
    if (placed !== undefined) touched.placedJobs.add(placed.body.job)
  }

  #heldOn(member: MemberId, id: AllocationId): Placed | undefined {
    const held = this.#byId.get(id)
    if (held?.member === member) return held
    if (held !== undefined) this.#hasSharedIds = true
    if (!this.#hasSharedIds) return undefined
    return this.allocationsOn(member).find((each) => each.body.id === id)
  }

  #recount(
    member: MemberId,
    held: Placed | undefined,
    placed: Placed | undefined,
    t: Touched,
  ): void {
    const before = takenBy(held)
    const after = takenBy(placed)
    if (before === after) return
    const sum = this.#committed.get(member)
    if (sum !== undefined) this.#committed.set(member, exchanged(sum, before, after))
    t.recounted.add(member)
    if (hasLess(after, before)) t.freed.add(member)
  }

  #list(placed: Placed): void {
    const { id, job } = placed.body
    const isFirst = this.#placedJobIds !== undefined && !this.#byJob.has(job)
    this.#byId.set(id, placed)
    this.#byMember.put(placed.member, placed)
    this.#byJob.put(job, placed)
    if (isFirst) this.#placedJobIds?.touch(job)
  }

  #unlist(placed: Placed): void {
    const { id, job } = placed.body
    if (this.#byId.get(id)?.member === placed.member) this.#byId.delete(id)
    this.#byMember.remove(placed.member, placed)
    this.#byJob.remove(job, placed)
    if (!this.#byJob.has(job)) this.#placedJobIds?.touch(job)
  }
}

const nothing: readonly string[] = []

function idsOf(touched: SparseMap<string, unknown> | SparseSet<string>): readonly string[] {
  return touched.size === 0 ? nothing : sorted(touched.keys())
}

function sorted(ids: Iterable<string>): readonly string[] {
  return [...ids].sort(compareText)
}
