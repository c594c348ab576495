/**
 * Makes pods read the ConfigMap or Secret that has won a merge. A write leaves out the records of its bundle that stay
 * the same, so those of the write that lost can survive. Pods would get its data, or parts that do not fit together.
 */
import { type Millis, millisOf } from '../../../../protocol/base/id.ts'
import { readBundle } from '../../../../protocol/records/bundle.ts'
import { isKeptInConflict } from '../../../../protocol/records/document.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { isEqual } from '../../shared/json.ts'
import type { Reading } from '../../shared/reading.ts'
import { heldIn } from '../kinds/resource.ts'
import { configMaps, secrets } from '../kinds/settings.ts'
import { StatusError } from '../schema/status-error.ts'
import type { Stored } from '../store/documents.ts'
import { secretValue } from '../store/parts.ts'
import type { State } from '../store/state.ts'
import type { Store } from '../store/store.ts'
import type { Plan } from '../store/submit.ts'
import { settingsOf } from '../translate/settings.ts'

/** The records of a merge arrive one by one. */
const arrivalMs: Millis = 10_000

interface Due {
  readonly wonAt: Millis
  readonly notedAt: Millis
}

export class MergedSettings {
  readonly #store: Store
  /** By the names of documents. */
  readonly #due = new Map<string, Due>()
  /** The ids of the conflicts that were noted, and still exist. */
  #noted: ReadonlySet<string> = new Set()

  constructor(store: Store) {
    this.#store = store
  }

  noteConflicts({ view, now }: State): void {
    const all = view
      .conflicts()
      .filter(({ kind, name }) => kind === 'document' && isKeptInConflict(name))
    for (const { id, name, winner } of all.toReversed())
      if (!this.#noted.has(id)) this.#due.set(name, { wonAt: winner.at, notedAt: now })
    this.#noted = new Set(all.map(({ id }) => id))
  }

  async run(reading: Reading<State>): Promise<void> {
    for (const [name, { wonAt, notedAt }] of [...this.#due]) {
      const state = this.#store.state()
      if (state.now < notedAt + arrivalMs) continue
      this.#due.delete(name)
      const stored = state.documents.get(name)
      // An agent that still lacks the winner leaves this to the others.
      if (stored === undefined || millisOf(stored.stamp) < wonAt) continue
      const steps =
        stored.stamp === state.stampOf(kinds.document.key(name)) && repair(state, stored)
      if (steps) await this.#store.commit({ steps, warnings: [], isRewording: true })
      await reading.pauseIfDue()
    }
  }
}

/** Returns undefined if pods read the object's data, or if this agent cannot tell or write it. */
function repair(state: State, stored: Stored): Plan['steps'] {
  try {
    const held = heldIn(stored)
    const isSecret = held.object.kind === 'Secret'
    const values = settingsOf(held.object)[isSecret ? 'secrets' : 'variables']
    const name = Object.keys(values).at(-1)
    if (name === undefined) return undefined
    // A later value is that of a newer version which is on its way, or somebody has set it directly.
    const key = (isSecret ? kinds.secret : kinds.variable).key(name)
    if (millisOf(state.stampOf(key)) > millisOf(stored.stamp) + 1) return undefined
    const read = (each: string): string | undefined =>
      isSecret ? (secretValue(state, each) ?? undefined) : state.view.variable(each)?.value
    const wanted = readBundle(name, (each) => values[each])
    if (isEqual(readBundle(name, read), wanted)) return undefined
    return (isSecret ? secrets : configMaps).write!(state, held.object, held).steps
  } catch (error) {
    if (error instanceof StatusError) return undefined
    throw error
  }
}
