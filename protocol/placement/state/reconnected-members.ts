/**
 * Members that were gone and are back. The records of their allocations were written before they went, so they may be
 * wrong. A machine that was switched off has lost its tasks, and says so only when its agent has looked. Until then,
 * nobody who has taken over a slot gives it back. A member whose tasks did go on writes their records again if somebody
 * has taken over. After a partition, both sides do that.
 */

import { type MemberId, type Millis, millisOf, type Stamp } from '../../base/id.ts'
import { isPresent, type MemberState } from '../../base/member-state.ts'
import { SparseMap, SparseSet } from '../../base/sparse.ts'
import { kinds } from '../../records/kinds.ts'
import type { PlacementContext } from './context.ts'
import { entriesFor } from './list-entry.ts'
import type { Placed } from './placed.ts'

/** After this time the old record is believed. An engine may come up this much later than its machine. */
const believedAfterMs = 30_000
/** The first records of a member that returns may be stamped a little before others notice its return. */
const marginMs = 1000
const recheckMs = 5000

export class ReconnectedMembers {
  readonly #context: Pick<PlacementContext, 'self' | 'toNow' | 'read' | 'stamp'>
  readonly #gone = new SparseSet<MemberId>()
  readonly #returnedAt = new SparseMap<MemberId, Millis>()
  /** Members whose allocations were known before they were, and when they appeared. Null until then. */
  readonly #metAt = new SparseMap<MemberId, Millis | null>()
  #startedAt: Millis = Number.NEGATIVE_INFINITY

  constructor(context: Pick<PlacementContext, 'self' | 'toNow' | 'read' | 'stamp'>) {
    this.#context = context
  }

  /** This agent has started from its journal. `absent` are the nodes that were gone when it last ran. */
  start(absent: readonly MemberId[], now: Millis): void {
    this.#startedAt = now
    for (const member of absent) this.#gone.add(member)
  }

  /**
   * Returns until when no other instance may stop for this one. Its record is from before this agent's start or
   * its first contact with that node, so the node may have failed unnoticed. Or it is sharded, and a newer
   * version has not arrived.
   */
  unconfirmedUntil(placed: Placed, now: Millis): Millis | undefined {
    if (this.#isOlderThanListed(placed)) return now + recheckMs
    const { member, stamp } = placed
    const since = this.#metAt.get(member) ?? this.#startedAt
    const until = since + believedAfterMs
    if (now >= until || member === this.#context.self) return undefined
    return this.#context.toNow(millisOf(stamp)) < since ? until : undefined
  }

  #isOlderThanListed(placed: Placed): boolean {
    if (!placed.isSharded) return false
    const list = kinds.kept.read(this.#context.read(kinds.kept.key(placed.member))?.body ?? null)
    return list !== undefined && entriesFor(placed, list).some(({ stamp }) => stamp > placed.stamp)
  }

  /** An allocation of a member that this one has never seen has arrived. */
  noteStranger(member: MemberId): void {
    this.#metAt.set(member, null)
  }

  note(member: MemberId, state: MemberState | undefined, now: Millis): void {
    if (isPresent(state)) {
      if (this.#metAt.get(member) === null) this.#metAt.set(member, now)
      if (this.#gone.delete(member)) this.#returnedAt.set(member, now)
      return
    }
    this.#returnedAt.delete(member)
    this.#metAt.delete(member)
    this.#gone.add(member)
  }

  hasJustReturned(member: MemberId, now: Millis): boolean {
    const returnedAt = this.#returnedAt.get(member)
    return returnedAt !== undefined && now < returnedAt + believedAfterMs
  }

  /** Returns until when the record of the allocation may be wrong, or undefined if it can be believed. */
  doubtedUntil({ member, stamp }: Placed, now: Millis): Millis | undefined {
    const returnedAt = this.#returnedAt.get(member)
    if (returnedAt === undefined) return undefined
    const until = returnedAt + believedAfterMs
    if (now >= until) this.#returnedAt.delete(member)
    const isOlder = this.#context.toNow(millisOf(stamp)) < returnedAt - marginMs
    return now < until && isOlder ? until : undefined
  }

  /**
   * Whether the rival's host may doubt our record with this stamp, and would believe a new one. Two members can notice
   * each other seconds apart. Each writes its record again then, so a much newer rival shows that ours came too early.
   */
  mayBeDoubtedBy(rival: Placed, stamp: Stamp, now: Millis): boolean {
    const returnedAt = this.#returnedAt.get(rival.member)
    if (returnedAt === undefined || !this.hasJustReturned(rival.member, now)) return false
    const isTooEarly = (own: Stamp): boolean =>
      this.#context.toNow(millisOf(own)) < returnedAt ||
      millisOf(own) < millisOf(rival.stamp) - marginMs
    return isTooEarly(stamp) && !isTooEarly(this.#context.stamp(now))
  }
}
