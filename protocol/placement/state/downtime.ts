/**
 * Tells whether this member knows what happened while it was off. Nodes that were off together do not, even if they are
 * a majority: a node that is absent now may have run batches alone meanwhile. They know once all nodes are back, or one
 * of them has stayed up. All times here are steady times.
 */
import type { Config } from '../../base/config.ts'
import type { MemberId, Millis, Stamp } from '../../base/id.ts'
import type { PlacementContext } from './context.ts'
import type { Inventory } from './inventory.ts'

export interface DowntimeInit {
  readonly config: Pick<Config, 'isolatedWaitMs' | 'placementSettleMs' | 'unknownMemberMs'>
  readonly context: PlacementContext
  readonly inventory: Inventory
}

export class Downtime {
  /** From then on the member acts on what it knows. */
  readonly waitsUntil: Millis
  /** Jobs that were changed after this stamp were changed since the start. */
  readonly knownUpTo: Stamp
  readonly #init: DowntimeInit
  readonly #startedAt: Millis
  /** As they were on the disk. Each start raises a member's incarnation. */
  readonly #incarnations: ReadonlyMap<MemberId, number | undefined>
  #witness: { readonly member: MemberId; readonly since: Millis } | undefined

  constructor(init: DowntimeInit, knownUpTo: Stamp, now: Millis) {
    const { config, context, inventory } = init
    this.#init = init
    this.knownUpTo = knownUpTo
    this.#startedAt = now
    this.waitsUntil = now + config.isolatedWaitMs
    this.#incarnations = new Map(inventory.nodeIds().map((id) => [id, context.incarnationOf(id)]))
  }

  /** To be called regularly with the members that this one reaches. Returns true once the wait is over. */
  review(reached: readonly MemberId[], areAllBack: boolean, now: Millis): boolean {
    const { config, context } = this.#init
    if (now >= this.waitsUntil) return true
    if (areAllBack && now <= this.#startedAt + config.unknownMemberMs) return true
    const hasStayedUp = (id: MemberId) => context.incarnationOf(id) === this.#incarnations.get(id)
    const witnesses = areAllBack ? [context.self] : reached.filter(hasStayedUp)
    const [first] = witnesses
    if (this.#witness === undefined || !witnesses.includes(this.#witness.member))
      this.#witness = first === undefined ? undefined : { member: first, since: now }
    // By then the new incarnation and the records of a node that has just started have arrived.
    return now >= (this.#witness?.since ?? now) + 2 * config.placementSettleMs
  }
}
