/** Stops the pods that were deleted while their node was unreachable, once it has returned. */
import { instanceOf, isOver } from '../store/instances.ts'
import type { Store } from '../store/store.ts'
import { commitOrThrow, type Reconciler } from './reconciler.ts'

export function returnedPods(store: Store): Reconciler {
  return {
    name: 'kubernetes-returned-pods',
    allKeys: ({ view }) => view.hostIds(),
    onChanges: ({ members }) => members,
    plan(member, state) {
      const { view, documents } = state
      if (documents.keysOf('pods').length === 0 || view.memberState(member) !== 'alive')
        return undefined
      const after = view
        .allocations({ member })
        .filter((allocation) => allocation.state !== 'stopping' && !isOver({ allocation }))
        .filter((allocation) => instanceOf(state, undefined, allocation)?.note?.isHidden)
        .map(({ body }) => ({ type: 'stop-allocation', allocation: body.id }) as const)
      return after.length > 0 ? async () => void (await commitOrThrow(store, { after })) : undefined
    },
  }
}
