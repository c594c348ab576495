/**
 * Tells whether the job of an allocation is gone: it was deleted, or nobody has told us about it for a while although
 * there was somebody to do so. A member with a damaged journal may lack the job, and gets it back a moment later.
 */
import type { Config } from '../../base/config.ts'
import type { JobId, Millis } from '../../base/id.ts'
import { SparseMap } from '../../base/sparse.ts'
import { isAlone } from '../state/context.ts'
import { type RivalSources, statusOfJobRecord } from './rivals.ts'

export interface UnknownJobsInit extends RivalSources {
  readonly config: Pick<Config, 'unknownJobGraceMs'>
}

/** One judgement: the time, and whom to tell when to judge again. */
export interface Judgement {
  readonly now: Millis
  judgeAgainAt(time: Millis): void
}

export class UnknownJobs {
  readonly #init: UnknownJobsInit
  /** Since when somebody could have told us. */
  readonly #since = new SparseMap<JobId, Millis>()

  constructor(init: UnknownJobsInit) {
    this.#init = init
  }

  isGone(job: JobId, { now, judgeAgainAt }: Judgement): boolean {
    const { config, context } = this.#init
    const status = statusOfJobRecord(job, this.#init)
    if (status !== 'missing') {
      this.#since.delete(job)
      return status === 'deleted'
    }
    const since = isAlone(context) ? now : (this.#since.get(job) ?? now)
    this.#since.set(job, since)
    if (now - since >= config.unknownJobGraceMs) return true
    judgeAgainAt(since + config.unknownJobGraceMs)
    return false
  }
}
