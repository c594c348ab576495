/**
 * Makes the choice of new members after a death repeatable. When a member dies, the stewards of all its slots decide
 * within the same few milliseconds, and each sees more or less of what the others have just placed. That would decide
 * wherever two members are about as good. The same death would move the same slots to other nodes each time, and nobody
 * could foretell where.
 *
 * So for a moment, what others have placed since then does not count in a member's score. Whether a member has room is
 * still decided by the latest figures, and the member itself has the last word.
 *
 * The rejected alternative is to let the stewards decide one after the other, which takes longer the more there is to
 * do.
 */

import type { Config } from '../../base/config.ts'
import {
  type AllocationId,
  type MemberId,
  type Millis,
  type Stamp,
  stampsPerMs,
} from '../../base/id.ts'
import { SparseMap } from '../../base/sparse.ts'
import { isEnded } from '../../records/allocation.ts'
import { add, isNothing, noResources, type Resources } from '../../records/job/resources.ts'
import type { Inventory } from '../state/inventory.ts'
import type { MemberRoom } from './member-room.ts'

type Knobs = Pick<Config, 'placementSettleMs' | 'placementFormingMs'>

export class FailureBaseline {
  readonly #config: Knobs
  readonly #inventory: Pick<Inventory, 'allocationsOn'>
  readonly #room: MemberRoom
  /** What this steward has asked for lately. That always counts. */
  readonly #asked = new SparseMap<AllocationId, Millis>()
  #since: Stamp = 0
  #until: Millis = 0

  constructor(config: Knobs, inventory: Pick<Inventory, 'allocationsOn'>, room: MemberRoom) {
    this.#config = config
    this.#inventory = inventory
    this.#room = room
  }

  /** A member is gone, or is being drained. Others may have heard of it up to `placementFormingMs` earlier. */
  note(now: Millis): void {
    const { placementSettleMs, placementFormingMs } = this.#config
    if (now >= this.#until) this.#since = (now - placementFormingMs) * stampsPerMs
    this.#until = now + placementSettleMs
  }

  asked(id: AllocationId, now: Millis): void {
    const { placementSettleMs, placementFormingMs } = this.#config
    for (const [old, at] of this.#asked) {
      if (now - at <= placementSettleMs + placementFormingMs) break
      this.#asked.delete(old)
    }
    this.#asked.set(id, now)
  }

  /** Returns how much others have placed on each member since the last departure. Undefined when that was long ago. */
  placedByOthers(now: Millis): ((member: MemberId) => Resources) | undefined {
    if (now >= this.#until) return undefined
    const found = new Map<MemberId, Resources>()
    return (member) => {
      const known = found.get(member) ?? this.#sumOn(member)
      found.set(member, known)
      return known
    }
  }

  #sumOn(member: MemberId): Resources {
    // A member's report of its capacity can arrive before the records of its new allocations.
    let sum = this.#room.unexplained(member)
    for (const { body } of this.#inventory.allocationsOn(member))
      if (body.createdStamp > this.#since && !isEnded(body.state) && !this.#asked.has(body.id))
        sum = add(sum, body.resources)
    return isNothing(sum) ? noResources : sum
  }
}
