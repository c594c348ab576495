/**
 * How often the work of a batch's slot may be begun: once, and `restart.attempts` times again, on all nodes together. A
 * job that charges customers has to be able to say "never again". So a task that failed, a node that was lost and a
 * stop by hand all count the same, since nobody can tell how much of the work was done. Only a preemption gives its
 * try back, and a job that says "never again" is not preempted.
 */

import type { AllocationBody } from '../../records/allocation.ts'
import { isEnded, isLive } from '../../records/allocation.ts'
import type { JobSpec } from '../../records/job/job.ts'
import type { Placed } from '../state/placed.ts'
import { isCurrent, type Job } from './job.ts'
import { neverRestart, type RestartPolicy, restartPolicy } from './restart.ts'
import { isSameWork } from './spec-hash.ts'

/** A record without the count tells it by the restarts of its tasks. */
export function triesOf({ tries, tasks }: Pick<AllocationBody, 'tries' | 'tasks'>): number {
  return tries ?? 1 + tasks.reduce((sum, task) => sum + task.restarts, 0)
}

/** Whether the work of the slot was ever begun, also by a try that was given back. */
export function wasBegun(body: AllocationBody): boolean {
  return triesOf(body) > 0 || (body.preemptedFor !== undefined && body.runningSince !== null)
}

/** The restart policy of the slot's allocation, as long as the work may be begun again. */
export function repeatPolicy(spec: JobSpec, tries: number): RestartPolicy {
  return mayRepeat(spec, tries) ? { ...restartPolicy(spec), attempts: null } : neverRestart
}

export function mayRepeat({ restart }: Pick<JobSpec, 'restart'>, tries: number): boolean {
  return tries <= restart.attempts
}

/** True if no other allocation of the slot may begin the work once this one has. */
export function isLastTry(spec: JobSpec, { tries = 0 }: Pick<AllocationBody, 'tries'>): boolean {
  return spec.type === 'batch' && !mayRepeat(spec, tries + 1)
}

/** The slots whose work is done, as long as the job stays the same. */
export function completeSlots(job: Job, allocations: readonly Placed[]): ReadonlySet<number> {
  const done = allocations.filter(
    ({ body }) => body.state === 'complete' && body.slot < job.count && isCurrent(job, body),
  )
  return new Set(done.map(({ body }) => body.slot))
}

export function isComplete(job: Job, allocations: readonly Placed[]): boolean {
  return job.count > 0 && completeSlots(job, allocations).size === job.count
}

/**
 * True if the new spec would stop work that is running and may not be repeated, and begin it again. Work that has ended
 * is no obstacle, because whoever changes the job then asks for new work.
 */
export function interrupts(
  spec: JobSpec,
  job: Job,
  allocations: readonly Placed[],
  hasSameImages = true,
): boolean {
  if (job.spec.type !== 'batch' || job.spec.restart.attempts > 0) return false
  if (hasSameImages && isSameWork(spec, job.spec)) return false
  return allocations.some(
    ({ body }) => isLive(body.state) && isCurrent(job, body) && triesOf(body) > 0,
  )
}

/** Returns the allocation of the slot that has begun the work most often, or undefined if none has. */
export function lastTry(job: Job, ofSlot: readonly Placed[]): Placed | undefined {
  let last: Placed | undefined
  for (const placed of ofSlot) {
    if (!isCurrent(job, placed.body) || triesOf(placed.body) === 0) continue
    if (last === undefined || triesOf(placed.body) >= triesOf(last.body)) last = placed
  }
  return last
}

/**
 * Returns the last allocation of a slot that has failed for good: none of the slot goes on, and the work may not be
 * begun again. `isLost` tells whether the member of an allocation is gone.
 */
export function failedForGood(
  job: Job,
  ofSlot: readonly Placed[],
  isLost: (placed: Placed) => boolean,
): Placed | undefined {
  if (job.spec.type !== 'batch') return undefined
  const isOver = (placed: Placed): boolean => isEnded(placed.body.state) || isLost(placed)
  if (!ofSlot.every(isOver)) return undefined
  if (ofSlot.some(({ body }) => body.state === 'complete' && isCurrent(job, body))) return undefined
  const last = lastTry(job, ofSlot)
  return last === undefined || mayRepeat(job.spec, triesOf(last.body)) ? undefined : last
}
