/**
 * The deaths that a quiet member has heard of and not applied to its core yet. In a cluster of thousands a death
 * concerns some dozens of members: the neighbours of the dead one, and those that look after what it ran. All others
 * only have to know of it. Such a member writes the death into its row, which is one cache line instead of a hundred.
 * It applies the death before its next full step, or when somebody asks it. Which members a death concerns is worked
 * out once for all that know the same (shared-deaths.ts).
 *
 * Invariant: a death that is applied later has no effect except the notification that was given at once.
 */

import type { MemberId, Millis } from '../base/id.ts'
import { invariant } from '../base/invariant.ts'
import { isRejection } from '../broadcaster.ts'
import type { EffectSink } from '../contract/effect.ts'
import type { Broadcast } from '../contract/message.ts'
import { isBelievable, type MemberUpdate } from '../membership/member.ts'
import { shareOf } from '../membership/member-table.ts'
import type { Parts } from '../parts.ts'
import type { QuietRow } from './quiet-row.ts'
import { deathIn, type SharedDeath, type SharedDeaths } from './shared-deaths.ts'

export class PostponedDeaths {
  readonly #parts: Parts
  readonly #shared: SharedDeaths | undefined
  readonly #row: QuietRow
  /** Members with a link to this one that are no neighbours of it; `busy` while it waits for an answer. */
  #linked: readonly MemberId[] | 'busy' = 'busy'

  /** Without `shared` no death is postponed. */
  constructor(self: MemberId, parts: Parts, row: QuietRow, shared: SharedDeaths | undefined) {
    this.#parts = parts
    this.#shared = shared
    this.#row = row
    this.#shared?.reset(this.#row.row, self)
  }

  get isEmpty(): boolean {
    return this.#shared === undefined || !this.#shared.hasPostponed(this.#row.row)
  }

  /** Tells the full core of all postponed deaths. */
  apply(): void {
    const deaths = this.#shared?.takePostponed(this.#row.row) ?? []
    const { membership, memberJournal, replica, placement } = this.#parts

    for (const { update, at } of deaths) membership.applyUpdates([update], at, noEffects)
    membership.census.takeChanges()
    memberJournal.noteAll(deaths)
    replica.antiEntropy.onMembersChanged(deaths.map(({ update }) => update.member))
    placement.steward.noteUnrelatedDeaths(deaths)
  }

  /** The full core has made a step, and the row takes over. */
  onQuiet(): void {
    if (this.#shared === undefined) return
    this.#linked = this.#findLinked()
    const isFree = this.#linked !== 'busy' && this.#linked.length === 0
    this.#shared.setFree(this.#row.row, isFree)
  }

  /** Postpones the death that the broadcast tells. Returns false if the full core has to take the broadcast. */
  postpone(broadcast: Broadcast, now: Millis, sink: EffectSink): boolean {
    const shared = this.#shared
    if (shared === undefined || now >= this.#row.deadline) return false
    const update = deathIn(broadcast)
    if (this.#linked === 'busy' || update === undefined) return false
    const { row } = this.#row
    let death = shared.find(row, broadcast)
    if (death === undefined) {
      death = this.#examine(broadcast, update, shared)
      shared.add(row, broadcast, death)
    }
    if (death === null || death.concerned.has(row)) return false
    if (this.#linked.includes(death.update.member)) return false
    shared.postpone(row, death, now)
    sink.push({ type: 'notify', notification: death.notification })
    return true
  }

  #findLinked(): readonly MemberId[] | 'busy' {
    const { membership, placement, shards } = this.#parts
    // Members with the same root have different sharded records.
    if (shards.exchange?.isEmpty === false) return 'busy'
    const { links, around } = membership.parts
    // Any death may make this member the steward of a rebalance.
    const isIdle = placement.steward.isIdle && !placement.inventory.rebalance.isActive
    return isIdle ? links.beyond(around.neighbours()) : 'busy'
  }

  /** Works out what the death changes for all members that know the same. Null if nobody can postpone it. */
  #examine(broadcast: Broadcast, update: MemberUpdate, shared: SharedDeaths): SharedDeath | null {
    const { author } = broadcast
    const gone = shared.postponed(this.#row.row).map((each) => each.update.member)
    const { broadcaster, membership, placement } = this.#parts
    if (gone.includes(update.member) || !this.#isUsual(update, gone.length)) return null
    if (isRejection(broadcaster.open(broadcast))) return null
    const near = membership.parts.around.near(update.member, gone)
    const others = placement.concernedBy(update.member, gone)
    const concerned = [author, update.member, ...near, ...others].flatMap(
      (each) => shared.rowOf(each) ?? [],
    )
    return this.#describe(update, gone.length, new Set(concerned))
  }

  /** True if the member was alive, and the cluster is so large that one member less changes nothing for the others. */
  #isUsual({ member, incarnation }: MemberUpdate, gone: number): boolean {
    const { census, around } = this.#parts.membership.parts
    const held = census.get(member)
    if (held?.state !== 'alive' || incarnation < held.incarnation) return false
    return isBelievable(incarnation, held.incarnation) && around.isAlikeAfter(gone)
  }

  #describe(update: MemberUpdate, gone: number, concerned: ReadonlySet<number>): SharedDeath {
    const { census } = this.#parts.membership
    const { member } = update
    return {
      update,
      concerned,
      share: shareOf(member, census.get(member)!.incarnation),
      present: census.presentCount - gone - 1,
      notification: { type: 'member-changed', update, previous: 'alive' },
    }
  }
}

/** Checks the invariant above. */
const noEffects: EffectSink = {
  push(effect) {
    invariant(false, `a postponed death had an effect, ${effect.type}`)
  },
}
