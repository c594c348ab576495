/**
 * Finds out how the roll-out of a service's current version goes. The version has failed if a slot has failed with it
 * twice in a row, or if no further slot has got a healthy instance within `update.progressDeadline`. One failure may be
 * the fault of a node, so it is not enough, unless the old instance had to stop for it: no healthy one is stopped for a
 * second try (rollout.ts). All is computed from the records, so every steward finds the same.
 */

import { type Millis, millisOf } from '../../base/id.ts'
import { clamp } from '../../base/integer.ts'
import { isLive, isProven, troubleOf } from '../../records/allocation.ts'
import type { Outcome } from '../../records/deployment.ts'
import { durationMs } from '../../records/job/duration.ts'
import { minHealthyMs } from '../../records/job/update.ts'
import type { Reason } from '../../records/reasons.ts'
import { scaledAt } from '../autoscale/finding.ts'
import { isCurrent, type Job } from '../job/job.ts'
import { runningHandoffOf } from '../job/open-handoff.ts'
import { fallbackOf } from '../job/proven-version.ts'
import { madeWayForUpdate } from '../job/stop-reasons.ts'
import { progressDeadlineDefault, progressDeadlineMs, stopsFirst } from '../job/update-policy.ts'
import type { Placed } from '../state/placed.ts'
import type { ReconcileInput } from './job-plan.ts'
import type { SlotView } from './verdict.ts'

/** `isOverdue`: nothing has failed, but a deadline is over. */
export interface Finding {
  readonly state: Outcome['state']
  readonly reason: Reason | null
  readonly isOverdue?: true
}

/** The instance whose `update.readyDeadline` ends first. */
interface Unready {
  readonly body: Placed['body']
  readonly failsAt: Millis
}

interface Progress {
  readonly isTried: boolean
  readonly progressBy: Millis | undefined
  readonly unready: Unready | undefined
}

const failuresMax = 2

/** A job without an earlier version that was healthy has nothing to go back to, so its version is tried on and on. */
function isUnderWay(job: Job): boolean {
  return fallbackOf(job) !== undefined && job.deployment?.failure === undefined && job.count > 0
}

export function findOutcome(
  { job, allocations, now }: ReconcileInput,
  slots: readonly SlotView[],
  { isTried, progressBy, unready }: Progress,
): Finding | undefined {
  if (!isUnderWay(job)) return undefined
  const failed = slots.find(
    ({ slot, failures }) =>
      failures >= failuresMax || (failures > 0 && hasOneTry(job, slot, allocations)),
  )
  if (failed !== undefined) return { state: 'failed', reason: describeFailure(failed) }
  if (unready !== undefined && now >= unready.failsAt)
    return { state: 'failed', reason: describeUnready(job, unready), isOverdue: true }
  if (isTried) return job.spec.update.autoPromote ? { state: 'promoted', reason: null } : undefined
  if (progressBy === undefined || now < progressBy) return undefined
  const within = job.spec.update.progressDeadline ?? progressDeadlineDefault
  const open = runningHandoffOf(job, allocations)
  const message = `no further instance became healthy within ${within}${open ? `: ${open.text}` : ''}`
  return { state: 'failed', reason: { code: 'progress-deadline', message }, isOverdue: true }
}

/** Whether the new version cannot run next to the old one, because the job says so or for want of room. */
function hasOneTry(job: Job, slot: number, allocations: readonly Placed[]): boolean {
  const hasMadeWay = ({ body, stamp }: Placed) =>
    body.slot === slot && stamp > job.stamp && madeWayForUpdate(body)
  return stopsFirst(job) || allocations.some(hasMadeWay)
}

function describeFailure({ slot, failures, failure }: SlotView): Reason {
  const times = failures > 1 ? ` ${failures} times` : ''
  const message = `instance ${slot} failed${times}${failure === undefined ? '' : `: ${failure}`}`
  return { code: 'instance-failed', slot, message }
}

export function firstUnready(job: Job, present: readonly Placed[]): Unready | undefined {
  const { readyDeadline } = job.spec.update
  if (readyDeadline === undefined || !isUnderWay(job)) return undefined
  let first: Unready | undefined
  for (const { body } of present) {
    const { state, healthy, wasHealthy, runningSince, tasks } = body
    if (state !== 'running' || healthy || wasHealthy || !isCurrent(job, body)) continue
    if (tasks.every(({ failingCheck }) => failingCheck === undefined)) continue
    const failsAt = Math.max(runningSince ?? 0, millisOf(job.stamp)) + durationMs(readyDeadline)
    if (first === undefined || failsAt < first.failsAt) first = { body, failsAt }
  }
  return first
}

function describeUnready({ spec }: Job, { body }: Unready): Reason {
  const message = `instance ${body.slot} was not healthy within ${spec.update.readyDeadline}: ${troubleOf(body)}`
  return { code: 'ready-deadline', slot: body.slot, message }
}

/** Until when one more slot has to get a healthy instance. Undefined while nobody waits for that. */
export function progressDeadline({
  job,
  allocations,
  unseen = [],
}: ReconcileInput): Millis | undefined {
  if (!isUnderWay(job) || job.deployment?.isPaused || job.spec.update.partition) return undefined
  const proven = allocations.filter(
    ({ body }) =>
      isCurrent(job, body) && (isProven(body) || (body.wasProven && isLive(body.state))),
  )
  const provenAt = proven.map((placed) => provenAtOf(job, placed))
  // The last progress may have been that of an instance whose record is lost.
  const unseenAt = unseen.map(({ stamp }) => millisOf(stamp))
  const changedAt = job.deployment?.changedAt ?? 0
  // A version that came while the job slept has its time from when that was woken.
  const live = allocations.filter(({ body }) => isLive(body.state))
  const wokenAt = millisOf(Math.min(scaledAt(job), ...live.map(({ body }) => body.createdStamp)))
  const since = Math.max(millisOf(job.stamp), changedAt, wokenAt, ...provenAt, ...unseenAt)
  return since + progressDeadlineMs(job.spec)
}

/** Usually the proof was the last change of the record. A later change must not postpone the deadline without end. */
function provenAtOf({ spec }: Job, { body, stamp }: Placed): Millis {
  const soonest = millisOf(body.createdStamp) + minHealthyMs(spec)
  return clamp(millisOf(stamp), soonest, soonest + durationMs(spec.update.healthyDeadline))
}
