/**
 * Paces the stops of jobs that were deleted or scaled down, so that no node gets the records of all hosts at once.
 * Jobs whose records go to the same node take turns: the sharded jobs of one steward, and all unsharded jobs. Within a
 * job, the slot gives an instance its wave. Every host sees the same jobs change, so this takes no message.
 */
import type { AllocationId, JobId, MemberId, Millis } from '../../base/id.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { AllocationBody } from '../../records/allocation.ts'
import type { Reason } from '../../records/reasons.ts'
import type { Job } from '../job/job.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Inventory } from '../state/inventory.ts'

/** Each stop has two records of 0.2 ms, so the waves take 40 % of a core. */
const waveSlots = 250
const waveMs = 250

export interface StopWavesInit {
  readonly context: Pick<PlacementContext, 'shards'>
  readonly inventory: Pick<Inventory, 'job' | 'allocationsOf'>
}

export class StopWaves {
  readonly #init: StopWavesInit
  readonly #since = new SparseMap<AllocationId, Millis>()
  /** When the stops that are queued end, by steward. Null stands for the unsharded jobs. */
  readonly #busyUntil = new SparseMap<MemberId | null, Millis>()
  /** When the first wave begins, for the jobs that have to wait for it. */
  readonly #turns = new SparseMap<JobId, Millis>()
  /** All queues are empty by then. */
  #idleAt: Millis = 0

  constructor(init: StopWavesInit) {
    this.#init = init
  }

  adopt(other: StopWaves): void {
    for (const [queue, until] of other.#busyUntil) this.#busyUntil.set(queue, until)
    for (const [job, at] of other.#turns) this.#turns.set(job, at)
    this.#idleAt = other.#idleAt
  }

  /** Queues the stops of the slots that the job has lost. A job that finds less than a wave before it does not wait. */
  onJobChanged(before: Job, now: Millis): void {
    const { context, inventory } = this.#init
    const { id } = before
    const removed = before.count - (inventory.job(id)?.count ?? 0)
    if (removed <= 0 || before.spec.type !== 'service') return
    if (now >= this.#idleAt) {
      this.#busyUntil.clear()
      this.#turns.clear()
    }
    const shards = context.shards?.()
    const queue = shards?.isSharded(before) ? (shards.holdersOf(id)[0] ?? null) : null
    // Slots that were never placed take no turn. Only the holders know that of a sharded job.
    const stops = queue === null ? Math.min(removed, inventory.allocationsOf(id).length) : removed
    const from = Math.max(now, this.#busyUntil.get(queue) ?? now)
    const until = from + Math.ceil((stops * waveMs) / waveSlots)
    if (from - waveMs > now) this.#turns.set(id, from - waveMs)
    this.#busyUntil.set(queue, until)
    this.#idleAt = Math.max(this.#idleAt, until)
  }

  /** Returns when the allocation may stop for this reason. `count` is what remains of its job. */
  dueAt(
    { id, job, slot, state }: AllocationBody,
    reason: Reason | undefined,
    count: number,
    now: Millis,
  ): Millis {
    const isSurplus = reason?.code === 'job-deleted' || reason?.code === 'scaled-down'
    if (!isSurplus || state !== 'running') {
      this.forget(id)
      return now
    }
    const since = this.#since.get(id) ?? Math.max(now, this.#turns.get(job) ?? now)
    this.#since.set(id, since)
    return since + Math.max(0, Math.floor((slot - count) / waveSlots)) * waveMs
  }

  forget(id: AllocationId): void {
    this.#since.delete(id)
  }
}
