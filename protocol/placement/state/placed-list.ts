/** The orders of lists of allocations. */
import { compareText } from '../../base/id.ts'
import { lowerBound } from '../../base/list.ts'
import type { Placed } from './placed.ts'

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
