/**
 * Writes the reports of the tasks of this member, whether their frameworks are connected or not. Only the member can
 * say for sure that a task will never start: it cancels the job first, admits nothing of it from then on, and reports
 * the task as dropped once it has seen that.
 */
import type { JobId, Millis } from '../base/id.ts'
import type { ClusterView } from '../contract/view.ts'
import { isEnded } from '../records/allocation.ts'
import { kinds } from '../records/kinds.ts'
import type { Reason } from '../records/reasons.ts'
import { type Change, cancelling } from './changes.ts'
import { frameworkLimits, frameworkTimes } from './limits.ts'
import { begunAllocation, newsOf, overdueEnd } from './observe.ts'
import { frameworkOf, reportOf, type Task } from './records.ts'
import { reporting } from './report.ts'
import { isTerminal, type Status } from './status.ts'

export class Reporter {
  /** Why jobs were not admitted. Nobody can tell that any more once they are cancelled. */
  readonly #refusals = new Map<JobId, Reason>()

  /** What it returns has to be written, and answered, before the next call. */
  changes(view: ClusterView, tasks: readonly Task[]): Change[] {
    const own = tasks.filter(
      ({ member, verdict, completedAt }) =>
        member === view.self && verdict === undefined && completedAt === undefined,
    )
    const jobs = new Set(own.map(({ job }) => job))
    for (const job of this.#refusals.keys()) if (!jobs.has(job)) this.#refusals.delete(job)
    return own.flatMap((task) => this.#changeOf(view, task) ?? [])
  }

  #changeOf(view: ClusterView, task: Task): Change | undefined {
    const { first, statuses } = reportOf(view, task)
    const last = statuses.at(-1)
    if (last !== undefined && isTerminal(last.state)) return undefined
    const body = begunAllocation(view, task)
    if (body === undefined) return this.#unbegun(view, task, last)
    if (task.executor?.job !== undefined) return undefined
    const part = body.tasks.find(({ name }) => name === task.part)
    const isLate = part?.state === 'running' && overdueEnd(task, part, last, view.time())
    const steps = isLate ? cancelling(view, task.job) : []
    if (steps.length > 0) return { documents: [], steps }
    const { capabilities = [] } = frameworkOf(view, task.framework) ?? {}
    const tellsKilling = capabilities.includes('TASK_KILLING_STATE')
    const news = newsOf(task, body, last, { now: view.time(), tellsKilling })
    const waiting = first + statuses.length - task.acknowledged
    const isFull = waiting >= frameworkLimits.unacknowledgedPerTask
    return told(view, task, isFull ? news.filter(({ state }) => state !== 'TASK_RUNNING') : news)
  }

  #unbegun(view: ClusterView, task: Task, last: Status | undefined): Change | undefined {
    const [now, job] = [view.time(), view.job(task.job)]
    const tried = view.allocations({ job: task.job, member: view.self })
    if (tried.some(({ body }) => !isEnded(body.state))) return undefined
    if (job === undefined && !isGone(view, task, now)) return undefined
    if (job !== undefined && job.state !== 'cancelled') {
      const refusal = whyTooLate(view, task.job, now - task.launchedAt)
      if (refusal === undefined) return undefined
      this.#refusals.set(task.job, refusal)
      return { documents: [], steps: cancelling(view, task.job) }
    }
    const failure = tried.find(({ body }) => body.reason !== job?.reason)?.body.reason
    const end = this.#endWithout(task, failure ?? undefined, last !== undefined)
    return told(view, task, [{ source: 'SOURCE_AGENT', at: now, ...end }])
  }

  #endWithout(task: Task, failure: string | undefined, hasBegun: boolean) {
    if (task.kill)
      return { state: 'TASK_KILLED', reason: 'REASON_TASK_KILLED_DURING_LAUNCH' } as const
    if (failure !== undefined) {
      const reason = 'REASON_CONTAINER_LAUNCH_FAILED'
      return { state: 'TASK_FAILED', reason, message: failure } as const
    }
    if (hasBegun) return { state: 'TASK_GONE', message: 'Its job is gone' } as const
    const refusal = this.#refusals.get(task.job)
    const message = `The agent has not admitted it: ${refusal?.message ?? 'its job was ended'}`
    // Another task of its group has been killed.
    if (refusal === undefined && task.executor !== undefined)
      return { state: 'TASK_KILLED', reason: 'REASON_TASK_KILLED_DURING_LAUNCH' } as const
    // Frameworks try a dropped task again without end, and these do not get better by themselves.
    if (refusal !== undefined && isLasting(refusal))
      return { state: 'TASK_FAILED', reason: 'REASON_CONTAINER_LAUNCH_FAILED', message } as const
    return { state: 'TASK_DROPPED', reason: 'REASON_INVALID_OFFERS', message } as const
  }
}

function isLasting(refusal: Reason): boolean {
  if (refusal.code === 'constraint-unmet') return refusal.actual === undefined
  return ['policy-refused', 'runtime-missing', 'config-missing'].includes(refusal.code)
}

function told(view: ClusterView, task: Task, news: readonly Status[]): Change | undefined {
  return news.length === 0 ? undefined : { documents: [reporting(view, task, news)], steps: [] }
}

/** The task can arrive before its job. A job that has expired has left no tombstone. */
function isGone(view: ClusterView, task: Task, now: Millis): boolean {
  const isDeleted = view.record(kinds.spec.key(task.job))?.body === null
  return isDeleted || now > task.launchedAt + frameworkTimes.cutOffMs
}

/** Returns why the job is given up after it has waited so long for its admission, or undefined if it is not. */
export function whyTooLate(
  view: Pick<ClusterView, 'why' | 'self'>,
  job: JobId,
  waitedMs: Millis,
): Reason | undefined {
  if (waitedMs < frameworkTimes.admissionMs) return undefined
  const slot = view.why(job)?.slots[0]
  const own = slot?.candidates.find(({ member }) => member === view.self)
  const isOver = waitedMs >= frameworkTimes.admissionMaxMs
  const late: Reason = { code: 'no-node-fits', message: 'it was not placed in time' }
  return slot?.cause ?? own?.cause ?? (isOver ? late : undefined)
}
