/** Reads all jobs or allocations in slices. Each item is consistent in itself, but they are of different moments. */
import type { JobId } from '../../protocol/base/id.ts'
import type { AllocationView, ClusterView, JobView } from '../../protocol/contract/view.ts'
import type { IndexKind, TermIndex } from '../../protocol/placement/state/job-index.ts'
import { flatMapInSlices, forEachInSlices, Slices } from '../base/slices.ts'

/** The first use of an index would otherwise visit all jobs at once. */
export async function buildIndexes(
  view: Pick<ClusterView, 'indexSteps'>,
  ...kinds: IndexKind<TermIndex>[]
): Promise<void> {
  const slices = new Slices()
  for (const kind of kinds) await forEachInSlices(view.indexSteps(kind), () => undefined, slices)
}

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
