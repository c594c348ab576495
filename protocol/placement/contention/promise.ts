/** Which instances of a job may be stopped for others, by what the job promises. */
import type { AllocationId } from '../../base/id.ts'
import { isLive } from '../../records/allocation.ts'
import { completeSlots } from '../job/batch.ts'
import type { Job } from '../job/job.ts'
import { minHealthyOf } from '../job/update-policy.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Inventory } from '../state/inventory.ts'
import type { Placed } from '../state/placed.ts'

/**
 * So many slots have to stay healthy, as in a drain. Only a batch differs: its default lets a drain move one instance
 * at a time, and would keep a large batch from ever giving way.
 */
export function promiseOf({ spec, count }: Job): number {
  const isSilent = spec.type === 'batch' && spec.update.minHealthy === undefined
  return isSilent ? 0 : minHealthyOf(spec, count)
}

/** So many of its slots are never stopped for others. */
export function firmSlotsOf(job: Job): number {
  return isNeverStopped(job) ? Infinity : promiseOf(job)
}

function isNeverStopped({ spec: { type, restart } }: Job): boolean {
  return type === 'system' || (type === 'batch' && restart.attempts === 0)
}

interface Sources {
  readonly context: Pick<PlacementContext, 'stateOf'>
  readonly inventory: Pick<Inventory, 'allocationsOf'>
}

export class Spare {
  readonly #job: Job
  readonly #healthy = new Set<number>()
  /** The work of these slots of a batch is done, so they lack nothing. */
  readonly #complete: number = 0

  /** `going` are instances that will stop, although their records do not say so yet. */
  constructor(job: Job, going: Pick<ReadonlySet<AllocationId>, 'has'>, sources: Sources) {
    this.#job = job
    if (promiseOf(job) === 0) return
    const all = sources.inventory.allocationsOf(job.id)
    const live = all.filter(({ body }) => isLive(body.state) && body.slot < job.count)
    for (const { member, body } of live)
      if (body.healthy && sources.context.stateOf(member) === 'alive') this.#healthy.add(body.slot)
    // The other instance of a slot that changes may be stopping by itself just now.
    for (const { body } of live) if (going.has(body.id)) this.#healthy.delete(body.slot)
    if (job.spec.type === 'batch') this.#complete = completeSlots(job, all).size
  }

  /** An instance that is not healthy yet stays, too, while the job needs it to keep its promise. */
  allows(victims: readonly Placed[]): boolean {
    if (isNeverStopped(this.#job)) return false
    const lost = new Set(victims.map(({ body }) => body.slot).filter((n) => this.#healthy.has(n)))
    return this.#healthy.size + this.#complete - lost.size >= promiseOf(this.#job)
  }
}
