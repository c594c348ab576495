/**
 * How often the tasks of this node were restarted, and what CPU time they have taken: counters that only grow while the
 * agent lives. There is one for each task of a slot. Allocations that take the place of each other count together, and
 * so do the runs of a job. Each look adds what every allocation has gained since the look before. Of those that have
 * ended meanwhile the records are still there.
 */
import type { AllocationId, JobId, Millis } from '../../../protocol/base/id.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { type AllocationBody, isEnded } from '../../../protocol/records/allocation.ts'
import { jobOfRun } from '../../../protocol/records/job/job-id.ts'
import { metricLimits } from '../../base/limits.ts'
import { taskKey } from '../../tasks/runtime/runtime.ts'
import type { TaskUse } from '../../tasks/usage/own-usage.ts'
import { CountedTask } from './counted-task.ts'

export interface TaskTotal {
  /** For a run, the job that it belongs to. */
  readonly job: JobId
  readonly slot: number
  readonly task: string
  readonly restarts: number
  readonly cpuSeconds: number
}

interface Total extends TaskTotal {
  restarts: number
  cpuSeconds: number
  isTold: boolean
  /** It stays until then, whatever becomes of its job. */
  keptUntil: Millis
}

/** For so long people ask what has happened to a job that is deleted by now. */
const keptMs = 60 * 60 * 1000

/** Nothing is left to count of an allocation that has ended. */
const allCounted: readonly CountedTask[] = []

export class TaskTotals {
  readonly #max: number
  /** The total that was last used is the last one, so the first ones can go. */
  readonly #totals = new Map<string, Total>()
  /**
   * What is counted of each allocation whose record this node keeps: 1,000 that run × 200 B, and at most the 10,000
   * ended ones of all batches × 50 B = 0.7 MiB. Undefined until the agent knows them.
   */
  #counted: ReadonlyMap<AllocationId, readonly CountedTask[]> | undefined

  constructor(max: number = metricLimits.taskTotals) {
    this.#max = max
  }

  /** What has happened by now was counted by an earlier agent. */
  begin(view: ClusterView): void {
    const found = view.allocations({ member: view.self }).map(({ body }) => body)
    this.#counted = new Map(
      found.map((body) => [
        body.id,
        isEnded(body.state) ? allCounted : body.tasks.map(CountedTask.found),
      ]),
    )
  }

  look(view: ClusterView, uses: readonly TaskUse[]): void {
    if (this.#counted === undefined) return
    const now = view.time()
    const useOf = new Map(uses.map((use) => [keyOf(use.allocation, use.task.name), use]))
    const counted = new Map<AllocationId, readonly CountedTask[]>()
    for (const { body } of view.allocations({ member: view.self })) {
      const tasks =
        this.#counted.get(body.id) ?? body.tasks.map(() => CountedTask.begun(body.failures > 0))
      counted.set(body.id, isEnded(body.state) ? allCounted : tasks)
      for (const [i, task] of tasks.entries()) {
        const status = body.tasks[i]!
        const gained = task.look(status, useOf.get(keyOf(body, status.name)))
        const total = this.#totalOf(body, status.name)
        total.restarts += gained.restarts
        total.cpuSeconds += gained.cpuSeconds
        total.keptUntil = now + keptMs
      }
    }
    this.#counted = counted
    this.#forget(view, now)
  }

  #totalOf({ job: id, slot }: AllocationBody, task: string): Total {
    const job = jobOfRun(id)
    const key = `${job} ${slot} ${task}`
    const none = { restarts: 0, cpuSeconds: 0, isTold: false, keptUntil: 0 }
    const total = this.#totals.get(key) ?? { job, slot, task, ...none }
    this.#totals.delete(key)
    this.#totals.set(key, total)
    return total
  }

  #forget(view: ClusterView, now: Millis): void {
    for (const [key, total] of this.#totals) {
      const isOneTooMany = this.#totals.size > this.#max
      if (!isOneTooMany && now < total.keptUntil) continue
      if (isOneTooMany || view.job(total.job) === undefined) this.#totals.delete(key)
      else total.keptUntil = now + keptMs
    }
  }

  /**
   * Each is 0 when it is told for the first time. Prometheus counts only what a series gains after its first value, and
   * a task that fails on one node after the other begins a series on each.
   */
  tell(): TaskTotal[] {
    return [...this.#totals.values()].map((total) => {
      const { job, slot, task, isTold, restarts, cpuSeconds } = total
      total.isTold = true
      const gained = isTold ? { restarts, cpuSeconds } : { restarts: 0, cpuSeconds: 0 }
      return { job, slot, task, ...gained }
    })
  }
}

function keyOf({ id: allocation }: AllocationBody, task: string): string {
  return taskKey({ allocation, task })
}
