/** Follows which blocks of the mesh's range belong to nodes. */
import type { MemberId } from '../../../protocol/base/id.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { kinds } from '../../../protocol/records/kinds.ts'

export class HeldBlocks {
  readonly #blocks = new Map<MemberId, string>()

  all(): string[] {
    return [...this.#blocks.values()]
  }

  /** Returns whether a block has changed. Without `members`, any may have. */
  update(view: ClusterView, members: Iterable<MemberId> | undefined): boolean {
    const recorded = (): MemberId[] =>
      view.keys(kinds.node.prefix).map((key) => kinds.node.idsOf(key)[0])
    let hasChanged = false
    for (const member of members ?? [...this.#blocks.keys(), ...recorded()]) {
      const block = view.blockOf(member)
      hasChanged ||= block !== this.#blocks.get(member)
      if (block === undefined) this.#blocks.delete(member)
      else this.#blocks.set(member, block)
    }
    return hasChanged
  }
}
