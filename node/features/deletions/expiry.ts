/** Keeps the log of deletions within its limits of age and size. */
import { rankOf } from '../../../protocol/base/owner.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { Controller } from '../../base/controller/controller.ts'
import type { DeletionGate } from './gate.ts'
import { copyBytesMax, deletedPrefix, type Entry, entriesMax } from './log.ts'

const keptMs = 24 * 3_600_000

export function expiryController(gate: DeletionGate, view: () => ClusterView): Controller {
  /** A node that was away may bring a write that needs a copy. It has one round to restore it. */
  let wereAllHere = false
  return new Controller({
    name: 'deletion-log',
    resyncMs: 60_000,
    isNeeded: () => view().keys(kinds.document.key(deletedPrefix)).length > 0,
    async reconcile() {
      const entries = gate.log.entries()
      // An author is known to run a release that has this controller. Without one, every agent acts.
      const authors = entries.map(({ member }) => member)
      const alive = new Set(authors.filter((id) => view().memberState(id) === 'alive'))
      if (alive.size > 0 && !alive.has(view().self)) return
      if (rankOf(deletedPrefix, view().self, alive, 1) > 0) return
      const old = entries.filter(({ at }) => at < view().time() - keptMs)
      const hasCopies = old.some(({ bytes }) => bytes > 0)
      const areAllHere = hasCopies && (await gate.doubt('all')) === undefined
      const expired = old.filter(({ bytes }) => bytes === 0 || (wereAllHere && areAllHere))
      wereAllHere = areAllHere
      for (const { id } of new Set([...expired, ...excessOf(entries)])) await gate.log.remove(id)
    },
  })
}

/** Entries without a copy make room first, and then the oldest. */
function excessOf(newestFirst: readonly Entry[]): Entry[] {
  let sum = 0
  return newestFirst
    .toSorted((a, b) => Math.sign(b.bytes) - Math.sign(a.bytes))
    .filter(({ bytes }, i) => {
      sum += bytes
      return i >= entriesMax || (bytes > 0 && sum > copyBytesMax)
    })
}
