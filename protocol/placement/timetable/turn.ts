/** Decides which scheduled times have their turn now. All of it is given, so every steward decides the same. */
import type { JobId, Millis } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { durationMs } from '../../records/job/duration.ts'
import type { ScheduleSpec } from '../../records/job/schedule.ts'
import { type Due, dueAfter, type FollowedRuns, type Marks } from './following.ts'
import { timetableOf } from './timetable.ts'

export interface TurnFacts {
  /** All times up to this one have had their turn. */
  readonly settledUpTo: Millis
  /** The scheduled times of the runs that are remembered. After clocks were set back, such a time can come again. */
  readonly begun: readonly Millis[]
  /** How many runs go on. */
  readonly active: number
  readonly now: Millis
  /** How far the time of schedules is behind the cluster's. All times here are the cluster's, but for scheduled ones. */
  readonly lagMs: Millis
  /** For a schedule that follows other jobs: their runs, and which of them have been followed. */
  readonly followed?:
    | { readonly runs: FollowedRuns; readonly marks: Marks; readonly before: readonly JobId[] }
    | undefined
}

export interface Turn {
  /** The times whose runs begin now. */
  readonly begin: readonly Due[]
  readonly settledUpTo: Millis
  readonly marks?: Marks | undefined
  /** True if the runs that go on have to end before the next one begins. */
  readonly replaces: boolean
  /** When the next scheduled time comes. */
  readonly nextAt: Millis | undefined
}

/** A steward that dies has a successor within seconds. Whatever is later than this was missed by the whole cluster. */
const promptMs = 60_000

export function turnOf(schedule: ScheduleSpec, facts: TurnFacts): Turn {
  const { settledUpTo, active, now, lagMs, followed } = facts
  const { concurrency = 'allow', catchUp } = schedule
  const due = followed ? dueRuns(schedule, followed, now) : dueTimes(schedule, facts)
  const next = timetableOf(schedule).after(now - lagMs)
  const nextAt = next === undefined ? undefined : next + lagMs
  const newest = due.at(-1)
  const idle = { begin: [], settledUpTo, marks: followed?.marks, replaces: false, nextAt }
  if (newest === undefined) return idle
  if (active > 0 && concurrency === 'replace') return { ...idle, replaces: true }
  // With `all`, a time waits for its turn. Otherwise it is skipped while a run goes on.
  if (active > 0 && concurrency === 'forbid')
    return catchUp === 'all' ? idle : { ...idle, ...settledWith(skipped(newest)) }
  const begin =
    concurrency === 'allow'
      ? due.slice(0, Math.max(0, limits.activeRuns - active))
      : [catchUp === 'all' ? due[0]! : newest]
  return { ...idle, begin, ...settledWith(begin.at(-1)) }
}

/** What ended in the same moment as a run that is not followed is not followed either. */
function skipped({ marks, ...due }: Due): Due {
  if (marks === undefined) return due
  const passed = Object.entries(marks).map(([job, at]) => [job, at === due.since ? at + 1 : at])
  return { ...due, marks: Object.fromEntries(passed) }
}

function settledWith(due: Due | undefined): Partial<Pick<Turn, 'settledUpTo' | 'marks'>> {
  if (due === undefined) return {}
  return due.marks === undefined ? { settledUpTo: due.since } : { marks: due.marks }
}

/** Until when a run may begin, by the cluster's time. Without a deadline that is the next scheduled time. */
export function startBy(schedule: ScheduleSpec, { at, since }: Due): Millis {
  const { startDeadline } = schedule
  if (startDeadline !== undefined) return since + durationMs(startDeadline)
  const next = timetableOf(schedule).after(at)
  return next === undefined ? Number.MAX_SAFE_INTEGER : since + next - at
}

/** How late a run may be that begins now. */
function latenessOf({ catchUp, startDeadline }: ScheduleSpec): Millis {
  return Math.min(
    startDeadline === undefined ? Infinity : durationMs(startDeadline),
    catchUp === 'none' ? promptMs : Infinity,
  )
}

/** Several runs can end in the same moment, and none of them was missed. */
function dueRuns(
  schedule: ScheduleSpec,
  { runs, marks, before }: NonNullable<TurnFacts['followed']>,
  now: Millis,
): Due[] {
  const lateMs = latenessOf(schedule)
  const due = dueAfter(schedule.when, runs, marks, before).filter(
    ({ since }) => since >= now - lateMs,
  )
  if (schedule.catchUp === 'all') return due
  return due.filter((each, i) => each.since >= now - promptMs || i === due.length - 1)
}

/** The times that have come and may still begin. Unless all are to be caught up on, only the newest can. */
function dueTimes(
  schedule: ScheduleSpec,
  { settledUpTo, begun, now, lagMs }: Omit<TurnFacts, 'active'>,
): Due[] {
  const timetable = timetableOf(schedule)
  const shown = now - lagMs
  const since = Math.max(settledUpTo, now - latenessOf(schedule) - 1) - lagMs
  const dueAt = (at: Millis): Due[] => (begun.includes(at) ? [] : [{ at, since: at + lagMs }])
  if (schedule.catchUp !== 'all') {
    const newest = timetable.upTo(shown)
    return newest === undefined || newest <= since ? [] : dueAt(newest)
  }
  const due: Due[] = []
  for (let time = timetable.after(since); time !== undefined && time <= shown;) {
    due.push(...dueAt(time))
    if (due.length >= limits.activeRuns) break
    time = timetable.after(time)
  }
  return due
}
