/**
 * What a member has free, as others are told. It helps to choose candidates for a slot, but it permits nothing. Only
 * the member itself admits a slot, and that keeps its node within its capacity.
 */
import { type MemberId, type Millis, stampsPerMs } from '../../base/id.ts'
import { dimensions, type Resources } from '../../records/job/resources.ts'

export interface Availability {
  readonly member: MemberId
  /** The cluster's time in ms × 4096, plus a count. The greater one is newer, even after a restart. */
  readonly counter: number
  readonly capacity: Resources
  /** What the allocations take that the member has admitted and that have not ended. */
  readonly committed: Resources
  /** What is in use, as measured on the machine. */
  readonly used: Resources
}

/** A change of what is in use is sent if it is at least a twentieth of the capacity. */
const usedSteps = 20

/**
 * True if the change could lead to another choice of nodes: any change of what is committed, or a large one of what is
 * in use.
 */
export function isMaterial(held: Availability, entry: Availability): boolean {
  if (held === entry) return false
  return dimensions.some((name) => {
    const step = Math.max(1, Math.floor(entry.capacity[name] / usedSteps))
    return (
      held.capacity[name] !== entry.capacity[name] ||
      held.committed[name] !== entry.committed[name] ||
      Math.abs(held.used[name] - entry.used[name]) >= step
    )
  })
}

/** The greatest counter that a member accepts at that time of the cluster. */
export function counterMaxAt(time: Millis, maxClockDriftMs: Millis): number {
  return (time + maxClockDriftMs) * stampsPerMs
}

/** False if the counter is ahead of all clocks, or a number makes no sense. */
export function isPlausible(entry: Availability, counterMax: number): boolean {
  const { counter, capacity, committed, used } = entry
  if (counter < 0 || counter > counterMax) return false
  return isNatural(capacity) && isNatural(committed) && isNatural(used)
}

function isNatural(amounts: Resources): boolean {
  for (const name of dimensions) if (!(amounts[name] >= 0)) return false
  return true
}
