/** Several agents may scale a pool. Only the one that has cordoned a machine removes it. */
import type { MemberId } from '../../base/id.ts'
import type { ClusterView, NodeView } from '../../contract/view.ts'
import { kinds } from '../../records/kinds.ts'
import type { ReplicaRecord } from '../../replication/store/record.ts'
import { factsOf, isGoneForGood } from '../state/forgotten.ts'

export interface PoolCordon {
  /** It differs each time that the node is cordoned. */
  readonly id: string
  readonly node: NodeView
  readonly owner: MemberId
  /** Its owner was forgotten. */
  readonly isOrphaned: boolean
}

export function poolCordonOf(node: NodeView, view: ClusterView): PoolCordon | undefined {
  const drain = view.record(kinds.drain.key(node.id))
  const owner = poolCordonOwner(drain)
  if (owner === undefined) return undefined
  const isRetired = view.memberState(owner) === undefined && view.node(owner) === undefined
  const isOrphaned = isRetired || isGoneForGood(factsOf(view), owner)
  return { id: `${owner} ${drain!.counter}`, node, owner, isOrphaned }
}

/** Returns undefined if a person has cordoned the node, or nobody. */
export function poolCordonOwner(drain: ReplicaRecord | undefined): MemberId | undefined {
  return kinds.drain.read(drain?.body ?? null)?.byPool ? drain!.author : undefined
}
