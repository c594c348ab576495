/**
 * What this member tells others about its resources: what it has, what its allocations take, and how much is in use.
 * The entry stays the same object until something changes, so it costs nothing to ask for it in every step.
 */
import type { Config } from '../../base/config.ts'
import { type MemberId, type Millis, stampsPerMs } from '../../base/id.ts'
import {
  add,
  dimensions,
  noResources,
  type Resources,
  withDevices,
} from '../../records/job/resources.ts'
import { type Availability, counterMaxAt } from '../state/availability.ts'

export interface Claimed {
  /** The free room that is kept for slots whose victims are stopping (contention/claims.ts). */
  readonly claimed?: () => Resources
}

export class OwnAvailability {
  readonly #claimed: Claimed['claimed']
  readonly #member: MemberId
  readonly #config: Config
  #used: Resources = noResources
  #last: Availability | undefined

  constructor(member: MemberId, { claimed, config }: Claimed & { readonly config: Config }) {
    this.#config = config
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

  /** `time` is the cluster's. If it was corrected by much, the counter goes back with it. */
  entry(capacity: Resources, admitted: Resources, time: Millis): Availability {
    const committed = this.withClaims(admitted)
    const counterMax = counterMaxAt(time, this.#config.maxClockDriftMs)
    const last = (this.#last?.counter ?? 0) > counterMax ? undefined : this.#last
    const used = this.#used
    if (
      last !== undefined &&
      isSame(last.capacity, capacity) &&
      isSame(last.committed, committed) &&
      isSame(last.used, used)
    )
      return last
    const counter = Math.max(time * stampsPerMs, (last?.counter ?? -1) + 1)
    // Older agents would drop a message with devices in it. Stewards learn of those from the allocations' records.
    const told = withDevices(committed, undefined)
    this.#last = { member: this.#member, counter, capacity, committed: told, used }
    return this.#last
  }
}

function isSame(a: Resources, b: Resources): boolean {
  return a === b || dimensions.every((name) => a[name] === b[name])
}
