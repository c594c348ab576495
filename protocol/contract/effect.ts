/**
 * What the core asks of the world, as plain data. The driver performs a list of effects in its order. A `persist` is
 * the first in its list and is on the disk before any later effect of that list takes place. The driver may prepare the
 * start of a task meanwhile, as long as nothing of the task runs. Lists of other steps do not wait for the disk, so a
 * slow one does not stall the failure detector. (Records that are sent before they are on the disk do no harm: their
 * numbers are never used twice, and nobody was told that they are safe.)
 *
 * Every effect with an `id` is answered by exactly one event with the same id: the one that is named here, or
 * `effect-failed`. What a driver does when a `persist` fails is in `afterFailedPersist`. Effects without an id are
 * not answered.
 */
import type { AllocationId, EffectId, JobId, MemberId, Millis, RequestId } from '../base/id.ts'
import type { Value } from '../base/value.ts'
import type { GossipMesh } from '../membership/gossip-mesh.ts'
import type { MemberUpdate } from '../membership/member.ts'
import type { TaskSpec } from '../records/job/task.ts'
import type { MeshAddresses } from '../records/mesh.ts'
import type { Reason } from '../records/reasons.ts'
import type { Sealed } from '../records/secret.ts'
import type { WriteLost } from './conflict.ts'
import type { EffectFailed } from './event.ts'
import type { Broadcast, Message, Rejection } from './message.ts'
import type { RebalanceChanged } from './rebalance.ts'
import type { Reply } from './request.ts'

export type Effect =
  | { readonly type: 'send'; readonly to: MemberId; readonly message: Message }
  | { readonly type: 'publish'; readonly broadcast: Broadcast }
  | KeepLinks
  /**
   * Asks the member's machine, and not its agent, whether it still takes connections for the agent. It does while the
   * agent's process lives, however busy that is. The result is the event `knock-answered` or `knock-failed`.
   */
  | { readonly type: 'knock'; readonly member: MemberId }
  | Persist
  | ReservePorts
  | { readonly type: 'release-ports'; readonly allocation: AllocationId }
  | StartTask
  | StopTask
  | RunHandoff
  /**
   * Tasks of this allocation that have a guard may run until then, by the driver's monotonic clock. The guard is not
   * this agent, and kills them if it hears nothing of a later time.
   */
  | { readonly type: 'extend-lease'; readonly allocation: AllocationId; readonly until: Millis }
  | WatchChecks
  /** Sent also after the task has ended by itself. */
  | { readonly type: 'unwatch-checks'; readonly allocation: AllocationId; readonly task: string }
  | SendVolumes
  | FetchFiles
  /**
   * Removes a volume with all that is in it. Nothing uses it. To do it twice does no harm. One that goes with its
   * allocation is named `<allocation>.<name>`.
   */
  | { readonly type: 'remove-volume'; readonly volume: string }
  /** Removes what the allocation left behind: containers, directories and logs. To do it twice does no harm. */
  | { readonly type: 'remove-allocation'; readonly allocation: AllocationId }
  | { readonly type: 'reply'; readonly request: RequestId; readonly reply: Reply }
  /** Something for people to read. To drop it makes no difference to the protocol. */
  | { readonly type: 'notify'; readonly notification: Notification }
  /**
   * Ends the agent after this time. What the step has written and published before it is on its way by then, because
   * the time begins when the writes are on the disk, or have failed.
   */
  | { readonly type: 'stop-agent'; readonly afterMs: Millis }

/**
 * The links to hold open from now on, and how many of them gossip uses. Any other link may be closed once it is idle.
 */
export interface KeepLinks {
  readonly type: 'keep-links'
  readonly members: readonly MemberId[]
  readonly mesh: GossipMesh
}

/** Answered by `persisted`. Either all writes of the effect are on the disk then, or none. */
export interface Persist {
  readonly type: 'persist'
  readonly id: EffectId
  readonly writes: readonly StoreWrite[]
  /**
   * These are only copies of what others have written, and nobody waits for them. So the driver may write them a moment
   * later, together with others, and performs the rest of the list at once.
   */
  readonly canWait?: boolean
}

export interface StoreWrite {
  readonly key: string
  /** null deletes the key. */
  readonly value: Value
}

/** Answered by `ports-reserved`. The ports are held for the allocation until `release-ports`. */
export interface ReservePorts {
  readonly type: 'reserve-ports'
  readonly id: EffectId
  readonly allocation: AllocationId
  /** `host` is null if any free port will do. `protocol` is left out for TCP. */
  readonly ports: readonly {
    readonly name: string
    readonly host: number | null
    readonly protocol?: 'udp'
  }[]
}

/** The value of a variable, or of a secret, which only the driver can open. */
export type GivenValue = { readonly value: string } | { readonly sealed: Sealed }

/** The keys are names such as `var.shop/limit` and `secret.shop/db`. */
export type GivenValues = { readonly [name: string]: GivenValue }

/** Answered by `task-started`, also if the task runs already. */
export interface StartTask {
  readonly type: 'start-task'
  readonly id: EffectId
  readonly allocation: AllocationId
  readonly job: JobId
  readonly slot: number
  readonly task: TaskSpec
  /** The digest to run in place of the tag of its image. */
  readonly imageDigest?: string
  /** A file for the task, in base64. */
  readonly payload?: string
  /**
   * The values of variables and secrets that belong to the version of the job. Whatever the driver has given to the
   * allocation before stays. All others are those of now.
   */
  readonly given?: GivenValues
  readonly volumes?: readonly TaskVolume[]
  /** The host ports of the whole allocation, by name. The task gets them as PORT_<NAME>. */
  readonly ports: { readonly [name: string]: number }
  /** Left out if the allocation is not on the mesh. */
  readonly mesh?: MeshAddresses
  /** The ports of all tasks with which this one shares a network, and its own. Left out if it shares none. */
  readonly groupPorts?: TaskSpec['ports']
  /** Tasks with the same number share a GPU. The driver chooses which one. Left out if the task has no share. */
  readonly sharedGpu?: number
  /** The task must not run after this time, unless `extend-lease` tells of a later one. Left out, it has no guard. */
  readonly guardedUntil?: Millis
  /** An earlier agent has started the task, and only its `afterStart` command is run again. */
  readonly adopted?: { readonly pid: number | null; readonly containerId: string | null }
}

/**
 * Copies volumes to the node of another member, where they get these ids. Nothing uses them meanwhile. Answered by
 * `volumes-sent` once all of them are on its disk.
 */
export interface SendVolumes {
  readonly type: 'send-volumes'
  readonly id: EffectId
  readonly to: MemberId
  readonly volumes: readonly { readonly volume: string; readonly as: string }[]
}

/**
 * Lets another member, or this one, get all files that tasks of the job need. Answered by `files-fetched` when it has
 * them.
 */
export interface FetchFiles {
  readonly type: 'fetch-files'
  readonly id: EffectId
  readonly job: JobId
  readonly to: MemberId
}

/** A directory for all tasks of an allocation. */
export interface TaskVolume {
  readonly name: string
  /** The volume of the node, or null for one that goes with the allocation. */
  readonly id: string | null
  /** Where containers find it. */
  readonly path: string
  /** It was used before, so it must not be made anew if it is not there. */
  readonly isUsed: boolean
  /** It is in the memory of the node, and has room for so many MiB. */
  readonly inMemory?: number
  /** They are created in it if they are missing. */
  readonly directories?: readonly string[]
  /** The SHA-256 of the archives with which it begins, in their order. */
  readonly beginsWith?: readonly string[] | undefined
}

/**
 * Answered by `task-stopped` once the task surely does not run, also if it did not run before. The stop signal is sent
 * after `delayMs`, and SIGKILL `graceMs` later. The delay begins when the writes of the step are on the disk, so others
 * know by then that the task stops. If new clients still come, the driver may wait some seconds longer.
 */
export interface StopTask {
  readonly type: 'stop-task'
  /** It runs beside the task before the stop signal, within `graceMs`. */
  readonly command?: readonly string[]
  readonly id: EffectId
  readonly allocation: AllocationId
  readonly task: string
  readonly delayMs: Millis
  readonly graceMs: Millis
  /** After the delay the driver waits for open requests, for another `graceMs` at most. */
  readonly drains?: true
}

/** Runs the task's `handoff` command once. The answer is `handoff-ended`. */
export interface RunHandoff {
  readonly type: 'run-handoff'
  readonly id: EffectId
  readonly allocation: AllocationId
  readonly task: TaskSpec
  readonly args: readonly string[]
}

/**
 * From now on the event `check-reported` tells when a check of the task begins to pass or to fail, and now and then
 * what a failing one answers. Files of the task with `onChange` are written anew when something in them changes.
 */
export interface WatchChecks {
  readonly type: 'watch-checks'
  readonly allocation: AllocationId
  readonly job: JobId
  readonly slot: number
  readonly task: TaskSpec
  readonly ports: { readonly [name: string]: number }
  readonly mesh?: MeshAddresses
  readonly volumes?: readonly TaskVolume[]
  /** The checks for its start-up have passed before, so they are over. */
  readonly isUp?: true
  /** The indexes of the checks that have passed under an earlier agent. They get no second delay or grace. */
  readonly passed?: readonly number[]
}

export type Notification =
  | {
      readonly type: 'member-changed'
      readonly update: MemberUpdate
      readonly previous: string | null
    }
  | { readonly type: 'message-rejected'; readonly rejection: Rejection }
  | {
      readonly type: 'job-changed'
      readonly job: JobId
      /** The member that took the command. */
      readonly member: MemberId
      readonly change: 'submitted' | 'updated' | 'scaled' | 'deleted'
      /** These are set if the count follows the load. The member is then the steward. */
      readonly count?: number
      readonly reason?: string
    }
  | {
      readonly type: 'secret-changed'
      readonly secret: string
      /** The member that took the command. */
      readonly member: MemberId
      readonly change: 'set' | 'deleted'
    }
  | {
      readonly type: 'variable-changed'
      readonly variable: string
      readonly member: MemberId
      readonly change: 'set' | 'deleted'
    }
  | {
      readonly type: 'job-conflict'
      readonly job: JobId
      readonly winner: string
      readonly loser: string
    }
  | {
      /** Told by the steward that found it out. */
      readonly type: 'deployment-changed'
      readonly job: JobId
      readonly version: string
      readonly state: 'promoted' | 'successful' | 'failed' | 'quarantined'
      readonly reason: string | null
      readonly cause?: Reason
    }
  | {
      readonly type: 'allocation-changed'
      readonly allocation: AllocationId
      readonly job: JobId
      readonly member: MemberId
      readonly state: string
      readonly healthy: boolean
      readonly reason: string | null
      readonly cause?: Reason
    }
  | {
      readonly type: 'slot-waiting'
      readonly job: JobId
      readonly slot: number
      readonly reason: string
      readonly cause: Reason
    }
  | {
      /** The slot has lost the previous volume, and goes on with this one. */
      readonly type: 'volume-replaced'
      readonly job: JobId
      readonly slot: number
      /** The member whose node has the new volume. */
      readonly member: MemberId
      readonly volume: string
      readonly previous: string
      /** How old the copy was with which it began. null if it began empty. */
      readonly copyAgeMs: Millis | null
    }
  | {
      /** The node of a recovered volume is back. It keeps the volume, which may have writes that the copy lacks. */
      readonly type: 'volume-left-behind'
      readonly job: JobId
      readonly slot: number
      readonly member: MemberId
      readonly volume: string
    }
  | {
      /** Something of this job has lost its address to something older. */
      readonly type: 'address-changed'
      readonly job: JobId
      readonly address: string
      readonly previous: string
      readonly reason: string
    }
  | {
      readonly type: 'clock-changed'
      readonly member: MemberId
      /** How far the clock of its machine is ahead of the cluster's time; 0 once it is right. */
      readonly aheadMs: Millis
    }
  | {
      /** A condition of a running task has begun, changed or ended. */
      readonly type: 'task-condition'
      readonly allocation: AllocationId
      readonly job: JobId
      readonly member: MemberId
      readonly task: string
      readonly code: string
      readonly isActive: boolean
      readonly reason: string
    }
  | {
      readonly type: 'node-condition'
      readonly member: MemberId
      readonly code: string
      readonly isActive: boolean
      readonly reason: string
    }
  | {
      /**
       * `address` and `previous` are the same if only the address behind a NAT has changed. They are mesh addresses if
       * the node has claimed another block.
       */
      readonly type: 'node-address-changed'
      readonly member: MemberId
      readonly address: string
      readonly previous: string
    }
  | {
      /** `on` is also told when the values change. `ready` means that instances get mesh addresses from now on. */
      readonly type: 'mesh-changed'
      readonly state: 'on' | 'off' | 'ready'
      /** The member that took the command, or found the tunnels ready. */
      readonly member: MemberId
    }
  | RebalanceChanged
  | WriteLost
  | { readonly type: 'storage-failed'; readonly code: string }
  | { readonly type: 'storage-recovered' }

/** Where modules put their effects. An array is one. */
export interface EffectSink {
  push(effect: Effect): unknown
}

type Unconditional = Extract<Effect, { readonly type: 'reply' | 'notify' | 'stop-agent' }>

/**
 * What the driver does, in this order, with a list whose `persist` has failed: it tells the core of each failure and
 * performs each `reply`, `notify` and `stop-agent`, which never depend on the persist of their own list. All else is
 * dropped.
 */
export function afterFailedPersist(
  persist: Persist,
  failure: Pick<EffectFailed, 'code' | 'detail'>,
  rest: readonly Effect[],
): (EffectFailed | Unconditional)[] {
  const { code, detail } = failure
  // The bytes may have reached the disk before it failed.
  const unwritten = {
    type: 'effect-failed',
    id: persist.id,
    code,
    detail,
    definite: false,
  } as const
  return [unwritten, ...rest.flatMap(withoutPersist)]
}

function withoutPersist(effect: Effect): EffectFailed | Unconditional | [] {
  if (isUnconditional(effect)) return effect
  return 'id' in effect ? { type: 'effect-failed', id: effect.id, ...notDurable } : []
}

/** Why an effect was not performed after its persist had failed. */
export const notDurable = {
  code: 'not-durable',
  detail: 'the previous step could not be written to the disk',
  definite: true,
} as const

/** Whether the effect is performed even if the persist of its list fails. */
export function isUnconditional(effect: Effect): effect is Unconditional {
  return effect.type === 'reply' || effect.type === 'notify' || effect.type === 'stop-agent'
}
