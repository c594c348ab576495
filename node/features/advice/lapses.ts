/** Remembers for an hour which nodes were lost or suspected, since a node that comes and goes looks well in between. */
import type { MemberId } from '../../../protocol/base/id.ts'
import type { Backend } from '../../api/backend.ts'

const hourMs = 60 * 60_000
/** 1,000 × 100 B. In a cluster that loses more of its nodes in an hour, single ones do not matter. */
const keptMax = 1000

export class Lapses {
  #kept: { readonly member: MemberId; readonly at: number }[] = []

  constructor(backend: Pick<Backend, 'subscribe'>) {
    backend.subscribe(({ at, notification }) => {
      if (notification.type !== 'member-changed') return
      const { member, state } = notification.update
      if (state !== 'suspect' && !(state === 'down' && notification.previous === 'alive')) return
      this.#kept = [...this.#kept, { member, at }].slice(-keptMax)
    })
  }

  /** How often each member lapsed in the last hour. */
  count(now: number): ReadonlyMap<MemberId, number> {
    const counts = new Map<MemberId, number>()
    for (const { member, at } of this.#kept)
      if (now - at < hourMs) counts.set(member, (counts.get(member) ?? 0) + 1)
    return counts
  }
}
