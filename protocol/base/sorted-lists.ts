/**
 * A sorted list for each of many keys, such as the allocations of each job.
 *
 * Lists are replaced instead of changed, so that simulated members can share them. To copy a long list for each new
 * item would make a change cost as much as the list is long. So new items of a long list wait until somebody reads it,
 * or until they are as many as the list has. Most nodes never read most lists.
 */
import type { BigMap, BigMaps } from './big-map.ts'
import { invariant } from './invariant.ts'
import { inserted, lowerBound, removed } from './list.ts'
import { SparseMap } from './sparse.ts'

export type Compare<T> = (a: T, b: T) => number

/** A shorter list is copied at once. */
const longFrom = 16
const none: readonly never[] = []

export class SortedLists<T> {
  readonly #maps: BigMaps
  readonly #compare: Compare<T>
  #lists: BigMap<readonly T[]>
  /** New items of long lists, in the order of their arrival. */
  readonly #waiting = new SparseMap<string, { readonly items: T[]; readonly max: number }>()

  /** Items that compare as equal are versions of one item. `kind` is that of `BigMaps`. */
  constructor(maps: BigMaps, kind: string, compare: Compare<T>) {
    this.#maps = maps
    this.#compare = compare
    this.#lists = maps.create(kind)
  }

  /** Begins with what the other one holds. */
  adopt(other: SortedLists<T>): void {
    for (const key of [...other.#waiting.keys()]) other.get(key)
    this.#lists = this.#maps.copy(other.#lists)
    this.#waiting.clear()
  }

  has(key: string): boolean {
    return this.#lists.has(key)
  }

  /** The keys that have items, in no order. */
  keys(): Iterable<string> {
    return this.#lists.keys()
  }

  get(key: string): readonly T[] {
    const list = this.#lists.get(key) ?? none
    const waiting = this.#waiting.get(key)
    if (waiting === undefined) return list
    this.#waiting.delete(key)
    const all = merged(list, waiting.items, this.#compare)
    this.#lists.set(key, all)
    return all
  }

  /** Adds the item, or replaces its earlier version. */
  put(key: string, item: T): void {
    const waiting = this.#waiting.get(key)
    if (waiting !== undefined) {
      if (waiting.items.push(item) >= waiting.max) this.get(key)
      return
    }
    const list = this.#lists.get(key) ?? none
    if (list.length < longFrom) this.#lists.set(key, withItem(list, item, this.#compare))
    else this.#waiting.set(key, { items: [item], max: list.length })
  }

  /** The list must have a version of the item. */
  remove(key: string, item: T): void {
    const list = this.get(key)
    const at = placeIn(list, item, this.#compare)
    invariant(
      at < list.length && this.#compare(list[at]!, item) === 0,
      () => `an item is missing from the list of ${key}`,
    )
    if (list.length > 1) this.#lists.set(key, removed(list, at))
    else this.#lists.delete(key)
  }
}

function placeIn<T>(list: readonly T[], item: T, compare: Compare<T>): number {
  return lowerBound(list, (each) => compare(each, item) < 0)
}

function withItem<T>(list: readonly T[], item: T, compare: Compare<T>): readonly T[] {
  const at = placeIn(list, item, compare)
  const isListed = at < list.length && compare(list[at]!, item) === 0
  return isListed ? list.with(at, item) : inserted(list, at, item)
}

/** Of several versions of an item, the last one in `items` stays. */
function merged<T>(list: readonly T[], items: T[], compare: Compare<T>): readonly T[] {
  // A list that is read after each change needs only a binary search.
  if (items.length <= 2) return items.reduce((all, item) => withItem(all, item, compare), list)
  // The sort is stable, and merges runs that are sorted already.
  const all = list.concat(items).sort(compare)
  let length = 0
  for (const item of all) {
    if (length > 0 && compare(all[length - 1]!, item) === 0) length -= 1
    all[length++] = item
  }
  return length === all.length ? all : all.slice(0, length)
}
