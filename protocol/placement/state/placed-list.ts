/**
 * Sorted lists of allocations. A list is replaced instead of changed. In a simulator, thousands of members make the
 * same change to the same list, and then share the new one.
 */
import { compareText } from '../../base/id.ts'
import { invariant } from '../../base/invariant.ts'
import { inserted, lowerBound, removed } from '../../base/list.ts'
import { shared } from '../../base/sharing.ts'
import type { Placed } from './placed.ts'

type Compare = (a: Placed, b: Placed) => number

/** By slot, and then by age. */
export function comparePlaced(a: Placed, b: Placed): number {
  return (
    a.body.slot - b.body.slot ||
    a.body.createdStamp - b.body.createdStamp ||
    compareText(a.body.id, b.body.id) ||
    compareText(a.member, b.member)
  )
}

/** By job, slot and age. */
export function compareByJob(a: Placed, b: Placed): number {
  return compareText(a.body.job, b.body.job) || comparePlaced(a, b)
}

/**
 * Returns the allocations of one slot. The list has to be sorted by slot, so that a job of 10,000 slots need not be
 * searched.
 */
export function ofSlot(placed: readonly Placed[], slot: number): readonly Placed[] {
  const low = lowerBound(placed, (each) => each.body.slot < slot)
  let end = low
  while (end < placed.length && placed[end]!.body.slot === slot) end++
  return placed.slice(low, end)
}

/** To copy a shorter list is cheaper than to look up whether another member has made the same change. */
const sharedFrom = 32
/** Up to this length it is cheaper to look for the very object than to read some of the others. */
const scannedMax = 512

/** Returns the index of the allocation, or of an equal one, or where it would be. */
export function indexOfPlaced(list: readonly Placed[], placed: Placed, compare: Compare): number {
  const at = list.length <= scannedMax ? list.indexOf(placed) : -1
  return at >= 0 ? at : placeOf(list, placed, compare)
}

function placeOf(list: readonly Placed[], placed: Placed, compare: Compare): number {
  return lowerBound(list, (each) => compare(each, placed) < 0)
}

/** Returns the list without `held`, which has to be in it, and with `placed`. */
export function replaced(
  list: readonly Placed[],
  held: Placed | undefined,
  placed: Placed | undefined,
  compare: Compare,
): readonly Placed[] {
  return (list.length < sharedFrom ? replace : replaceShared)(list, held, placed, compare)
}

const replace: typeof replaced = (list, held, placed, compare) => {
  const at = held === undefined ? -1 : indexOfPlaced(list, held, compare)
  const isListed = held === undefined || list[at] === held
  invariant(isListed, 'an allocation is missing from the index of its job or its member')
  const keepsPlace = held !== undefined && placed !== undefined && compare(held, placed) === 0
  if (keepsPlace) {
    const copy = list.slice()
    copy[at] = placed
    return copy
  }
  const rest = held === undefined ? list : removed(list, at)
  return placed === undefined ? rest : inserted(rest, placeOf(rest, placed, compare), placed)
}

const replaceShared = shared(replace)
