/**
 * What this member tells others about its resources: what it has, what its allocations take, and how much is in use.
 * The entry stays the same object until something changes, so it costs nothing to ask for it in every step.
 */
import { type MemberId, type Millis, stampsPerMs } from '../../base/id.ts'
import {
  add,
  dimensions,
  noResources,
  type Resources,
  withDevices,
} from '../../records/job/resources.ts'
import type { Availability } from '../state/availability.ts'

export interface Claimed {
  /** The free room that is kept for slots whose victims are stopping (contention/claims.ts). */
  readonly claimed?: () => Resources
}

export class OwnAvailability {
  readonly #claimed: Claimed['claimed']
  readonly #member: MemberId
  #used: Resources = noResources
  #last: Availability | undefined

  constructor(member: MemberId, { claimed }: Claimed) {
    this.#member = member
    this.#claimed = claimed
  }

  withClaims(committed: Resources): Resources {
    const claimed = this.#claimed?.() ?? noResources
    return claimed === noResources ? committed : add(committed, claimed)
  }

  setUsed(used: Resources): void {
    this.#used = withDevices(used, undefined)
  }

  entry(capacity: Resources, admitted: Resources, now: Millis): Availability {
    const committed = this.withClaims(admitted)
    const last = this.#last
    const used = this.#used
    if (
      last !== undefined &&
      isSame(last.capacity, capacity) &&
      isSame(last.committed, committed) &&
      isSame(last.used, used)
    )
      return last
    const counter = Math.max(now * stampsPerMs, (last?.counter ?? -1) + 1)
    // Older agents would drop a message with devices in it. Stewards learn of those from the allocations' records.
    const told = withDevices(committed, undefined)
    this.#last = { member: this.#member, counter, capacity, committed: told, used }
    return this.#last
  }
}

function isSame(a: Resources, b: Resources): boolean {
  return a === b || dimensions.every((name) => a[name] === b[name])
}
