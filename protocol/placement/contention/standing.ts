/**
 * How one job stands against others, at one moment: whose instances it may stop, and who comes before it. This takes in
 * what has been asked for and is in no record yet, so the second slot of a job takes the first into account.
 *
 * Of two jobs only those quotas count that cover one and not the other. No two jobs can stop each other in turn: a
 * priority counts only for a job that would borrow nothing, and borrowed room goes only to a folder that then has no
 * more than the one that loses it. Only the resources count that the node lacks, so a folder that borrows idle
 * CPU still gets its share of the GPUs.
 */
import type { AllocationId, JobId, MemberId, Millis } from '../../base/id.ts'
import { isLive } from '../../records/allocation.ts'
import { type JobSpec, slotResources } from '../../records/job/job.ts'
import { isWithin } from '../../records/job/job-id.ts'
import { add, type Dimension, noResources, type Resources } from '../../records/job/resources.ts'
import { mayBorrow } from '../../records/quota.ts'
import type { Job } from '../job/job.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Inventory } from '../state/inventory.ts'
import type { Placed } from '../state/placed.ts'
import type { Ledger } from './ledger.ts'
import { promiseOf, Spare } from './promise.ts'
import type { Rules } from './rules.ts'
import { borrowedOf, noUse, plus, type Use, useOf } from './use.ts'
import type { Victim } from './victims.ts'

export interface Sources {
  readonly context: PlacementContext
  readonly inventory: Inventory
  readonly rules: Rules
  readonly ledger: Ledger
}

/** A slot that a member was asked for, and that has no allocation yet. */
export interface Asked {
  readonly job: JobId
  readonly slot: number
  readonly member: MemberId
  readonly need: Resources
  /** The instances that are to stop for it. */
  readonly victims?: readonly AllocationId[] | undefined
}

type Lacking = readonly Dimension[]

const borrowedRanks = 101

export class Standing {
  readonly spec: JobSpec
  /** The instances that are to stop, whether their records say so or not. */
  readonly going = new Set<AllocationId>()
  /** True once it has met an instance that it would stop, and whose job cannot spare it. */
  hasMetNeeded = false
  readonly #sources: Sources
  readonly #now: Millis
  readonly #need: Use
  readonly #asked = new Map<MemberId, Asked[]>()
  /** By folder: how much its use is about to change. */
  readonly #changes = new Map<string, Use>()
  readonly #spares = new Map<JobId, Spare>()

  constructor(spec: JobSpec, asked: Iterable<Asked>, sources: Sources, now: Millis) {
    this.spec = spec
    this.#sources = sources
    this.#now = now
    this.#need = useOf(slotResources(spec))
    for (const each of asked) this.note(each)
  }

  note(asked: Asked): void {
    const { member, victims = [] } = asked
    this.#asked.set(member, [...this.askedOf(member), asked])
    for (const id of victims) this.going.add(id)
    const placed = victims.flatMap((id) => this.#sources.inventory.allocation(id) ?? [])
    for (const { body } of placed) this.#spares.delete(body.job)
    // The ledger counts it once the records of the victims tell of it.
    if (placed.some(({ body }) => body.preemptedFor !== undefined)) return
    this.#change(asked.job, useOf(asked.need), 1)
    for (const { body } of placed)
      if (isLive(body.state)) this.#change(body.job, useOf(body.resources), -1)
  }

  askedOf(member: MemberId): readonly Asked[] {
    return this.#asked.get(member) ?? []
  }

  neededOn(member: MemberId): Resources {
    return this.askedOf(member).reduce((sum, { need }) => add(sum, need), noResources)
  }

  /** Returns undefined if the instance may not be stopped for the job. */
  victimOf(placed: Placed, lacking: Lacking): Victim | undefined {
    const { body } = placed
    const job = this.#sources.inventory.job(body.job)
    if (job === undefined || !isLive(body.state) || this.going.has(body.id)) return undefined
    // A plan may be about the same job with a higher priority.
    if (job.id === this.spec.id) return undefined
    const rank = this.#rankOf(job, placed, lacking, [])
    if (rank === undefined) return undefined
    if (!this.#spareOf(job).allows([placed])) {
      this.hasMetNeeded ||= job.spec.type !== 'system'
      return undefined
    }
    const since = body.runningSince
    const ranMs = since === null ? 0 : Math.max(0, this.#now - this.#sources.context.toNow(since))
    return { placed, rank, ranMs }
  }

  mayJoin({ placed, rank }: Victim, others: readonly Victim[], lacking: Lacking): boolean {
    const job = this.#sources.inventory.job(placed.body.job)!
    const beside = others.map((each) => each.placed)
    if (rank < 0 && this.#rankOf(job, placed, lacking, beside) === undefined) return false
    if (promiseOf(job) === 0) return true
    return this.#spareOf(job).allows([placed, ...beside.filter(({ body }) => body.job === job.id)])
  }

  /** Positive if the other job comes first: its folder would have borrowed less, or else it has the higher priority. */
  compareWith(other: JobSpec): number {
    const { rules } = this.#sources
    const own = this.#borrowed(this.spec.id, other.id, this.#need)
    const theirs = this.#borrowed(other.id, this.spec.id, useOf(slotResources(other)))
    return own - theirs || rules.priorityOf(other) - rules.priorityOf(this.spec)
  }

  #rankOf(
    job: Job,
    { body }: Placed,
    lacking: Lacking,
    beside: readonly Placed[],
  ): number | undefined {
    const { rules } = this.#sources
    const priority = rules.priorityOf(job.spec)
    const own = this.#borrowed(this.spec.id, job.id, this.#need, lacking)
    const freed = plus(noUse, useOf(body.resources), -1)
    const before = this.#borrowed(job.id, this.spec.id, noUse, lacking, beside)
    const after = this.#borrowed(job.id, this.spec.id, freed, lacking, beside)
    if (after < before && own <= after) return priority - borrowedRanks
    const isAbove = rules.isPreempting && own === 0 && rules.priorityOf(this.spec) > priority
    return isAbove ? priority : undefined
  }

  /** The most that a folder of the job would have borrowed, among those that the other job is not in. */
  #borrowed(
    job: JobId,
    other: JobId,
    change: Use,
    lacking?: Lacking,
    gone: readonly Placed[] = [],
  ): number {
    const { rules, ledger } = this.#sources
    if (!rules.isLending) return 0
    let largest = 0
    for (const { folder, quota } of rules.quotasOf(job)) {
      if (!mayBorrow(quota) || isWithin(folder, other)) continue
      let use = plus(plus(ledger.of(folder).live, this.#changes.get(folder) ?? noUse), change)
      for (const { body } of gone)
        if (isWithin(folder, body.job)) use = plus(use, useOf(body.resources), -1)
      largest = Math.max(largest, borrowedOf(use, quota, ledger.capacity(), lacking))
    }
    return largest
  }

  #change(job: JobId, use: Use, sign: 1 | -1): void {
    for (const { folder } of this.#sources.rules.quotasOf(job))
      this.#changes.set(folder, plus(this.#changes.get(folder) ?? noUse, use, sign))
  }

  #spareOf(job: Job): Spare {
    const spare = this.#spares.get(job.id) ?? new Spare(job, this.going, this.#sources)
    this.#spares.set(job.id, spare)
    return spare
  }
}
