/**
 * How often tasks have failed in the whole cluster, in each half hour of the last week. Every agent hears when the
 * state or the health of an allocation changes. That a task was restarted stands only in the allocation's record. So
 * the records are also looked at when somebody asks, and at the end of each half hour.
 */

import { type AllocationId, type JobId, type Millis, millisOf } from '../../../protocol/base/id.ts'
import type { Changes, Follower } from '../../../protocol/contract/changes.ts'
import type { AllocationView, ClusterView } from '../../../protocol/contract/view.ts'
import { isPreemption } from '../../../protocol/placement/job/stop-reasons.ts'
import {
  type AllocationBody,
  isLive,
  type TaskStatus,
} from '../../../protocol/records/allocation.ts'
import { jobOfRun } from '../../../protocol/records/job/job-id.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { after } from '../../base/timer.ts'
import type { AgentEvent, Backend } from '../backend.ts'

export const periodMs = 30 * 60_000
const periodsOfDay = 48
export const periodsKept = 7 * periodsOfDay
export const worstJobs = 3
/** Failures are counted one by one for so many jobs: 10,000 × 100 B = 1 MB, for the present period alone. */
const jobsMax = 10_000

export interface JobFailures {
  readonly job: JobId
  readonly failures: number
}

export interface Period {
  readonly from: Millis
  readonly failures: number
  /** Those that failed most, the worst first. */
  readonly jobs: readonly JobFailures[]
}

export interface Failures {
  readonly since: Millis
  readonly periods: readonly Period[]
}

export interface FailureCounting {
  read(periods?: number): Failures
  /** The periods with failures so far. Unlike `read`, it does not look at the allocations. */
  counted(): Period[]
  /** A host has reported the failure of a task. */
  onTaskFailed(allocation: AllocationId, job: JobId): void
  /** Takes all restarts so far as counted, because an earlier run or another agent has counted them. */
  skipPast(): void
  close(): void
}

/** Counts what an agent hears of, until it is closed. */
export function countFailures(backend: Pick<Backend, 'view' | 'subscribe'>): FailureCounting {
  const time = () => backend.view().time()
  let counts: FailureCounts | undefined
  /** The API answers before the agent knows the time, which is 0 until then. */
  const begun = () => {
    if (counts === undefined && time() > 0) counts = new FailureCounts(time())
    return counts
  }
  const unsubscribe = backend.subscribe((event) => begun()?.note(event, backend.view()))
  let follower: Follower | undefined
  const lookAgain = () => {
    begun()?.look(backend.view())
    cancel = after(leftMs(time()), lookAgain)
  }
  let cancel = after(leftMs(time()), lookAgain)
  return {
    skipPast: () => begun()?.skipPast(backend.view()),
    counted: () => counts?.counted() ?? [],
    onTaskFailed: (allocation, job) => begun()?.onTaskFailed(allocation, job, backend.view()),
    read(periods): Failures {
      const known = begun()
      follower ??= backend.view().follow()
      known?.lookAtChanges(follower.take(), backend.view())
      return { since: known?.since ?? time(), periods: known?.periods(periods) ?? [] }
    },
    close() {
      unsubscribe()
      follower?.close()
      cancel()
    },
  }
}

/** How long the present half hour goes on. */
function leftMs(now: Millis): Millis {
  return periodMs - (now % periodMs)
}

export class FailureCounts {
  /** Nothing is known of what happened before. */
  readonly since: Millis
  readonly #past: Period[] = []
  /** The restarts of live allocations that are counted already. */
  #counted = new Map<AllocationId, number>()
  #from: Millis
  #failures = 0
  #byJob = new Map<JobId, number>()

  constructor(now: Millis) {
    this.since = now
    this.#from = beginOf(now)
  }

  note({ at, notification }: AgentEvent, view: ClusterView): void {
    if (notification.type !== 'allocation-changed') return
    const allocation = view.allocation(notification.allocation)
    this.#advance(at)
    if (allocation !== undefined) this.#countRestarts(allocation.body, view)
    const wasStopped = isPreemption(notification) || notification.cause?.code === 'job-deleted'
    if (notification.state === 'failed' && !wasStopped && !isSharded(notification.job, view))
      this.#add(notification.job, 1)
    if (!isLive(notification.state as AllocationBody['state']))
      this.#counted.delete(notification.allocation)
  }

  /** Counts the restarts that no event has told of. */
  look(view: ClusterView): void {
    const live = view.allocations().filter(({ state }) => state !== 'lost' && isLive(state))
    for (const { body } of live) this.#countRestarts(body, view)
    const ids = new Set(live.map(({ body }: AllocationView) => body.id))
    for (const id of this.#counted.keys()) if (!ids.has(id)) this.#counted.delete(id)
    this.#advance(view.time())
  }

  /** The same for the allocations that have changed. */
  lookAtChanges(changes: Changes | undefined, view: ClusterView): void {
    if (changes === undefined) return this.look(view)
    this.#advance(view.time())
    for (const key of changes.keys)
      if (kinds.allocation.isKindOf(key)) this.lookAt(kinds.allocation.idsOf(key)[1], view)
  }

  /** Few nodes see the records of a sharded job, but the archive nodes get all such reports. */
  onTaskFailed(id: AllocationId, job: JobId, view: ClusterView): void {
    this.lookAt(id, view)
    if (isSharded(job, view)) this.#add(job, 1)
  }

  lookAt(id: AllocationId, view: ClusterView): void {
    const body = view.allocation(id)?.body
    this.#advance(view.time())
    if (body !== undefined && isLive(body.state)) this.#countRestarts(body, view)
  }

  skipPast(view: ClusterView): void {
    for (const { body } of view.allocations()) {
      const restarts = restartsOf(body.tasks)
      if (restarts > 0 && isLive(body.state)) this.#counted.set(body.id, restarts)
    }
  }

  counted(): Period[] {
    if (this.#failures === 0) return [...this.#past]
    return [...this.#past, { from: this.#from, failures: this.#failures, jobs: worst(this.#byJob) }]
  }

  periods(count: number = periodsOfDay): Period[] {
    return fillPeriods(this.counted(), this.#from, count)
  }

  #countRestarts(body: AllocationBody, view: ClusterView): void {
    const restarts = restartsOf(body.tasks)
    if (restarts === 0) return
    const before = this.#counted.get(body.id)
    this.#counted.set(body.id, restarts)
    const gained = before === undefined ? this.#restartsSinceBegin(body) : restarts - before
    if (gained > 0 && !isSharded(body.job, view)) this.#add(body.job, gained)
  }

  /** If an allocation is older than this agent, only the last failure of each task is known to be new. */
  #restartsSinceBegin({ tasks, createdStamp }: AllocationBody): number {
    if (millisOf(createdStamp) >= this.since) return restartsOf(tasks)
    const isRecent = ({ state, startedAt }: TaskStatus) =>
      state === 'backing-off' || (startedAt ?? 0) >= this.since
    return tasks.filter((task) => task.restarts > 0 && isRecent(task)).length
  }

  #add(id: JobId, failures: number): void {
    this.#failures += failures
    const job = jobOfRun(id)
    const before = this.#byJob.get(job)
    if (before === undefined && this.#byJob.size >= jobsMax) return
    this.#byJob.set(job, (before ?? 0) + failures)
  }

  #advance(now: Millis): void {
    const from = beginOf(now)
    if (from <= this.#from) return
    if (this.#failures > 0)
      this.#past.push({ from: this.#from, failures: this.#failures, jobs: worst(this.#byJob) })
    while (this.#past.length > 0 && this.#past[0]!.from <= from - periodsKept * periodMs)
      this.#past.shift()
    this.#from = from
    this.#failures = 0
    this.#byJob = new Map()
  }
}

function isSharded(job: JobId, view: ClusterView): boolean {
  return view.shardedJobs({ job }).length > 0
}

/** How many periods reach back to that time. The default is a day. */
export function periodsSince(since: Millis | undefined, now: Millis): number {
  if (since === undefined) return periodsOfDay
  return Math.max(1, Math.min(periodsKept, (beginOf(now) - beginOf(since)) / periodMs + 1))
}

/** Returns the last `count` periods, the oldest first. The last one is not over yet. */
export function fillPeriods(counted: readonly Period[], now: Millis, count: number): Period[] {
  const known = new Map(counted.map((period) => [period.from, period]))
  return Array.from({ length: count }, (_, i) => {
    const from = beginOf(now) - (count - 1 - i) * periodMs
    return known.get(from) ?? { from, failures: 0, jobs: [] }
  })
}

/** Makes one period of all that begin at the same time. */
export function combinePeriods(
  periods: readonly Period[],
  combine: (a: number, b: number) => number,
): (Period & { jobs: JobFailures[] })[] {
  return [...Map.groupBy(periods, ({ from }) => from)].map(([from, same]) => {
    const byJob = new Map<JobId, number>()
    for (const { job, failures } of same.flatMap(({ jobs }) => jobs))
      byJob.set(job, combine(byJob.get(job) ?? 0, failures))
    return {
      from,
      failures: same.reduce((all, each) => combine(all, each.failures), 0),
      jobs: worst(byJob),
    }
  })
}

function restartsOf(tasks: readonly TaskStatus[]): number {
  return tasks.reduce((sum, { restarts }) => sum + restarts, 0)
}

function beginOf(at: Millis): Millis {
  return at - (at % periodMs)
}

function worst(byJob: ReadonlyMap<JobId, number>): JobFailures[] {
  const all = [...byJob].map(([job, failures]) => ({ job, failures }))
  return all.sort((a, b) => b.failures - a.failures || (a.job < b.job ? -1 : 1)).slice(0, worstJobs)
}
