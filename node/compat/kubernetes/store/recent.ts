/** The records that were written or deleted since a time. They tell a watch from another agent what may have gone. */

import type { Stamp } from '../../../../protocol/base/id.ts'
import type { RecordKind } from '../../../../protocol/records/kind.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import type { Reading } from '../../shared/reading.ts'
import type { Named } from '../objects/object.ts'
import { parseDocumentName } from './documents.ts'
import type { State } from './state.ts'
import type { Store } from './store.ts'

export class Recent {
  readonly reading: Reading<State>
  readonly since: Stamp
  readonly #store: Store
  #records: Promise<{ readonly key: string; readonly isDeletion: boolean }[]> | undefined

  constructor(store: Store, reading: Reading<State>, since: Stamp) {
    this.#store = store
    this.reading = reading
    this.since = since
  }

  state(): State {
    return this.#store.state()
  }

  /** The first call looks at all records. */
  async changed<Ids extends readonly string[]>(
    kind: Pick<RecordKind<Ids>, 'isKindOf' | 'idsOf'>,
  ): Promise<{ ids: Ids; isDeletion: boolean }[]> {
    this.#records ??= this.reading.flatMap(this.state().view.records(), ({ key, stamp, body }) =>
      stamp >= this.since ? [{ key, isDeletion: body === null }] : [],
    )
    return this.reading.flatMap(await this.#records, ({ key, isDeletion }) =>
      kind.isKindOf(key) ? [{ ids: kind.idsOf(key), isDeletion }] : [],
    )
  }

  /** Resolves with the objects whose documents were deleted. */
  async deleted(plural: string): Promise<Named[]> {
    return this.reading.flatMap(await this.changed(kinds.document), ({ ids, isDeletion }) => {
      const named = isDeletion ? parseDocumentName(ids[0]) : undefined
      return named?.plural === plural ? [named] : []
    })
  }
}
