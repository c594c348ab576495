/** Several agents may scale a pool. Only the one that has cordoned a machine removes it. */
import type { MemberId, Millis } from '../../base/id.ts'
import type { ClusterView, NodeView } from '../../contract/view.ts'
import { kinds } from '../../records/kinds.ts'
import type { ReplicaRecord } from '../../replication/store/record.ts'

export interface PoolCordon {
  /** It differs each time that the node is cordoned. */
  readonly id: string
  readonly node: NodeView
  readonly owner: MemberId
  /** After this time the owner's removal is over, so any agent may end the cordon. */
  readonly removalMs: Millis
}

export function poolCordonOf(node: NodeView, view: ClusterView): PoolCordon | undefined {
  const drain = view.record(kinds.drain.key(node.id))
  const removalMs = removalMsOf(drain)
  if (drain === undefined || removalMs === undefined) return undefined
  return { id: `${drain.author}:${drain.counter}`, node, owner: drain.author, removalMs }
}

/** Returns undefined if a person has cordoned the node, or nobody. */
export function poolCordonOwner(drain: ReplicaRecord | undefined): MemberId | undefined {
  return removalMsOf(drain) === undefined ? undefined : drain!.author
}

/** Returns the nodes that a person has cordoned or drained, the earliest first. */
export function setAsideByPeople(nodes: readonly NodeView[], view: ClusterView): NodeView[] {
  const drainOf = ({ id }: NodeView): ReplicaRecord | undefined => view.record(kinds.drain.key(id))
  return nodes
    .filter((node) => (node.cordoned || node.draining) && removalMsOf(drainOf(node)) === undefined)
    .sort((a, b) => (drainOf(a)?.stamp ?? 0) - (drainOf(b)?.stamp ?? 0))
}

function removalMsOf(drain: ReplicaRecord | undefined): Millis | undefined {
  return kinds.drain.read(drain?.body ?? null)?.removalMs
}
