/** Reads the lock and the rotation from the replicated state. The roster may know of later ones. */
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { wholeCluster } from '../../../protocol/records/trust.ts'

export function recorded(view: Pick<ClusterView, 'record'>) {
  const bodyOf = (key: string) => view.record(key)?.body ?? null
  return {
    isLocked: kinds.lock.read(bodyOf(kinds.lock.key(wholeCluster)))?.isLocked,
    rotation: kinds.rotation.read(bodyOf(kinds.rotation.key(wholeCluster))),
  }
}
