/** Reports unreadable records, and nodes that have another data format. */

import type { StoreWrite } from '../../../protocol/contract/effect.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { Condition } from '../../../protocol/records/condition.ts'
import { MixedFormats } from './mixed-formats.ts'
import { UnreadableRecords } from './unreadable-records.ts'

export class FormatConditions {
  readonly unreadable: UnreadableRecords
  readonly #mixed = new MixedFormats()

  constructor(entries: readonly StoreWrite[]) {
    this.unreadable = new UnreadableRecords(entries)
  }

  conditions(view: ClusterView | undefined): Condition[] {
    return [...this.unreadable.conditions(view), ...this.#mixed.conditions(view)]
  }
}
