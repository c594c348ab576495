/**
 * Why an allocation was stopped on purpose, and what placement concludes from that. If the last allocation of a slot
 * made way for a new version, or was no longer wanted, the slot has lost nothing. Then it is not given back the version
 * that it had.
 *
 * Older agents decide by these messages, so they must not be reworded while such agents can share a cluster with us.
 */
import { answeredReason, type ReasonFields, readReason } from '../../records/cause.ts'
import type { Reason, ReasonCode } from '../../records/reasons.ts'

/** An allocation of a system job is stopped for this reason when its node changes to the new version. */
export const changedReason: Reason = { code: 'system-job-updated', message: 'the job was changed' }

export const goneReason: Reason = { code: 'job-deleted', message: 'its job is gone' }

const reasons = {
  update: { code: 'updated', message: 'a new version replaces it' },
  drain: { code: 'drained', message: 'its node is draining' },
  leave: { code: 'node-leaving', message: 'the node is leaving' },
  move: { code: 'volumes-moved', message: 'its volumes go to another node' },
  rebalance: { code: 'rebalanced', message: 'a rebalance moves it to another node' },
  mesh: { code: 'mesh-changed', message: 'replaced to get new addresses after a mesh change' },
  constraints: {
    code: 'constraints-changed',
    message: 'its node no longer meets the constraints of the job',
  },
} as const satisfies { readonly [cause: string]: Reason }

export function reasonOf(cause: keyof typeof reasons): Reason {
  return reasons[cause]
}

export function scaledReason(count: number): Reason {
  return { code: 'scaled-down', count, message: `the job was scaled to ${count}` }
}

export function drainDeadlineReason(node: string): Reason {
  return { code: 'drain-deadline', node, message: `drained from ${node}` }
}

export function preemptedReason(job: string, because: 'borrowed' | 'priority'): Reason {
  const why =
    because === 'priority' ? 'which has a higher priority' : 'since its capacity was borrowed'
  return { code: 'preempted', job, message: `preempted for ${job}, ${why}` }
}

/** The code of an allocation or of a stop request. */
export function stopCodeOf(body: ReasonFields): ReasonCode | undefined {
  return readReason('stop', body)?.code
}

/** True if the slot is changing from an old version to a new one. */
export function madeWayForUpdate(body: ReasonFields): boolean {
  return stopCodeOf(body) === 'updated'
}

/** True if the next allocation of the slot takes the place of this one, and should get its room. */
export function madeWayInPlace(body: ReasonFields): boolean {
  return madeWayForUpdate(body) || stopCodeOf(body) === 'mesh-changed'
}

const changes: ReadonlySet<ReasonCode | undefined> = new Set([
  'updated',
  'drained',
  'volumes-moved',
  'rebalanced',
  'constraints-changed',
  'mesh-changed',
] as const)

/** True if a change has stopped it: a rollout, a drain, a move or new constraints. A node that leaves is no change. */
export function madeWayForChange(body: ReasonFields): boolean {
  return changes.has(stopCodeOf(body))
}

export function wasScaledAway(body: ReasonFields): boolean {
  return stopCodeOf(body) === 'scaled-down'
}

export function wasRetired(body: ReasonFields): boolean {
  return madeWayForUpdate(body) || wasScaledAway(body)
}

/** Whether the event tells of the end of an allocation that was preempted. In a record `preemptedFor` says that. */
export function isPreemption(event: object): boolean {
  const { state, reason, cause } = event as { state?: string; reason?: string; cause?: Reason }
  if (state !== 'complete' && state !== 'failed') return false
  return answeredReason('stop', reason, cause)?.code === 'preempted'
}
