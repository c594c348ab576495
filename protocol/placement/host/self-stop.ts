/**
 * When a member stops an allocation of its own accord: the job is gone, the slot is no longer wanted, another
 * allocation keeps the slot, or the node is no longer meant for the job. All members judge by the same records, so this
 * takes no message, and none can get lost.
 */
import type { MemberId } from '../../base/id.ts'
import type { AllocationBody } from '../../records/allocation.ts'
import type { Reason } from '../../records/reasons.ts'
import { isCurrent, type Job } from '../job/job.ts'
import {
  changedReason,
  drainDeadlineReason,
  goneReason,
  reasonOf,
  scaledReason,
} from '../job/stop-reasons.ts'
import { endOfMove, givesWay } from '../state/duplicate.ts'
import type { Placed } from '../state/placed.ts'

export interface SlotFacts {
  /** Undefined while the job's record may still be on its way to us. */
  readonly job: Job | undefined
  /** True if the job was deleted, or if nobody has told us about it for too long. */
  readonly isJobGone: boolean
  /** True while a scale-down waits for the handoff of the instance. */
  readonly isHandingOff?: boolean
  /** Why a system job may not run on this node. Undefined when it may. */
  readonly ineligible: Reason | undefined
  /** True if it is this node's turn to replace its outdated allocation of a system job. */
  readonly isTurn: boolean
  /** True for an allocation of a system job that has to be replaced for its mesh addresses. */
  readonly hasOldAddresses?: boolean
  /** The allocation that keeps the slot, among all live ones on present members. It may be this one. */
  readonly winner: Placed | undefined
  /** Another allocation that has begun the work of a batch's slot, while this one has not. */
  readonly begunElsewhere: Placed | undefined
  /** Returns the name of a member's node. */
  nameOf(member: MemberId): string
  /** True if the winner has to prove itself before this one stops. */
  readonly needsProof: boolean
  /** True if the agent is about to end, and does not wait for another node to take over. */
  readonly endsWithAgent: boolean
  /** The name of this node, if it should be empty by now. */
  readonly drainedFrom: string | undefined
  /** Why the batch goes no further, if it does not. */
  readonly batchEnd: Reason | undefined
  /** Why it is not started again after its machine went down, if it is not. */
  readonly noRestart?: Reason | undefined
}

export function stopReason(body: AllocationBody, facts: SlotFacts): Reason | undefined {
  const { job } = facts
  if (facts.endsWithAgent) return reasonOf('leave')
  if (facts.isJobGone) return goneReason
  if (job === undefined) return undefined
  if (facts.noRestart !== undefined) return facts.noRestart
  if (job.spec.type === 'system') return systemStopReason(body, job, facts)
  if (body.slot >= job.count && !facts.isHandingOff) return scaledReason(job.count)
  if (facts.batchEnd !== undefined) return facts.batchEnd
  if (facts.drainedFrom !== undefined) return drainDeadlineReason(facts.drainedFrom)
  const { winner, begunElsewhere: begun } = facts
  if (begun !== undefined) return duplicateOf(begun, 'its work was begun', facts)
  if (winner === undefined || !hasLostTo(job, body, winner, facts)) return undefined
  return endOfMove(body, winner.body) ?? duplicateOf(winner, 'replaced', facts)
}

function duplicateOf({ member, body }: Placed, what: string, facts: SlotFacts): Reason {
  const message = `${what} by ${body.id} on ${facts.nameOf(member)}`
  return { code: 'duplicate', allocation: body.id, message }
}

function hasLostTo(
  job: Job,
  body: AllocationBody,
  winner: Placed,
  { needsProof }: Pick<SlotFacts, 'needsProof'>,
): boolean {
  if (winner.body.id === body.id) return false
  const own = { member: '', stamp: body.createdStamp, body }
  return givesWay(job, own, winner, needsProof)
}

/** A node has one allocation of a system job. It changes to the current version when it is the node's turn. */
function systemStopReason(body: AllocationBody, job: Job, facts: SlotFacts): Reason | undefined {
  if (job.count === 0) return scaledReason(0)
  if (body.slot > 0)
    return { code: 'duplicate', message: 'a system job has one instance on each node' }
  // A node that may not run the job any more takes no turn: the others would wait for its new allocation.
  if (facts.ineligible !== undefined) return facts.ineligible
  if (!facts.isTurn) return undefined
  if (!isCurrent(job, body)) return changedReason
  return facts.hasOldAddresses ? reasonOf('mesh') : undefined
}
