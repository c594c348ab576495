/**
 * Limits how fast a slot gets new allocations. Only a failure has a back-off. But a host that has older records than
 * the steward may end each new allocation at once, as a duplicate. Without a limit the two would repeat that at network
 * speed.
 */
import { type Millis, millisOf } from '../../base/id.ts'
import type { Placed } from '../state/placed.ts'

/** It has to be below `limits.endedPerJob`, because hosts keep no more records than that. */
const allocationsMax = 4
const windowMs = 1000

/** Returns when the slot may get its next allocation, or undefined for now. `ofSlot` has the oldest first. */
export function pacedUntil(ofSlot: readonly Placed[], now: Millis): Millis | undefined {
  const oldest = ofSlot.at(-allocationsMax)
  if (oldest === undefined) return undefined
  const createdAt = millisOf(oldest.body.createdStamp)
  // The clock of its host may be ahead.
  return Math.abs(now - createdAt) < windowMs ? createdAt + windowMs : undefined
}
