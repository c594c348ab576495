/** Measures how much of what they have asked for the healthy instances of this node use. */
import type { JobId } from '../../../protocol/base/id.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { taskKey } from '../../tasks/runtime/runtime.ts'
import {
  type ReadStats,
  readUsage,
  runningTasks,
  type TaskUse,
} from '../../tasks/usage/own-usage.ts'

/** `cpu` and `memory` are the sums of the instances' percents. */
export interface JobUse {
  instances: number
  cpu: number
  memory: number
}

interface Reading {
  readonly at: number
  readonly cpuSeconds: number
}

export class InstanceUse {
  readonly #read: ReadStats
  /** It has the last reading of each task. */
  #before = new Map<string, Reading>()

  constructor(read: ReadStats) {
    this.#read = read
  }

  /** An instance counts from its second reading in good health, so the CPU of its start asks for no more instances. */
  async measure(view: ClusterView, jobs: ReadonlySet<JobId>): Promise<Map<JobId, JobUse>> {
    const running = jobs.size === 0 ? [] : runningTasks(view)
    // One that fails its checks later may be overloaded, so it still counts.
    const healthy = running.filter(
      ({ allocation: { job, state, healthy, wasHealthy } }) =>
        jobs.has(job) && (healthy || wasHealthy) && state === 'running',
    )
    const uses = await readUsage(healthy, this.#read)
    const at = performance.now()
    const found = new Map<JobId, JobUse>()
    for (const [{ job, resources }, tasks] of Map.groupBy(uses, (each) => each.allocation)) {
      const cpu = sum(tasks.map((task) => this.#millicores(task, at)))
      if (Number.isNaN(cpu)) continue
      const use = found.get(job) ?? { instances: 0, cpu: 0, memory: 0 }
      use.instances++
      use.cpu += percent(cpu, resources.cpu)
      use.memory += percent(sum(tasks.map(({ stats }) => stats!.memory)), resources.memory)
      found.set(job, use)
    }
    this.#before = new Map(
      uses.flatMap((use) =>
        use.stats ? [[keyOf(use), { at, cpuSeconds: use.stats.cpuSeconds }]] : [],
      ),
    )
    return found
  }

  /** Returns NaN if that is not known, also for a task that has started again. */
  #millicores(use: TaskUse, at: number): number {
    const before = this.#before.get(keyOf(use))
    if (before === undefined || use.stats === undefined) return Number.NaN
    const seconds = use.stats.cpuSeconds - before.cpuSeconds
    return seconds < 0 ? Number.NaN : (seconds * 1_000_000) / Math.max(1, at - before.at)
  }
}

function keyOf({ allocation, task }: TaskUse): string {
  return taskKey({ allocation: allocation.id, task: task.name })
}

function percent(used: number, requested: number): number {
  return requested === 0 ? 0 : (100 * used) / requested
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0)
}
