/**
 * What can be read from the state of a task at any time: whether it runs or is done, whether a failed check asks for a
 * restart, and when to look again.
 */
import type { Millis } from '../../base/id.ts'
import { hasDoneItsWork } from '../../records/allocation.ts'
import { disablingCondition } from '../../records/condition.ts'
import { durationMs } from '../../records/job/duration.ts'
import type { Reason } from '../../records/reasons.ts'
import { describeCheck, isReady, isStandby, restartDueAt } from './health.ts'
import type { TaskRun } from './task-state.ts'

export function isDone(run: TaskRun): boolean {
  return hasDoneItsWork(run.status)
}

export function isRunning(run: TaskRun): boolean {
  return run.status.state === 'running' && run.restartCause === null
}

export function isHealthy(run: TaskRun): boolean {
  if (disablingCondition(run.status) !== undefined) return false
  return isDone(run) || (isRunning(run) && isReady(run.spec?.checks ?? [], run.checks))
}

/** It is healthy, but no service leads to it. */
export function standsBy(run: TaskRun): boolean {
  return isRunning(run) && isStandby(run.spec?.checks ?? [], run.checks)
}

export function failedCheck(run: TaskRun, now: Millis): Reason | null {
  const failing = run.checks.findIndex((_, check) => (checkDueAt(run, check) ?? now + 1) <= now)
  if (failing < 0) return null
  return describeCheck(run.spec?.checks ?? [], failing, run.checks[failing]!)
}

function checkDueAt(run: TaskRun, check: number): Millis | undefined {
  const spec = run.spec?.checks[check]
  const { startedAt, state } = run.status
  if (spec === undefined || startedAt === null || state !== 'running') return undefined
  return restartDueAt(spec, run.checks[check]!, startedAt)
}

/** When the time of a last task is over. Undefined for all others, before its turn, and once it is being ended. */
export function overdueAt({ spec, status, turnAt, restartCause }: TaskRun): Millis | undefined {
  if (turnAt === null || status.state === 'exited' || restartCause !== null) return undefined
  return turnAt + durationMs(spec?.stopGrace ?? '0s')
}

/** When `advance` will have something to do for the task. Only a last task has a limit for the answer to its start. */
export function momentsOf(run: TaskRun, isStopping: boolean): Millis[] {
  if (run.stopping !== null || run.wasStopAsked) return []
  if (run.starting !== null && run.turnAt === null) return []
  if (run.retryAt !== null) return [run.retryAt]
  if (isStopping) return [overdueAt(run) ?? []].flat()
  return run.checks.flatMap((_, check) => checkDueAt(run, check) ?? [])
}
