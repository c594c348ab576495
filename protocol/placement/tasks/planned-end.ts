/**
 * How an allocation that is stopping will end. Its record has no field for that. An agent that starts again finds it
 * out from the tasks that have ended already: only a failure leaves a reason on them. That of a last
 * task changes nothing.
 */
import type { AllocationBody } from '../../records/allocation.ts'
import { readReason } from '../../records/cause.ts'
import type { Reason } from '../../records/reasons.ts'
import { settled, type TaskRun } from './task-state.ts'

export interface PlannedEnd {
  readonly state: 'complete' | 'failed'
  /** null where nothing has to be explained. */
  readonly reason: Reason | null
}

/** The state of a task that has ended because its allocation is stopping. */
export function stoppedFor(end: PlannedEnd, run: TaskRun, exitCode = run.status.exitCode): TaskRun {
  const reason = end.state === 'failed' ? (readReason('task', run.status) ?? end.reason) : null
  return settled(run, exitCode, reason)
}

/** The end that an earlier agent had planned for an allocation. */
export function plannedEndOf(body: AllocationBody): PlannedEnd {
  const isFailure = body.tasks.some(
    ({ role, state, reason }) => role !== 'last' && state === 'exited' && reason !== null,
  )
  return { state: isFailure ? 'failed' : 'complete', reason: readReason('stop', body) ?? null }
}
