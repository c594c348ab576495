/** Reads all jobs or allocations in slices. Each item is consistent in itself, but they are of different moments. */
import type { JobId } from '../../protocol/base/id.ts'
import type { AllocationView, ClusterView, JobView } from '../../protocol/contract/view.ts'
import { flatMapInSlices } from '../base/slices.ts'

export function allJobs(view: ClusterView): Promise<JobView[]> {
  return flatMapInSlices(view.jobIds(), (id) => jobAsList(view, id))
}

/** With a prefix, only those of the jobs whose ids begin with it. */
export function allAllocations(view: ClusterView, prefix?: string): Promise<AllocationView[]> {
  return flatMapInSlices(view.placedJobIds(prefix), (id) => ownAllocations(view, id))
}

/** Returns the job, or nothing if it is gone. */
export function jobAsList(view: ClusterView, id: JobId): JobView[] {
  const job = view.job(id)
  return job === undefined ? [] : [job]
}

/** Without those of the job's runs. */
export function ownAllocations(
  view: Pick<ClusterView, 'allocations'>,
  job: JobId,
): AllocationView[] {
  return view.allocations({ job }).filter(({ body }) => body.job === job)
}

export function prefixOf(folder: string | undefined): string {
  return folder === undefined ? '' : `${folder}/`
}
