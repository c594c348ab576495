/** Several agents may scale a pool. Only the one that has cordoned a machine removes or uncordons it. */
import type { MemberId } from '../../base/id.ts'
import type { ClusterView, NodeView } from '../../contract/view.ts'
import { kinds } from '../../records/kinds.ts'
import type { ReplicaRecord } from '../../replication/store/record.ts'
import { factsOf, isGoneForGood } from '../state/forgotten.ts'

export interface PoolCordon {
  readonly node: NodeView
  readonly owner: MemberId
  /** Its owner was forgotten, so any agent may end it. */
  readonly isOrphaned: boolean
}

export function poolCordonOf(node: NodeView, view: ClusterView): PoolCordon | undefined {
  const owner = poolCordonOwner(view.record(kinds.drain.key(node.id)))
  if (owner === undefined) return undefined
  const isRetired = view.memberState(owner) === undefined && view.node(owner) === undefined
  return { node, owner, isOrphaned: isRetired || isGoneForGood(factsOf(view), owner) }
}

/** Returns undefined if a person has cordoned the node, or nobody. */
export function poolCordonOwner(drain: ReplicaRecord | undefined): MemberId | undefined {
  return kinds.drain.read(drain?.body ?? null)?.byPool ? drain!.author : undefined
}
