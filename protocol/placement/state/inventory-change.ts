/** What has changed in the inventory, and how that is gathered while records are read. */
import type { AllocationId, JobId, MemberId } from '../../base/id.ts'
import { SparseMap, SparseSet } from '../../base/sparse.ts'
import type { NodeBody } from '../../records/node.ts'
import type { Job } from '../job/job.ts'
import type { Placed } from './placed.ts'

/** What a refresh has changed. Each list is sorted. */
export interface InventoryChange {
  /** Jobs whose spec or count has changed, and jobs that have come or gone. */
  readonly jobs: readonly JobId[]
  /** Members whose node record, drain or part in the mesh has changed. */
  readonly members: readonly MemberId[]
  readonly allocations: readonly AllocationId[]
  /** The jobs of `allocations`, and those whose mesh addresses may have become valid or invalid. */
  readonly placedJobs: readonly JobId[]
  /** Members whose allocations take another amount now, and those of them that take less of something. */
  readonly recounted: readonly MemberId[]
  readonly freed: readonly MemberId[]
  /** What the changed jobs and allocations were before. Undefined for those that did not exist. */
  readonly before: {
    readonly jobs: ReadonlyMap<JobId, Job | undefined>
    readonly allocations: ReadonlyMap<AllocationId, Placed | undefined>
    /** Only nodes that had a record before. */
    readonly nodes: ReadonlyMap<MemberId, NodeBody>
  }
}

/** True after a change of records that no job or node depends on, such as an unused variable. */
export function isEmpty(change: InventoryChange): boolean {
  const { jobs, members, allocations, placedJobs, recounted } = change
  return (
    jobs.length + members.length + allocations.length + placedJobs.length + recounted.length === 0
  )
}

/** The sets are sparse, because nearly all of them are empty nearly always. */
export class Touched {
  /** As they were before the change. */
  readonly jobs = new SparseMap<JobId, Job | undefined>()
  readonly nodes = new SparseMap<MemberId, NodeBody>()
  readonly members = new SparseSet<MemberId>()
  readonly allocations = new SparseMap<AllocationId, Placed | undefined>()
  readonly placedJobs = new SparseSet<JobId>()
  readonly recounted = new SparseSet<MemberId>()
  readonly freed = new SparseSet<MemberId>()
}
