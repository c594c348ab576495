/** The plan for one job: what its steward wants to start, replace, stop and wait for. `reconcile` makes it. */
import type { AllocationId, MemberId, Millis } from '../../base/id.ts'
import type { Reason, ReasonWith } from '../../records/reasons.ts'
import type { BatchEnd } from '../job/batch-end.ts'
import type { AwaitedJob } from '../job/dependencies.ts'
import type { MissingDocument } from '../job/documents.ts'
import type { Job } from '../job/job.ts'
import type { SecurityViolation } from '../job/security-level.ts'
import type { QuarantineReason } from '../quarantine/rules.ts'
import type { ListedInstance } from '../state/context.ts'
import type { MemberRecords } from '../state/duplicate.ts'
import type { MemberStatus } from '../state/member-status.ts'
import type { Placed } from '../state/placed.ts'
import type { OpenMove } from '../state/rebalance.ts'
import type { Finding } from './outcome.ts'

/** What a job has to wait for before it can begin anywhere. */
export type Missing =
  | MissingDocument
  | SecurityViolation
  | AwaitedJob
  | QuarantineReason
  | ReasonWith<'volume-restoring'>

export interface ReconcileInput {
  readonly job: Job
  /** All known allocations of the job, by slot and then by age. */
  readonly allocations: readonly Placed[]
  readonly statusOf: (member: MemberId) => MemberStatus
  readonly records: MemberRecords
  /** The moves of a rebalance that may be made now. */
  readonly moves?: readonly OpenMove[]
  /** The slots that have a pending request. */
  readonly asked: Pick<ReadonlySet<number>, 'has'>
  /** The allocations that were asked to stop, and whose records do not show it yet. */
  readonly stopping: Pick<ReadonlySet<AllocationId>, 'has'>
  /** Set if the current version cannot begin anywhere, because of a missing secret, another job, or a quarantine. */
  readonly missing?: Missing | undefined
  /** The same of the version that the job falls back to. */
  readonly fallbackMissing?: Missing | undefined
  /** Instances on absent hosts whose records were lost with all holders of the job's shard. */
  readonly unseen?: readonly ListedInstance[] | undefined
  /** Set if the job is a batch that goes no further. */
  readonly end?: BatchEnd | undefined
  /** True if an instance of the job was healthy with a volume that is still there. */
  readonly hasUsedVolumes?: boolean
  /** True if the job has slots that fit on no node. */
  readonly isWaiting?: boolean
  /**
   * True if no node has room for the version that the job falls back to, while the current one asks for something else.
   */
  readonly isFallbackHopeless?: boolean
  /** True if a quota or the node of its volume keeps that version out of the slot, and lets the current one in. */
  readonly isFallbackBarred?: (slot: number) => boolean
  /**
   * Defined while the record of the allocation is older than the return of its member, which may have lost the tasks.
   */
  readonly doubtedUntil?: (placed: Placed) => Millis | undefined
  /** Defined while the record is older than the recent start of this agent, or than its first contact with the node. */
  readonly unconfirmedUntil?: (placed: Placed) => Millis | undefined
  readonly now: Millis
}

export interface SlotToPlace {
  readonly slot: number
  readonly failures: number
  /** For a batch: how often the work of the slot was begun before. */
  readonly tries?: number
  /** True if the old allocation has already stopped to make way for this one. */
  readonly isChanging?: boolean
  /** True if its last allocation was stopped by a change, or for another job. */
  readonly wasStopped?: boolean
  /** True if the slot gets the last version that has proved itself, instead of the current one. */
  readonly isFallback?: boolean
  /** The nodes to ask first. A quarantined version is tried where it has already done harm. */
  readonly preferred?: readonly MemberId[]
  /** Where only one slot may be tried: the one that gets the turn if this one fits nowhere. */
  readonly next?: SlotToPlace | undefined
}

export interface SlotToReplace extends SlotToPlace {
  readonly old: Placed
  /**
   * `constraints` means that its node does not meet them any more, `move` that somebody moves its volumes, `leave`
   * that the agent of its node is about to end, and `mesh` that its addresses are outdated.
   */
  readonly cause: 'update' | 'drain' | 'constraints' | 'move' | 'leave' | 'mesh'
  /**
   * When the old allocation is stopped: once the new one has proved itself; or before, because no node has room for
   * both, or because it has a port that the new one needs on the same machine; or always first. It is never stopped
   * for a new one that would fit nowhere even then.
   */
  readonly stopsOld: 'when-replaced' | 'for-room' | 'for-port' | 'first'
}

/** A rebalance wants the slot on another node. It is empty already if there is no `old`. */
export interface SlotToMove extends SlotToPlace, Pick<OpenMove, 'to' | 'succeeds'> {
  readonly old?: Placed
}

export interface AllocationToStop {
  readonly placed: Placed
  readonly reason: Reason
  /** The allocation that keeps the slot instead, if that is why. */
  readonly winner?: AllocationId
}

export interface JobPlan {
  readonly place: readonly SlotToPlace[]
  readonly replace: readonly SlotToReplace[]
  /** These slots are among `keep` or `place`, too. That holds for them if the node cannot take them. */
  readonly move: readonly SlotToMove[]
  readonly stop: readonly AllocationToStop[]
  /** These run the current version on a node that stays, so nothing has to be done. */
  readonly keep: readonly Placed[]
  readonly wait: readonly Wait[]
  /** The slots of a batch whose work is done. */
  readonly complete: readonly number[]
  /** The slots of a batch that have failed for good, each with its last allocation. */
  readonly failed: readonly Placed[]
  /** True if nothing of a batch runs, and nothing is left to be done. */
  readonly isOver: boolean
  /** Set if the current version has proved itself, or some instances of the first one have, and no record says so yet. */
  readonly proof: 'full' | 'partial' | undefined
  /** What was found out about the current version, and is in no record yet. */
  readonly outcome: Finding | undefined
  /** Why a roll-out does not go on. */
  readonly explain: Reason | undefined
  /** Set if slots wait for this secret or job. */
  readonly missing?: Missing | undefined
  /** When the first of the waits ends. */
  readonly wakeAt: Millis | undefined
}

/**
 * `asked` means that a request is pending. `draining` means that a batch is under way or may not be repeated, so the
 * drain of its node waits until it ends. `queued` means that as many slots of a batch run as may run at the same time,
 * and `over` that the batch goes no further. wait-reasons.ts describes each of them.
 */
export type WaitReason =
  | 'suspect'
  | 'away'
  | 'stopping'
  | 'backing-off'
  | 'asked'
  | 'draining'
  | 'queued'
  | 'over'
  | 'slot-0'
  | 'volume-moving'
  | 'trial'
  | 'churn'
  | Missing

export interface Wait {
  readonly slot: number
  readonly reason: WaitReason
  /** When to look at the slot again, if nothing happens before. */
  readonly until: Millis | undefined
}
