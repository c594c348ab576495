/** Finds the version of a job that an instance runs. */
import type { AllocationView, ClusterView } from '../../protocol/contract/view.ts'
import type { JobSpec } from '../../protocol/records/job/job.ts'

export type Versions = Pick<ClusterView, 'job' | 'history'>

/** Returns the version of the job that the instance runs, or undefined if that is no longer kept. */
export function specOf(view: Versions, { body, isCurrent }: AllocationView): JobSpec | undefined {
  if (isCurrent) return view.job(body.job)?.activeSpec
  const written = view
    .history(body.job)
    .find(({ field, version, value }) => field === 'spec' && version === body.version && value)
  return written?.value as JobSpec | undefined
}
