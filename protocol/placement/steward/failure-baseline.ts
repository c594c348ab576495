/**
 * Makes the choice of new members after a death repeatable. When a member dies, the stewards of all its slots decide
 * within the same few milliseconds, and each sees more or less of what the others have just placed. That would decide
 * wherever two members are about as good. The same death would move the same slots to other nodes each time, and nobody
 * could foretell where.
 *
 * So for a moment, what others have placed since then does not count in a member's score. Whether a member has room is
 * still decided by the latest figures, and the member itself has the last word. A steward that hears of
 * the death late recognises the earlier replacements by their slots, which are still in the departed member's
 * records.
 *
 * The rejected alternative is to let the stewards decide one after the other, which takes longer the more there is to
 * do.
 */

import type { Config } from '../../base/config.ts'
import {
  type AllocationId,
  type JobId,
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
/** When the allocation of each slot was created, by job. */
type SlotStamps = ReadonlyMap<JobId, ReadonlyMap<number, Stamp>>

/** The slots of this many members are recognised. After a larger failure, only the time tells what is a replacement. */
const departedMax = 8
const noMembers: readonly MemberId[] = []

export class FailureBaseline {
  readonly #config: Knobs
  readonly #inventory: Pick<Inventory, 'allocationsOn' | 'job'>
  readonly #room: MemberRoom
  /** What this steward has asked for lately. That always counts. */
  readonly #asked = new SparseMap<AllocationId, Millis>()
  #departed: readonly MemberId[] = noMembers
  #since: Stamp = 0
  #until: Millis = 0

  constructor(
    config: Knobs,
    inventory: Pick<Inventory, 'allocationsOn' | 'job'>,
    room: MemberRoom,
  ) {
    this.#config = config
    this.#inventory = inventory
    this.#room = room
  }

  /** A member is gone, or is being drained. Others may have heard of it up to `placementFormingMs` earlier. */
  note(member: MemberId, now: Millis): void {
    const { placementSettleMs, placementFormingMs } = this.#config
    if (now >= this.#until) {
      this.#since = (now - placementFormingMs) * stampsPerMs
      this.#departed = noMembers
    }
    if (this.#departed.length < departedMax && !this.#departed.includes(member))
      this.#departed = [...this.#departed, member]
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
    let slots: SlotStamps | undefined
    return (member) => {
      slots ??= this.#departedSlots()
      const known = found.get(member) ?? this.#sumOn(member, slots)
      found.set(member, known)
      return known
    }
  }

  #departedSlots(): SlotStamps {
    const slots = new Map<JobId, Map<number, Stamp>>()
    for (const member of this.#departed)
      for (const { body } of this.#inventory.allocationsOn(member)) {
        // A system job has the same slot on every node, and nobody replaces it.
        if (isEnded(body.state) || this.#inventory.job(body.job)?.spec.type === 'system') continue
        const ofJob = slots.get(body.job) ?? new Map<number, Stamp>()
        slots.set(body.job, ofJob.set(body.slot, body.createdStamp))
      }
    return slots
  }

  #sumOn(member: MemberId, departed: SlotStamps): Resources {
    // A member's report of its capacity can arrive before the records of its new allocations.
    let sum = this.#room.unexplained(member)
    for (const { body } of this.#inventory.allocationsOn(member)) {
      if (isEnded(body.state) || this.#asked.has(body.id)) continue
      const replaced = departed.get(body.job)?.get(body.slot) ?? this.#since
      if (body.createdStamp > Math.min(replaced, this.#since)) sum = add(sum, body.resources)
    }
    return isNothing(sum) ? noResources : sum
  }
}
