/** The reason that clients are given for a slot that waits. */
import type { Reason } from '../../records/reasons.ts'
import type { Wait, WaitReason } from './job-plan.ts'

const reasons: { readonly [Why in Exclude<WaitReason, Reason>]: Reason } = {
  suspect: { code: 'node-suspect', message: 'the node is not responding' },
  away: { code: 'node-away', message: "the node's agent is restarting" },
  stopping: { code: 'stopping', message: 'the previous instance is stopping' },
  'backing-off': { code: 'backing-off', message: 'backing off after a failure' },
  asked: { code: 'placing', message: 'waiting for a node to accept the instance' },
  queued: { code: 'queued', message: 'the maximum number of instances is already running' },
  over: { code: 'batch-ended', message: 'the job starts no more instances' },
  draining: {
    code: 'finishing',
    message: 'the instance cannot be retried, so it finishes before leaving the node',
  },
  'slot-0': { code: 'waiting-for-first', message: 'waiting for instance 0 to be healthy' },
  'volume-moving': { code: 'volume-moving', message: 'the volume is being copied to another node' },
  trial: {
    code: 'on-probation',
    message: 'a node was lost with this version, so one instance is tried at a time',
  },
  churn: {
    code: 'replaced-too-often',
    message: 'recent instances ended immediately after placement',
  },
}

export function describeWait({ reason }: Wait): Reason {
  return typeof reason === 'string' ? reasons[reason] : reason
}
