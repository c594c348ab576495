/**
 * What this member does for a job as a whole, beside running its allocations. It places system jobs on its own node,
 * resumes interrupted removals, and forgets allocations that ended long ago.
 */

import type { Config } from '../../base/config.ts'
import { Deadlines } from '../../base/deadline.ts'
import type { JobId, Millis } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import type { Random } from '../../base/random.ts'
import { SparseSet } from '../../base/sparse.ts'
import type { EffectSink } from '../../contract/effect.ts'
import type { AllocationBody } from '../../records/allocation.ts'
import { allocationIdOf } from '../../records/job/job-id.ts'
import type { SystemPermits } from '../contention/system-permits.ts'
import { countsSlots } from '../fit/occupancy.ts'
import type { Job } from '../job/job.ts'
import { workOn } from '../state/blame.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Inventory } from '../state/inventory.ts'
import { type OwnState, refusalNow, refusalToBegin } from './admission.ts'
import type { OwnAllocations } from './own-allocations.ts'
import { EndedAllocations } from './retention.ts'
import { nextAttempt, SystemJobs } from './system-jobs.ts'
import { UnknownJobs } from './unknown-jobs.ts'

export interface LocalJobsInit {
  readonly config: Config
  readonly context: PlacementContext
  readonly inventory: Inventory
  readonly random: Random
  readonly allocations: OwnAllocations
  readonly ownState: () => OwnState
  readonly permit: SystemPermits['take']
}

export class LocalJobs {
  readonly ended = new EndedAllocations()
  readonly #init: LocalJobsInit
  readonly #systemJobs: SystemJobs
  readonly #unknownJobs: UnknownJobs
  readonly #touched = new SparseSet<JobId>()
  /** By job: when it is reviewed again. */
  readonly #deadlines = new Deadlines()

  constructor(init: LocalJobsInit) {
    this.#init = init
    this.#systemJobs = new SystemJobs(init.inventory)
    this.#unknownJobs = new UnknownJobs(init)
  }

  get hasWork(): boolean {
    return this.#touched.size > 0
  }

  onJobChanged(id: JobId): void {
    this.#systemJobs.note(id)
    if (this.#systemJobs.has(id) || this.ended.hasJob(id) || this.#slotsToRemove(id).length > 0)
      this.#touched.add(id)
  }

  /** The node has changed, so each system job may or may not run on it now. */
  touchSystemJobs(): void {
    for (const id of this.#systemJobs.ids()) this.#touched.add(id)
  }

  /** Takes up an allocation that an earlier agent has ended. */
  restoreEnded(body: AllocationBody, endedAt: Millis): void {
    this.ended.add(body, endedAt)
    this.#touched.add(body.job)
  }

  onEnded(body: AllocationBody, now: Millis): void {
    this.ended.add(body, now)
    this.#touched.add(body.job)
    const share = Math.ceil(limits.endedShown / this.#init.context.presentCount())
    for (const job of this.ended.crowdOut(Math.min(share, limits.endedShownPerMember)))
      this.#touched.add(job)
    // The node has more room now. System jobs that wait for it are served first.
    for (const id of this.#systemJobs.ids())
      if (!this.#init.allocations.roster.hasJob(id)) this.#touched.add(id)
  }

  deadline(): Millis | undefined {
    return this.#deadlines.next()
  }

  onDeadlines(now: Millis): void {
    for (const id of this.#deadlines.due(now)) this.#touched.add(id)
  }

  /** Looks at one of the jobs that were touched. */
  reviewNext(now: Millis, out: EffectSink): void {
    const [id] = this.#touched
    if (id === undefined) return
    this.#touched.delete(id)
    this.#deadlines.clear(id)
    workOn(id, () => {
      this.#forgetEnded(id, now, out)
      this.#placeSystemJob(id, now, out)
      this.#resumeRemovals(id, now, out)
    })
  }

  #forgetEnded(id: JobId, now: Millis, out: EffectSink): void {
    const { config, inventory, allocations } = this.#init
    if (!this.ended.hasJob(id)) return
    const job = inventory.job(id)
    const judgeAgainAt = (at: Millis): void => this.#deadlines.setEarliest(id, at)
    if (job === undefined && !this.#unknownJobs.isGone(id, { now, judgeAgainAt })) return
    const { expired, nextAt } = this.ended.expire(id, job, config, now)
    for (const allocation of expired) allocations.records.forget(allocation, now, out)
    if (nextAt !== undefined) this.#deadlines.set(id, nextAt)
  }

  #placeSystemJob(id: JobId, now: Millis, out: EffectSink): void {
    const job = this.#systemJobs.job(id)
    if (job !== undefined && !this.#init.allocations.roster.hasJob(id))
      this.#place(job, 0, now, out)
  }

  /** No steward places a slot over the count. So the node of its volume starts it, until its handoff is done. */
  #resumeRemovals(id: JobId, now: Millis, out: EffectSink): void {
    const { inventory, allocations } = this.#init
    const { roster } = allocations
    for (const slot of this.#slotsToRemove(id)) {
      const job = inventory.job(id)!
      const isInTheWay = job.spec.constraints.some(countsSlots) && roster.hasJob(id)
      if (!isInTheWay && roster.ofSlot(id, slot).length === 0) this.#place(job, slot, now, out)
    }
  }

  #slotsToRemove(id: JobId): number[] {
    const job = this.#init.inventory.job(id)
    if (job?.spec.type !== 'service') return []
    return this.#init.allocations.volumes.slotsToRemove(job.spec, job.count)
  }

  #place(job: Job, slot: number, now: Millis, out: EffectSink): void {
    const { config, allocations, ownState, random, permit } = this.#init
    const { id, version, specHash } = job
    const own = ownState()
    if (own.isLeaving) return
    const { failures, notBefore } = nextAttempt(job, this.ended.latest(id, slot))
    const refusal = refusalNow(own) ?? refusalToBegin(job, { job: id, slot }, own, now)
    if (now < notBefore) this.#deadlines.setEarliest(id, notBefore)
    else if (refusal !== undefined) this.#deadlines.setEarliest(id, now + config.waitingRetryMs)
    else {
      const drawn = allocationIdOf(id, slot, random.hex(8))
      const allocation = job.spec.type === 'system' ? permit(job, drawn, now, out) : drawn
      if (allocation === undefined)
        return this.#deadlines.setEarliest(id, now + config.waitingRetryMs)
      const wanted = { job: id, slot, version, specHash, allocation, failures, ended: [] }
      allocations.admit(wanted, now, out)
    }
  }
}
