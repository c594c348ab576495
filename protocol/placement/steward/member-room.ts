/**
 * How much room the members have, as far as this steward knows: what they report, less what this steward has just asked
 * of them.
 */
import type { MemberId } from '../../base/id.ts'
import { greatest, noResources, type Resources, subtract } from '../../records/job/resources.ts'
import type { Candidate } from '../fit/feasibility.ts'
import type { PendingPlacements } from './pending-placements.ts'
import type { StewardInit } from './steward-init.ts'

export class MemberRoom {
  readonly #init: StewardInit
  readonly #pending: PendingPlacements

  constructor(init: StewardInit, pending: PendingPlacements) {
    this.#init = init
    this.#pending = pending
  }

  /** What is known of a member, without this steward's pending requests. */
  known(member: MemberId): Candidate {
    const { context, inventory, hooks } = this.#init
    const node = inventory.node(member)
    const known = hooks.availability(member)
    const capacity = known?.capacity ?? node?.capacity ?? noResources
    const committed = greatest(inventory.committed(member), known?.committed ?? noResources)
    return {
      member,
      state: context.stateOf(member),
      node,
      draining: inventory.isDraining(member),
      cordoned: inventory.isCordoned(member),
      free: subtract(capacity, committed),
    }
  }

  /** What a member reports as committed, beyond its records and what it has accepted from this steward. */
  unexplained(member: MemberId): Resources {
    const { inventory, hooks } = this.#init
    const recorded = inventory.committed(member)
    const reported = greatest(recorded, hooks.availability(member)?.committed ?? noResources)
    return subtract(subtract(reported, recorded), this.#pending.unrecorded(member))
  }

  candidate(member: MemberId): Candidate {
    const known = this.known(member)
    return { ...known, free: subtract(known.free, this.#pending.reserved(member)) }
  }
}
