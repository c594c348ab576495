/**
 * Why an allocation was stopped on purpose. People read these sentences, and some of them decide something. If the last
 * allocation of a slot made way for a new version, or was no longer wanted, the slot has lost nothing. Then it is not
 * given back the version that it had.
 */
import type { AllocationBody } from '../../records/allocation.ts'

const madeWay = 'a new version replaces it'
const scaled = 'the job was scaled to '
/** An allocation of a system job is stopped for this reason when its node changes to the new version. */
export const changedReason = 'the job was changed'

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

export function wasRetired({ reason }: Pick<AllocationBody, 'reason'>): boolean {
  return madeWayForUpdate({ reason }) || reason?.startsWith(scaled) === true
}
