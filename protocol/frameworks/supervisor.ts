/**
 * Looks after one executor on its own member: hands it its tasks, writes what it reports, and ends its tasks when it
 * ends. Nothing here has to outlive the agent. An executor keeps each task and update until an update is acknowledged,
 * which happens only once that is on the disk, and names the rest when it subscribes again.
 */
import type { JobId, Millis } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { type AllocationBody, isEnded } from '../records/allocation.ts'
import { type Change, cancelling } from './changes.ts'
import { allocationOf, type ExecutorView } from './executors.ts'
import { frameworkLimits } from './limits.ts'
import { begunAllocation } from './observe.ts'
import { reportOf, type Task } from './records.ts'
import { reporting } from './report.ts'
import { whyTooLate } from './reporter.ts'
import { isTerminal, type Status } from './status.ts'

export const executorLimits = {
  /** Updates that wait for room in their reports: 256 × 16 KiB are 4 MiB at most. */
  waitingUpdates: 256,
  /** A report has room for the last acknowledged status and two more. */
  updateBytes: 16 * 1024,
  /** An executor that has no stream for so long is ended, as by `--executor_registration_timeout`. */
  subscriptionMs: 60_000,
  /** An executor has so long to end by itself, or to end a task that has lost its room. */
  shutdownMs: 5000,
} as const

export type Order =
  | { readonly type: 'launch'; readonly tasks: readonly Task[] }
  | { readonly type: 'kill'; readonly task: Task }
  | { readonly type: 'shutdown' }

export interface Update {
  /** The id of the task. */
  readonly task: string
  readonly status: Status
}

export interface Look {
  readonly orders: Order[]
  readonly changes: Change[]
  /** These are acknowledged once the changes are written. */
  readonly taken: Update[]
  /** These have their room and have not ended, so the executor may use that. */
  readonly admitted: Task[]
}

export class Supervisor {
  readonly #job: JobId
  /** An executor that ran before this time may have tasks of which this agent knows nothing. */
  readonly #startedAt: Millis
  #hasSubscribed = false
  /** Undefined while it has a stream. */
  #silentSince: Millis | undefined
  #waiting: Update[] = []
  /** The uuids of the last updates, which a report may have cut off when they come again. */
  #seen: string[] = []
  /** The keys of the tasks that it has got. */
  readonly #handed = new Set<string>()
  /** The map tells for each task when the kill was asked for that the present stream has already been sent. */
  readonly #killed = new Map<string, Millis>()
  /** The map tells for each task since when it runs without its room. */
  readonly #roomless = new Map<string, Millis>()
  #wasGivenWork = false
  #isToldToEnd = false
  /** Why this member has ended it. */
  #cause: Pick<Status, 'reason' | 'message'> | undefined

  constructor(job: JobId, startedAt: Millis) {
    this.#job = job
    this.#startedAt = startedAt
    this.#silentSince = startedAt
  }

  get hasSubscribed(): boolean {
    return this.#hasSubscribed
  }

  /** `known` are the tasks that the executor says it has. */
  subscribe(known: readonly Task[]): void {
    this.#hasSubscribed = true
    this.#silentSince = undefined
    this.#isToldToEnd = false
    this.#killed.clear()
    this.#handed.clear()
    for (const { key } of known) this.#handed.add(key)
  }

  disconnect(now: Millis): void {
    this.#silentSince = now
  }

  /** Returns false if too many updates wait already. */
  receive(update: Update): boolean {
    if (this.#waiting.some(({ status }) => status.uuid === update.status.uuid)) return true
    if (this.#waiting.length >= executorLimits.waitingUpdates) return false
    this.#waiting.push(update)
    return true
  }

  /** The changes of the last look are on the disk. */
  written({ taken }: Look): void {
    this.#waiting = this.#waiting.filter((each) => !taken.includes(each))
    const uuids = taken.map(({ status }) => status.uuid!)
    this.#seen = [...this.#seen, ...uuids].slice(-executorLimits.waitingUpdates)
  }

  /** `tasks` are all that were launched on this executor. The next look has to wait for the writes of this one. */
  look(view: ExecutorView, tasks: readonly Task[]): Look {
    const look: Look = { orders: [], changes: [], taken: [], admitted: [] }
    const own = allocationOf(view, this.#job)
    const open = tasks.filter((task) => !hasReportedItsEnd(view, task))
    look.taken.push(...this.#waiting.filter(({ task }) => !open.some(({ id }) => id === task)))
    for (const group of Map.groupBy(tasks, ({ job }) => job).values()) {
      const rest = group.filter((task) => !hasReportedItsEnd(view, task))
      if (rest.length > 0) this.#lookAtGroup(view, rest, own, look)
      else this.#release(view, group, look)
    }
    this.#lookAtExecutor(view, own, { tasks, open }, look)
    return look
  }

  #lookAtExecutor(view: ExecutorView, own: Own, { tasks, open }: Tasks, look: Look): void {
    const now = view.time()
    if (own?.state === 'stopping' && this.#silentSince === undefined && !this.#isToldToEnd) {
      this.#isToldToEnd = true
      look.orders.push({ type: 'shutdown' })
    }
    const silentSince = this.#silentSince && Math.max(this.#silentSince, own?.runningSince ?? now)
    if (own?.state === 'running' && now > (silentSince ?? now) + executorLimits.subscriptionMs)
      this.#cause ??= this.#hasSubscribed || this.#ranBefore(own) ? cameNotBack : neverCame
    const roomless = open.flatMap(({ key }) => this.#roomless.get(key) ?? [])
    if (roomless.some((since) => now > since + executorLimits.shutdownMs)) this.#cause ??= keptTask
    const waitedMs = Math.max(0, ...tasks.map(({ launchedAt }) => now - launchedAt))
    const refusal = own === undefined ? whyTooLate(view, this.#job, waitedMs) : undefined
    if (refusal !== undefined) this.#cause ??= notAdmitted(refusal.message)
    const hasWorked = this.#wasGivenWork || this.#ranBefore(own)
    if (!hasWorked && tasks.length > 0 && open.length === 0) this.#cause ??= noWork
    const steps = this.#cause && !(own && isEnded(own.state)) ? cancelling(view, this.#job) : []
    if (steps.length > 0) look.changes.push({ documents: [], steps })
  }

  /** The tasks have one job, which holds their room. */
  #lookAtGroup(view: ExecutorView, group: readonly Task[], own: Own, look: Look): void {
    const room = begunAllocation(view, group[0]!)
    const isNew = group.every((task) => !this.#has(view, task))
    // The member's reporter drops what is never admitted.
    if (room === undefined && isNew) return
    if (room?.state === 'running') look.admitted.push(...group)
    const end = this.#endOf(view, group, { own, room, isNew })
    for (const task of group) this.#report(view, task, end, look)
    if (end !== undefined || this.#silentSince !== undefined) return
    if (!isNew) for (const task of group) this.#kill(task, room, view.time(), look)
    else if (room?.state === 'running' && own?.state !== 'stopping' && isWhole(group)) {
      for (const { key } of group) this.#handed.add(key)
      this.#wasGivenWork = true
      look.orders.push({ type: 'launch', tasks: group })
    }
  }

  /** Returns the status with which this member ends the tasks, if the executor is not going to. */
  #endOf(view: ExecutorView, group: readonly Task[], facts: Facts): Status | undefined {
    const { own, room, isNew } = facts
    const ending = { source: 'SOURCE_AGENT', at: Math.floor(view.time()) } as const
    if (own === undefined && this.#cause !== undefined && isNew)
      return { ...ending, state: 'TASK_DROPPED', ...this.#cause }
    if (own === undefined ? !isNew : isEnded(own.state))
      return { ...ending, state: 'TASK_FAILED', ...(this.#cause ?? terminationOf(own)) }
    if (!isNew || (!this.#hasSubscribed && this.#ranBefore(own))) return undefined
    if (group.some(({ kill, verdict }) => kill ?? verdict))
      return { ...ending, state: 'TASK_KILLED', ...killedEarly }
    if (room === undefined || !isEnded(room.state)) return undefined
    const message = `Starling could not keep the capacity of the task: ${room.reason}`
    return { ...ending, state: 'TASK_FAILED', reason: 'REASON_CONTAINER_LAUNCH_FAILED', message }
  }

  /** Writes as many of the task's updates as its report has room for. The end comes behind all of them. */
  #report(view: ExecutorView, task: Task, end: Status | undefined, look: Look): void {
    const { first, statuses } = reportOf(view, task)
    const known = [...this.#seen, ...statuses.map(({ uuid }) => uuid)]
    const news: Status[] = []
    const fits = (status: Status) =>
      first + statuses.length + news.length - task.acknowledged <
        frameworkLimits.unacknowledgedPerTask &&
      reporting(view, task, [...news, status]).body!.text.length <= limits.documentLength
    const waiting = this.#waiting.filter((each) => each.task === task.id)
    for (const update of waiting) {
      const isNews = !known.includes(update.status.uuid)
      // Nobody acknowledges anything behind a verdict, so only the end is worth its room.
      const isWanted = task.verdict === undefined || isTerminal(update.status.state)
      if (isNews && isWanted && !fits(update.status)) break
      if (isNews && isWanted) news.push(update.status)
      look.taken.push(update)
    }
    if (end && waiting.every((each) => look.taken.includes(each)) && fits(end)) news.push(end)
    if (news.length > 0) look.changes.push({ documents: [reporting(view, task, news)], steps: [] })
  }

  #kill(task: Task, room: Own, now: Millis, look: Look): void {
    const hasRoom = room?.state === 'running' && task.verdict === undefined
    if (!hasRoom && !this.#roomless.has(task.key)) this.#roomless.set(task.key, now)
    const wishedAt = this.#roomless.get(task.key) ?? task.kill?.at
    if (wishedAt === undefined || this.#killed.get(task.key) === wishedAt) return
    this.#killed.set(task.key, wishedAt)
    look.orders.push({ type: 'kill', task })
  }

  /** Gives back the room of tasks that have all ended. */
  #release(view: ExecutorView, group: readonly Task[], look: Look): void {
    for (const { key } of group)
      for (const noted of [this.#handed, this.#killed, this.#roomless]) noted.delete(key)
    const { job } = group[0]!
    const room = allocationOf(view, job)
    const steps = room === undefined || isEnded(room.state) ? [] : cancelling(view, job)
    if (steps.length > 0) look.changes.push({ documents: [], steps })
  }

  #has(view: ExecutorView, task: Task): boolean {
    const isReported = reportOf(view, task).statuses.length > 0
    return (
      isReported ||
      this.#handed.has(task.key) ||
      this.#waiting.some((each) => each.task === task.id)
    )
  }

  #ranBefore(own: Own): boolean {
    return (own?.runningSince ?? Infinity) < this.#startedAt
  }
}

type Own = AllocationBody | undefined

type Tasks = { readonly [which in 'tasks' | 'open']: readonly Task[] }

interface Facts {
  readonly own: Own
  readonly room: Own
  /** The executor has none of the tasks, as far as this agent knows. */
  readonly isNew: boolean
}

export function hasReportedItsEnd(view: ExecutorView, task: Task): boolean {
  return reportOf(view, task).statuses.some(({ state }) => isTerminal(state))
}

/** The documents of a group may arrive one by one. */
function isWhole(group: readonly Task[]): boolean {
  return group.length >= (group[0]!.executor?.group?.size ?? 1)
}

function terminationOf(own: Own): Pick<Status, 'reason' | 'message'> {
  const [task] = own?.tasks ?? []
  const why = own?.reason ?? task?.reason
  const hasRun = task === undefined || task.startedAt !== null
  return {
    reason: hasRun ? 'REASON_EXECUTOR_TERMINATED' : 'REASON_CONTAINER_LAUNCH_FAILED',
    message: `Executor terminated${why ? `: ${why}` : ''}`,
  }
}

const neverCame = {
  reason: 'REASON_EXECUTOR_REGISTRATION_TIMEOUT',
  message: 'Executor did not register within 1mins',
}
const cameNotBack = {
  reason: 'REASON_EXECUTOR_REREGISTRATION_TIMEOUT',
  message: 'Executor did not reregister within 1mins',
}
const keptTask = {
  reason: 'REASON_EXECUTOR_TERMINATED',
  message: 'Executor terminated: it did not end a task whose job was stopped',
}
const notAdmitted = (why: string) => ({
  reason: 'REASON_CONTAINER_LAUNCH_FAILED',
  message: `The agent has not admitted the executor: ${why}`,
})
const noWork = {
  reason: 'REASON_EXECUTOR_TERMINATED',
  message: 'Executor terminated: its first tasks have ended before it got them',
}
const killedEarly = {
  reason: 'REASON_TASK_KILLED_DURING_LAUNCH',
  message: 'Killed before delivery to the executor',
}
