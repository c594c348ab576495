/**
 * On which nodes the slots of a job have failed. When a slot is placed again, such a node comes after the others,
 * because the fault may be the node's. It is not excluded. The counts come from the records of the failed allocations
 * alone, so all members that explain a placement see the same.
 */
import type { MemberId } from '../../base/id.ts'
import { type AllocationBody, isLive } from '../../records/allocation.ts'
import { isCurrent, type Job } from '../job/job.ts'
import type { Placed } from '../state/placed.ts'

/** How often the slot has failed on the member, with what the job asks for now. */
export type FailureCounts = (slot: number, member: MemberId) => number

const none: FailureCounts = () => 0

export function failureCountsOf(job: Job, allocations: readonly Placed[]): FailureCounts {
  // One that a rebalance has begun is stopped before it fails for good, and the one that it was to succeed goes on.
  const isGivenUp = ({ succeeds, state }: AllocationBody) =>
    succeeds !== undefined &&
    !isLive(state) &&
    allocations.some(({ body }) => body.id === succeeds.allocation && isLive(body.state))
  const failed = allocations.filter(
    ({ body }) =>
      (body.state === 'failed' || isGivenUp(body)) && !body.preemptedFor && isCurrent(job, body),
  )
  if (failed.length === 0) return none
  return (slot, member) =>
    failed.filter((each) => each.body.slot === slot && each.member === member).length
}
