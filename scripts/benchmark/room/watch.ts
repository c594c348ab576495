/** Measures a replayed trace by what really runs on the simulated machines, whatever the agents believe. */
import { deviceShortage } from '../../../protocol/placement/fit/devices.ts'
import {
  noResources,
  type Resources,
  shortage,
  subtract,
  withShare,
} from '../../../protocol/records/job/resources.ts'
import type { Machine } from '../../../sim/machine/machine.ts'
import type { Run } from '../../../sim/scenario/run.ts'
import { deviceMilli, type TraceTask } from '../../../sim/trace/trace.ts'
import { type Loaded, resources, runTimesMs } from './at-load.ts'

export const fillingMs = runTimesMs.most
export const measuredMs = 600_000

export interface Replayed {
  /**
   * From the submission of each urgent task until it runs. One that never does counts until the end. `hadRoom` says
   * that it would have fitted beside the urgent tasks of some machine when it came.
   */
  readonly waits: readonly { readonly ms: number; readonly hadRoom: boolean }[]
  readonly preemptions: number
  readonly batches: number
  /**
   * These are amounts of the scarcest resource, times milliseconds. `left` is what urgent tasks do not take, as far as
   * batch tasks ask for it. `usable` is what batch tasks have, and the free room into which waiting ones would fit.
   */
  readonly sums: { [name in 'all' | 'taken' | 'batch' | 'left' | 'usable' | 'lost']: number }
}

export class Watch {
  readonly #run: Run
  readonly #loaded: Loaded
  readonly #tasks: ReadonlyMap<string, TraceTask>
  readonly #sums = { all: 0, taken: 0, batch: 0, left: 0, usable: 0, lost: 0 }
  readonly #firstStartMs = new Map<TraceTask, number>()
  /** The tasks that run, with the time at which they have begun. */
  readonly #running = new Map<TraceTask, number>()
  readonly #done = new Set<TraceTask>()
  readonly #keptOut = new Set<TraceTask>()
  #preemptionsBefore = 0
  #sampledMs = 0

  constructor(run: Run, loaded: Loaded, tasks: ReadonlyMap<string, TraceTask>) {
    this.#run = run
    this.#loaded = loaded
    this.#tasks = tasks
    for (const { runtime } of run.simulator.machines) {
      const counted = runtime.onChange
      runtime.onChange = (task, change) => {
        counted?.(task, change)
        this.#note(tasks.get(task.job)!, change)
      }
    }
  }

  sample(): void {
    const [now, before, { capacity, tasks }] = [this.#nowMs, this.#sampledMs, this.#loaded]
    this.#sampledMs = now
    if (now <= fillingMs) this.#preemptionsBefore = this.#run.simulator.metrics.preemptions
    const waiting = tasks.filter(
      (task) => task.arrivalMs <= now && !this.#running.has(task) && !this.#done.has(task),
    )
    for (const task of waiting)
      if (task.isUrgent && task.arrivalMs > before && !this.#fitsBesideUrgent(task))
        this.#keptOut.add(task)
    if (!isMeasured(now)) return
    const isBatch = (task: TraceTask) => !task.isUrgent
    const running = [...this.#running.keys()]
    const [taken, batch] = [this.#sumOf(running), this.#sumOf(running.filter(isBatch))]
    const wanted = batch + this.#sumOf(waiting.filter(isBatch))
    const amounts = {
      ...{ all: capacity, taken, batch, left: Math.min(wanted, capacity - (taken - batch)) },
      usable: batch + this.#sumOf(this.#thatFit(waiting.filter(isBatch))),
    }
    for (const [name, amount] of Object.entries(amounts))
      this.#sums[name as keyof typeof amounts] += amount * (now - before)
  }

  result(): Replayed {
    const tasks = this.#loaded.tasks.filter(({ arrivalMs }) => isMeasured(arrivalMs))
    const urgent = tasks.filter(({ isUrgent }) => isUrgent)
    return {
      waits: urgent.map((task) => ({
        ms: (this.#firstStartMs.get(task) ?? this.#nowMs) - task.arrivalMs,
        hadRoom: !this.#keptOut.has(task),
      })),
      preemptions: this.#run.simulator.metrics.preemptions - this.#preemptionsBefore,
      batches: tasks.length - urgent.length,
      sums: this.#sums,
    }
  }

  get #nowMs(): number {
    return (this.#run.simulator.nowUs - this.#run.bootUs!) / 1000
  }

  #note(task: TraceTask, change: 1 | -1): void {
    const now = this.#nowMs
    if (change === 1) {
      this.#running.set(task, now)
      if (!this.#firstStartMs.has(task)) this.#firstStartMs.set(task, now)
      return
    }
    const ranMs = now - (this.#running.get(task) ?? now)
    this.#running.delete(task)
    if (ranMs >= task.durationMs - 1) this.#done.add(task)
    else if (isMeasured(now)) this.#sums.lost += this.#sumOf([task]) * ranMs
  }

  #sumOf(tasks: readonly TraceTask[]): number {
    return tasks.reduce((sum, task) => sum + resources[this.#loaded.scarcest].ofTask(task), 0)
  }

  #fitsBesideUrgent(task: TraceTask): boolean {
    return this.#run.simulator.machines.some((machine) => {
      const urgent = machine.runtime.running().filter(({ job }) => this.#tasks.get(job)!.isUrgent)
      const free = urgent.reduce((rest, each) => subtract(rest, each.resources), machine.capacity)
      return this.#fits(task, machine, free)
    })
  }

  /** Puts each on the first machine that still has room for it. */
  #thatFit(tasks: readonly TraceTask[]): TraceTask[] {
    if (tasks.length === 0) return []
    const { machines } = this.#run.simulator
    const free = machines.map(({ capacity, runtime }) => subtract(capacity, runtime.used()))
    return tasks.filter((task) => {
      const at = machines.findIndex((machine, i) => this.#fits(task, machine, free[i]!))
      if (at >= 0) free[at] = subtract(free[at]!, needOf(task))
      return at >= 0
    })
  }

  #fits(task: TraceTask, { index }: Machine, free: Resources): boolean {
    if (task.cpu > free.cpu) return false
    const isModel =
      task.models.length === 0 || task.models.includes(this.#loaded.members[index]!.model)
    const need = needOf(task)
    return isModel && !shortage(need, free) && !deviceShortage(need, free, undefined)
  }
}

function needOf({ cpu, memory, devices, shareMilli }: TraceTask): Resources {
  const isWhole = shareMilli === deviceMilli
  return withShare(
    { ...noResources, cpu, memory, gpu: isWhole ? devices : 0 },
    isWhole ? 0 : shareMilli,
  )
}

function isMeasured(ms: number): boolean {
  return ms > fillingMs && ms <= fillingMs + measuredMs
}
