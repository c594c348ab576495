/**
 * Decides when a plan for pools has held for long enough to act on it. Each step says what is to be true, such as that
 * a pool has at least five machines. So it does no harm if several agents take it, or both sides of a partition.
 */
import type { JobId, MemberId, Millis } from '../../base/id.ts'
import type { NodeView } from '../../contract/view.ts'
import { RecentCounts } from '../autoscale/recent.ts'
import type { PoolPlan, PoolsPlan } from './plan.ts'
import { type Pools, timeOf } from './pool.ts'

export type PoolStep =
  | {
      readonly type: 'grow'
      readonly pool: string
      readonly size: number
      readonly jobs: readonly JobId[]
    }
  /** A node is cordoned one look before it is removed, so that no slot comes to it meanwhile. */
  | {
      readonly type: 'cordon' | 'uncordon' | 'remove'
      readonly pool: string
      readonly node: NodeView
      /** The agent whose cordon it is. */
      readonly owner: MemberId
    }

export class PoolKeeper {
  readonly #config: Pools
  readonly #self: MemberId
  readonly #pools = new Map<string, KeptPool>()

  constructor(config: Pools, self: MemberId) {
    this.#config = config
    this.#self = self
  }

  /** It has to be called every few seconds. */
  look({ pools }: PoolsPlan, now: Millis): PoolStep[] {
    return pools.flatMap((plan) => {
      const kept = this.#pools.get(plan.pool.name) ?? new KeptPool(this.#config, this.#self)
      this.#pools.set(plan.pool.name, kept)
      const others = { ...plan, empty: plan.empty.filter(({ id }) => id !== this.#self) }
      return [...kept.grow(plan, now), ...kept.shrink(others, now), ...kept.uncordon(plan, now)]
    })
  }

  /** The step is tried again once its reason has held for as long again. The next look uncordons its node. */
  onFailed(step: PoolStep, now: Millis): void {
    this.#pools.get(step.pool)!.onFailed(step, now)
  }
}

const gapMs = 15_000

class KeptPool {
  readonly #config: Pools
  readonly #self: MemberId
  readonly #sizes = new RecentCounts()
  #lookedAt = Number.NEGATIVE_INFINITY
  #asked: { readonly size: number; readonly at: Millis } | undefined
  #emptySince = new Map<MemberId, Millis>()
  /** Nodes go one at a time, so the files that they keep for others are copied again in between. */
  #going: { readonly node: NodeView; readonly since: Millis; removedAt?: Millis } | undefined
  #uncordonAt = new Map<MemberId, Millis>()

  constructor(config: Pools, self: MemberId) {
    this.#config = config
    this.#self = self
  }

  /** A machine that has just come has no slots yet, so for a moment the plan asks for one too many. */
  grow({ pool, nodes, down, size: wanted, jobs }: PoolPlan, now: Millis): PoolStep[] {
    // Nothing is known of the time before the first look, or of that in which a slow hook ran.
    if (now - this.#lookedAt > gapMs) this.#sizes.note(nodes, now, 0)
    this.#lookedAt = now
    const size = Math.min(...this.#sizes.note(wanted, now, timeOf(this.#config, 'addAfter')))
    const asked = this.#asked
    if (asked && (nodes >= asked.size || now >= asked.at + timeOf(this.#config, 'bootTime')))
      this.#asked = undefined
    if (size <= Math.max(nodes, this.#asked?.size ?? 0)) return []
    this.#asked = { size, at: now }
    // Nothing has come in time, so the hook may count the machines whose agents have died.
    const dead = asked !== undefined && nodes < asked.size && size <= asked.size ? down : 0
    return [{ type: 'grow', pool: pool.name, size: Math.min(pool.max, size + dead), jobs }]
  }

  shrink({ pool, nodes, size, empty, cordons }: PoolPlan, now: Millis): PoolStep[] {
    this.#emptySince = new Map(empty.map(({ id }) => [id, this.#emptySince.get(id) ?? now]))
    const owners = cordons.map(({ owner }) => owner)
    if (owners.some((owner) => owner !== this.#self) && this.#going?.removedAt === undefined) {
      this.#giveWay(owners, now)
      return []
    }
    const isSpare = size === nodes && nodes > pool.min
    if (this.#going !== undefined) return this.#goOn(pool.name, isSpare, now)
    const dueSince = now - timeOf(this.#config, 'removeAfter')
    const node = empty.find(({ id }) => this.#emptySince.get(id)! <= dueSince)
    if (node === undefined || !isSpare) return []
    this.#going = { node, since: now }
    if (node.cordoned || node.draining) return []
    return [{ type: 'cordon', pool: pool.name, node, owner: this.#self }]
  }

  /**
   * If agents have cordoned at the same time, the one with the lowest id waits briefly for the others to give way.
   * They keep their times, so they are next if its hook fails.
   */
  #giveWay(owners: readonly MemberId[], now: Millis): void {
    if (this.#going === undefined) return
    const isFirst = owners.toSorted()[0] === this.#self
    if (isFirst && now < this.#going.since + gapMs) return
    this.#uncordonAt.set(this.#going.node.id, now)
    this.#going = undefined
  }

  #goOn(pool: string, isSpare: boolean, now: Millis): PoolStep[] {
    const { node, since, removedAt } = this.#going!
    const isEmpty = this.#emptySince.has(node.id)
    if (removedAt === undefined && isEmpty && isSpare) {
      this.#going = { node, since, removedAt: now }
      return [{ type: 'remove', pool, node, owner: this.#self }]
    }
    if (removedAt === undefined) this.#keep(now)
    else if (!isEmpty) this.#going = undefined
    else if (now >= removedAt + timeOf(this.#config, 'bootTime')) this.#keep(now)
    return []
  }

  #keep(now: Millis): void {
    if (this.#going === undefined) return
    const { node } = this.#going
    this.#going = undefined
    this.#emptySince.delete(node.id)
    this.#uncordonAt.set(node.id, now)
  }

  /**
   * Ends the cordons that no removal needs any more, and repeats that until they are gone. The hook of an earlier life,
   * or of a forgotten agent, may still be removing its machine. So such a cordon first gets the boot time.
   */
  uncordon({ pool, cordons }: PoolPlan, now: Millis): PoolStep[] {
    const unused = cordons.filter(
      ({ node, owner, isOrphaned }) =>
        isOrphaned || (owner === this.#self && node.id !== this.#going?.node.id),
    )
    const later = now + timeOf(this.#config, 'bootTime')
    this.#uncordonAt = new Map(
      unused.map(({ node }) => [node.id, this.#uncordonAt.get(node.id) ?? later]),
    )
    return unused
      .filter(({ node }) => now >= this.#uncordonAt.get(node.id)!)
      .map(({ node, owner }) => ({ type: 'uncordon', pool: pool.name, node, owner }))
  }

  onFailed(step: PoolStep, now: Millis): void {
    if (step.type === 'grow') {
      this.#asked = undefined
      this.#sizes.note(0, now, timeOf(this.#config, 'addAfter'))
    } else if (step.node.id === this.#going?.node.id) this.#keep(now)
  }
}
