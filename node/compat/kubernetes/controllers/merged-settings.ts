/**
 * Makes pods read the ConfigMap or Secret that has won a merge. A write leaves out the records of its bundle that stay
 * the same, so those of the write that lost can survive. Pods would get its data, or parts that do not fit together.
 */

import { type Millis, millisOf } from '../../../../protocol/base/id.ts'
import { readBundle } from '../../../../protocol/records/bundle.ts'
import { isKeptInConflict } from '../../../../protocol/records/document.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { isEqual } from '../../shared/json.ts'
import { heldIn } from '../kinds/resource.ts'
import { configMaps, secrets } from '../kinds/settings.ts'
import { StatusError } from '../schema/status-error.ts'
import { parseDocumentName, type Stored } from '../store/documents.ts'
import { secretValue } from '../store/parts.ts'
import type { State } from '../store/state.ts'
import type { Plan } from '../store/submit.ts'
import { settingsOf } from '../translate/settings.ts'
import type { Reconciler } from './reconciler.ts'

export function mergedSettings(): Reconciler {
  /** When the winner was written, by the names of the documents that have a conflict. */
  let wonAt = new Map<string, Millis>()
  const allKeys = ({ view }: State): Iterable<string> => {
    const all = view
      .conflicts()
      .filter(({ kind, name }) => kind === 'document' && isKeptInConflict(name))
    wonAt = new Map(all.toReversed().map(({ name, winner }) => [name, winner.at]))
    return wonAt.keys()
  }
  return {
    name: 'kubernetes-merged-settings',
    // The records of a merge arrive one by one.
    settleMs: 10_000,
    allKeys,
    onDocument: (name) => (wonAt.has(name) ? [name] : []),
    onChanges({ keys }, state) {
      if ([...keys].some((key) => kinds.conflict.isKindOf(key))) return allKeys(state)
      if (wonAt.size === 0) return []
      const values = [...keys].filter(
        (key) => kinds.secret.isKindOf(key) || kinds.variable.isKindOf(key),
      )
      return [...wonAt.keys()].filter((name) =>
        values.some((key) => key.includes(parseDocumentName(name)?.name ?? name)),
      )
    },
    plan(name, state) {
      const stored = state.documents.get(name)
      if (stored === undefined || millisOf(stored.stamp) < (wonAt.get(name) ?? 0)) return undefined
      const steps =
        stored.stamp === state.stampOf(kinds.document.key(name)) && repair(state, stored)
      return steps ? { steps, isRewording: true } : undefined
    },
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
