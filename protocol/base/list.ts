/**
 * Sorted lists, and lists that others hold, too. Those are replaced and not changed, each by one that is exactly as
 * long as it has to be.
 */

/**
 * Binary search: the index of the first item for which `isBefore` is false. The list must have all others before it.
 */
export function lowerBound<T>(items: readonly T[], isBefore: (item: T) => boolean): number {
  let low = 0
  let high = items.length
  while (low < high) {
    const middle = (low + high) >> 1
    if (isBefore(items[middle]!)) low = middle + 1
    else high = middle
  }
  return low
}

/** Whether two lists of the same length have the very same items. */
export function isSameList(a: readonly unknown[], b: readonly unknown[]): boolean {
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false
  return true
}

/** The list with one more item, at this index. */
export function inserted<T>(list: readonly T[], at: number, item: T): T[] {
  return list.toSpliced(at, 0, item)
}

/** The list without the item at this index. */
export function removed<T>(list: readonly T[], at: number): T[] {
  return list.toSpliced(at, 1)
}
