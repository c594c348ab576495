/**
 * Measures for how long each service had fewer running slots than it wants. The simulated machines report when tasks
 * begin and end, so this does not depend on what agents believe.
 */
import type { JobSpec } from '../../protocol/records/job/job.ts'
import { isBeside } from '../../protocol/records/job/role.ts'
import type { Machine } from '../machine/machine.ts'
import type { RunningTask } from '../machine/runtime.ts'
import type { Simulator } from '../simulator/simulator.ts'

export interface Shortfall {
  readonly job: string
  /** The slots that the service wants. */
  readonly wanted: number
  /** The smallest number of slots that ran. */
  readonly lowest: number
  /** For how many simulated milliseconds fewer than the wanted slots ran. */
  readonly belowMs: number
}

interface Watched {
  readonly wanted: number
  /** How many tasks of a slot run at the same time. */
  readonly tasks: number
  /** The names of those that run only before or after them. */
  readonly others: ReadonlySet<string>
  /** The number of running tasks by allocation, and of completely running allocations by slot. */
  readonly running: Map<string, number>
  readonly whole: Map<number, number>
  lowest: number
  belowSinceUs: number | undefined
  belowUs: number
}

export class Uptime {
  readonly #simulator: Simulator
  readonly #jobs = new Map<string, Watched>()
  readonly #machines = new Set<Machine>()

  constructor(simulator: Simulator) {
    this.#simulator = simulator
  }

  /** Listens to the machines that were added since the last call. */
  follow(): void {
    for (const machine of this.#simulator.machines) {
      if (this.#machines.has(machine)) continue
      this.#machines.add(machine)
      const { onChange } = machine.runtime
      machine.runtime.onChange = (task, change) => {
        onChange?.(task, change)
        this.#onChange(task, change)
      }
    }
  }

  /** Begins to measure these services. */
  begin(jobs: readonly { readonly spec: JobSpec; readonly wanted: number }[]): void {
    this.#jobs.clear()
    for (const { spec, wanted } of jobs) {
      const others = new Set(spec.tasks.filter((task) => !isBeside(task)).map(({ name }) => name))
      const tasks = spec.tasks.length - others.size
      const watched = { wanted, tasks, others, running: new Map(), whole: new Map() }
      this.#jobs.set(spec.id, { ...watched, lowest: wanted, belowSinceUs: undefined, belowUs: 0 })
    }
    for (const machine of this.#simulator.machines)
      for (const task of machine.runtime.running()) this.#count(task, 1)
    for (const job of this.#jobs.values()) job.lowest = Math.min(job.wanted, job.whole.size)
    for (const job of this.#jobs.values()) this.#judge(job)
  }

  /** The services that had too few slots at some time. */
  shortfalls(): Shortfall[] {
    return [...this.#jobs].flatMap(([job, { wanted, lowest, belowUs, belowSinceUs }]) => {
      const us = belowUs + (belowSinceUs === undefined ? 0 : this.#simulator.nowUs - belowSinceUs)
      return us === 0 ? [] : [{ job, wanted, lowest, belowMs: Math.round(us / 1000) }]
    })
  }

  #onChange(task: RunningTask, change: 1 | -1): void {
    const job = this.#count(task, change)
    if (job !== undefined) this.#judge(job)
  }

  #count({ job: id, slot, allocation, task }: RunningTask, change: 1 | -1): Watched | undefined {
    const job = this.#jobs.get(id)
    if (job === undefined || job.others.has(task)) return undefined
    const before = job.running.get(allocation) ?? 0
    const after = before + change
    job.running.set(allocation, after)
    const wasWhole = before >= job.tasks
    const isWhole = after >= job.tasks
    if (wasWhole === isWhole) return job
    const whole = (job.whole.get(slot) ?? 0) + (isWhole ? 1 : -1)
    if (whole > 0) job.whole.set(slot, whole)
    else job.whole.delete(slot)
    return job
  }

  #judge(job: Watched): void {
    const { nowUs } = this.#simulator
    const slots = job.whole.size
    job.lowest = Math.min(job.lowest, slots)
    if (slots < job.wanted) job.belowSinceUs ??= nowUs
    else if (job.belowSinceUs !== undefined) {
      job.belowUs += nowUs - job.belowSinceUs
      job.belowSinceUs = undefined
    }
  }
}
