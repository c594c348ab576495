/**
 * Stems let a request compute only the objects that it returns. The name of each object is its stem, or begins with its
 * stem and a dash or a dot. So the job `shop/web` has the stem `web` in the namespace `shop`, and from it come the
 * Deployment `web`, its ReplicaSets, its pods and their events. A stored object is its own stem.
 */
import type { JobId } from '../../../../protocol/base/id.ts'
import { lowerBound } from '../../../../protocol/base/list.ts'
import { byTerms } from '../../../../protocol/placement/state/job-index.ts'
import { jobOfRun } from '../../../../protocol/records/job/job-id.ts'
import { keyOf, type Named } from '../objects/object.ts'
import { workloadKinds } from '../translate/names.ts'
import { lastPartOf, namespaceOf, type Scope, type State } from './state.ts'

/** The keys of stems, sorted. */
export type Stems = readonly string[]

const kindSuffix = new RegExp(`\\.(${workloadKinds.join('|').toLowerCase()})$`)
/** Kubernetes allows no longer name. */
const stemLengthMax = 253

export function stemOfJob(id: JobId): Named {
  return { namespace: namespaceOf(id), name: lastPartOf(jobOfRun(id)).replace(kindSuffix, '') }
}

/** Runs are not in it. */
export const byStem = byTerms(({ id }) => (jobOfRun(id) === id ? [keyOf(stemOfJob(id))] : []))

export function prefixOfScope(scope: Scope): string {
  return scope === undefined ? '' : `${scope}/`
}

export function jobStems(state: State, scope: Scope): Stems {
  return state.view.index(byStem).terms(prefixOfScope(scope))
}

export function jobIdsAt(state: State, stem: Named): JobId[] {
  return state.view.index(byStem).idsWith(keyOf(stem))
}

export function jobIdsIn(state: State, namespace: string): JobId[] {
  const index = state.view.index(byStem)
  return jobStems(state, namespace).flatMap((key) => index.idsWith(key))
}

/** Returns the stems that an object with this name can have, the longest first. */
export function possibleStems({ namespace, name }: Named): Named[] {
  const ends = [...name.slice(0, stemLengthMax).matchAll(/[-.]/g)].map(({ index }) => index)
  return [name.length, ...ends.reverse()].map((end) => ({ namespace, name: name.slice(0, end) }))
}

/** The reverse of `keyOf`. */
export function parseKey(key: string): Named {
  const at = key.indexOf('/')
  return { namespace: key.slice(0, Math.max(0, at)), name: key.slice(at + 1) }
}

export function sortedStems(all: readonly Named[], scope: Scope): Stems {
  const wanted = all.filter(({ namespace }) => (scope ?? namespace) === namespace)
  return [...new Set(wanted.map(keyOf))].sort()
}

/** Yields each key of the lists that is greater than `after` once, in order. */
export function* mergedStems(lists: readonly Stems[], after: string): Generator<string> {
  const places = lists.map((list) => lowerBound(list, (key) => key <= after))
  for (;;) {
    let least: string | undefined
    for (const [i, list] of lists.entries()) {
      const key = list[places[i]!]
      if (key !== undefined && (least === undefined || key < least)) least = key
    }
    if (least === undefined) return
    for (const [i, list] of lists.entries()) if (list[places[i]!] === least) places[i]!++
    yield least
  }
}

/** It looks at only a few stems of each namespace. */
export function namespacesIn(stems: Stems): string[] {
  const found: string[] = []
  for (let at = 0; at < stems.length;) {
    const { namespace } = parseKey(stems[at]!)
    const prefix = prefixOfScope(namespace)
    found.push(namespace)
    at = lowerBound(stems, (key) => key < prefix || key.startsWith(prefix))
  }
  return found
}
