/** How the report of a task grows, and what follows from it together with the task. */
import type { DocumentChange } from '../contract/request.ts'
import { type Documents, put, reportName, reportOf, type Task } from './records.ts'
import { isTerminal, type Status, uuidOf } from './status.ts'

/**
 * Returns the change that appends statuses to the task's report. Only the task's member may write it, and not before
 * its last write of it is answered. Nothing follows a terminal status.
 */
export function reporting(view: Documents, task: Task, news: readonly Status[]): DocumentChange {
  const { first, statuses } = reportOf(view, task)
  const all = [...statuses]
  for (const status of news) {
    if (all.some(({ state }) => isTerminal(state))) break
    // After a disk rollback, the same position can get another state.
    const uuid = status.uuid ?? uuidOf(`${task.key} ${first + all.length} ${status.state}`)
    all.push({ ...status, uuid })
  }
  // The last acknowledged one stays, because a reconciliation tells of it.
  const cut = Math.max(0, Math.min(task.acknowledged - 1 - first, all.length - 1))
  const { framework, key } = task
  return put(reportName(task), { framework, key, first: first + cut, statuses: all.slice(cut) })
}

/** Returns the update that the framework has to acknowledge next, if there is one. */
export function pendingStatus(view: Documents, task: Task): Status | undefined {
  if (task.completedAt !== undefined) return undefined
  const { first, statuses } = reportOf(view, task)
  return task.verdict ?? statuses[Math.max(0, task.acknowledged - first)]
}

/** Returns the newest status, which the framework may not have got yet. */
export function latestStatus(view: Documents, task: Task): Status {
  return task.verdict ?? reportOf(view, task).statuses.at(-1) ?? staging(task)
}

/** Returns the status that the framework has got last, or is getting now. */
export function toldStatus(view: Documents, task: Task): Status {
  return pendingStatus(view, task) ?? latestStatus(view, task)
}

function staging({ launchedAt }: Task): Status {
  return { state: 'TASK_STAGING', source: 'SOURCE_MASTER', at: launchedAt }
}
