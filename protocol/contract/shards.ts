/** What the view says about shards. See docs/internals/scaling.md. */
import type { AllocationId, JobId, MemberId } from '../base/id.ts'

/**
 * `stale`: the node had all allocations, and may miss recent changes, as any replica can. `unknown`: it has none or
 * only some. That never means that there are none.
 */
export type Knowledge = 'complete' | 'stale' | 'unknown'

/** The allocations that a reader needs. */
export type Scope =
  | { readonly job: JobId }
  | { readonly prefix: string }
  | { readonly member: MemberId }
  | { readonly allocation: AllocationId }

export interface ShardsView {
  /** The setting. Null means all nodes. */
  readonly holders: number | null
  /** Why all nodes hold all allocations in spite of the setting. */
  readonly suspendedBy: 'older-agent' | 'cluster-feature' | null
}

export interface ShardViews {
  shards(): ShardsView
  /** False if the cluster has never had shards. */
  mayHaveShards(): boolean
  /** Whether the node may have allocations from before its drain or cordon that it has not listed yet. */
  owesList(host: MemberId): boolean
  /** Whether the node owes a list, or lists an allocation that has not ended. It may be lost. */
  mayRunSharded(host: MemberId): boolean
  /** While its job is unknown: the host whose list has the allocation as not ended. */
  listedAllocation(id: AllocationId): { readonly member: MemberId; readonly job: JobId } | undefined
  /** The nodes that have all allocations of the job, its steward first. Undefined if every node has them. */
  holdersOf(job: JobId): readonly MemberId[] | undefined
  /** Whether shards keep allocations of the job from this view. The event `jobs-wanted` makes it complete. */
  knowledgeOf(job: JobId): Knowledge
  /** The jobs of the scope that need that event. Deleted jobs are among them while hosts keep their records. */
  shardedJobs(scope: Scope): JobId[]
}
