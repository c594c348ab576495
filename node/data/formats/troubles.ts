/** What the node's record and `/readyz` both say about formats. */
import type { StoreWrite } from '../../../protocol/contract/effect.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { MixedFormats } from './mixed-formats.ts'
import { UnreadableRecords } from './unreadable-records.ts'

export class FormatTroubles {
  readonly unreadable: UnreadableRecords
  readonly #mixed = new MixedFormats()

  constructor(entries: readonly StoreWrite[]) {
    this.unreadable = new UnreadableRecords(entries)
  }

  troubles(view: ClusterView | undefined): string[] {
    return [...this.unreadable.troubles(view), ...this.#mixed.troubles(view)]
  }
}
