/** Decides when the cordon of a pool ends that no removal by this agent needs. */
import type { MemberId, Millis } from '../../base/id.ts'
import type { PoolCordon } from './cordon.ts'

/** A hook begins within this time after its cordon or not at all, so that other agents know when it is over. */
export const beginHookWithinMs = 300_000
export const hookMs = 120_000

export class UnusedCordons {
  readonly #self: MemberId
  readonly #bootMs: Millis
  /** By the id of the cordon. */
  #seenAt = new Map<string, Millis>()
  /** The nodes whose removal this agent has given up. */
  #released = new Set<MemberId>()

  constructor(self: MemberId, bootMs: Millis) {
    this.#self = self
    this.#bootMs = bootMs
  }

  release(node: MemberId): void {
    this.#released.add(node)
  }

  /** Returns those that are to end, at each look until they are gone. */
  due(unused: readonly PoolCordon[], now: Millis): PoolCordon[] {
    this.#seenAt = new Map(unused.map(({ id }) => [id, this.#seenAt.get(id) ?? now]))
    const own = unused.filter(({ owner }) => owner === this.#self).map(({ node }) => node.id)
    this.#released = new Set(own.filter((node) => this.#released.has(node)))
    return unused.filter((cordon) => now >= this.#seenAt.get(cordon.id)! + this.#waitMs(cordon))
  }

  /** A machine that this agent may have removed gets the boot time to shut down. */
  #waitMs({ node, owner, removalMs }: PoolCordon): Millis {
    if (this.#released.has(node.id)) return 0
    return owner === this.#self ? this.#bootMs : removalMs
  }
}
