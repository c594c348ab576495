/**
 * Checks that a folder gets no instance that takes it beyond its limit. It counts what really runs: each slot once, and
 * nothing that is being stopped.
 */
import { type AllocationId, type JobId, millisOf } from '../../protocol/base/id.ts'
import type { StopTask } from '../../protocol/contract/effect.ts'
import { isWithin } from '../../protocol/records/job/job-id.ts'
import type { Resources } from '../../protocol/records/job/resources.ts'
import type { Machine } from '../machine/machine.ts'
import type { RunningTask } from '../machine/runtime.ts'
import type { BegunTask, TaskWatcher } from '../machine/task-watcher.ts'
import type { Simulator } from '../simulator/simulator.ts'
import type { Ledger } from '../workload/ledger.ts'
import type { Calm } from './calm.ts'

export const measures = ['cpu', 'memory', 'instances'] as const
export type Use = { [measure in (typeof measures)[number]]: number }

export type Taken = Pick<RunningTask, 'job' | 'slot' | 'resources'>

/** A keeper may act on the limit as it was so long ago. */
const newsUs = 3_000_000

export function useOfSlot({ cpu, memory }: Pick<Resources, 'cpu' | 'memory'>): Use {
  return { cpu, memory, instances: 1 }
}

/** A slot with two instances counts as the smaller or the larger one. */
export function useOfFolder(
  folder: string,
  tasks: readonly Taken[],
  choose: (a: number, b: number) => number,
): Use {
  const slots = new Map<string, Use>()
  for (const { job, slot, resources } of tasks.filter(({ job }) => isWithin(folder, job))) {
    const use = useOfSlot(resources)
    const other = slots.get(`${job} ${slot}`) ?? use
    for (const measure of measures) use[measure] = choose(use[measure], other[measure])
    slots.set(`${job} ${slot}`, use)
  }
  const sum: Use = { cpu: 0, memory: 0, instances: 0 }
  for (const use of slots.values()) for (const measure of measures) sum[measure] += use[measure]
  return sum
}

export class QuotaChecker implements TaskWatcher {
  /** How many starts under a limit were checked. */
  checked = 0
  readonly #simulator: Simulator
  readonly #calm: Calm
  readonly #ledger: Ledger
  readonly #violations: string[]
  readonly #stopping = new Set<AllocationId>()
  /** By job and slot: the most that it has had. A slot keeps that while it is replaced, whatever the limit is. */
  readonly #had = new Map<string, Use>()

  constructor(simulator: Simulator, calm: Calm, ledger: Ledger, violations: string[]) {
    this.#simulator = simulator
    this.#calm = calm
    this.#ledger = ledger
    this.#violations = violations
  }

  onStopAsked(_: Machine, { allocation }: StopTask): void {
    this.#stopping.add(allocation)
  }

  onBegun(machine: Machine, { allocation, job, slot }: BegunTask): void {
    const started = machine.runtime.running().find((each) => each.allocation === allocation)
    if (started === undefined) return
    const grown = this.#grow(
      job,
      this.#slotOn(machine, job, slot, machine),
      useOfSlot(started.resources),
    )
    const admittedUs = admissionOf(machine, allocation)
    if (admittedUs === undefined || !this.#calm.holdsSince(admittedUs)) return
    const tasks = this.#simulator.machines
      .flatMap((host) =>
        host.runtime
          .running()
          .map((each) => ({ ...each, slot: this.#slotOn(host, each.job, each.slot, machine) })),
      )
      .filter((each) => !this.#stopping.has(each.allocation))
    for (const { folder, limit } of machine.core.view().quotas().quotas) {
      const isInForce = admittedUs >= this.#ledger.changedUs(`${folder}/`) + newsUs
      if (limit === undefined || !isWithin(folder, job) || !isInForce) continue
      this.checked++
      const used = useOfFolder(folder, tasks, Math.min)
      const over = grown.find((measure) => used[measure] > (limit[measure] ?? Infinity))
      if (over !== undefined)
        this.#violations.push(
          `quotas: ${allocation} takes ${folder} to ${used[over]} of ${limit[over]} ${over} (at ${machine.nowUs} µs)`,
        )
    }
  }

  /** Each machine counts as a slot of a system job. */
  #slotOn(host: Machine, job: JobId, slot: number, witness: Machine): number {
    const isSystem = witness.isUp && witness.core.view().specs(job)?.spec.type === 'system'
    return isSystem ? this.#simulator.machines.indexOf(host) : slot
  }

  /** Returns the measures of which the slot has more than it ever had. */
  #grow(job: JobId, slot: number, use: Use): (keyof Use)[] {
    const had = this.#had.get(`${job} ${slot}`) ?? { cpu: 0, memory: 0, instances: 0 }
    const grown = measures.filter((measure) => use[measure] > had[measure])
    for (const measure of grown) had[measure] = use[measure]
    this.#had.set(`${job} ${slot}`, had)
    return grown
  }
}

/** When the machine admitted the allocation, in simulated time. Undefined if its agent cannot be asked. */
function admissionOf(machine: Machine, allocation: AllocationId): number | undefined {
  const view = machine.isUp ? machine.core.view() : undefined
  const created = view?.allocation(allocation)?.body.createdStamp
  if (view === undefined || created === undefined) return undefined
  return machine.nowUs - 1000 * Math.max(0, view.time() - millisOf(created))
}
