/** What the conditions of a running task make of it. */
import type { Millis } from '../../base/id.ts'
import { type Condition, conditionOf } from '../../records/condition.ts'
import type { JobSpec } from '../../records/job/job.ts'
import type { Reason } from '../../records/reasons.ts'
import { restarted, type TaskRun, withConditions } from './task-state.ts'

export interface Examined {
  readonly task: string
  readonly restarts: number
  readonly conditions: readonly Condition[]
}

export function examined(run: TaskRun, conditions: readonly Condition[]): TaskRun {
  // A restart that has begun keeps its cause.
  if (run.restartCause !== null) return run
  const status = withConditions(run.status, conditions, conditionOf(run.status, 'alert'))
  return status === run.status ? run : { ...run, status }
}

/** Why the task has to start again at the new address of its node. A batch would lose its work, so it goes on. */
export function movedAddress({ status }: TaskRun, job: JobSpec | undefined): Reason | undefined {
  const condition = job?.type === 'batch' ? undefined : conditionOf(status, 'address-gone')
  return condition && { code: 'address-changed', message: condition.message }
}

/** Whether the task is being restarted for that reason. */
export function hasMoved({ restartCause }: TaskRun): boolean {
  return restartCause?.code === 'address-changed'
}

export function restartedForAddress(run: TaskRun, now: Millis): TaskRun {
  const message = "restarted, because the node's address changed"
  return restarted(run, { code: 'address-changed', message }, now)
}
