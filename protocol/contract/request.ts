/** What a local client asks of the core, and what it is answered. Reads do not come here: they use the view. */

import type { AllocationId, JobId, MemberId, Millis, Stamp } from '../base/id.ts'
import type { Issue } from '../base/schema.ts'
import type { Grant } from '../records/access-token.ts'
import type { DocumentBody } from '../records/document.ts'
import type { ResolvedImages } from '../records/job/images.ts'
import type { TunnelKind } from '../records/mesh.ts'
import type { ProblemCause } from '../records/problem-cause.ts'
import type { Move, RebalanceOptions, RebalancePolicy } from '../records/rebalance.ts'
import type { RestoreBody } from '../records/restore.ts'
import type { Sealed } from '../records/secret.ts'
import type { Rotation } from '../records/trust.ts'
import type { UpgradeBody } from '../records/upgrade.ts'

interface Write {
  /** How many nodes must hold the write before it is answered; null for 2, or 1 where no other member is reachable. */
  readonly copies: number | null
}

interface GuardedWrite extends Write {
  /** The version or the revision that the client saw: the write is refused at any other. null asks for no version. */
  readonly ifMatch: string | null
}

/** `create` refuses what exists with another content, `replace` what does not exist. */
export type WriteMode = 'create' | 'replace' | 'upsert'

/** The condition on one variable or quota. */
export interface Condition {
  readonly mode?: WriteMode
  readonly ifMatch?: string | null
}

interface Consistency {
  /** The command is linearizable. With `if-supported` it is only conditional while a voter runs an earlier release. */
  readonly quorum?: 'required' | 'if-supported' | undefined
}

interface Restriction extends Write {
  /** It comes from a backup, so it is accepted while the mesh is off. Its jobs then wait, and never run unprotected. */
  readonly isRestored?: boolean
}

export interface DocumentChange {
  readonly name: string
  /** null deletes the document. */
  readonly body: DocumentBody | null
  /** The stamp that the client saw, or 0 if it saw no document. The write is refused at any other. */
  readonly ifStamp?: Stamp | undefined
}

export type Command = Request & Consistency

interface Deletion {
  /** To delete what does not exist is no error. The caller's replica may lack what the lock will bring. */
  readonly mayBeAbsent?: boolean
}

type Request =
  | Step
  /** Fetches the newest records of the key, from its arbiters or from a quorum. Arbiters also send `related`. */
  | { readonly type: 'read-latest'; readonly key: string; readonly related?: readonly string[] }
  /** Stops one allocation. Its slot is placed again. With `isKill` it gets no time to end. */
  | {
      readonly type: 'stop-allocation'
      readonly allocation: AllocationId
      readonly isKill?: boolean
    }
  /** `digest`, `key`, `uses` and `parent` are as in records/join-token.ts. */
  | (Write & {
      readonly type: 'create-join-token'
      readonly id: string
      readonly digest: string
      readonly key: string
      readonly uses: number
      readonly ttlMs: Millis
      readonly parent?: string | undefined
    })
  | (Write & { readonly type: 'revoke-join-token'; readonly id: string })
  /** Counts a use for a machine whose secret the agent has checked. It is `invalid` if the token has ended. */
  | (Write & {
      readonly type: 'use-join-token'
      readonly id: string
      readonly member: MemberId
      readonly name: string
      /** The admitting agent knows that the cluster is locked, even if no record says so yet. */
      readonly isLocked?: boolean
    })
  /** Certifies listed members. With `isPruning`, those that are no longer listed lose their certificates. */
  | (Write & { readonly type: 'certify-nodes'; readonly isPruning: boolean })
  | (Write & { readonly type: 'lock-cluster'; readonly isLocked: boolean })
  | (Write & {
      readonly type: 'rotate-key'
      readonly rotation: Rotation
      readonly isLocking: boolean
    })
  /** `digest` and `parent` are as in records/access-token.ts. */
  | (Write & {
      readonly type: 'create-access-token'
      readonly id: string
      readonly digest: string
      readonly grant: Grant
      readonly parent: string | null
      readonly ttlMs: Millis
    })
  /** The core checks the values. Those that are left out stay as they were. */
  | (Write & {
      readonly type: 'set-mesh'
      readonly isOn: boolean
      readonly cidr?: string | undefined
      readonly mtu?: number | undefined
      readonly tunnel?: TunnelKind | undefined
      /** It is switched on although some nodes cannot run it. */
      readonly isForced?: boolean | undefined
    })
  | (Write & { readonly type: 'set-upgrade'; readonly upgrade: UpgradeBody })
  | (Write & {
      readonly type: 'begin-rebalance'
      readonly moves: readonly Move[]
      readonly options: RebalanceOptions
    })
  /** No further move begins. Those that are under way are finished. */
  | (Write & { readonly type: 'cancel-rebalance' })
  /** With null the cluster no longer rebalances by itself. */
  | (Write & { readonly type: 'automate-rebalance'; readonly policy: RebalancePolicy | null })
  /** All of it is written, or nothing. Each step is decided by what was there before any of them. */
  | (Write & {
      readonly type: 'write-together'
      readonly documents: readonly DocumentChange[]
      readonly steps: readonly Step[]
      /** No person has asked for these writes, so they lose to whatever others have written meanwhile. */
      readonly isRewording?: boolean
      /** Commands with the same lock are decided one after the other. By default the first condition names the scope. */
      readonly lock?: string
    })

/** A command that only writes records, so it can be a part of `write-together`. */
export type Step =
  | (GuardedWrite & {
      readonly type: 'submit-job'
      /** The job is what the client sent. The core checks it. */
      readonly spec: unknown
      readonly mode: WriteMode
      /** What the tags of its images stand for now. */
      readonly images?: ResolvedImages
    })
  | (GuardedWrite & { readonly type: 'scale-job'; readonly job: JobId; readonly count: unknown })
  | (GuardedWrite & { readonly type: 'delete-job'; readonly job: JobId })
  | (Write & { readonly type: 'revoke-access-token'; readonly id: string })
  /** Lets the roll-out of the newest version stand still, or go on. */
  | (GuardedWrite & { readonly type: 'pause-job'; readonly job: JobId; readonly paused: boolean })
  /** The canaries are good: the newest version replaces the other instances, too. */
  | (GuardedWrite & { readonly type: 'promote-job'; readonly job: JobId })
  /** Starts a run of a job with parameters. The same token names the same run, so it may be repeated. */
  | (Write & {
      readonly type: 'dispatch-job'
      readonly job: JobId
      readonly token: string
      /** What the client sent. The core checks it. */
      readonly given: unknown
    })
  /** Ends a batch, and keeps it with its results. */
  | (GuardedWrite & { readonly type: 'cancel-job'; readonly job: JobId })
  /** Replaces all instances by new ones of the same version, as in a roll-out. */
  | (GuardedWrite & { readonly type: 'restart-job'; readonly job: JobId })
  /** Submits an earlier version again. null stands for the last other one that has proved itself. */
  | (GuardedWrite & {
      readonly type: 'roll-back-job'
      readonly job: JobId
      readonly version: string | null
    })
  | (Write & {
      readonly type: 'drain-node'
      readonly member: MemberId
      readonly draining: boolean
      /** After this time, what is still on the node is stopped; null to wait for as long as it takes. */
      readonly deadlineMs?: Millis | null
      /** The volumes of slots go to other nodes, too. */
      readonly withVolumes?: boolean
    })
  /** A cordoned node keeps what it runs and gets no more. Without that, it is in use again, also after a drain. */
  | (Write & {
      readonly type: 'cordon-node'
      readonly member: MemberId
      readonly cordoned: boolean
      /** A node pool asks, for this agent. It replaces no cordon or drain, and ends only that agent's cordon. */
      readonly pool?: { readonly owner: MemberId; readonly removalMs: number }
    })
  /** `labels` has the changes: a label with null is taken away. */
  | (Write & { readonly type: 'label-node'; readonly member: MemberId; readonly labels: unknown })
  /** A member that is gone for good no longer counts when strict slots need more than half of the members. */
  | (Write & { readonly type: 'forget-node'; readonly member: MemberId })
  | (GuardedWrite & {
      readonly type: 'set-secret'
      readonly name: string
      readonly sealed: Sealed
      /** Names the value. It is another name for each other value. */
      readonly valueId: string
      /** The same value is not written again. */
      readonly ifChanged?: true
      readonly mode: WriteMode
    })
  /** `ifMatch` is the version that was opened, and `before` the earlier value that it has, if it has one. */
  | (GuardedWrite & {
      readonly type: 'reseal-secret'
      readonly name: string
      readonly sealed: Sealed
      readonly before?: Sealed | undefined
    })
  | (GuardedWrite & Deletion & { readonly type: 'delete-secret'; readonly name: string })
  /** `quota` is what the client sent, or null to delete it. The core checks it. */
  | (Write &
      Condition & { readonly type: 'set-quota'; readonly folder: string; readonly quota: unknown })
  /** `isolation` is what the client sent, or null to end the isolation. The core checks it. */
  | (Restriction & {
      readonly type: 'set-isolation'
      readonly folder: string
      readonly isolation: unknown
    })
  /** The same for `policy`. The folder is empty for the jobs that are in none. */
  | (Restriction & {
      readonly type: 'set-network-policy'
      readonly folder: string
      readonly name: string
      readonly policy: unknown
    })
  /** `keys` are those of the conflict's records. */
  | (Write & {
      readonly type: 'dismiss-conflict'
      readonly keys: readonly string[]
      readonly id: string
    })
  | (Write & { readonly type: 'set-preemption'; readonly isOn: boolean })
  /** null means all nodes. */
  | (Write & { readonly type: 'set-shard-holders'; readonly holders: number | null })
  /** `changes` is what the client sent: values by name, and null for what is deleted. The core checks it. */
  | (Write & Condition & Deletion & { readonly type: 'set-variables'; readonly changes: unknown })
  /** With `isForced` also one that may be in use on a node that is gone. */
  | (Write & {
      readonly type: 'delete-volume'
      readonly member: MemberId
      readonly volume: string
      readonly isForced: boolean
      /** The slot begins elsewhere with the newest copy. */
      readonly goesOn?: boolean
      /** With `goesOn`: the node of the volume is there, and has found that the directory is gone. */
      readonly isMissing?: boolean
      /** An instance that uses the volume keeps it until it ends. The next one gets an empty volume. */
      readonly isDeferred?: boolean
    })
  /** The volume, which nothing may use now, belongs to the same slot of this job from then on. */
  | (Write & {
      readonly type: 'give-volume'
      readonly member: MemberId
      readonly volume: string
      readonly job: JobId
    })
  /** Stops the job, replaces its volumes with staged ones, and starts it again. */
  | (Write & {
      readonly type: 'restore-volumes'
      readonly job: JobId
      readonly restore: RestoreBody
      /** The volumes of the job on nodes that are up. They are set aside. */
      readonly kept: readonly string[]
      /** Those on nodes that are down. They are deleted. */
      readonly lost: readonly string[]
    })
  /** Ends a restore and deletes the staged volumes. It needs force once a node has swapped its volumes. */
  | (Write & {
      readonly type: 'cancel-restore'
      readonly job: JobId
      readonly isForced: boolean
      /** Only the staged volumes go, to make room for another restore. */
      readonly isStagedOnly: boolean
    })
  /** Instances may use the old data of a volume that was rolled back. */
  | (Write & { readonly type: 'accept-volume'; readonly member: MemberId; readonly volume: string })
  /** Takes the volume, and the others of its slot, to another node. */
  | (Write & {
      readonly type: 'move-volume'
      readonly member: MemberId
      readonly volume: string
      readonly to: MemberId
    })

export type Reply =
  | {
      readonly ok: true
      readonly created: boolean
      readonly id: string
      readonly version: string | null
      readonly copies: number
      /** The agent adds it, not the core. */
      readonly readToken?: string | undefined
    }
  | { readonly ok: false; readonly problem: Problem }

/** A problem as in RFC 9457, without the parts that are about HTTP. */
export interface Problem {
  readonly code: ProblemCode
  readonly detail: string
  readonly cause?: ProblemCause
  readonly issues?: readonly Issue[]
  /** How many nodes hold the write, where those are too few. */
  readonly copies?: number
}

/** Whether a write that was answered with this problem may still be made. `too-few-copies` is a write that was made. */
export function isOutcomeUnknown({ code, cause }: Problem): boolean {
  return code === 'outcome-unknown' || cause?.code === 'may-be-stored'
}

export type ProblemCode =
  | 'invalid' // 422
  | 'not-found' // 404
  | 'exists' // 409
  | 'version-mismatch' // 409
  | 'too-few-copies' // 503: the write may still spread
  | 'storage-failed' // 507: refused, nothing changed, unless the cause is `may-be-stored`
  | 'overloaded' // 503: refused, nothing changed
  | 'no-quorum' // 503: refused, nothing changed
  | 'outcome-unknown' // 503: the write may still take effect
  | 'leaving' // 503
