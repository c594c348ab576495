/**
 * Checks S9: a change never takes a service below its `minHealthy`. Changes are roll-outs, drains, moves, rebalances
 * and preemptions. A slot is out from the stop of its last healthy instance until another one is healthy. Slots that a
 * fault, a crash or a person has stopped are not counted.
 */
import type { AllocationId, JobId, Millis } from '../../protocol/base/id.ts'
import type { StopTask } from '../../protocol/contract/effect.ts'
import type { Machine } from '../machine/machine.ts'
import { healthyAfterUs } from '../machine/task-life.ts'
import type { BegunTask, TaskWatcher } from '../machine/task-watcher.ts'
import type { Ledger } from '../workload/ledger.ts'
import type { Calm } from './calm.ts'

/** A steward may act on the job as it was so long ago. */
const newsUs = 3_000_000

interface Instance {
  readonly machine: Machine
  readonly job: JobId
  readonly slot: number
  readonly healthyUs: number
}

export class MinHealthyChecker implements TaskWatcher {
  /** How many stops by a change were checked. */
  checked = 0
  readonly #calm: Calm
  readonly #ledger: Ledger
  readonly #violations: string[]
  readonly #leaseUs: number
  /** Those that were not asked to stop. Some may have crashed since. */
  readonly #instances = new Map<AllocationId, Instance>()
  /** By job: its slots that are out, and since when. */
  readonly #out = new Map<JobId, Map<number, number>>()

  constructor(calm: Calm, ledger: Ledger, violations: string[], leaseMs: Millis) {
    this.#leaseUs = 1000 * leaseMs
    this.#calm = calm
    this.#ledger = ledger
    this.#violations = violations
  }

  onBegun(machine: Machine, { allocation, job, slot, task }: BegunTask): void {
    const healthyUs = machine.nowUs + healthyAfterUs(task)
    this.#instances.set(allocation, { machine, job, slot, healthyUs })
  }

  onStopAsked(machine: Machine, { allocation }: StopTask): void {
    const stopped = this.#instances.get(allocation)
    if (stopped === undefined) return
    const { nowUs } = machine
    const out = this.#slotsOut(stopped.job, nowUs)
    const wasServing = serves(allocation, stopped, nowUs)
    this.#instances.delete(allocation)
    const view = machine.core.view()
    const job = view.job(stopped.job)
    const body = view.allocation(allocation)?.body
    if (job?.spec.type !== 'service' || !(body?.healthy || body?.wasHealthy) || !wasServing) return
    // Its node has lost its block, so it served nobody.
    if (view.hostOf({ member: machine.id, body }) === undefined) return
    if (stopped.slot >= job.count || this.#ledger.wasStoppedByHand(allocation)) return
    // A new image for `inPlace` is an explicit stop too. The allocation goes on.
    if (body.state === 'running' && body.tasks.some(({ imageName }) => imageName !== undefined))
      return
    // A lease ends a whole term after the fault that has kept it from being renewed.
    const delayUs = body.cause?.code === 'lease-unavailable' ? this.#leaseUs : 0
    if (!this.#calm.holdsSince(nowUs - delayUs) || this.#isServed(stopped, nowUs)) return
    this.checked++
    out.set(stopped.slot, nowUs)
    const since = this.#ledger.changedUs(job.id) + newsUs
    const slots = [...out].filter(
      ([slot, us]) => slot < job.count && us >= since && this.#calm.holdsSince(us),
    )
    if (slots.length > job.count - job.minHealthy)
      this.#violations.push(
        `S9: ${job.id} has ${slots.length} of ${job.count} instances stopped, and needs ${job.minHealthy} ` +
          `healthy; ${allocation} stops because ${body.reason} (at ${nowUs} µs)`,
      )
  }

  /** Forgets the slots that have been healthy again. */
  #slotsOut(job: JobId, nowUs: number): Map<number, number> {
    const out = this.#out.get(job) ?? new Map<number, number>()
    this.#out.set(job, out)
    for (const each of this.#instances.values())
      if (
        each.job === job &&
        each.healthyUs <= nowUs &&
        each.healthyUs >= (out.get(each.slot) ?? 0)
      )
        out.delete(each.slot)
    return out
  }

  #isServed({ job, slot }: Instance, nowUs: number): boolean {
    return [...this.#instances].some(
      ([id, each]) => each.job === job && each.slot === slot && serves(id, each, nowUs),
    )
  }
}

function serves(id: AllocationId, { machine, healthyUs }: Instance, nowUs: number): boolean {
  return healthyUs <= nowUs && machine.runtime.running().some(({ allocation }) => allocation === id)
}
