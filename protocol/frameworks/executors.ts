/** An executor of a framework's own. The holder of the framework's stream writes its document. */
import type { JobId, MemberId, Millis } from '../base/id.ts'
import type { ClusterView } from '../contract/view.ts'
import { type AllocationBody, isEnded } from '../records/allocation.ts'
import { frameworkTimes } from './limits.ts'
import { type Documents, storedUnder } from './records.ts'
import type { Coming, Room } from './room.ts'

export interface Executor extends Room {
  /** The key of its framework. */
  readonly framework: string
  /** It names this launch, because a framework may use the id of an ended executor again. */
  readonly key: string
  readonly id: string
  readonly member: MemberId
  readonly role: string
  readonly job: JobId
  readonly launchedAt: Millis
  /** Its ExecutorInfo. Only the door reads it. */
  readonly info: object
}

export type ExecutorView = Documents &
  Pick<ClusterView, 'job' | 'allocations' | 'time' | 'self' | 'why'>

export function executorName({ framework, key }: Pick<Executor, 'framework' | 'key'>): string {
  return `mesos:executor:${framework}:${key}`
}

/** Returns the executors of the framework with this key, or those of all. */
export function executorsIn(view: Documents, framework?: string): Executor[] {
  return storedUnder(view, framework ? executorName({ framework, key: '' }) : 'mesos:executor:')
}

/** A job of a framework is never started again, so only an allocation that was refused has one behind it. */
export function allocationOf(view: ExecutorView, job: JobId): AllocationBody | undefined {
  const all = view.allocations({ job }).map(({ body }) => body)
  return all.find(({ state }) => !isEnded(state)) ?? all.at(-1)
}

/** Whether nothing of the executor runs, and nothing will. */
export function hasEnded(view: ExecutorView, { job, launchedAt }: Executor): boolean {
  const allocation = allocationOf(view, job)
  if (allocation !== undefined) return isEnded(allocation.state)
  const state = view.job(job)?.state
  const isLate = view.time() > launchedAt + frameworkTimes.admissionMs
  return state === 'cancelled' || (state === undefined && isLate)
}

/** Returns the executors that take no room in the records yet. */
export function comingExecutors(
  view: ExecutorView,
  written: readonly Executor[],
  staged: readonly Executor[],
): Coming[] {
  const isComing = (each: Executor) => !allocationOf(view, each.job) && !hasEnded(view, each)
  const unwritten = staged.filter(({ key }) => !written.some((each) => each.key === key))
  return [...written.filter(isComing), ...unwritten]
}
