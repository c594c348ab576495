/**
 * Tasks that run on this node although no record of this member explains them. Either their records were lost with a
 * disk, or their allocations were given up while an engine did not answer. Orphans are stopped, and what they leave
 * behind is removed, since nobody will ever ask for it.
 */
import { Deadlines } from '../../base/deadline.ts'
import type { AllocationId, EffectId, Millis } from '../../base/id.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { EffectSink } from '../../contract/effect.ts'
import type { Event, ObservedTask } from '../../contract/event.ts'
import type { Step } from '../tasks/step.ts'
import { stopGraceDefaultMs } from '../tasks/task-effects.ts'

interface Orphan {
  readonly allocation: AllocationId
  readonly task: string
  stopping: EffectId | null
}

const retryMs = 5000

export interface OrphansInit {
  /** True for an allocation of this member that has not ended. */
  readonly isRunning: (id: AllocationId) => boolean
  /** True for one that has ended and still has a record. Its logs are kept as long as that. */
  readonly isRecorded: (id: AllocationId) => boolean
}

export class Orphans {
  readonly #init: OrphansInit
  readonly #orphans = new SparseMap<string, Orphan>()
  /** By orphan: when its stop is tried again. */
  readonly #deadlines = new Deadlines()

  constructor(init: OrphansInit) {
    this.#init = init
  }

  get isEmpty(): boolean {
    return this.#orphans.size === 0
  }

  has(allocation: AllocationId): boolean {
    return [...this.#orphans.values()].some((orphan) => orphan.allocation === allocation)
  }

  /** A runtime has found this task, which may run or not. */
  onTaskObserved({ allocation, task, running }: ObservedTask, step: Step): void {
    if (this.#init.isRunning(allocation)) return
    if (running) {
      const orphan = { allocation, task, stopping: null }
      this.#orphans.set(keyOf(orphan), orphan)
      this.#stop(orphan, step)
    } else if (!this.#init.isRecorded(allocation))
      step.out.push({ type: 'remove-allocation', allocation })
  }

  /** Returns true if the event answers the stop of an orphan. */
  onEvent(event: Event, now: Millis, out: EffectSink): boolean {
    if (event.type === 'effect-failed') return this.#onStopFailed(event.id, now)
    return event.type === 'task-stopped' && this.#onStopped(event.id, out)
  }

  deadline(): Millis | undefined {
    return this.#deadlines.next()
  }

  onDeadlines(step: Step): void {
    for (const key of this.#deadlines.due(step.now)) {
      const orphan = this.#orphans.get(key)
      if (orphan !== undefined) this.#stop(orphan, step)
    }
  }

  #onStopped(id: EffectId, out: EffectSink): boolean {
    const orphan = this.#stoppingBy(id)
    if (orphan === undefined) return false
    this.#orphans.delete(keyOf(orphan))
    const { allocation } = orphan
    if (!this.has(allocation) && !this.#init.isRecorded(allocation))
      out.push({ type: 'remove-allocation', allocation })
    return true
  }

  #onStopFailed(id: EffectId, now: Millis): boolean {
    const orphan = this.#stoppingBy(id)
    if (orphan === undefined) return false
    orphan.stopping = null
    this.#deadlines.set(keyOf(orphan), now + retryMs)
    return true
  }

  #stop(orphan: Orphan, { out, issue }: Step): void {
    const id = issue()
    const { allocation, task } = orphan
    orphan.stopping = id
    const graceMs = stopGraceDefaultMs
    out.push({ type: 'stop-task', id, allocation, task, delayMs: 0, graceMs })
  }

  #stoppingBy(id: EffectId): Orphan | undefined {
    for (const orphan of this.#orphans.values()) if (orphan.stopping === id) return orphan
    return undefined
  }
}

function keyOf({ allocation, task }: Pick<Orphan, 'allocation' | 'task'>): string {
  return `${allocation}/${task}`
}
