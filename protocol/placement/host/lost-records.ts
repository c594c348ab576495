/**
 * Allocations of this member that others have a record of, while its own disk has lost it. Their tasks are stopped as
 * orphans. They count as failed only when those have ended, or a strict slot would run twice.
 */
import type { AllocationId } from '../../base/id.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { TasksObserved } from '../../contract/event.ts'
import type { AllocationBody } from '../../records/allocation.ts'
import { withReason } from '../../records/cause.ts'
import type { Reason } from '../../records/reasons.ts'
import type { Orphans } from './orphans.ts'

export const recordLost: Reason = { code: 'record-lost', message: 'the node lost its record' }

export function failedAsLost(body: AllocationBody): AllocationBody {
  return { ...withReason(body, recordLost), state: 'failed', healthy: false }
}

export class LostRecords {
  readonly #orphans: Pick<Orphans, 'has'>
  readonly #lost = new SparseMap<AllocationId, AllocationBody>()
  #isEngineSilent = false

  constructor(orphans: Pick<Orphans, 'has'>) {
    this.#orphans = orphans
  }

  onTasksObserved({ unanswered = [] }: TasksObserved): void {
    this.#isEngineSilent = unanswered.includes('docker')
  }

  add(body: AllocationBody): void {
    this.#lost.set(body.id, body)
  }

  /** A newer record has come, which says that the allocation has ended. */
  drop(id: AllocationId): void {
    this.#lost.delete(id)
  }

  /** Returns the last records of those that certainly do not run. */
  takeFailed(): AllocationBody[] {
    const over = [...this.#lost.values()].filter((body) => !this.#mayRun(body))
    for (const { id } of over) this.#lost.delete(id)
    return over.map(failedAsLost)
  }

  /** Whether an allocation that this node does not run may still have a task. */
  mayHaveTasks(id: AllocationId): boolean {
    return this.#orphans.has(id) || this.#isEngineSilent
  }

  /** An engine may be gone for good, so only a strict slot waits for it. */
  #mayRun({ id, isStrict, tasks }: AllocationBody): boolean {
    const hasContainer = tasks.some(({ containerId }) => containerId !== null)
    return this.#orphans.has(id) || (isStrict === true && hasContainer && this.#isEngineSilent)
  }
}
