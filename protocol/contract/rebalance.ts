/** What can be read about rebalances: the plan of one, and how far the newest one is. */
import type { JobId, MemberId, Millis } from '../base/id.ts'
import type { Move, RebalanceOptions, RebalancePolicy } from '../records/rebalance.ts'

export interface RebalanceViews {
  /** Returns the moves that a rebalance would make now. The same records and members give the same plan. */
  planRebalance(options: RebalanceOptions): RebalancePlan
  /** Returns undefined if there has been none. */
  rebalance(): RebalanceView | undefined
  /** Returns undefined unless the cluster rebalances by itself. */
  rebalancePolicy(): RebalancePolicy | undefined
}

export interface RebalancePlan {
  readonly moves: readonly Move[]
  readonly parallel: number
  /** So many instances of services and batches run on the nodes that take part. */
  readonly instances: number
  /** Loads are in percent. This one is that of all these nodes together. */
  readonly load: number
  readonly nodes: readonly { member: MemberId; before: number; after: number }[]
  /** These instances were not considered. */
  readonly staying: readonly { reason: string; instances: number; jobs: readonly JobId[] }[]
  /** A limit has ended the planning, so another rebalance may find more to do. */
  readonly isPartial: boolean
}

/** An `incomplete` rebalance is over, and some of its moves could not be made. */
export type RebalanceState = 'running' | 'cancelling' | 'cancelled' | 'complete' | 'incomplete'

export interface RebalanceView {
  readonly id: string
  readonly state: RebalanceState
  readonly begunAt: Millis
  readonly isAutomatic: boolean
  readonly parallel: number
  /** It says why no further move begins for now. */
  readonly standstill: string | undefined
  readonly moves: readonly MoveView[]
}

export interface MoveView extends Move {
  readonly state: 'waiting' | 'moving' | 'done' | 'skipped' | 'failed'
  /** It says what the move waits for, or why it was not made. */
  readonly reason: string | undefined
}

/** A rebalance has begun, was cancelled, or is over. */
export interface RebalanceChanged {
  readonly type: 'rebalance-changed'
  readonly rebalance: string
  readonly state: RebalanceState
  readonly moves: number
  readonly done: number
  readonly isAutomatic: boolean
}
