/** Stops the pods that were deleted while their node was unreachable, once it has returned. */

import type { MemberId } from '../../../../protocol/base/id.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { instanceOf, isOver } from '../store/instances.ts'
import type { Store } from '../store/store.ts'
import { notedAmong } from './noted-jobs.ts'
import { commitOrThrow, type Reconciler } from './reconciler.ts'

export function returnedPods(store: Store): Reconciler {
  return {
    name: 'kubernetes-returned-pods',
    allKeys: ({ view }) => [
      ...view.hostIds(),
      ...view.nodeBriefs().flatMap(({ id }) => (hasShards(view, id) ? id : [])),
    ],
    onChanges: ({ members, keys }, { view }) => [
      ...members,
      ...[...keys].flatMap(hostOfList).filter((member) => hasShards(view, member)),
    ],
    plan(member, state) {
      const { view, documents } = state
      if (documents.keysOf('pods').length === 0 || view.memberState(member) !== 'alive')
        return undefined
      const sharded = view.shardedJobs({ member })
      if (sharded.length > 0) {
        const hidden = documents.storedAs('pods').filter((note) => note.content().isHidden)
        state.requireJobs(notedAmong(sharded, hidden))
      }
      const after = state.partial.view
        .allocations({ member })
        .filter((allocation) => allocation.state !== 'stopping' && !isOver({ allocation }))
        .filter((allocation) => instanceOf(state, undefined, allocation)?.note?.isHidden)
        .map(({ body }) => ({ type: 'stop-allocation', allocation: body.id }) as const)
      return after.length > 0 ? async () => void (await commitOrThrow(store, { after })) : undefined
    },
  }
}

function hasShards(view: ClusterView, member: MemberId): boolean {
  return view.shardedJobs({ member }).length > 0
}

function hostOfList(key: string): MemberId[] {
  return kinds.kept.isKindOf(key) ? [kinds.kept.idsOf(key)[0]] : []
}
