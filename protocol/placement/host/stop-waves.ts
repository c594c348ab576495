/**
 * Paces the stops of jobs that were deleted or scaled down, so that no node gets the records of all hosts at once.
 * Jobs whose records go to the same node take turns: the sharded jobs of one steward, and all unsharded jobs. Within a
 * job, the slot gives an instance its wave. Every host sees the same jobs change, so this takes no message.
 */
import type { Config } from '../../base/config.ts'
import type { AllocationId, JobId, MemberId, Millis } from '../../base/id.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { AllocationBody } from '../../records/allocation.ts'
import type { Reason } from '../../records/reasons.ts'
import type { Job } from '../job/job.ts'
import type { PlacementContext, ShardFacts } from '../state/context.ts'
import type { Inventory } from '../state/inventory.ts'

const waveMs = 250

export interface StopWavesInit {
  readonly config: Pick<Config, 'stopWaveInstances'>
  readonly context: Pick<PlacementContext, 'shards'>
  readonly inventory: Pick<Inventory, 'job' | 'allocationsOf'>
}

export interface PacedStop {
  readonly reason: Reason
  readonly at: Millis
}

export class StopWaves {
  readonly #init: StopWavesInit
  /** The stops that have had to wait, with the time of their job's first wave. */
  readonly #waiting = new SparseMap<AllocationId, PacedStop>()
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
    const { config, context, inventory } = this.#init
    const { id } = before
    const removed = before.count - (inventory.job(id)?.count ?? 0)
    if (removed <= 0 || before.spec.type !== 'service') return
    if (now >= this.#idleAt) {
      this.#busyUntil.clear()
      this.#turns.clear()
    }
    const shards = context.shards?.().isSharded(before) ? context.shards() : undefined
    const queue = shards?.holdersOf(id)[0] ?? null
    const stops = Math.min(removed, this.#placedAtMost(id, removed, shards))
    const from = Math.max(now, this.#busyUntil.get(queue) ?? now)
    const until = from + Math.ceil((stops * waveMs) / config.stopWaveInstances)
    if (from - waveMs > now) this.#turns.set(id, from - waveMs)
    this.#busyUntil.set(queue, until)
    this.#idleAt = Math.max(this.#idleAt, until)
  }

  /** Slots that were never placed take no turn. Hosts' lists take long to index, so a small job is not looked up there. */
  #placedAtMost(id: JobId, removed: number, shards: ShardFacts | undefined): number {
    if (shards === undefined) return this.#init.inventory.allocationsOf(id).length
    return removed > this.#init.config.stopWaveInstances ? shards.listedCount(id) : removed
  }

  /** Returns why the allocation stops, and when it may. `count` is what remains of its job. */
  paced(
    { id, job, slot, state, tasks }: AllocationBody,
    reason: Reason | undefined,
    count: number,
    now: Millis,
  ): PacedStop | undefined {
    const waiting = this.#waiting.get(id)
    const isSurplus = reason?.code === 'job-deleted' || reason?.code === 'scaled-down'
    const isRunning = state === 'running' && tasks.every((task) => task.state !== 'backing-off')
    // A new job with the same name does not undo the deletion.
    if (waiting?.reason.code === 'job-deleted' && reason?.code !== 'job-deleted')
      return { reason: waiting.reason, at: now }
    if (!isSurplus || !isRunning) {
      this.forget(id)
      return reason && { reason, at: now }
    }
    const since = waiting?.at ?? Math.max(now, this.#turns.get(job) ?? now)
    const wave = Math.floor((slot - count) / this.#init.config.stopWaveInstances)
    const at = since + Math.max(0, wave) * waveMs
    if (now < at || waiting !== undefined) this.#waiting.set(id, { reason, at: since })
    return { reason, at }
  }

  forget(id: AllocationId): void {
    this.#waiting.delete(id)
  }
}
