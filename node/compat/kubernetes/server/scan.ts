/** Computes the objects of a kind in the order of their keys, stem by stem and in slices. */

import { NotLoaded, scopesOfJobs } from '../../../cluster/checked-view.ts'
import type { Reading } from '../../shared/reading.ts'
import type { Held } from '../kinds/resource.ts'
import { keyOf, type Named, namedBy } from '../objects/object.ts'
import type { State } from '../store/state.ts'
import { mergedStems, parseKey, possibleStems, stemOfJob } from '../store/stems.ts'
import type { Call } from './call.ts'
import { type Found, find, foundAt, type Objects, type Selection, versionedAt } from './read.ts'

type Scanned = Pick<Call, 'store' | 'resource' | 'namespace'>

export interface Page {
  /** Only objects with greater keys are wanted. */
  readonly after: string
  readonly limit: number
}

export interface Scan {
  /** There are more than the limit, unless the scan is complete. */
  readonly objects: Objects
  /** No selected object comes after them. */
  readonly isComplete: boolean
}

export const everything: Selection = {
  onlyName: undefined,
  isVisible: () => true,
  mayHave: () => true,
  has: () => true,
}

/** A list with so few stems is computed as a whole, so that all of its pages are of the time of the first. */
const wholeMax = 200

export async function scanAll(
  call: Scanned,
  selection: Selection,
  reading: Reading<State> = call.store.reading(),
): Promise<Objects> {
  return (await scan(call, selection, { after: '', limit: Infinity }, reading)).objects
}

export async function scan(
  call: Scanned,
  selection: Selection,
  { after, limit }: Page,
  reading: Reading<State> = call.store.reading(),
): Promise<Scan> {
  const { store, resource, namespace } = call
  const objects = new Map<string, Found>()
  // A later stem may still have an object with a smaller key than these, or with the same.
  const open = new Map<string, Found>()
  const add = (held: Held, stem: string): void =>
    void open.set(keyOf(namedBy(held.object)), foundAt(stem, held))
  const closeBefore = (stem?: string): void => {
    for (const key of [...open.keys()].filter((key) => stem === undefined || key < stem).sort()) {
      if (key > after && selection.has(open.get(key)!)) objects.set(key, open.get(key)!)
      open.delete(key)
    }
  }
  let isComplete = true
  function* stemsToVisit(): Generator<string> {
    const lists = resource.stems(store.state(), namespace)
    const isShort = lists.every((stems) => stems.length <= wholeMax)
    const cursor = parseKey(after)
    const isInScope = resource.isGlobal ? cursor.namespace === '' : cursor.namespace !== ''
    if (after !== '' && isInScope) yield* possibleStems(cursor).reverse().map(keyOf)
    for (const stem of mergedStems(lists, after)) {
      closeBefore(stem)
      isComplete = isShort || objects.size <= limit
      if (!isComplete) return
      yield stem
    }
  }
  let hasSubscribed = false
  const objectsAt = (state: State, stem: Named): readonly Held[] => {
    try {
      return versionedAt(state, resource, stem)
    } catch (error) {
      if (error instanceof NotLoaded && !hasSubscribed) subscribeAhead(call, selection)
      hasSubscribed = true
      throw error
    }
  }
  if (selection.onlyName === undefined)
    await reading.forEach(stemsToVisit(), (key, state) => {
      const stem = parseKey(key)
      if (!selection.isVisible(stem)) return
      for (const held of objectsAt(state, stem).toReversed()) add(held, key)
    })
  else
    await reading.forEach([selection.onlyName], (name, state) => {
      const held = find(state, { resource, namespace, name })
      if (held !== undefined) add(held, keyOf(namedBy(held.object)))
    })
  if (isComplete) closeBefore()
  return { objects, isComplete }
}

/** A scan reads in order, and would otherwise wait for one job after the other. */
function subscribeAhead({ store, resource, namespace }: Scanned, { isVisible }: Selection): void {
  if (resource.isGlobal) return
  const { backend, view } = store.state()
  const jobs = view.shardedJobs({ prefix: '' }).filter((job) => {
    const stem = stemOfJob(job)
    return (namespace ?? stem.namespace) === stem.namespace && isVisible(stem)
  })
  backend.interests.knows(...scopesOfJobs(jobs))
}
