/**
 * The updates of one stream. Each task has one update under way, which is sent again until it is acknowledged. The
 * next one follows when that acknowledgement is on two disks, so another holder goes on where this one has stopped.
 */
import { type MemberId, type Millis, millisOf } from '../base/id.ts'
import type { ClusterView } from '../contract/view.ts'
import { kinds } from '../records/kinds.ts'
import { type Change, cancelling } from './changes.ts'
import { frameworkLimits, frameworkTimes } from './limits.ts'
import { begunAllocation, newsOf } from './observe.ts'
import type { Presence } from './presence.ts'
import { type Framework, put, reportOf, type Task, taskName } from './records.ts'
import { latestStatus, pendingStatus, toldStatus } from './report.ts'
import { isTerminal, type Status, uuidOf } from './status.ts'

export interface Update {
  readonly type: 'update'
  /** Of a task that is not known, this is what the framework has said. */
  readonly task: Task | { readonly id: string; readonly member?: MemberId | undefined }
  readonly status: Status
}

/** What the holder knows of a task that has not completed, beyond its records. */
interface Progress {
  sent?: { readonly status: Status; readonly againAt: Millis; readonly pauseMs: Millis } | undefined
  /** This is still to be written into the task. */
  patch?: Partial<Task> | undefined
  /** A write of the task waits for its copies. */
  isWriting?: boolean
  isUnreachable?: boolean
  /** A holder that may be the one that is cut off writes its verdict only when the framework acknowledges it. */
  verdict?: Status | undefined
}

export class Updates {
  readonly #progress = new Map<string, Progress>()

  #of({ key }: Task): Progress {
    if (!this.#progress.has(key)) this.#progress.set(key, {})
    return this.#progress.get(key)!
  }

  #note(task: Task, patch: Partial<Task>): void {
    const progress = this.#of(task)
    progress.patch = { ...progress.patch, ...patch }
  }

  /** The update may be one that an earlier holder has sent. Any other uuid is ignored, as in Mesos. */
  acknowledge(view: ClusterView, task: Task, uuid: string): void {
    const { verdict = task.verdict } = this.#of(task)
    const completedAt = view.time()
    if (verdict?.uuid === uuid) return this.#note(task, { verdict, completedAt })
    const { first, statuses } = reportOf(view, task)
    const at = statuses.findIndex(
      (status, i) => status.uuid === uuid && first + i >= task.acknowledged,
    )
    if (at < 0 || verdict !== undefined) return
    const acknowledged = first + at + 1
    this.#note(task, { acknowledged, ...(isTerminal(statuses[at]!.state) && { completedAt }) })
  }

  kill(task: Task, kill: NonNullable<Task['kill']>): void {
    if (task.kill === undefined || kill.graceMs !== undefined) this.#note(task, { kill })
  }

  /** Ends a task whose id another one has. The framework would take any update of it for one of that other. */
  dismiss(task: Task, now: Millis): void {
    if (this.isCompleted(task)) return
    const message = 'Another task with its id was launched in a partition'
    const verdict = {
      state: 'TASK_KILLED',
      ...byMaster(now),
      message,
      uuid: uuidOf(`${task.key} verdict`),
    } as const
    this.#note(task, { verdict, completedAt: now })
  }

  isKilled({ key }: Pick<Task, 'key'>): boolean {
    return this.#progress.get(key)?.patch?.kill !== undefined
  }

  /** The framework may use the id again from the moment of its acknowledgement. */
  isCompleted(task: Task): boolean {
    return (task.completedAt ?? this.#progress.get(task.key)?.patch?.completedAt) !== undefined
  }

  /** Whether all that the framework has said is written. */
  get isWritten(): boolean {
    return [...this.#progress.values()].every(({ patch, isWriting }) => !patch && !isWriting)
  }

  /** `tasks` are those that have not completed. Call `written` when all of the result is answered. */
  changes(view: ClusterView, tasks: readonly Task[]): Change[] {
    return tasks.flatMap((task) => {
      const progress = this.#progress.get(task.key)
      if (progress?.patch === undefined) return []
      const acknowledged = Math.max(task.acknowledged, progress.patch.acknowledged ?? 0)
      const next = { ...task, ...progress.patch, acknowledged }
      if (isSameProgress(task, next)) {
        progress.patch = undefined
        return []
      }
      progress.isWriting = true
      const isOver = next.verdict !== undefined || (next.kill && next.executor?.job === undefined)
      const steps = isOver ? cancelling(view, task.job) : []
      return { documents: [put(taskName(task), next)], steps }
    })
  }

  written(): void {
    for (const progress of this.#progress.values()) progress.isWriting = false
  }

  /** `tasks` are those that have not completed, with those that are not written yet. */
  look(
    view: ClusterView,
    framework: Framework,
    tasks: readonly Task[],
    presence: Presence,
  ): Update[] {
    const keys = new Set(tasks.map(({ key }) => key))
    for (const key of this.#progress.keys()) if (!keys.has(key)) this.#progress.delete(key)
    const updates: Update[] = []
    for (const task of tasks) {
      if (updates.length === frameworkLimits.updatesPerLook) break
      const { patch, isWriting, verdict } = this.#of(task)
      if (isWriting || (patch && !isSameProgress(task, { ...task, ...patch }))) continue
      const pending = verdict ?? pendingStatus(view, task)
      const status = pending
        ? this.#ifDue(task, pending, view.time())
        : this.#judge(view, framework, task, presence)
      if (status !== undefined) updates.push({ type: 'update', task, status })
    }
    return updates
  }

  /** Returns what a reconciliation says of the task. */
  standing(view: ClusterView, task: Task): Status {
    const { isUnreachable, verdict } = this.#progress.get(task.key) ?? {}
    return verdict ?? (isUnreachable ? unreachable(view.time()) : toldStatus(view, task))
  }

  #ifDue(task: Task, status: Status, now: Millis): Status | undefined {
    const progress = this.#of(task)
    const before = progress.sent?.status.uuid === status.uuid ? progress.sent : undefined
    if (before !== undefined && now < before.againAt) return undefined
    const { resendMs, resendMaxMs } = frameworkTimes
    const pauseMs = before ? Math.min(2 * before.pauseMs, resendMaxMs) : resendMs
    progress.sent = { status, pauseMs, againAt: now + pauseMs }
    progress.isUnreachable = false
    return status
  }

  /** Says what the absence or the return of its member means for a task of which all else is acknowledged. */
  #judge(view: ClusterView, framework: Framework, task: Task, presence: Presence) {
    const [progress, now, awayMs] = [this.#of(task), view.time(), presence.awayMs(task.member)]
    if (awayMs === undefined && progress.isUnreachable) {
      progress.isUnreachable = false
      const { state, healthy } = latestStatus(view, task)
      return { state, healthy, ...byMaster(now), reason: 'REASON_AGENT_REREGISTERED' }
    }
    // The member may have what the earlier holder wrote last, so its time counts from the beginning of this stream.
    const waitedMs = Math.min(awayMs ?? -1, now - framework.stream.since)
    const { state: standing } = presence.nodes.get(task.member) ?? {}
    const patienceMs = standing === 'left' ? frameworkTimes.catchUpMs : patienceOf(framework)
    if (waitedMs < (presence.isSure ? patienceMs : frameworkTimes.agentTimeoutMs)) return undefined
    const end = unreportedEnd(view, task)
    const isForgotten =
      millisOf(view.record(kinds.forgotten.key(task.member))?.stamp ?? 0) > task.launchedAt
    const mayReturn = standing === 'down' && !isForgotten && waitedMs < frameworkTimes.unreachableMs
    if (end === undefined && mayReturn && framework.capabilities.includes('PARTITION_AWARE')) {
      if (progress.isUnreachable) return undefined
      progress.isUnreachable = true
      return unreachable(now)
    }
    const gone = { ...unreachable(now), state: 'TASK_GONE' } as const
    const verdict = { ...(end ?? gone), uuid: uuidOf(`${task.key} verdict`) }
    if (presence.isSure) this.#note(task, { verdict })
    else progress.verdict = verdict
    return undefined
  }
}

export function patienceOf({ checkpoints }: Framework): Millis {
  return checkpoints ? frameworkTimes.agentTimeoutMs : frameworkTimes.agentGraceMs
}

export function byMaster(at: Millis) {
  return { source: 'SOURCE_MASTER', at } as const
}

function unreachable(now: Millis): Status {
  const why = { reason: 'REASON_AGENT_REMOVED', message: 'Its agent does not answer' }
  return { state: 'TASK_UNREACHABLE', ...byMaster(now), ...why }
}

/** The member may have written the end of the allocation, and died before it has written the report. */
function unreportedEnd(view: ClusterView, task: Task): Status | undefined {
  const body = task.executor?.job === undefined ? begunAllocation(view, task) : undefined
  const news = body && newsOf(task, body, undefined, { now: view.time(), tellsKilling: false })
  return news?.find(({ state }) => isTerminal(state))
}

function isSameProgress(a: Task, b: Task): boolean {
  return (
    a.acknowledged >= b.acknowledged &&
    a.kill?.at === b.kill?.at &&
    a.verdict?.uuid === b.verdict?.uuid &&
    (a.completedAt === undefined) === (b.completedAt === undefined)
  )
}
