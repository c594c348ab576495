/**
 * Jobs that somebody has stopped, as they last ran. Their records are kept for a while behind the deletions. So the
 * version that ran can be found in the same way as that of a job that is there: a failed one counts no more than it
 * did.
 */
import { compareText, type JobId, millisOf } from '../base/id.ts'
import type { StoppedJobView } from '../contract/past-jobs.ts'
import { deployed } from '../placement/job/deployment.ts'
import { countOf, readJob } from '../placement/job/job.ts'
import { jobOfRun } from '../records/job/job-id.ts'
import { kinds } from '../records/kinds.ts'
import type { Replica } from '../replication/replica.ts'

/** Sorted. Runs are not among them, since they are never started by themselves. */
export function stoppedJobIds(replica: Replica): JobId[] {
  return replica
    .deletedKeys(kinds.spec.prefix)
    .filter((key) => kinds.spec.isKindOf(key))
    .map((key) => kinds.spec.idsOf(key)[0]!)
    .filter((id) => jobOfRun(id) === id)
    .sort(compareText)
}

/** Undefined for a job that is there or is forgotten, and for a run. */
export function viewStoppedJob(id: JobId, replica: Replica): StoppedJobView | undefined {
  const deletion = replica.get(kinds.spec.key(id))
  if (deletion === undefined || deletion.body !== null) return undefined
  // The spec is the first that is deleted, so the other deletions are no older.
  const versions = (key: string) =>
    replica.versions(key).filter(({ stamp }) => stamp < deletion.stamp)
  const records = { versions, read: (key: string) => versions(key)[0] }
  const submitted = readJob(records, id)
  if (submitted === undefined || submitted.spec.run !== undefined) return undefined
  const job = deployed(submitted, records)
  const spec = { ...job.spec, count: countOf(job) }
  return {
    id,
    version: job.version,
    spec,
    stoppedAt: millisOf(deletion.stamp),
    stoppedBy: deletion.author,
  }
}
