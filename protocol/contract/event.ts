/** What the world tells the core, as plain data. The names are in the past tense. */

import type { AllocationId, EffectId, JobId, MemberId, Millis, RequestId } from '../base/id.ts'
import type { JobLoad } from '../placement/state/message.ts'
import type { Condition } from '../records/condition.ts'
import type { Resources } from '../records/job/resources.ts'
import type { NodeBody } from '../records/node.ts'
import type { Reason } from '../records/reasons.ts'
import type { ImportedVolume, VolumeCopy } from '../records/volume.ts'
import type { Broadcast, Message, RejectionReason } from './message.ts'
import type { Command } from './request.ts'

export interface VolumeMeasured {
  readonly type: 'volume-measured'
  /** A volume of this node. */
  readonly volume: string
  /** How much is in it, in MiB. */
  readonly used: number
  /** So little of the disk is free that no volume may have more in it than its size. */
  readonly isDiskShort: boolean
}

export type Event =
  /** A deadline of the core has come. To send it too early does no harm. */
  | { readonly type: 'tick' }
  /** The driver has made sure that the message is from this member. */
  | { readonly type: 'message-received'; readonly from: MemberId; readonly message: Message }
  | { readonly type: 'broadcast-received'; readonly broadcast: Broadcast }
  /** The driver could not decode what a member sent. */
  | {
      readonly type: 'message-refused'
      readonly from: MemberId
      readonly reason: RejectionReason
      readonly detail: string
    }
  | { readonly type: 'link-opened'; readonly member: MemberId }
  | { readonly type: 'link-closed'; readonly member: MemberId }
  /** The machine of a member that says nothing still takes connections for its agent. */
  | { readonly type: 'knock-answered'; readonly member: MemberId }
  /** The connection was refused, or got no answer in time. */
  | { readonly type: 'knock-failed'; readonly member: MemberId }
  /** A timer fired this much too late, so this process is slow itself (Lifeguard's local health). */
  | { readonly type: 'loop-delayed'; readonly delayMs: Millis }
  /** The machine's wall clock is this far ahead of `now`, because it was set or the machine has slept. */
  | { readonly type: 'clock-set'; readonly aheadMs: Millis }
  | { readonly type: 'persisted'; readonly id: EffectId }
  | {
      readonly type: 'ports-reserved'
      readonly id: EffectId
      readonly ports: { readonly [name: string]: number }
    }
  | {
      readonly type: 'task-started'
      readonly id: EffectId
      readonly allocation: AllocationId
      readonly task: string
      readonly pid: number | null
      readonly containerId: string | null
      /** The digest of the container's image, or the id of a local image. */
      readonly image?: string
    }
  | {
      readonly type: 'task-stopped'
      readonly id: EffectId
      readonly allocation: AllocationId
      readonly task: string
      readonly exitCode: number | null
    }
  | { readonly type: 'volumes-sent'; readonly id: EffectId }
  | { readonly type: 'files-fetched'; readonly id: EffectId }
  /** Other nodes have a new copy of a volume of this node, or that has failed. */
  | {
      readonly type: 'volume-copied'
      readonly volume: string
      readonly outcome: VolumeCopy | { readonly failure: string }
    }
  | VolumeMeasured
  /** The allocation harms the others on this node. It fails, and its tasks are killed at once. */
  | {
      readonly type: 'eviction-requested'
      readonly allocation: AllocationId
      readonly reason: Reason
    }
  /** The contents of a volume of this node were replaced by those of an archive. */
  | {
      readonly type: 'volume-restored'
      readonly volume: string
      /** It is set if the volume is new. */
      readonly owner?: ImportedVolume
    }
  /** The task has ended by itself. This may also come while a stop is under way. */
  | {
      readonly type: 'task-exited'
      readonly allocation: AllocationId
      readonly task: string
      readonly exitCode: number | null
      readonly reason: Reason
      readonly result?: string
    }
  | {
      readonly type: 'handoff-ended'
      readonly id: EffectId
      readonly exitCode: number | null
      /** The last line, without the value of any secret. */
      readonly output: string
    }
  /** `passing` is null while the check has not passed yet and its failures do not count. */
  | {
      readonly type: 'check-reported'
      readonly allocation: AllocationId
      readonly task: string
      readonly check: number
      readonly passing: boolean | null
      /** What a failing check answered, for a person. It is short, and has no value of a secret. */
      readonly output: string
    }
  /** All conditions that a running task has now. `restarts` says which of its runs was examined. */
  | {
      readonly type: 'task-examined'
      readonly allocation: AllocationId
      readonly task: string
      readonly restarts: number
      readonly conditions: readonly Condition[]
    }
  | TasksObserved
  | { readonly type: 'node-changed'; readonly node: NodeBody }
  | { readonly type: 'resources-measured'; readonly used: Resources }
  /** Each load takes the place of the last one of its job. */
  | { readonly type: 'load-measured'; readonly loads: readonly JobLoad[] }
  /** A reader needs all allocations of these jobs for the next five minutes. */
  | { readonly type: 'jobs-wanted'; readonly jobs: readonly JobId[] }
  | { readonly type: 'request-received'; readonly request: RequestId; readonly command: Command }
  /**
   * The agent is to end. It stops its tasks, or with `keepTasks` leaves them running for the next agent, and tells
   * everyone. Then the core asks for `stop-agent`.
   */
  | { readonly type: 'leave-requested'; readonly keepTasks: boolean }
  | EffectFailed

export interface EffectFailed {
  readonly type: 'effect-failed'
  readonly id: EffectId
  readonly code: string
  readonly detail: string
  /** True if it surely did not happen, so a retry is safe. False if nobody knows, so the core has to look first. */
  readonly definite: boolean
}

/**
 * All tasks of this agent that were found after its start, whether they run or have ended. It comes again if a runtime
 * answers later.
 */
export interface TasksObserved {
  readonly type: 'tasks-observed'
  readonly tasks: readonly ObservedTask[]
  /** Runtimes that have not answered yet, so nobody knows whether their tasks run. */
  readonly unanswered?: readonly NodeBody['runtimes'][number][]
}

export interface ObservedTask {
  readonly allocation: AllocationId
  readonly task: string
  readonly running: boolean
  readonly pid: number | null
  readonly containerId: string | null
  readonly ports: { readonly [name: string]: number }
  readonly exitCode: number | null
  readonly result?: string
}
