/**
 * The runners of this member's allocations that have not ended, by id, job and slot, with the sum of what they take.
 * The sum does not come from the replicated records, because an admission has to count what was admitted a moment ago.
 */
import { type AllocationId, compareText, type JobId } from '../../base/id.ts'
import { invariant } from '../../base/invariant.ts'
import { SparseMap } from '../../base/sparse.ts'
import { fixedPorts } from '../../records/job/job.ts'
import {
  add,
  isNegative,
  isNothing,
  noResources,
  type Resources,
  subtract,
} from '../../records/job/resources.ts'
import type { Reason } from '../../records/reasons.ts'
import type { AllocationRunner } from './allocation-runner.ts'
import { Reservations } from './reservations.ts'

interface OfJob {
  readonly all: Set<AllocationRunner>
  readonly bySlot: Map<number, readonly AllocationRunner[]>
}

const none: readonly AllocationRunner[] = []

export class Roster {
  readonly reservations = new Reservations()
  readonly #runners = new SparseMap<AllocationId, AllocationRunner>()
  readonly #byJob = new SparseMap<JobId, OfJob>()
  #committed: Resources = noResources

  get size(): number {
    return this.#runners.size
  }

  /** What the allocations take together. */
  get committed(): Resources {
    return this.reservations.withUncovered(this.#committed)
  }

  add(runner: AllocationRunner): void {
    const { id, job, slot, resources } = runner.body
    invariant(!this.#runners.has(id), 'this node has taken the same allocation twice')
    this.#runners.set(id, runner)
    const ofJob: OfJob = this.#byJob.get(job) ?? { all: new Set(), bySlot: new Map() }
    ofJob.all.add(runner)
    ofJob.bySlot.set(slot, [...this.ofSlot(job, slot), runner])
    this.#byJob.set(job, ofJob)
    this.#committed = add(this.#committed, resources)
    this.reservations.add(runner)
  }

  /** Returns the allocations with which it has shared a reservation. */
  remove(runner: AllocationRunner): AllocationRunner[] {
    const { id, job, slot, resources } = runner.body
    const wasHere = this.#runners.delete(id)
    invariant(wasHere, 'the resources of an allocation were given back twice')
    const { all, bySlot } = this.#byJob.get(job)!
    const others = this.ofSlot(job, slot).filter((each) => each !== runner)
    if (others.length > 0) bySlot.set(slot, others)
    else bySlot.delete(slot)
    all.delete(runner)
    if (all.size === 0) this.#byJob.delete(job)
    this.#committed = subtract(this.#committed, resources)
    const isRight = this.size === 0 ? isNothing(this.#committed) : !isNegative(this.#committed)
    invariant(isRight, 'what this node has promised is not the sum of what its allocations take')
    return this.reservations.remove(runner)
  }

  /** Gives back what the allocation need not keep any more. Returns why it has to stop, if it has lost its room. */
  review(runner: AllocationRunner): Reason | undefined {
    const [smaller, before] = [this.reservations.shrunk(runner), runner.body.resources]
    if (smaller !== undefined) {
      runner.keep(smaller)
      this.#committed = add(subtract(this.#committed, before), runner.body.resources)
    }
    return this.reservations.stopReason(runner.body)
  }

  get(id: AllocationId): AllocationRunner | undefined {
    return this.#runners.get(id)
  }

  ids(): AllocationId[] {
    return [...this.#runners.keys()].sort(compareText)
  }

  runners(): Iterable<AllocationRunner> {
    return this.#runners.values()
  }

  hasJob(job: JobId): boolean {
    return this.#byJob.has(job)
  }

  /** In order of admission. */
  ofJob(job: JobId): Iterable<AllocationRunner> {
    return this.#byJob.get(job)?.all ?? none
  }

  ofSlot(job: JobId, slot: number): readonly AllocationRunner[] {
    return this.#byJob.get(job)?.bySlot.get(slot) ?? none
  }

  /** The host ports that the allocations have, and the fixed ones that they are going to reserve. */
  hostPorts(): ReadonlySet<number> {
    const ports = new Set<number>()
    for (const { body, spec } of this.#runners.values()) {
      for (const port of Object.values(body.ports)) ports.add(port)
      for (const port of spec === undefined ? [] : fixedPorts(spec)) ports.add(port)
    }
    return ports
  }
}
