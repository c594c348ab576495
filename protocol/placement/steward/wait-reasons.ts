/** The reason that clients are given for a slot that waits. */
import type { Reason } from '../../records/reasons.ts'
import type { Wait, WaitReason } from './job-plan.ts'

const reasons: { readonly [Why in Exclude<WaitReason, Reason>]: Reason } = {
  suspect: { code: 'node-suspect', message: 'its node does not answer just now' },
  away: { code: 'node-away', message: 'its node is away for a moment' },
  stopping: { code: 'stopping', message: 'an earlier instance is stopping' },
  'backing-off': { code: 'backing-off', message: 'it has failed, and is retried soon' },
  asked: { code: 'placing', message: 'a node is being asked to take it' },
  queued: { code: 'queued', message: 'the maximum number of instances is already running' },
  over: { code: 'batch-ended', message: 'the job starts no more instances' },
  draining: {
    code: 'finishing',
    message: 'it has to leave its node, but it may not be repeated, so it stays until it ends',
  },
  'slot-0': { code: 'waiting-for-first', message: 'instance 0 has to be healthy first' },
  'volume-moving': { code: 'volume-moving', message: 'its volume is being copied to another node' },
  trial: {
    code: 'on-probation',
    message: 'a node was lost with this version, so one instance is tried at a time',
  },
  churn: {
    code: 'replaced-too-often',
    message: 'its last instances ended as soon as they were placed',
  },
}

export function describeWait({ reason }: Wait): Reason {
  return typeof reason === 'string' ? reasons[reason] : reason
}
