/**
 * The runs of the jobs that a schedule follows. One that somebody has dispatched counts like any other: whoever repeats
 * a failed import by hand wants what comes after it, too.
 */
import { newsMs } from '../../base/config.ts'
import { earliest } from '../../base/deadline.ts'
import { type JobId, type Millis, millisOf } from '../../base/id.ts'
import { hasOnlyRuns } from '../../records/job/job.ts'
import { followedText } from '../../records/job/schedule.ts'
import type { Inventory } from '../state/inventory.ts'
import { awaitedOf, type EndedRun, type FollowedRuns, type Marks } from '../timetable/following.ts'
import type { OtherJobs, Result } from './dependencies.ts'
import { isUnderWay } from './earlier-run.ts'
import type { Job } from './job.ts'

export interface Followed {
  readonly runs: FollowedRuns
  /** Which of them have been followed. */
  readonly marks: Marks
  /** The last ones. */
  readonly before: readonly JobId[]
}

/** Returns undefined for a schedule that follows no other job. */
export function followedBy(
  { spec, schedule }: Job,
  others: OtherJobs,
  inventory: Pick<Inventory, 'allocationsOf'>,
): Followed | undefined {
  const { after, when } = spec.schedule ?? {}
  const marks = schedule?.marks
  if (after === undefined || marks === undefined) return undefined
  const wanted: Result = when === 'any-failed' ? 'failed' : 'succeeded'
  const newRuns = (id: JobId): EndedRun[] =>
    others
      .runsOf(id)
      .flatMap((run): EndedRun[] => {
        const endedAt = endOf(run, inventory)
        if (endedAt === undefined || endedAt < marks[id]!) return []
        if (resultOfRun(run, others) !== wanted) return []
        // The steward of a schedule notes the ends of its runs in order. Each dispatched run has a steward of its own.
        const waitsUntil = run.scheduled === undefined ? { waitsUntil: endedAt + newsMs } : {}
        return [{ id: run.id, at: timeOf(run), endedAt, ...waitsUntil }]
      })
      .sort((a, b) => a.endedAt - b.endedAt)
  const before = schedule!.runs.flatMap(({ follows }) => follows ?? [])
  return { runs: new Map(after.map((id) => [id, newRuns(id)])), marks, before }
}

/** The runs whose turn has come, and when that of the next one comes. */
export function settledRuns(
  { runs, ...rest }: Followed,
  time: Millis,
): { followed: Followed; nextAt: Millis | undefined } {
  const waiting = [...runs.values()].flat().flatMap(({ waitsUntil = 0 }) => waitsUntil)
  const nextAt = earliest(...waiting.filter((until) => until > time))
  // What ended later has to wait, too.
  const isSettled = ({ endedAt }: EndedRun) => nextAt === undefined || endedAt + newsMs < nextAt
  const settled = [...runs].map(([id, ended]) => [id, ended.filter(isSettled)] as const)
  return { followed: { runs: new Map(settled), ...rest }, nextAt }
}

/** What the next run waits for, for a person. Undefined if nothing is missing. */
export function awaitedRuns(
  { spec, schedule }: Job,
  { runs, marks }: Followed,
  others: Pick<OtherJobs, 'job'>,
): string | undefined {
  const awaited = awaitedOf(runs, marks).map((id) => `${id}${whyNone(others.job(id))}`)
  const isDue = spec.schedule?.when !== undefined && spec.schedule.when !== 'all-succeeded'
  if (schedule?.isPaused || awaited.length === 0 || (isDue && awaited.length < runs.size))
    return undefined
  return `the next run is waiting for ${followedText({ ...spec.schedule, after: awaited })}`
}

function whyNone(job: Job | undefined): string {
  if (job === undefined) return ' (which does not exist)'
  return hasOnlyRuns(job.spec) ? '' : ' (which has neither a schedule nor parameters)'
}

/** When the end of the run became known. */
function endOf(
  { id, scheduled }: Job,
  inventory: Pick<Inventory, 'allocationsOf'>,
): Millis | undefined {
  if (scheduled !== undefined) return scheduled.end?.notedAt ?? scheduled.end?.endedAt
  const stamps = inventory.allocationsOf(id).map(({ stamp }) => stamp)
  return stamps.length === 0 ? undefined : millisOf(Math.max(...stamps))
}

/** Undefined for one that goes on, and for one that was cancelled. */
function resultOfRun(run: Job, others: OtherJobs): Result | undefined {
  const end = run.scheduled?.end
  if (end !== undefined)
    return end.state === 'complete' ? 'succeeded' : end.state === 'failed' ? 'failed' : undefined
  return run.isCancelled || isUnderWay(run, others) ? undefined : others.resultOf(run)
}

function timeOf({ scheduled, born }: Job): Millis {
  return scheduled?.at ?? millisOf(born)
}
