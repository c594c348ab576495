/**
 * Gives new allocations of this member their mesh addresses. Only this member uses its block, so it asks nobody. Other
 * nodes may still have connections and rules for an address that has just become free, so that is used last.
 */
import type { MemberId } from '../../base/id.ts'
import type { JobSpec } from '../../records/job/job.ts'
import { addressIn, instancePlaces, nodeAddressIn } from '../../records/mesh-range.ts'
import type { Reason } from '../../records/reasons.ts'
import type { Inventory } from '../state/inventory.ts'
import type { Roster } from './roster.ts'

const blockIsFull: Reason = {
  code: 'mesh-block-full',
  message: `mesh: all ${instancePlaces.count} addresses of the node are in use`,
}

export class OwnAddresses {
  readonly #self: MemberId
  readonly #inventory: Inventory
  readonly #roster: Roster
  /** The search goes round the block, and begins at this offset. */
  #next = 0

  constructor(self: MemberId, inventory: Inventory, roster: Roster) {
    this.#self = self
    this.#inventory = inventory
    this.#roster = roster
  }

  /** Returns why the network of this node cannot take an instance of the job now. */
  refusal(spec: JobSpec): Reason | undefined {
    const { networking } = this.#inventory
    const refusal = networking.needsOf(spec)?.refusalOf(this.#self)
    if (refusal !== undefined || !networking.givesAddress(spec, this.#self)) return refusal
    return this.#freeOffset(networking.openBlockOf(this.#self)!) === undefined
      ? blockIsFull
      : undefined
  }

  /** Returns the fields for a new allocation. The node must have no refusal for the job. */
  take(spec: JobSpec): { readonly host?: string; readonly address?: string } {
    const { networking } = this.#inventory
    const block = networking.openBlockOf(this.#self)
    if (block === undefined) return {}
    const host = nodeAddressIn(block)
    const offset = networking.givesAddress(spec, this.#self) ? this.#freeOffset(block) : undefined
    if (offset === undefined) return { host }
    this.#next = offset + 1
    return { host, address: addressIn(block, instancePlaces.first + offset) }
  }

  /** Prefers an address that no record has, and then the one that has been free for longest. */
  #freeOffset(block: string): number | undefined {
    const lastUsed = new Map<string | undefined, number>()
    for (const { body, stamp } of this.#inventory.allocationsOn(this.#self))
      lastUsed.set(body.address, Math.max(stamp, lastUsed.get(body.address) ?? 0))
    for (const { body } of this.#roster.runners())
      lastUsed.set(body.address, Number.POSITIVE_INFINITY)
    let best: number | undefined
    let bestUsedAt = Number.POSITIVE_INFINITY
    for (let i = 0; i < instancePlaces.count && bestUsedAt > 0; i++) {
      const offset = (this.#next + i) % instancePlaces.count
      const usedAt = lastUsed.get(addressIn(block, instancePlaces.first + offset)) ?? 0
      if (usedAt >= bestUsedAt) continue
      best = offset
      bestUsedAt = usedAt
    }
    return best
  }
}
