/**
 * How often the work of a batch's slot has been begun. Sidecars and last tasks are no part of the work, so they may be
 * started as often as it takes.
 */
import { roleOf } from '../../records/job/role.ts'
import { owesAfterStart, type TaskRun } from './task-state.ts'

function isWork({ status }: TaskRun): boolean {
  const role = roleOf(status)
  return role !== 'sidecar' && role !== 'last'
}

/**
 * How often the last requests have begun the work of an allocation. All tasks that are started at first count as once.
 * After that each restart of a task counts.
 */
export function triesBegun(before: readonly TaskRun[], after: readonly TaskRun[]): number {
  const begun = after.filter(
    (run, i) => isTry(run) && run.starting !== null && before[i]!.starting === null,
  )
  const isFirst = before.every((run) => !isWork(run) || isUntouched(run))
  return isFirst ? Math.min(1, begun.length) : begun.filter((run) => run.status.restarts > 0).length
}

/** The repeat of an `afterStart` command belongs to a start that has been counted. */
function isTry(run: TaskRun): boolean {
  return isWork(run) && !owesAfterStart(run)
}

function isUntouched({ status: { state, startedAt } }: TaskRun): boolean {
  return state === 'pending' || (state === 'exited' && startedAt === null)
}

/** How often `triesBegun` has counted the start that the task is in. It is 0 if another task has begun the work. */
export function triesOfStart(run: TaskRun, all: readonly TaskRun[]): number {
  if (!isTry(run)) return 0
  if (run.status.restarts > 0) return 1
  const hasBegun = (other: TaskRun) => other.mayRun || other.status.startedAt !== null
  return all.some((other) => other !== run && isWork(other) && hasBegun(other)) ? 0 : 1
}
