/**
 * Finds the jobs that this agent cannot read, because a later version has written fields into them that it does not
 * know. Their tasks go on, but this agent neither shows nor places them.
 */

import type { ClusterView } from '../../../protocol/contract/view.ts'
import { type Condition, raise } from '../../../protocol/records/condition.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { nodeConditions } from '../../../protocol/records/node-conditions.ts'

/** The search looks at all keys, so it is made only when a record has changed, and at most this often. */
const freshMs = 5000
const namedMax = 5

export class UnreadableJobs {
  readonly #view: () => ClusterView | undefined
  readonly #setAside: () => readonly string[]
  #found: { readonly digest: string; readonly at: number; readonly ids: string[] } | undefined

  /** `setAside` returns the keys that are not read for another reason, which is reported elsewhere. */
  constructor(view: () => ClusterView | undefined, setAside: () => readonly string[] = () => []) {
    this.#setAside = setAside
    this.#view = view
  }

  ids(): string[] {
    const [view, at] = [this.#view(), performance.now()]
    if (view === undefined) return []
    const found = this.#found
    if (found && (at - found.at < freshMs || found.digest === view.digest())) return found.ids
    this.#found = { digest: view.digest(), at, ids: view.unreadableJobIds() }
    return this.#found.ids
  }

  conditions(): Condition[] {
    const setAside = this.#setAside()
    const ids = this.ids().filter((id) => !setAside.includes(kinds.spec.key(id)))
    const named = `${ids.slice(0, namedMax).join(', ')}${ids.length > namedMax ? ' and others' : ''}`
    const advice = 'upgrade this node, or remove the new fields'
    const message = `only a later version can read and place ${named}: ${advice}`
    return ids.length === 0 ? [] : [raise(nodeConditions.unreadableJobs, message)]
  }
}
