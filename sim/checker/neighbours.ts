/**
 * Checks that no machine runs two instances that a required anti-affinity keeps apart, whatever the faults are. It
 * judges by the submitted jobs, whose labels and rules a scenario does not edit.
 */
import type { JobId } from '../../protocol/base/id.ts'
import type { Command } from '../../protocol/contract/request.ts'
import type { JobSpec } from '../../protocol/records/job/job.ts'
import { folderOf } from '../../protocol/records/job/job-id.ts'
import type { Machine } from '../machine/machine.ts'
import type { BegunTask, TaskWatcher } from '../machine/task-watcher.ts'
import type { Simulator } from '../simulator/simulator.ts'

export type Instance = Pick<BegunTask, 'allocation' | 'job' | 'slot'>
type Submitted = Pick<JobSpec, 'id' | 'neighbours'> & Partial<Pick<JobSpec, 'labels'>>

export class NeighbourChecker implements TaskWatcher {
  readonly #violations: string[]
  readonly #specs = new Map<JobId, Submitted>()

  constructor(simulator: Simulator, violations: string[]) {
    simulator.commandWatchers.push((command) => this.#onCommand(command))
    this.#violations = violations
  }

  onBegun(machine: Machine, { allocation, job, slot }: BegunTask): void {
    const rival = rivalAmong(machine.runtime.running(), { job, slot }, (id) => this.#specs.get(id))
    if (rival !== undefined)
      this.#violations.push(
        `neighbours: ${allocation} starts beside ${rival} (at ${machine.nowUs} µs)`,
      )
  }

  #onCommand(command: Command): void {
    if (command.type !== 'submit-job') return
    const spec = command.spec as Submitted
    this.#specs.set(spec.id, spec)
  }
}

/** Returns an allocation of one machine that keeps the slot away. */
export function rivalAmong(
  instances: readonly Instance[],
  { job, slot }: Pick<BegunTask, 'job' | 'slot'>,
  specOf: (id: JobId) => Submitted | undefined,
): string | undefined {
  const own = specOf(job)
  return instances.find((task) => {
    const other = specOf(task.job)
    if (!own || !other || (task.job === job && task.slot === slot)) return false
    return avoids(own, other) || avoids(other, own)
  })?.allocation
}

function avoids({ id, neighbours = [] }: Submitted, other: Submitted): boolean {
  return neighbours.some(
    ({ keep, weight, labels }) =>
      keep === 'apart' &&
      weight === undefined &&
      folderOf(id) === folderOf(other.id) &&
      labels !== undefined &&
      Object.entries(labels).every(([key, value]) => other.labels?.[key] === value),
  )
}
