/** What can be read of a scheduled job: when it runs next, and its last runs. */
import { compareText, type JobId, type Millis, millisOf } from '../base/id.ts'
import type { JobState, JobView, RunView, ScheduleView, WhyView } from '../contract/view.ts'
import { addressBook } from '../discovery/address-book.ts'
import type { AddressRange } from '../discovery/address-range.ts'
import { triesOf } from '../placement/job/batch.ts'
import type { Job } from '../placement/job/job.ts'
import { endOfRun, isDoubled } from '../placement/job/run-end.ts'
import type { ScheduleState } from '../placement/job/schedule-state.ts'
import { clocksDifferMs, idOfRun } from '../placement/job/scheduled-run.ts'
import type { Inventory } from '../placement/state/inventory.ts'
import { nextTimes } from '../placement/timetable/timetable.ts'
import { isEnded, isLive } from '../records/allocation.ts'
import { readReason } from '../records/cause.ts'
import { jobOfRun } from '../records/job/job-id.ts'
import type { Reason } from '../records/reasons.ts'
import type { RunRecord } from '../records/runs.ts'

interface Sources {
  readonly inventory: Inventory
  /** Where this node has the addresses of services. */
  readonly range: () => AddressRange
  readonly viewJob: (job: Job) => JobView
  /** What the steward knows of each slot. */
  readonly why: (id: JobId, only?: number) => WhyView | undefined
  /** The time of the cluster. */
  readonly time: () => Millis
  /** How far the time of schedules is behind that. */
  readonly lagMs: Millis
}

export function viewSchedule(job: Job, sources: Sources): ScheduleView | undefined {
  const { schedule, spec } = job
  if (schedule === undefined) return undefined
  const now = sources.time() - sources.lagMs
  const [nextAt] = schedule.isPaused ? [] : nextTimes(spec.schedule!, now, 1)
  const active = schedule.runs.filter(({ end }) => end === undefined).length
  const last = schedule.runs.findLast(({ end }) => end !== undefined)
  return {
    nextAt,
    active,
    last: last && viewRun(idOfRun(last, job.id), sources),
    lastSuccessAt: schedule.lastSuccess ?? undefined,
    overdueMs: overdueMs(job, schedule, sources),
  }
}

/** Nobody waits for the success of a time before the newest submission, or before the end of a pause. */
function overdueMs(
  { spec, stamp }: Job,
  schedule: ScheduleState,
  { time, lagMs }: Sources,
): Millis {
  const { isPaused, resumedAt, lastSuccess } = schedule
  if (isPaused) return 0
  const since = Math.max(millisOf(stamp), resumedAt, (lastSuccess ?? 0) + lagMs)
  const [next] = nextTimes(spec.schedule!, since - lagMs, 1)
  const due = spec.schedule!.after ? firstRun(schedule, since) : next && next + lagMs
  return Math.max(0, time() - (due ?? time()))
}

/** What follows other jobs has no times, so it is due since its first run that was not complete. */
function firstRun({ runs, droppedUpTo, lastSuccess }: ScheduleState, since: Millis) {
  const isOpen = ({ at, born }: RunRecord) => millisOf(born) > since && at > (lastSuccess ?? 0)
  const first = runs.find(isOpen)
  return first && (millisOf(droppedUpTo) > since ? since : millisOf(first.born))
}

/**
 * The runs of a job, the newest first. Those that somebody has dispatched are among them while they are kept. With
 * `isExplained` the newest that are pending say what they wait for.
 */
export function viewRuns(id: JobId, sources: Sources, isExplained = false): RunView[] {
  const runs = runIdsOf(id, sources.inventory)
    .flatMap((run) => viewRun(run, sources) ?? [])
    .sort((a, b) => b.begunAt - a.begunAt || compareText(a.id, b.id))
  const pending = isExplained ? runs.filter(({ state }) => state === 'pending') : []
  for (const run of pending.slice(0, explainedMax)) {
    const hindrance = hindranceOf(sources.why(run.id))
    if (hindrance !== undefined) Object.assign(run, hindrance)
  }
  return runs
}

/** That takes a search for each, and mostly all of them wait for the same. */
const explainedMax = 10

/** Why the slots of a job are where they are. One that has only runs says what the newest run lacks. */
export function explain(id: JobId, sources: Sources, only?: number): WhyView | undefined {
  const found = sources.why(id, only)
  if (found === undefined) return undefined
  const moved = sources.inventory
    .index(addressBook)
    .moved(sources.range())
    .filter(({ job }) => job === id)
  const notes = [found.note ?? [], moved.map(({ reason }) => reason)].flat()
  const why = { ...found, note: notes.length === 0 ? undefined : notes.join('; ') }
  const pending = viewRuns(id, sources).find(({ state }) => state === 'pending')
  if (pending === undefined) return why
  const reason = hindranceOf(sources.why(pending.id))?.reason ?? 'starting soon'
  return { ...why, note: `${why.note}; ${pending.id} is pending: ${reason}` }
}

/** What the first slot without a node waits for, in one line. */
function hindranceOf(why: WhyView | undefined): Pick<RunView, 'reason' | 'cause'> | undefined {
  if (why?.note !== undefined) return { reason: why.note, cause: why.cause }
  const slot = why?.slots.find(({ member }) => member === undefined)
  if (slot === undefined) return undefined
  if (slot.reason !== undefined) return { reason: slot.reason, cause: slot.cause }
  const refusals = slot.candidates.flatMap(({ refusal }) => refusal ?? [])
  if (refusals.length === 0 || refusals.length < slot.candidates.length) return undefined
  const message = `no node fits (${[...new Set(refusals)].slice(0, 3).join('; ')})`
  return { reason: message, cause: { code: 'no-node-fits', message } }
}

/** Of a job that is deleted, the runs that have allocations: those may still be stopping. */
export function runIdsOf(id: JobId, inventory: Inventory): JobId[] {
  const job = inventory.job(id)
  if (job === undefined)
    return inventory.placedJobIds().filter((each) => each !== id && jobOfRun(each) === id)
  return inventory.runsOf(id).map((run) => run.id)
}

/** All times are told by the clock by which schedules go, so that they can be compared with the scheduled ones. */
function viewRun(id: JobId, { inventory, viewJob, time, lagMs }: Sources): RunView | undefined {
  const run = inventory.job(id)
  if (run === undefined) return undefined
  const placed = inventory.allocationsOf(id)
  const job = viewJob(run)
  const end =
    run.scheduled?.end ?? endOfRun(run, placed, run.endedAt ? millisOf(run.endedAt) : time())
  const shared = {
    id,
    begunAt: begunAt(run, lagMs),
    scheduledAt: run.scheduled?.at,
    startedAt: end.startedAt === null ? undefined : end.startedAt - lagMs,
    member: end.member ?? undefined,
    isDoubled: isDoubled(placed),
  }
  const state = run.scheduled?.end?.state ?? job.state
  if (isOver(state)) {
    const noted = run.scheduled?.end && readReason('stop', run.scheduled.end)
    const cause = noted ?? job.cause ?? readReason('stop', end)
    return { ...shared, state, endedAt: end.endedAt - lagMs, reason: cause?.message, cause }
  }
  const open = placed.findLast(({ body }) => !isEnded(body.state))
  const hasBegun = job.state !== 'pending' || (open !== undefined && triesOf(open.body) > 0)
  const isAway = open !== undefined && isLive(open.body.state) && job.live === 0
  const cause: Reason | undefined = isAway
    ? { code: 'node-suspect', message: 'the node is not responding' }
    : open && readReason('stop', open.body)
  return {
    ...shared,
    state: hasBegun ? 'running' : 'pending',
    endedAt: undefined,
    reason: cause?.message,
    cause,
  }
}

/** A steward may be a little ahead of the time that all agree on. */
function begunAt({ born, scheduled }: Job, lagMs: Millis): Millis {
  const at = millisOf(born) - lagMs
  const earlyMs = (scheduled?.at ?? 0) - at
  return earlyMs > 0 && earlyMs < clocksDifferMs ? at + earlyMs : at
}

function isOver(state: JobState): state is 'complete' | 'failed' | 'cancelled' | 'skipped' {
  return ['complete', 'failed', 'cancelled', 'skipped'].includes(state)
}
