/**
 * Paces the stops of a large job that was deleted or scaled down. Its steward would otherwise get the records of all
 * hosts at once. The slot gives an instance its wave, so this takes no message.
 */
import type { AllocationId, Millis } from '../../base/id.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { AllocationBody } from '../../records/allocation.ts'
import type { Reason } from '../../records/reasons.ts'

/** Each stop has two records of 0.2 ms, so the waves take 40 % of a core. */
const waveSlots = 250
const waveMs = 250

export class StopWaves {
  readonly #since = new SparseMap<AllocationId, Millis>()

  /** Returns when the allocation may stop for this reason. `count` is what remains of its job. */
  dueAt(
    { id, slot, state }: AllocationBody,
    reason: Reason | undefined,
    count: number,
    now: Millis,
  ): Millis {
    const isSurplus = reason?.code === 'job-deleted' || reason?.code === 'scaled-down'
    const wave = isSurplus && state === 'running' ? Math.floor((slot - count) / waveSlots) : 0
    if (wave <= 0) {
      this.forget(id)
      return now
    }
    const since = this.#since.get(id) ?? now
    this.#since.set(id, since)
    return since + wave * waveMs
  }

  forget(id: AllocationId): void {
    this.#since.delete(id)
  }
}
