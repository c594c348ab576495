/** Notes every half a minute what each task of this node uses. */
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { type Amounts, sumAmounts } from '../../base/amounts.ts'
import { Controller } from '../../base/controller/controller.ts'
import { usageLimits } from '../../base/limits.ts'
import { type TaskRef, taskKey } from '../runtime/runtime.ts'
import { type Course, type Peak, type Sample, UsageHistory } from './history.ts'
import { type ReadStats, readUsage, runningTasks, type TaskUse } from './own-usage.ts'

const dayMs = 24 * 60 * 60 * 1000

export interface UsageSamplerInit {
  view(): ClusterView
  readonly read: ReadStats
  /** Is told of each reading, too. */
  onRead?(uses: readonly TaskUse[]): void
}

export class UsageSampler {
  readonly controller = new Controller({
    name: 'task-usage',
    startDelayMs: usageLimits.intervalMs,
    resyncMs: usageLimits.intervalMs,
    reconcile: () => this.sample(),
  })
  readonly #init: UsageSamplerInit
  readonly #history = new UsageHistory()
  #total = { cpu: 0, memory: 0 }

  constructor(init: UsageSamplerInit) {
    this.#init = init
  }

  async sample(): Promise<void> {
    const { view, read } = this.#init
    const uses = await readUsage(runningTasks(view()).slice(0, usageLimits.tasks), read)
    const samples = uses.flatMap(({ allocation, task, stats }) => {
      const key = taskKey({ allocation: allocation.id, task: task.name })
      return stats === undefined ? [] : [{ ...stats, key }]
    })
    this.#total = sumAmounts(samples)
    this.#history.add(view().time(), samples)
    this.#init.onRead?.(uses)
  }

  /** What all tasks together used when they were last looked at, in millicores and MiB. */
  total(): Amounts {
    return this.#total
  }

  /** What was noted of a task since then, for at most a day. */
  samples(ref: TaskRef, since: number): Sample[] {
    return this.#history.read(taskKey(ref), Math.max(since, this.#dayAgo()))
  }

  /** The most that each task has used since then, by its `taskKey`. */
  peaks(since: number): ReadonlyMap<string, Peak> {
    return this.#history.peaks(Math.max(since, this.#dayAgo()))
  }

  /** What all tasks of this node together have used since then. */
  course(since: number): Course {
    return this.#history.course(Math.max(since, this.#dayAgo()))
  }

  #dayAgo(): number {
    return this.#init.view().time() - dayMs
  }
}
