/**
 * How long allocations that have ended are kept: for `endedRetentionMs`, at most `endedPerJob` of one job, and at most
 * this member's share of all that the cluster shows.
 *
 * Some stay longer because they still decide something. The latest completed and the latest failed allocation of a
 * batch's slot say that the work is done, or how often it was tried. They stay as long as the job does. The latest
 * failed allocation of any other slot stays until the slot's back-off is over. Otherwise a job that crashes everywhere
 * would be placed again and again without a pause.
 */

import { type AllocationId, compareText, type JobId, type Millis } from '../../base/id.ts'
import { invariant } from '../../base/invariant.ts'
import { limits } from '../../base/limits.ts'
import { SparseMap } from '../../base/sparse.ts'
import { type AllocationBody, isEnded } from '../../records/allocation.ts'
import { keepDefault } from '../../records/job/batch.ts'
import { durationMs } from '../../records/job/duration.ts'
import { isCurrent, type Job } from '../job/job.ts'
import { evidenceKeptMs, isTrusted } from '../quarantine/rules.ts'

export interface Ended {
  readonly body: AllocationBody
  readonly at: Millis
  /** True once so many others have ended that this one is no longer shown. */
  readonly isCrowdedOut?: boolean
}

export interface RetentionLimits {
  readonly endedRetentionMs: Millis
  readonly endedPerJob: number
}

export interface Retained {
  /** These can be forgotten now. */
  readonly expired: readonly Ended[]
  /** When to look again. Undefined when nothing expires by itself. */
  readonly nextAt: Millis | undefined
}

/** Sorts out the ended allocations of one job, which is undefined once it has been deleted. */
export function retain(
  ended: readonly Ended[],
  job: Job | undefined,
  bounds: RetentionLimits,
  now: Millis,
): Retained {
  const newestFirst = [...ended].sort(compareEnded)
  const latest = latestOfSlots(newestFirst)
  const expired: Ended[] = []
  let shown = 0
  let nextAt = Number.POSITIVE_INFINITY
  for (const each of newestFirst) {
    const keptUntil = Math.max(
      latest.has(each) ? neededUntil(each, job) : 0,
      evidenceUntil(each, job),
    )
    shown += 1
    const isShown = shown <= bounds.endedPerJob && each.isCrowdedOut !== true
    const shownUntil = isShown ? each.at + bounds.endedRetentionMs : 0
    const until = Math.max(keptUntil, shownUntil)
    if (until <= now) expired.push(each)
    else nextAt = Math.min(nextAt, until)
  }
  return { expired, nextAt: Number.isFinite(nextAt) ? nextAt : undefined }
}

/** Until when the latest ended allocation of a slot still decides something. */
function neededUntil({ body, at, isCrowdedOut }: Ended, job: Job | undefined): Millis {
  if (job === undefined || body.slot >= job.count) return 0
  // Its result stands in the record of the schedule. What is kept here are its logs.
  if (job.scheduled?.end !== undefined)
    return isCrowdedOut && !job.isLastRun ? 0 : at + durationMs(job.spec.batch?.keep ?? keepDefault)
  if (job.spec.type === 'batch' && isCurrent(job, body)) return Number.POSITIVE_INFINITY
  return body.state === 'failed' ? at + durationMs(job.spec.restart.delayMax) : 0
}

/** An allocation that was lost with its machine is the evidence for a quarantine. */
function evidenceUntil({ body, at }: Ended, job: Job | undefined): Millis {
  if (body.nodeLosses === undefined || job === undefined) return 0
  return isCurrent(job, body) && !isTrusted(job) ? at + evidenceKeptMs : 0
}

/** The last allocation of each slot that completed, and the last one that failed. */
function latestOfSlots(newestFirst: readonly Ended[]): ReadonlySet<Ended> {
  const seen = new Set<string>()
  const latest = new Set<Ended>()
  for (const each of newestFirst) {
    const kind = `${each.body.slot} ${each.body.state}`
    if (seen.has(kind)) continue
    seen.add(kind)
    latest.add(each)
  }
  return latest
}

function compareEnded(a: Ended, b: Ended): number {
  return b.at - a.at || compareText(b.body.id, a.body.id)
}

/** The ended allocations of this member, by job. */
export class EndedAllocations {
  readonly #byJob = new SparseMap<JobId, Map<AllocationId, Ended>>()
  readonly #jobOf = new SparseMap<AllocationId, JobId>()
  /** In the order in which they ended. */
  #shown: AllocationId[] = []

  add(body: AllocationBody, at: Millis): void {
    invariant(
      isEnded(body.state),
      'an allocation counts as ended although its record says that it goes on',
    )
    const ofJob = this.#byJob.get(body.job) ?? new Map<AllocationId, Ended>()
    this.#byJob.set(body.job, ofJob.set(body.id, { body, at }))
    this.#jobOf.set(body.id, body.job)
    this.#shown.push(body.id)
  }

  /** Marks the oldest as no longer shown, until at most `max` are left. Returns the jobs that have to be looked at. */
  crowdOut(max: number): readonly JobId[] {
    const over = this.#shown.splice(0, Math.max(0, this.#shown.length - max))
    return over.flatMap((id) => {
      const job = this.#jobOf.get(id)
      const ofJob = job === undefined ? undefined : this.#byJob.get(job)
      if (ofJob === undefined) return []
      ofJob.set(id, { ...ofJob.get(id)!, isCrowdedOut: true })
      return job!
    })
  }

  remove(id: AllocationId): void {
    const job = this.#jobOf.get(id)
    if (job === undefined) return
    this.#jobOf.delete(id)
    const ofJob = this.#byJob.get(job)
    ofJob?.delete(id)
    if (ofJob?.size === 0) this.#byJob.delete(job)
  }

  has(id: AllocationId): boolean {
    return this.#jobOf.has(id)
  }

  hasJob(job: JobId): boolean {
    return this.#byJob.has(job)
  }

  ofJob(job: JobId): readonly Ended[] {
    return [...(this.#byJob.get(job)?.values() ?? [])]
  }

  /** Drops the allocations of the job that have expired, as many as one step may. */
  expire(
    id: JobId,
    job: Job | undefined,
    config: Pick<RetentionLimits, 'endedRetentionMs'>,
    now: Millis,
  ): { readonly expired: readonly AllocationId[]; readonly nextAt: Millis | undefined } {
    const bounds = { ...config, endedPerJob: limits.endedPerJob }
    const { expired, nextAt } = retain(this.ofJob(id), job, bounds, now)
    const ids = expired.slice(0, limits.allocationsPerStep).map((each) => each.body.id)
    for (const each of ids) this.remove(each)
    return { expired: ids, nextAt: ids.length < expired.length ? now : nextAt }
  }

  /** The allocations that had host ports. */
  withPorts(): readonly AllocationId[] {
    return [...this.#jobOf]
      .filter(
        ([id, job]) => Object.keys(this.#byJob.get(job)?.get(id)?.body.ports ?? {}).length > 0,
      )
      .map(([id]) => id)
      .sort(compareText)
  }

  /** The latest ended allocation of a slot that is still kept, of the given state if there is one. */
  latest(job: JobId, slot: number, state?: AllocationBody['state']): Ended | undefined {
    return this.ofJob(job)
      .filter(({ body }) => body.slot === slot && (state === undefined || body.state === state))
      .sort(compareEnded)[0]
  }
}
