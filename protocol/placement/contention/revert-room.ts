/**
 * A version that asks for less gives nothing back until it has proved itself. Otherwise other jobs would take the
 * difference, and a revert would find neither room nor quota. During the revert, each slot keeps it until its turn.
 */
import { isCurrent, type Job } from '../job/job.ts'
import { rollbackTargetOf } from '../job/proven-version.ts'
import { wasScaledAway } from '../job/stop-reasons.ts'
import type { Placed } from '../state/placed.ts'

/**
 * Returns the slot's last allocation of the version that it would be reverted to. Undefined if it had none, or has
 * given up its place since. `ofSlot` has the oldest allocation first.
 */
export function beforeRollout(job: Job | undefined, ofSlot: readonly Placed[]): Placed | undefined {
  const fallback = job && rollbackTargetOf(job)
  if (fallback === undefined) return undefined
  for (const placed of ofSlot.toReversed()) {
    const { body } = placed
    if (body.createdStamp < fallback.born || body.preemptedFor || wasScaledAway(body)) break
    if (isCurrent(fallback, body)) return placed
  }
  return undefined
}
