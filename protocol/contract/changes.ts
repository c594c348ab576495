/** How a reader learns what has changed in the view, so that it can update what it has derived. */
import type { JobId, MemberId } from '../base/id.ts'

export interface Changes {
  /** The keys of records that were written or removed. */
  readonly keys: ReadonlySet<string>
  /** Jobs and runs whose records, volumes or allocations have changed. They may be gone. */
  readonly jobs: ReadonlySet<JobId>
  /** Members whose state, record, drain or mesh block has changed. The jobs that run there are not in `jobs` for that. */
  readonly members: ReadonlySet<MemberId>
}

export interface Follower {
  /**
   * Returns what has changed since the last call. Undefined means that anything may have changed. That is the answer to
   * the first call, and to one after too many changes.
   */
  take(): Changes | undefined
  close(): void
}
