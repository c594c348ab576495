/**
 * The runs of a scheduled job. Each schedule has one record, so a run costs no record of its own but its allocations.
 * Stewards write it. Two of them may write at the same time, so readers join all versions of the record
 * (placement/job/schedule-state.ts).
 */
import { limits } from '../base/limits.ts'
import {
  dictionary,
  type Infer,
  list,
  literal,
  natural,
  nullable,
  object,
  optional,
  text,
} from '../base/schema.ts'
import { causeSchema } from './cause.ts'
import { versionName } from './deployment.ts'
import { jobsMax } from './job/dependencies.ts'
import { type Moved, movedTime } from './moved-times.ts'

const open = { keepUnknown: true }
const hash = text({ max: 32 })

const runEndSchema = object(
  {
    state: literal('complete', 'failed', 'cancelled'),
    endedAt: natural,
    /**
     * When a steward noted the end: another moment for each run. Schedules that follow this one go by it, since the
     * host of a run may have been frozen. Then others hear of its end only after those of later runs.
     */
    notedAt: optional(natural),
    /** When its tasks first ran. null if none ever did. */
    startedAt: nullable(natural),
    /** The last member that ran it. null if there was none. */
    member: nullable(text({ max: limits.memberIdLength })),
    /** For a person. */
    reason: nullable(text({ max: limits.reasonLength })),
    cause: optional(causeSchema),
  },
  open,
)

const runSchema = object(
  {
    /** The scheduled time, as clocks show it. No two runs of a schedule have the same. */
    at: natural,
    /** When a steward let it begin. */
    born: natural,
    /** Its work never begins later than this, by the cluster's time. */
    startBy: natural,
    /** The version of the job that it runs, and the hash of what runs in its slots. */
    version: versionName,
    specHash: hash,
    /** For a schedule that follows other jobs: the run that this one waited for last. */
    follows: optional(text({ max: limits.jobIdLength })),
    /** Why its tasks have to stop, for a person. */
    stopped: optional(text({ max: limits.reasonLength })),
    end: optional(runEndSchema),
  },
  open,
)

export const runsSchema = object(
  {
    /** When the job was first submitted. The runs of an earlier job with this name do not count. */
    born: natural,
    /** Names the times of the schedule. With other ones, `settledUpTo` means nothing. */
    timetable: hash,
    /** All that was scheduled up to this moment has had its turn, by the cluster's time. */
    settledUpTo: natural,
    /** For a schedule that follows other jobs: when the last run of each ended that has been followed. */
    marks: optional(dictionary(natural, jobsMax)),
    /** A run that began until then and is not in the list has ended long ago. */
    droppedUpTo: natural,
    /** The scheduled time of the last run that was complete. null if there was none. */
    lastSuccess: nullable(natural),
    /** The oldest first: all that go on, and the last ones that have ended. */
    runs: list(runSchema, limits.activeRuns + limits.endedRuns),
  },
  open,
)

export type RunRecord = Infer<typeof runSchema>
export type RunEnd = Infer<typeof runEndSchema>
export type RunsBody = Infer<typeof runsSchema>

function movedEnd(end: RunEnd, moved: (at: number) => number): RunEnd {
  const { endedAt, notedAt } = end
  return {
    ...end,
    endedAt: moved(endedAt),
    ...(notedAt !== undefined && { notedAt: moved(notedAt) }),
  }
}

export function moveRunTimes(body: RunsBody, moved: Moved): RunsBody {
  const time = (at: number) => movedTime(at, moved)!
  const runs = body.runs.map((run) => ({
    ...run,
    born: moved(run.born),
    ...(run.end && { end: movedEnd(run.end, time) }),
  }))
  const marks = Object.entries(body.marks ?? {}).map(([job, at]) => [job, time(at)])
  return {
    ...body,
    runs,
    settledUpTo: time(body.settledUpTo),
    ...(body.marks && { marks: Object.fromEntries(marks) }),
    droppedUpTo: moved(body.droppedUpTo),
  }
}
