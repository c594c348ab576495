/**
 * Makes the job that a scheduled time starts. It has no records of its own: everybody computes it from those of the
 * schedule. So all that is true of a batch is true of it, and a million of them a day leave nothing behind.
 *
 * Its id is that of the schedule with the time, such as `backup@20261217T030000Z`. Whichever steward lets it begin, it
 * is the same run.
 */
import { type JobId, type Millis, millisOf, type Stamp } from '../../base/id.ts'
import { sharedOfRecord } from '../../base/sharing.ts'
import { isSameContent, type Value } from '../../base/value.ts'
import type { JobSpec } from '../../records/job/job.ts'
import type { ScheduleSpec } from '../../records/job/schedule.ts'
import { kinds } from '../../records/kinds.ts'
import type { RunRecord } from '../../records/runs.ts'
import type { PlacementContext } from '../state/context.ts'
import { compactTime, plainTime, timeIn } from '../timetable/compact-time.ts'
import type { Due } from '../timetable/following.ts'
import { timetableOf } from '../timetable/timetable.ts'
import { startBy } from '../timetable/turn.ts'
import { type Given, runOf } from './dispatch.ts'
import { type Job, jobVersion } from './job.ts'
import type { ScheduleState } from './schedule-state.ts'
import { specHashOf } from './spec-hash.ts'

/** The clocks of members that are right differ by less. */
export const clocksDifferMs = 60_000

type Records = Pick<PlacementContext, 'read' | 'versions'>

export function scheduledRunId(schedule: JobId, at: Millis): JobId {
  return `${schedule}@${compactTime(at)}`
}

/** The id of a run that is on record. */
export const idOfRun = sharedOfRecord(
  ({ at }: RunRecord, schedule: JobId): JobId => scheduledRunId(schedule, at),
)

/** The key under which people cancel the run. */
export const cancellationKey = sharedOfRecord((run: RunRecord, schedule: JobId): string =>
  kinds.cancellation.key(idOfRun(run, schedule)),
)

/** Returns the schedule that the run belongs to. Undefined for any other job, and for a run that was dispatched. */
export function scheduleOfRun(id: JobId): JobId | undefined {
  const end = id.lastIndexOf('@')
  return end < 0 || timeIn(id.slice(end + 1)) === undefined ? undefined : id.slice(0, end)
}

/** The record of a run that begins now, with the version that the schedule has now. */
export function newRun({ id, spec, version }: Job, due: Due, born: Stamp): RunRecord {
  const { at, follows } = due
  const specHash = specHashOf(runSpec(spec, scheduledRunId(id, at), at))
  const run = { at, born, startBy: startBy(spec.schedule!, due), version, specHash }
  return follows === undefined ? run : { ...run, follows }
}

/**
 * The scheduled times that have had these runs. After clocks were set back, a run can have begun even before the time
 * that precedes its own. Then it was the run of an earlier time. Otherwise a job that runs every ten minutes would
 * stand still for an hour if the clocks are set back by an hour.
 */
export function timesOf(
  schedule: ScheduleSpec,
  runs: readonly RunRecord[],
  lagMs: Millis,
): Millis[] {
  if (lagMs === 0) return runs.map(({ at }) => at)
  const { upTo } = timetableOf(schedule)
  return runs.flatMap(({ at, born }) => {
    const time = upTo(at) ?? at
    const begunAt = millisOf(born) - lagMs
    return begunAt + clocksDifferMs < (upTo(time - 1) ?? 0) ? [] : [time]
  })
}

export function lateReason({ startBy }: Pick<RunRecord, 'startBy'>, lagMs: Millis): string {
  return `it could not begin before ${plainTime(startBy - lagMs)}`
}

interface ScheduleChange {
  readonly id: JobId
  /** The schedule as it is now, unless it was deleted. */
  readonly job: Job | undefined
  /** What the schedule was, and the jobs of its runs. */
  readonly before: {
    readonly schedule: ScheduleState | undefined
    readonly run: (id: JobId) => Job | undefined
  }
  /** The run about which people have written something. */
  readonly cancelled: JobId | undefined
}

/** The jobs of the runs that are other ones than before, or undefined for a run that is forgotten. */
export function* changedRuns(
  { id: schedule, job, before, cancelled }: ScheduleChange,
  records: Records,
): Iterable<[id: JobId, run: Job | undefined]> {
  const runs = job?.schedule?.runs ?? []
  const old = before.schedule?.runs ?? []
  for (const gone of old)
    if (!runs.some((run) => run === gone || run.at === gone.at))
      yield [idOfRun(gone, schedule), undefined]
  const [last, lastBefore] = [lastRuns(runs), lastRuns(old)]
  for (const run of runs) {
    const isLast = last.includes(run)
    // Nearly all runs are as they were, and this is done for each change of any.
    const isSame = old.includes(run) && lastBefore.includes(run) === isLast
    if (isSame && cancelled === undefined) continue
    const id = idOfRun(run, schedule)
    const changing = {
      ...(isCancelled(run, schedule, records) && { isCancelled: true as const }),
      ...(isLast && { isLastRun: true as const }),
    }
    const held = before.run(id)
    if (held && isSameRun(held, { scheduled: run, ...changing })) continue
    const { spec, images } = versionOfRun(run, job!, records)
    const plain = runJob(run, id, spec, job!.generation)
    const made = images === undefined ? plain : { ...plain, images }
    yield [id, changing.isCancelled || isLast ? { ...made, ...changing } : made]
  }
}

/** The last run that has ended, and the last that has failed. */
function lastRuns(runs: readonly RunRecord[]): (RunRecord | undefined)[] {
  return [
    runs.findLast(({ end }) => end !== undefined),
    runs.findLast(({ end }) => end?.state === 'failed'),
  ]
}

type Changing = Pick<Job, 'scheduled' | 'isCancelled' | 'isLastRun'>

function isSameRun(before: Changing, now: Changing): boolean {
  if (before.isCancelled !== now.isCancelled || before.isLastRun !== now.isLastRun) return false
  return isSameContent(before.scheduled as Value, now.scheduled as Value)
}

function isCancelled(run: RunRecord, schedule: JobId, { read }: Records): boolean {
  if (run.stopped !== undefined) return true
  const written = read(cancellationKey(run, schedule))
  return kinds.cancellation.read(written?.body ?? null)?.version === run.version
}

/** In a simulator, all members have the same job. */
const runJob = sharedOfRecord((run: RunRecord, id: JobId, of: JobSpec, generation: number): Job => {
  const spec = runSpec(of, id, run.at)
  const { version, specHash, born } = run
  const times = { born, stamp: born }
  return { id, version, generation, count: spec.count, spec, specHash, ...times, scheduled: run }
})

/**
 * The spec and the images with which the run began. If the schedule was changed eight times since, that is forgotten,
 * and the newest one has to do.
 */
function versionOfRun(
  { version }: RunRecord,
  schedule: Job,
  { versions }: Records,
): Pick<Job, 'spec' | 'images'> {
  if (version === schedule.version) return schedule
  for (const { author, counter, body } of versions?.(kinds.spec.key(schedule.id)) ?? []) {
    const known = kinds.spec.read(body)
    if (known !== undefined && jobVersion(known.generation, author, counter) === version)
      return known
  }
  return schedule
}

/** What a run of a scheduled job does. Its program finds the time for which it runs in the environment. */
export function runSpec(spec: JobSpec, id: JobId, at: Millis, given: Given = {}): JobSpec {
  const run = runOf(spec, id, given)
  const scheduled = { STARLING_SCHEDULED_TIME: plainTime(at) }
  return {
    ...run,
    tasks: run.tasks.map((task) => ({ ...task, env: { ...scheduled, ...task.env } })),
  }
}
