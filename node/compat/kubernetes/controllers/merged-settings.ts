/**
 * Makes pods read the ConfigMap or Secret that has won a merge. A write leaves out the records of its bundle that stay
 * the same, so those of the write that lost can survive. Pods would get its data, or parts that do not fit together.
 * If a deletion has lost, they would get nothing.
 */

import { type Millis, millisOf } from '../../../../protocol/base/id.ts'
import { objectOfPart, readBundle } from '../../../../protocol/records/bundle.ts'
import { isKeptInConflict } from '../../../../protocol/records/document.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import type { DeletionGate } from '../../../features/deletions/gate.ts'
import { isEqual } from '../../shared/json.ts'
import { heldIn } from '../kinds/resource.ts'
import { configMaps, secrets } from '../kinds/settings.ts'
import { StatusError } from '../schema/status-error.ts'
import { parseDocumentName, type Stored } from '../store/documents.ts'
import { secretValue } from '../store/parts.ts'
import type { State } from '../store/state.ts'
import type { Store } from '../store/store.ts'
import type { Plan } from '../store/submit.ts'
import { jobIdOf } from '../translate/names.ts'
import { settingsOf } from '../translate/settings.ts'
import type { Reconciler } from './reconciler.ts'
import { commitOrThrow } from './reconciler.ts'

export function mergedSettings(store: Store, gate: DeletionGate): Reconciler {
  /** When the winner was written, by the names of the documents that have a conflict. */
  let wonAt = new Map<string, Millis>()
  /** The names of documents, by those of their bundles. */
  const documents = new Map<string, string>()
  const readConflicts = ({ view }: State): Iterable<string> => {
    const all = view
      .conflicts()
      .filter(({ kind, name }) => kind === 'document' && isKeptInConflict(name))
    wonAt = new Map(all.toReversed().map(({ name, winner }) => [name, winner.at]))
    return wonAt.keys()
  }
  const documentOf = (key: string): string | undefined => {
    const [name] =
      [kinds.secret, kinds.variable].find((kind) => kind.isKindOf(key))?.idsOf(key) ?? []
    return name && documents.get(objectOfPart(name) ?? name)
  }
  return {
    name: 'kubernetes-merged-settings',
    // The records of a merge arrive one by one.
    settleMs: 10_000,
    allKeys: (state) => [
      ...readConflicts(state),
      ...state.documents.names().filter(isKeptInConflict),
    ],
    onDocument: (name) => (isKeptInConflict(name) ? [name] : []),
    onChanges: ({ keys }, state) => [
      ...([...keys].some((key) => kinds.conflict.isKindOf(key)) ? readConflicts(state) : []),
      ...[...keys].flatMap((key) => documentOf(key) ?? []),
    ],
    plan(document, state) {
      const { plural, namespace = '', name = '' } = parseDocumentName(document) ?? {}
      const isSecret = plural === secrets.plural
      const bundle = jobIdOf(isSecret ? secrets.kind : configMaps.kind, namespace, name)
      const stored = state.documents.get(document)
      if (stored === undefined) return void documents.delete(bundle)
      documents.set(bundle, document)
      const head = state.view.record((isSecret ? kinds.secret : kinds.variable).key(bundle))
      if (head?.body && millisOf(stored.stamp) < (wonAt.get(document) ?? Infinity)) return undefined
      const plan = repair(state, stored)
      if (plan === undefined || head !== undefined) return plan
      // A rewording of no record would win against a value that is still on its way.
      return async () => {
        if ((await gate.doubt()) !== undefined) return { requeueAfterMs: 5000 }
        return void (await commitOrThrow(store, repair(store.state(), stored) ?? {}))
      }
    },
  }
}

/** Returns undefined if pods read the object's data, or if this agent cannot tell or write it. */
function repair(state: State, stored: Stored): Plan | undefined {
  if (stored.stamp !== state.stampOf(kinds.document.key(stored.name))) return undefined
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
    const { steps = [] } = (isSecret ? secrets : configMaps).write!(state, held.object, held)
    return steps.length > 0 ? { steps, isRewording: true } : undefined
  } catch (error) {
    if (error instanceof StatusError) return undefined
    throw error
  }
}
