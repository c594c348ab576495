/** How a run of a scheduled job has ended, by the records of its allocations. */
import { type Millis, millisOf } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { isEnded } from '../../records/allocation.ts'
import { readReason, reasonFields, shortened } from '../../records/cause.ts'
import type { Reason } from '../../records/reasons.ts'
import type { RunEnd } from '../../records/runs.ts'
import type { Placed } from '../state/placed.ts'
import { isComplete, triesOf } from './batch.ts'
import { cancelledReason, replacedReasonOf } from './batch-end.ts'
import type { Job } from './job.ts'

export const nodeLost: Reason = { code: 'node-lost', message: 'its node was lost' }

/**
 * `time` is the time of the records. It counts for a run that never got as far as an allocation, and for one whose node
 * was lost. Its last record is then from the time when the work began.
 */
export function endOfRun(run: Job, allocations: readonly Placed[], time: Millis): RunEnd {
  const last = allocations.reduce<Placed | undefined>(
    (a, b) => (a === undefined || b.stamp > a.stamp ? b : a),
    undefined,
  )
  const failed = allocations.findLast(({ body }) => body.state !== 'complete')
  const starts = allocations.flatMap(({ body }) => body.runningSince ?? [])
  const state = isComplete(run, allocations) ? 'complete' : run.isCancelled ? 'cancelled' : 'failed'
  const isLost = state === 'failed' && failed !== undefined && !isEnded(failed.body.state)
  const why = isLost ? nodeLost : failed && readReason('stop', failed.body)
  const reason = replacedReasonOf(run) ?? (state === 'cancelled' ? cancelledReason : why)
  const isExplained = state !== 'complete' && reason !== undefined
  return {
    state,
    endedAt: last === undefined || isLost ? time : millisOf(last.stamp),
    startedAt: starts.length === 0 ? null : Math.min(...starts),
    member: last?.member ?? null,
    ...reasonFields(isExplained ? shortened(reason, limits.reasonLength) : null),
  }
}

/** Whether two hosts have done the same work, each without knowing of the other. */
export function isDoubled(allocations: readonly Placed[]): boolean {
  const begun = allocations.filter(({ body }) => triesOf(body) > 0 && !body.preemptedFor)
  const works = begun.map(({ body }) => `${body.slot} ${triesOf(body) - ownTries(body)}`)
  return new Set(works).size < works.length
}

/** How often this allocation itself has begun the work. */
function ownTries({ tasks }: Placed['body']): number {
  return 1 + tasks.reduce((sum, { restarts }) => sum + restarts, 0)
}
