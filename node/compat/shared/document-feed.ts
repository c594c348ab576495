/** Tells an index which documents it has to read again. */
import type { Follower } from '../../../protocol/contract/changes.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { kinds } from '../../../protocol/records/kinds.ts'

export class DocumentFeed {
  #followed: { readonly view: ClusterView; readonly follower: Follower } | undefined

  /**
   * Returns the names of the documents that were written or deleted since the last call. If that is not known, it
   * returns all names, and those that the index has.
   */
  take(view: ClusterView, indexed: Iterable<string>): string[] {
    if (this.#followed?.view !== view) {
      this.#followed?.follower.close()
      this.#followed = { view, follower: view.follow() }
    }
    const changes = this.#followed.follower.take()
    const names = [...(changes?.keys ?? view.keys(kinds.document.prefix))]
      .filter((key) => kinds.document.isKindOf(key))
      .map((key) => kinds.document.idsOf(key)[0])
    return changes === undefined ? [...indexed, ...names] : names
  }
}
