/** Lets a crash name the job that was being worked on. See replication/set-aside.ts. */
import type { JobId } from '../../base/id.ts'
import { blame } from '../../base/invariant.ts'
import { jobOfRun } from '../../records/job/job-id.ts'
import { kinds } from '../../records/kinds.ts'

export function workOn<T>(job: JobId, work: () => T): T {
  try {
    return work()
  } catch (error) {
    // A scheduled run has no spec of its own, and one that was dispatched has.
    throw blame(error, [kinds.spec.key(job), kinds.spec.key(jobOfRun(job))])
  }
}
