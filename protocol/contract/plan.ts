/** What submitting a job would do. */

import type { AllocationId, JobId, MemberId, Millis } from '../base/id.ts'
import type { Images } from '../records/job/images.ts'
import type { JobSpec } from '../records/job/job.ts'
import type { Reason } from '../records/reasons.ts'

/** What submitting a job would do, by what is known now. */
export interface PlanView {
  effect: 'create' | 'change' | 'none'
  /** What runs now. Undefined for a new job. */
  from:
    | {
        version: string
        revision: string
        count: number
        spec: JobSpec
        images?: Images | undefined
      }
    | undefined
  /** The newest version, if it has failed and an earlier one runs again. */
  takenBack?: string | undefined
  to: JobSpec
  /** The digests that the new version would have. */
  images?: Images | undefined
  /** The submission has no count, so the job keeps the one that it has. */
  keepsCount: boolean
  /** The roll-out of the version that would be replaced is paused. That of the new one would not be. */
  endsPause: boolean
  /** By slot. A system job has one on each node. */
  slots: PlannedSlot[]
  /** The next times of a scheduled job. */
  nextTimes?: Millis[]
}

export interface PlannedSlot {
  slot: number
  /** `keep`: its instance goes on. `ended`: its work is over, and is not begun again. */
  action: 'keep' | 'start' | 'replace' | 'stop' | 'ended'
  /** Where its instance runs now. */
  from: MemberId | undefined
  /** Where a new one would start. Undefined if that is not known, which it may not be for the last of many slots. */
  to: MemberId | undefined
  /** Why it has to leave its node, if it has to. */
  because: string | undefined
  /** What it would wait for. */
  waitsFor: string | undefined
  /** `waitsFor` with its code. */
  cause?: Reason
  /** The instances of other jobs that would be stopped on that node, to make room for it. */
  preempts?: PlannedVictim[]
  /** It waits because no node has what it needs. */
  fitsNowhere?: true
}

export interface PlannedVictim {
  allocation: AllocationId
  job: JobId
  slot: number
  /** `borrowed`: its folder has more than its share. `priority`: its job has a lower one. */
  because: 'borrowed' | 'priority'
}
