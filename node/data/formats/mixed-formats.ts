/** Names the live nodes that still have format 1. They and this node cannot place work on each other. */

import type { ClusterView } from '../../../protocol/contract/view.ts'
import { type Condition, raise } from '../../../protocol/records/condition.ts'
import { nodeConditions } from '../../../protocol/records/node-conditions.ts'
import { named } from '../../base/named.ts'
import { hasFormat1 } from './format-1.ts'

/** The search looks at all nodes, so it is made at most this often. */
const freshMs = 2000

export class MixedFormats {
  #found: { readonly at: number; readonly names: readonly string[] } | undefined

  conditions(view: ClusterView | undefined): Condition[] {
    if (view === undefined) return []
    const at = performance.now()
    if (this.#found === undefined || at - this.#found.at >= freshMs) {
      const names = view
        .nodeBriefs()
        .flatMap(({ state, body }) =>
          state === 'alive' && body && hasFormat1(body) ? body.name : [],
        )
      this.#found = { at, names: names.sort() }
    }
    if (this.#found.names.length === 0) return []
    const message =
      `the cluster mixes formats: format 1 still runs on ${named([...this.#found.names])}. Tasks keep running, ` +
      'but old and new nodes cannot place work on each other, and may miss changes. Upgrade all nodes now'
    return [raise(nodeConditions.mixedFormats, message)]
  }
}
