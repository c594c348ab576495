/**
 * Looks after frameworks without a stream, and after what has ended. The keeper of a framework is the member that has
 * held its last stream, or another one while that is away. It keeps nothing that its successor would miss.
 */

import { type MemberId, type Millis, millisOf } from '../base/id.ts'
import { ownersOf } from '../base/owner.ts'
import type { ClusterView } from '../contract/view.ts'
import { folderOf } from '../records/job/job-id.ts'
import { type Change, cancelling, deleting } from './changes.ts'
import { frameworkLabel } from './launch.ts'
import { frameworkLimits, frameworkTimes } from './limits.ts'
import type { Presence } from './presence.ts'
import {
  type Framework,
  frameworkName,
  frameworkOf,
  put,
  reportName,
  type Task,
  taskName,
} from './records.ts'
import { latestStatus } from './report.ts'
import { isTerminal, type Status } from './status.ts'

export function keeperOf({ key, stream }: Framework, presence: Presence): MemberId | undefined {
  const awayMs = presence.awayMs(stream.member)
  if (awayMs === undefined) return stream.member
  // A framework that finds another agent at once has nothing written over its new stream.
  if (awayMs < frameworkTimes.doubtMs) return undefined
  const candidates = [...presence.nodes.values()].flatMap(({ id, state, body }) =>
    state === 'alive' && body?.hasFrameworks ? id : [],
  )
  return ownersOf(`${key} `, candidates)[0]
}

export function rewriting(framework: Framework, patch: Partial<Framework> = {}): Change {
  return { documents: [put(frameworkName(framework.key), { ...framework, ...patch })], steps: [] }
}

/** `closedAt` is when this member has seen the framework end its stream, if it has. */
export function awaiting(
  framework: Framework,
  closedAt: Millis | undefined,
  now: Millis,
): Change[] {
  const { disconnectedAt, wasCutOff, failoverMs } = framework
  if (disconnectedAt === undefined)
    return [rewriting(framework, { disconnectedAt: closedAt ?? now, wasCutOff: !closedAt })]
  const waitMs = wasCutOff ? Math.max(failoverMs, frameworkTimes.cutOffMs) : failoverMs
  return now < disconnectedAt + waitMs ? [] : [rewriting(framework, { removedAt: now })]
}

/** Returns the time before which removed frameworks are too many to be remembered. */
export function removedSince(frameworks: readonly Framework[]): Millis {
  const times = frameworks.flatMap(({ removedAt }) => removedAt ?? []).sort((a, b) => b - a)
  return times[frameworkLimits.frameworks - 1] ?? 0
}

/** Ends all that a removed framework has. Its tasks stay for a while, as completed ones do. */
export function dismantling(
  view: ClusterView,
  framework: Framework,
  tasks: readonly Task[],
  since: Millis,
) {
  const now = view.time()
  const { key, folder, removedAt } = framework
  if (tasks.length === 0 && removedAt! < Math.max(since, now - frameworkTimes.removedMs))
    return [{ documents: [put(frameworkName(key), null)], steps: [] }]
  const live = tasks.filter(({ completedAt }) => completedAt === undefined)
  if (live.length === 0 && now > removedAt! + frameworkTimes.sweepMs) return []
  const stops = view
    .jobIds(folder && `${folder}/`)
    .filter((id) => folderOf(id) === folder)
    .map((id) => view.specs(id)!)
    .filter(({ spec }) => spec.labels[frameworkLabel] === key)
    .flatMap(({ id, spec }) => (spec.type === 'batch' ? cancelling : deleting)(view, id))
  // The tasks are the mark that something is left to do, so they come last.
  if (stops.length > 0) return stops.map((step): Change => ({ documents: [], steps: [step] }))
  const reason = 'REASON_FRAMEWORK_REMOVED'
  const killed: Status = { state: 'TASK_KILLED', source: 'SOURCE_MASTER', reason, at: now }
  return live.map((task): Change => {
    const latest = latestStatus(view, task)
    const verdict = isTerminal(latest.state) ? latest : killed
    return { documents: [put(taskName(task), { ...task, verdict, completedAt: now })], steps: [] }
  })
}

/** Deletes the tasks that have completed long ago, and the oldest of too many. */
export function forgetting(view: ClusterView, tasks: readonly Task[]): Change[] {
  const keptSince = view.time() - frameworkTimes.completedMs
  const old = tasks
    .filter(({ completedAt }) => completedAt !== undefined)
    .sort((a, b) => b.completedAt! - a.completedAt!)
    .filter(
      (task, i) => i >= frameworkLimits.completedPerFramework || task.completedAt! < keptSince,
    )
  const gone = new Set(old)
  const needed = new Set(
    old.length === 0 ? [] : tasks.flatMap((each) => (gone.has(each) ? [] : each.job)),
  )
  return old.map((task) => {
    const steps = needed.has(task.job) ? [] : deleting(view, task.job)
    needed.add(task.job)
    return { documents: [put(taskName(task), null), put(reportName(task), null)], steps }
  })
}

/** A member that was away may have written of tasks and frameworks that others had deleted. */
export function sweeping(view: ClusterView, tasks: readonly Task[]): Change[] {
  const before = view.time() - frameworkTimes.sweepMs
  const strays = tasks.filter(
    (task) =>
      task.member === view.self && task.launchedAt < before && !frameworkOf(view, task.framework),
  )
  const names = new Set(tasks.map(reportName))
  const reports = view
    .documents('mesos:report:')
    .filter(
      ({ name, author, stamp }) =>
        author === view.self && millisOf(stamp) < before && !names.has(name),
    )
  return [
    ...strays.map((task) => ({
      documents: [put(taskName(task), null)],
      steps: deleting(view, task.job),
    })),
    ...reports.map(({ name }) => ({ documents: [put(name, null)], steps: [] })),
  ]
}
