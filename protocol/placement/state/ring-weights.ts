/**
 * How many points a member gets on the placement ring, as its node record says. A member whose machine has a wrong
 * clock runs what it is given, but is no steward. The same holds for one that does not get the records of others. A
 * member without a record cannot tell others anything, so it would be a useless steward. After a moment it gets no
 * points, and nobody waits for it.
 */

import type { Config } from '../../base/config.ts'
import type { MemberId, Millis } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { Resources } from '../../records/job/resources.ts'
import type { Inventory } from './inventory.ts'

/** `unknown`: the member has only just come. Undefined: it gets no points. */
export type RingWeight = Resources | WorkerOnly | 'unknown' | undefined

/** The member runs allocations, but is a steward only if there is no other. */
export interface WorkerOnly {
  readonly workerOnly: Resources
}

export function isWorkerOnly(weight: RingWeight): weight is WorkerOnly {
  return typeof weight === 'object' && 'workerOnly' in weight
}

export class RingWeights {
  readonly #patienceMs: Millis
  readonly #inventory: Pick<Inventory, 'node' | 'nodeCount'>
  /** Until when a record is waited for, in this order. If too many are missing, this member itself is catching up. */
  readonly #awaited = new SparseMap<MemberId, Millis>()

  constructor({
    config,
    inventory,
  }: {
    config: Pick<Config, 'unknownMemberMs'>
    inventory: Pick<Inventory, 'node' | 'nodeCount'>
  }) {
    this.#patienceMs = config.unknownMemberMs
    this.#inventory = inventory
  }

  of(member: MemberId, now: Millis): RingWeight {
    const node = this.#inventory.node(member)
    if (node !== undefined) {
      this.#awaited.delete(member)
      const isFit = node.clockAheadMs === undefined && node.isBehind !== true
      return isFit ? node.capacity : { workerOnly: node.capacity }
    }
    // Membership takes so many on hearsay. One that is not awaited would stay a steward until it is declared down.
    const awaitedMax = limits.hearsayMembers.usual + this.#inventory.nodeCount
    if (this.#awaited.size < awaitedMax && !this.#awaited.has(member))
      this.#awaited.set(member, now + this.#patienceMs)
    return 'unknown'
  }

  deadline(): Millis | undefined {
    return this.#awaited.values().next().value
  }

  /** Returns the members whose records have not come in time. */
  takeSilent(now: Millis): ReadonlyMap<MemberId, undefined> {
    const silent = new Map<MemberId, undefined>()
    for (const [member, until] of this.#awaited) {
      if (until > now) break
      this.#awaited.delete(member)
      silent.set(member, undefined)
    }
    return silent
  }
}
