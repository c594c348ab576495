/**
 * Why a batch goes no further although not all of its slots are complete: somebody has cancelled it, or it has taken
 * longer than it may. Everybody computes this from the records of the job. So each node stops its own tasks in time,
 * whatever becomes of the steward. Whoever submits the job again lets it go on: that is a new version, with a new
 * deadline.
 */
import { type Millis, millisOf, type Stamp } from '../../base/id.ts'
import { readReason } from '../../records/cause.ts'
import { keepDefault } from '../../records/job/batch.ts'
import { durationMs } from '../../records/job/duration.ts'
import { kinds } from '../../records/kinds.ts'
import type { Reason } from '../../records/reasons.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Job } from './job.ts'
import { scheduleStateOf } from './schedule-state.ts'

export interface BatchEnd {
  readonly state: 'cancelled' | 'failed'
  readonly reason: Reason
}

/**
 * Returns the job with what people have decided, and stewards have found out, about its end. A job that has only runs
 * has neither an end nor slots.
 */
export function withEnd(job: Job, records: Pick<PlacementContext, 'read' | 'versions'>): Job {
  const { read } = records
  if (job.spec.schedule !== undefined)
    return { ...job, count: 0, schedule: scheduleStateOf(job, records) }
  if (job.spec.parameters !== undefined) return { ...job, count: 0 }
  const cancelled = kinds.cancellation.read(read(kinds.cancellation.key(job.id))?.body ?? null)
  const stopped = job.spec.run && replacedBecause(job, read)
  const isCancelled = cancelled?.version === job.version || stopped !== undefined
  const written = read(kinds.end.key(job.id))
  const end = kinds.end.read(written?.body ?? null)
  const hasEnded = end?.version === job.version && end.count === job.count
  if (!isCancelled && !hasEnded) return job
  return {
    ...job,
    ...(isCancelled && { isCancelled }),
    ...(stopped !== undefined && { stopped }),
    ...(hasEnded && { endedAt: written!.stamp }),
    ...(hasEnded && end.skipped !== undefined && { skipped: end.skipped }),
  }
}

/** Why a run that somebody has dispatched had to make way for another one. */
function replacedBecause({ id, version }: Job, read: PlacementContext['read']): string | undefined {
  const written = kinds.outcomes.read(read(kinds.outcomes.key(id))?.body ?? null)
  return written?.outcomes.find((each) => each.version === version)?.reason ?? undefined
}

const noteEndAfterMs = 60_000

/**
 * When a steward notes the end of a batch, in the time of the records. `last` is the stamp of its last change. Many
 * batches are deleted as soon as somebody has their results, and then the note would only be one more record to delete.
 */
export function endIsNotedAt({ spec }: Pick<Job, 'spec'>, last: Stamp): Millis {
  const keepMs = durationMs(spec.batch?.keep ?? keepDefault)
  return millisOf(last) + Math.min(noteEndAfterMs, Math.floor(keepMs / 10))
}

/** When a batch that has ended is deleted, in the time of the records. */
export function keptUntil({ spec }: Pick<Job, 'spec'>, endedAt: Stamp): Millis {
  return millisOf(endedAt) + durationMs(spec.batch?.keep ?? keepDefault)
}

/** Until when the job may take, in the time of the records. Undefined if there is no limit. */
export function deadlineOf({ spec, stamp }: Pick<Job, 'spec' | 'stamp'>): Millis | undefined {
  const deadline = spec.batch?.deadline
  return deadline === undefined ? undefined : millisOf(stamp) + durationMs(deadline)
}

export const cancelledReason: Reason = { code: 'cancelled', message: 'the job was cancelled' }

/** Returns why a run had to stop for another one, if it had to. */
export function replacedReasonOf({ scheduled, stopped }: Job): Reason | undefined {
  const message = scheduled?.stopped ?? stopped
  return message === undefined ? undefined : { code: 'run-replaced', message }
}

const runEnded: Reason = { code: 'run-refused', message: 'the run has ended' }

/** `isPast` tells whether a time of the records is over. */
export function endOfBatch(job: Job, isPast: (time: Millis) => boolean): BatchEnd | undefined {
  if (job.spec.type !== 'batch') return undefined
  const ended = job.scheduled?.end
  if (ended !== undefined && ended.state !== 'complete')
    return { state: ended.state, reason: readReason('stop', ended) ?? runEnded }
  if (job.isCancelled)
    return { state: 'cancelled', reason: replacedReasonOf(job) ?? cancelledReason }
  const deadline = deadlineOf(job)
  if (deadline === undefined || !isPast(deadline)) return undefined
  const message = `the job took longer than its deadline of ${job.spec.batch!.deadline}`
  return { state: 'failed', reason: { code: 'deadline-exceeded', message } }
}
