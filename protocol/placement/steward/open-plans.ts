/**
 * Keeps the plan of a large service while its new slots are placed. A steward asks only a few hosts at a time, and to
 * reconcile all slots after each answer would cost the square of their number. So would the news of each instance that
 * it runs, and that it is stable.
 */
import { earliest } from '../../base/deadline.ts'
import type { JobId, Millis } from '../../base/id.ts'
import { SparseMap } from '../../base/sparse.ts'
import { isEnded } from '../../records/allocation.ts'
import { isCurrent, type Job } from '../job/job.ts'
import { fallbackOf } from '../job/proven-version.ts'
import type { Placed } from '../state/placed.ts'
import type { JobPlan, SlotToPlace } from './job-plan.ts'

/** After this time the job is reconciled again, whatever has happened. */
const keptMs = 1000

export class OpenPlans {
  readonly #plans = new SparseMap<JobId, JobPlan>()

  /** Keeps the plan if it only places slots that have no allocation, or keeps all slots as they are. */
  keep(job: Job, plan: JobPlan, allocations: readonly Placed[], now: Millis): void {
    const { place, replace, move, stop } = plan
    if (job.spec.type !== 'service' || fallbackOf(job) !== undefined) return
    if (place.length === 0 && (plan.keep.length < job.count || isChanging(job, allocations))) return
    if (replace.length + move.length + stop.length > 0) return
    if (withoutAllocation(place, allocations).length < place.length) return
    this.#plans.set(job.id, { ...plan, wakeAt: earliest(plan.wakeAt, now + keptMs) })
  }

  /** Returns what is left of the plan, or undefined if the job has to be reconciled. */
  restOf(id: JobId, allocations: readonly Placed[], now: Millis): JobPlan | undefined {
    const plan = this.#plans.get(id)
    if (plan === undefined || now >= plan.wakeAt!) return undefined
    if (plan.place.length === 0) return plan
    const place = withoutAllocation(plan.place, allocations)
    return place.length === 0 ? undefined : { ...plan, place }
  }

  /** Something else has happened than that a slot was placed. */
  drop(id: JobId): void {
    this.#plans.delete(id)
  }
}

/** The next step of an update or a move follows at once when an instance becomes stable. */
function isChanging(job: Job, allocations: readonly Placed[]): boolean {
  const left = allocations.filter(({ body }) => !isEnded(body.state))
  return left.length > job.count || left.some(({ body }) => !isCurrent(job, body))
}

function withoutAllocation(
  slots: readonly SlotToPlace[],
  allocations: readonly Placed[],
): SlotToPlace[] {
  const taken = new Set(allocations.map(({ body }) => body.slot))
  return slots.filter(({ slot }) => !taken.has(slot))
}
