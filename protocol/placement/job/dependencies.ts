/**
 * Whether a job may begin, as far as it depends on others. A service that it needs must have a healthy instance, and
 * the batches that it comes after must have ended. Once an instance of the job has begun, nothing is asked any more. So
 * a lost instance does not wait for a database that is down for a moment, nor for a batch that was deleted since.
 */
import type { JobId } from '../../base/id.ts'
import type { Issue } from '../../base/schema.ts'
import { isLive, isProven } from '../../records/allocation.ts'
import { type After, awaitedBy } from '../../records/job/dependencies.ts'
import { hasOnlyRuns, type JobSpec } from '../../records/job/job.ts'
import type { ReasonWith } from '../../records/reasons.ts'
import type { Placed } from '../state/placed.ts'
import { completeSlots } from './batch.ts'
import { awaitedRun } from './earlier-run.ts'
import { isCurrent, type Job } from './job.ts'

/** Why a job does not begin. One that is skipped never begins, unless one of those before it runs again. */
export type AwaitedJob = ReasonWith<'waiting-for-job' | 'skipped'>

export type Result = 'succeeded' | 'failed' | 'skipped'

/** What a job can know of the others. */
export interface OtherJobs {
  job(id: JobId): Job | undefined
  /** Those that are remembered. */
  runsOf(id: JobId): readonly Job[]
  /** Those that are not lost. */
  presentOf(id: JobId): readonly Placed[]
  /** How a batch has ended. Undefined while it has not. */
  resultOf(job: Job): Result | undefined
}

/** Returns undefined if the job may begin, or has begun. */
export function awaitedJob(
  job: Job,
  allocations: readonly Placed[],
  others: OtherJobs,
): AwaitedJob | undefined {
  const { needs = [], after, run } = job.spec
  if (needs.length === 0 && after === undefined && run === undefined) return undefined
  if (hasBegun(job, allocations)) return undefined
  for (const id of needs) {
    const reason = whyNotHealthy(id, others)
    if (reason !== undefined) return waitsForJob(id, reason)
  }
  return (after && whyNotAfter(job, after, others)) ?? awaitedRun(job, others)
}

/** The reason for which the job is skipped, without more words. Undefined if it only waits. */
export function skippedBecause(awaited: AwaitedJob | undefined): string | undefined {
  return awaited?.code === 'skipped' ? awaited.detail : undefined
}

function skipped(detail: string): AwaitedJob {
  return { code: 'skipped', detail, message: `skipped: ${detail}` }
}

function waitsForJob(job: JobId, how: string): AwaitedJob {
  return { code: 'waiting-for-job', job, message: `waiting for job ${job}${how}` }
}

function hasBegun(job: Job, allocations: readonly Placed[]): boolean {
  return allocations.some(({ body }) =>
    job.spec.type === 'batch' ? isCurrent(job, body) : body.createdStamp > job.born,
  )
}

function whyNotHealthy(id: JobId, others: OtherJobs): string | undefined {
  if (others.job(id) === undefined) return ', which does not exist'
  const isHealthy = others.presentOf(id).some(({ body }) => isLive(body.state) && isProven(body))
  return isHealthy ? undefined : ' to be healthy'
}

function whyNotAfter(of: Job, { jobs, when }: After, others: OtherJobs): AwaitedJob | undefined {
  const results = jobs.map((id) => {
    const job = others.job(id)
    const result = job?.skipped === undefined ? job && others.resultOf(job) : 'skipped'
    return { id, job, result }
  })
  const wanted: Result = when === 'any-failed' ? 'failed' : 'succeeded'
  const missing = results.filter(({ result }) => result !== wanted)
  if (missing.length === 0 || (when !== 'all-succeeded' && missing.length < results.length))
    return undefined
  const open = missing.find(({ result }) => result === undefined)
  const over = missing.find(({ result }) => result !== undefined)
  if (over !== undefined && (open === undefined || when === 'all-succeeded')) {
    const ended = over.result === 'skipped' ? 'was skipped' : `has ${over.result}`
    if (!canBeSkipped(of)) return waitsForJob(over.id, `, which ${ended}`)
    return skipped(`${onlyIf(when, missing.length, over.id)} ${ended}`)
  }
  const { id, job } = open!
  // The others are deleted some time after their end. What they have decided holds.
  if (job === undefined && of.skipped !== undefined) return skipped(of.skipped)
  if (job === undefined) return waitsForJob(id, ', which does not exist')
  if (hasOnlyRuns(job.spec)) return waitsForJob(id, `, ${neverEnds(id)}`)
  return waitsForJob(id, ' to finish')
}

/** A service waits on until somebody has mended what it needs, and a scheduled run until it is too late for it. */
function canBeSkipped({ spec, scheduled }: Job): boolean {
  return spec.type === 'batch' && scheduled === undefined
}

function onlyIf(when: After['when'], count: number, id: JobId): string {
  const wanted = when === 'any-failed' ? 'fails' : 'succeeds'
  return count === 1 || when === 'all-succeeded'
    ? `it runs only if ${id} ${wanted}, and that`
    : `it runs only if one of ${count} jobs ${wanted}, and ${id}`
}

function neverEnds(id: JobId): string {
  return `which runs repeatedly: write schedule: { after: [${id}] }, or name one of its runs`
}

/** What is wrong with the jobs that a submitted one names, as far as they are known. */
export function relationIssues(
  { needs = [], after, schedule }: JobSpec,
  jobOf: (id: JobId) => JobSpec | undefined,
): Issue[] {
  const issuesOf = (path: string, ids: readonly JobId[], problemOf: (of: JobSpec) => string) =>
    ids.flatMap((id, i): Issue[] => {
      const spec = jobOf(id)
      const problem = spec && problemOf(spec)
      return problem ? [{ path: `${path}[${i}]`, message: `names ${id}, ${problem}` }] : []
    })
  return [
    ...issuesOf('needs', needs, (of) => (hasOnlyRuns(of) ? 'which has no instances itself' : '')),
    ...issuesOf('after.jobs', after?.jobs ?? [], (of) => (hasOnlyRuns(of) ? neverEnds(of.id) : '')),
    ...issuesOf('schedule.after', schedule?.after ?? [], (of) => {
      if (hasOnlyRuns(of)) return ''
      return of.type === 'batch'
        ? `which runs once: write after: { jobs: [${of.id}] }`
        : 'which does not run to completion'
    }),
  ]
}

/** Returns how the batch has ended, or undefined while something is to be done. */
export function resultOf(
  job: Job,
  allocations: readonly Placed[],
  hasFailed: (slot: number) => boolean,
): Result | undefined {
  if (job.spec.type !== 'batch' || job.count === 0) return undefined
  const done = completeSlots(job, allocations)
  if (done.size === job.count) return 'succeeded'
  for (let slot = 0; slot < job.count; slot++)
    if (!done.has(slot) && !hasFailed(slot)) return undefined
  return 'failed'
}

/**
 * Returns the way from the job back to itself, such as `a → b → a`, if it would wait for itself. `jobOf` returns the
 * others.
 */
export function cycleOf(
  spec: JobSpec,
  jobOf: (id: JobId) => JobSpec | undefined,
): string | undefined {
  const cameFrom = new Map<JobId, JobId>()
  const next: JobId[] = [spec.id]
  for (let at = next.shift(); at !== undefined; at = next.shift()) {
    const each = at === spec.id ? spec : jobOf(at)
    if (each === undefined) continue
    for (const id of awaitedBy(each)) {
      if (id === spec.id) return [...wayTo(at, spec.id, cameFrom), spec.id].join(' → ')
      if (cameFrom.has(id)) continue
      cameFrom.set(id, at)
      next.push(id)
    }
  }
  return undefined
}

function wayTo(end: JobId, start: JobId, cameFrom: ReadonlyMap<JobId, JobId>): JobId[] {
  const way = [end]
  while (way[0] !== start) way.unshift(cameFrom.get(way[0]!)!)
  return way
}
