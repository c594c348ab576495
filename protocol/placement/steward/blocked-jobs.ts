/**
 * Jobs with slots that fit on no node. They are grouped by what a slot requires, which is called its shape. Once all
 * members have refused a shape, no job of that shape searches the cluster again. When a member has more room than
 * before, it is compared with each shape once, and not with each job. So 10,000 blocked jobs of a few shapes cost next
 * to nothing. The job with the highest priority is tried first, then the oldest.
 */

import { compareText, type JobId, type MemberId } from '../../base/id.ts'
import { invariant } from '../../base/invariant.ts'
import { lowerBound } from '../../base/list.ts'
import { SparseMap } from '../../base/sparse.ts'
import { folderOf } from '../../records/job/job-id.ts'
import { hasKeptVolumes, sharedVolumes } from '../../records/job/volume.ts'
import type { Reason } from '../../records/reasons.ts'
import type { SlotRequirements } from '../fit/feasibility.ts'
import { countsSlots } from '../fit/occupancy.ts'
import type { Job } from '../job/job.ts'
import { fallbackOf } from '../job/proven-version.ts'

interface Shape {
  requirements: SlotRequirements
  /** Why no member takes such a slot. Undefined while it may be tried. */
  refusedBecause: Reason | undefined
  /** The most urgent first. */
  readonly jobs: Job[]
}

/** So many jobs are tried at once when a shape may fit again. The others follow one by one as these are placed. */
const headsTried = 8

export class BlockedJobs {
  readonly #shapes = new SparseMap<string, Shape>()
  readonly #shapeOf = new SparseMap<JobId, string>()

  get isEmpty(): boolean {
    return this.#shapes.size === 0
  }

  /** Returns why a slot of this shape fits on no node, or undefined when it is worth a try. */
  refusalOf(shape: string): Reason | undefined {
    return this.#shapes.get(shape)?.refusedBecause
  }

  /**
   * True if the version that the job would fall back to fits on no node, while the current version asks for something
   * else.
   */
  isFallbackHopeless(job: Job, requirementsOf: (version: Job) => SlotRequirements): boolean {
    const fallback = this.isEmpty ? undefined : fallbackOf(job)
    if (fallback === undefined) return false
    const shapeOfVersion = (version: Job): string => shapeOf(version, requirementsOf(version))
    const shape = shapeOfVersion(fallback)
    return this.refusalOf(shape) !== undefined && shape !== shapeOfVersion(job)
  }

  /**
   * `reason` says why all members refuse the slot. It is undefined if some of them could only not be asked just now.
   */
  block(job: Job, requirements: SlotRequirements, reason: Reason | undefined): void {
    const name = shapeOf(job, requirements)
    this.#take(job.id)
    let shape = this.#shapes.get(name)
    if (shape === undefined) {
      shape = { requirements, refusedBecause: undefined, jobs: [] }
      this.#shapes.set(name, shape)
    }
    shape.requirements = requirements
    if (reason !== undefined) shape.refusedBecause = reason
    insert(shape.jobs, job)
    this.#shapeOf.set(job.id, name)
  }

  /** The job no longer waits for room. Returns the next job of its shape that may be tried, if there is one. */
  unblock(job: JobId): JobId | undefined {
    const shape = this.#take(job)
    return shape?.refusedBecause === undefined ? shape?.jobs[0]?.id : undefined
  }

  has(job: JobId): boolean {
    return this.#shapeOf.has(job)
  }

  /** A member has more room. Returns the first jobs of all shapes that it could take. */
  onFreed(
    member: MemberId,
    fits: (requirements: SlotRequirements, member: MemberId) => boolean,
  ): JobId[] {
    return [...this.#shapes.values()].flatMap((shape) =>
      fits(shape.requirements, member) ? heads(shape) : [],
    )
  }

  /** Returns the first jobs of all shapes, in case that a change went unnoticed. */
  retryAll(): JobId[] {
    return [...this.#shapes.values()].flatMap(heads)
  }

  #take(job: JobId): Shape | undefined {
    const name = this.#shapeOf.get(job)
    const shape = name === undefined ? undefined : this.#shapes.get(name)
    if (name === undefined || shape === undefined) return undefined
    this.#shapeOf.delete(job)
    // The job is found by its id, because its priority may have changed since it was inserted.
    const at = shape.jobs.findIndex((each) => each.id === job)
    invariant(at >= 0, 'a blocked job is missing from the jobs of its shape')
    shape.jobs.splice(at, 1)
    if (shape.jobs.length === 0) this.#shapes.delete(name)
    return shape
  }
}

function heads(shape: Shape): JobId[] {
  shape.refusedBecause = undefined
  return shape.jobs.slice(0, headsTried).map((job) => job.id)
}

export function byUrgency(jobs: Job[]): JobId[] {
  return jobs.sort(compareUrgency).map((job) => job.id)
}

/** By priority, and then by the first submission. That is in the records, so a restart does not change the order. */
function compareUrgency(a: Job, b: Job): number {
  return b.spec.priority - a.spec.priority || a.born - b.born || compareText(a.id, b.id)
}

function insert(jobs: Job[], job: Job): void {
  const at = lowerBound(jobs, (each) => compareUrgency(each, job) < 0)
  jobs.splice(at, 0, job)
}

/** Returns a name for what a slot of the job requires. */
export function shapeOf(
  { id, spec }: Job,
  { need, runtimes, wishes, network, neighbours }: SlotRequirements,
): string {
  // Such constraints depend on the job's other slots, and volumes on the slot, so no other job has that shape.
  const isOwn =
    neighbours !== undefined ||
    spec.constraints.some(countsSlots) ||
    hasKeptVolumes(spec) ||
    sharedVolumes(spec).length > 0
  const rules = spec.constraints.map((each) => [each.attribute, each.operator, each.value ?? ''])
  return JSON.stringify([
    [need.cpu, need.memory, need.disk, need.gpu, need.devices],
    runtimes,
    rules,
    wishes,
    neighbours && [spec.neighbours, spec.labels],
    network && [network.hasPorts, network.isUnderPolicy, network.unenforceable],
    // These decide whose room the job can take.
    [isOwn ? id : folderOf(id), spec.priority, spec.preempt],
  ])
}
