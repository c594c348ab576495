/**
 * Tells which jobs must not be acted upon yet, because this member may know only half of what has happened.
 *
 * An old record that arrives only now shows that this member is catching up, after a start or after a partition. The
 * job of that record waits until nothing old has arrived for `placementSettleMs`. Fresh news causes no wait.
 *
 * A member that has just started, or has just met others, leaves all jobs alone for the same time. Nothing can have
 * been missed about a job that was born later. But another member may still think that it is the steward, because it
 * does not know this one yet. So such a job waits for `placementFormingMs`, which is what members need to learn of each
 * other.
 */

import { type Config, newsMs } from '../../base/config.ts'
import type { JobId, Millis } from '../../base/id.ts'
import { SparseMap } from '../../base/sparse.ts'
import { bornAt, type Job } from '../job/job.ts'

export class HoldOff {
  readonly #config: Pick<Config, 'placementSettleMs' | 'placementFormingMs'>
  readonly #until = new SparseMap<JobId, Millis>()
  /** When this member came or met others. It is before any other time if there was nobody to meet. */
  #cameAt: Millis = -Infinity
  #nextPrune: Millis = 0

  constructor(config: Pick<Config, 'placementSettleMs' | 'placementFormingMs'>) {
    this.#config = config
  }

  /** Takes over when the other one came. */
  adopt(other: HoldOff): void {
    this.#cameAt = other.#cameAt
  }

  come(now: Millis): void {
    this.#cameAt = now
  }

  /** Something about the job has arrived. `writtenAt` is when that was written. */
  note(job: JobId, writtenAt: Millis, now: Millis): void {
    if (writtenAt < now - newsMs) this.hold(job, now)
  }

  /** More about the job may be on its way. */
  hold(job: JobId, now: Millis): void {
    this.#prune(now)
    this.#until.set(job, now + this.#config.placementSettleMs)
  }

  /** Returns until when the job has to wait, or undefined if it need not. */
  until(job: Job, now: Millis): Millis | undefined {
    const { placementSettleMs, placementFormingMs } = this.#config
    const quietMs = bornAt(job) > this.#cameAt ? placementFormingMs : placementSettleMs
    const until = Math.max(this.#cameAt + quietMs, this.#until.get(job.id) ?? now)
    return now < until ? until : undefined
  }

  #prune(now: Millis): void {
    if (now < this.#nextPrune) return
    this.#nextPrune = now + this.#config.placementSettleMs
    for (const [job, until] of this.#until) if (until <= now) this.#until.delete(job)
  }
}
