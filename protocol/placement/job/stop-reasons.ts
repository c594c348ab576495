/**
 * Why an allocation was stopped on purpose. People read these sentences, and some of them decide something. If the last
 * allocation of a slot made way for a new version, or was no longer wanted, the slot has lost nothing. Then it is not
 * given back the version that it had.
 */
import type { AllocationBody } from '../../records/allocation.ts'

const madeWay = 'a new version replaces it'
const preempted = 'preempted for '
const scaled = 'the job was scaled to '
/** An allocation of a system job is stopped for this reason when its node changes to the new version. */
export const changedReason = 'the job was changed'

export const goneReason = 'its job is gone'

const reasons = {
  update: madeWay,
  drain: 'its node is draining',
  leave: 'the node is leaving',
  move: 'its volumes go to another node',
  rebalance: 'a rebalance moves it to another node',
  constraints: 'its node no longer meets the constraints of the job',
} as const

export function reasonOf(cause: keyof typeof reasons): string {
  return reasons[cause]
}

export function scaledReason(count: number): string {
  return `${scaled}${count}`
}

/** True if the slot is changing from an old version to a new one. */
export function madeWayForUpdate({ reason }: Pick<AllocationBody, 'reason'>): boolean {
  return reason === madeWay
}

/** True if a change has stopped it: a roll-out, a drain, a move or new constraints. A node that leaves is no change. */
export function madeWayForChange({ reason }: Pick<AllocationBody, 'reason'>): boolean {
  return reason !== reasons.leave && Object.values(reasons).some((each) => each === reason)
}

export function wasScaledAway({ reason }: Pick<AllocationBody, 'reason'>): boolean {
  return reason?.startsWith(scaled) === true
}

export function wasRetired(body: Pick<AllocationBody, 'reason'>): boolean {
  return madeWayForUpdate(body) || wasScaledAway(body)
}

export function preemptedReason(job: string, because: 'borrowed' | 'priority'): string {
  const why = because === 'priority' ? 'which has a higher priority' : 'since its room was borrowed'
  return `${preempted}${job}, ${why}`
}

/** Whether the event tells of the end of an allocation that was preempted. In a record `preemptedFor` says that. */
export function isPreemption(event: object): boolean {
  const { state, reason } = event as Partial<AllocationBody>
  return (state === 'complete' || state === 'failed') && reason?.startsWith(preempted) === true
}
