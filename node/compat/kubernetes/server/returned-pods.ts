/** Stops the pods that were deleted while their node was unreachable, once it has returned. */
import type { AllocationId, MemberId } from '../../../../protocol/base/id.ts'
import type { Reading } from '../../shared/reading.ts'
import { instanceOf, isOver } from '../store/instances.ts'
import type { State } from '../store/state.ts'
import type { Store } from '../store/store.ts'

/** A node that has just returned may not be reachable from here yet. */
const attemptsMax = 30

export class ReturnedPods {
  readonly #store: Store
  /** How often each node was asked to stop pods since it has changed. */
  readonly #due = new Map<MemberId, number>()

  constructor(store: Store) {
    this.#store = store
  }

  noteMember(member: MemberId): void {
    this.#due.set(member, 0)
  }

  async run(reading: Reading<State>): Promise<void> {
    for (const [member, attempts] of [...this.#due]) {
      const deleted = await this.#deletedOn(member, reading)
      if (deleted.length > 0 && attempts < attemptsMax) this.#due.set(member, attempts + 1)
      else this.#due.delete(member)
      for (const allocation of deleted)
        await this.#store.commit({ after: [{ type: 'stop-allocation', allocation }] })
    }
  }

  async #deletedOn(member: MemberId, reading: Reading<State>): Promise<AllocationId[]> {
    const { view, documents } = this.#store.state()
    if (documents.keysOf('pods').length === 0) return []
    return reading.flatMap(view.allocations({ member }), (allocation, state) => {
      if (allocation.state === 'stopping' || isOver({ allocation })) return []
      return instanceOf(state, undefined, allocation)?.note?.isHidden ? [allocation.body.id] : []
    })
  }
}
