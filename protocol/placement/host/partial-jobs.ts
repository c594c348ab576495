/**
 * Tells of which jobs this node may have only some records. A job can arrive before its volumes and allocations, and
 * a network partition can stop the rest.
 */

import type { JobId, Millis } from '../../base/id.ts'
import { SparseSet } from '../../base/sparse.ts'
import { kinds } from '../../records/kinds.ts'
import { bornAt, type Job } from '../job/job.ts'
import { isAlone, type PlacementContext } from '../state/context.ts'
import { isGoneForGood } from '../state/forgotten.ts'

export class PartialJobs {
  readonly #context: PlacementContext
  /** The jobs that arrived before the first comparison of this life had completed. */
  readonly #early = new SparseSet<JobId>()
  /** In steady time, because `now` leaps where the clock was far behind. */
  #startedAt: Millis = Infinity

  constructor(context: PlacementContext) {
    this.#context = context
  }

  start(now: Millis): void {
    this.#startedAt = this.#context.steadyTime(now)
  }

  onLearned(id: JobId): void {
    const { self, read } = this.#context
    if (this.#hasCompared) this.#early.clear()
    else if ((read(kinds.spec.key(id))?.author ?? self) !== self) this.#early.add(id)
    else this.#early.delete(id)
  }

  has(job: Job, now: Millis): boolean {
    const context = this.#context
    const author = context.read(kinds.spec.key(job.id))?.author ?? context.self
    if (context.joining?.awaits(author)) return true
    // This node has followed a job that was submitted after its start.
    const jobAgeMs = now - context.toNow(bornAt(job))
    if (jobAgeMs <= context.steadyTime(now) - this.#startedAt) return false
    if (context.joining?.awaitsAny()) return true
    if (!isAlone(context)) return !(context.hasCaughtUp?.(now) ?? true)
    return !this.#hasCompared && this.#early.has(job.id) && !isGoneForGood(context, author)
  }

  get #hasCompared(): boolean {
    return (this.#context.disk?.().disk ?? 'current') === 'current'
  }
}
