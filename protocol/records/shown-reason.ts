/** Older agents and clients decide by the text of some stop reasons, so only `cause.message` rewords those. */
import { type ReasonFields, readReason } from './cause.ts'
import type { Reason, ReasonCode } from './reasons.ts'

const messages = new Map<ReasonCode, string>([
  ['updated', 'replaced by a new version'],
  ['system-job-updated', 'replaced by a new version'],
  ['job-deleted', 'the job was stopped'],
  ['drained', 'the node is draining'],
  ['volumes-moved', 'the volumes are moving to another node'],
  ['rebalanced', 'moved by a rebalance'],
  ['constraints-changed', "the node no longer meets the job's constraints"],
])

/** The `cause` for the API and events. Never write it into a replicated record. */
export function shownStopReason(stored: ReasonFields): Reason | undefined {
  const reason = readReason('stop', stored)
  return reason && { ...reason, message: messages.get(reason.code) ?? reason.message }
}
