/**
 * Decides when a plan for pools has held for long enough to act on it. Each step says what is to be true, such as that
 * a pool has at least five machines. So it does no harm if several agents take it, or both sides of a partition.
 */
import type { JobId, MemberId, Millis } from '../../base/id.ts'
import type { NodeView } from '../../contract/view.ts'
import { RecentCounts } from '../autoscale/recent.ts'
import type { PoolCordon } from './cordon.ts'
import type { PoolPlan, PoolsPlan } from './plan.ts'
import { type Pools, timeOf } from './pool.ts'
import { beginHookWithinMs, hookMs, UnusedCordons } from './unused-cordons.ts'

export type PoolStep =
  | {
      readonly type: 'grow'
      readonly pool: string
      readonly size: number
      readonly jobs: readonly JobId[]
    }
  /** A node is cordoned one look before it is removed, so that no slot comes to it meanwhile. */
  | {
      readonly type: 'cordon' | 'uncordon'
      readonly node: NodeView
      readonly cordon: Pick<PoolCordon, 'owner' | 'removalMs'>
    }
  | {
      readonly type: 'remove'
      readonly pool: string
      readonly node: NodeView
      /** The hook must not begin later. */
      readonly beginBy: Millis
    }

export class PoolKeeper {
  readonly #unused: UnusedCordons
  readonly #self: MemberId
  readonly #pools: ReadonlyMap<string, KeptPool>

  constructor(config: Pools, self: MemberId) {
    this.#self = self
    this.#unused = new UnusedCordons(self, timeOf(config, 'bootTime'))
    this.#pools = new Map(
      config.pools.map(({ name }) => [name, new KeptPool(config, self, this.#unused)]),
    )
  }

  /** It has to be called every few seconds. */
  look({ pools, cordons }: PoolsPlan, now: Millis): PoolStep[] {
    const steps = pools.flatMap((plan) => {
      const kept = this.#pools.get(plan.pool.name)!
      return [...kept.grow(plan, now), ...kept.shrink(plan, now)]
    })
    const going = [...this.#pools.values()].map((kept) => kept.going)
    const unused = cordons.filter(
      ({ node, owner }) => owner !== this.#self || !going.includes(node.id),
    )
    // These come first, because a cordon may be replaced while a slow hook runs.
    return [...this.#unused.due(unused, now).map(endOf), ...steps]
  }

  /** The step is tried again once its reason has held for as long again. The next look uncordons its node. */
  onFailed(step: PoolStep, now: Millis): void {
    if (step.type === 'grow') this.#pools.get(step.pool)!.onGrowFailed(now)
    else for (const kept of this.#pools.values()) kept.onRemovalFailed(step.node.id, now)
  }
}

function endOf({ node, owner, removalMs }: PoolCordon): PoolStep {
  return { type: 'uncordon', node, cordon: { owner, removalMs } }
}

const gapMs = 15_000

class KeptPool {
  readonly #config: Pools
  readonly #self: MemberId
  readonly #unused: UnusedCordons
  readonly #sizes = new RecentCounts()
  #lookedAt = Number.NEGATIVE_INFINITY
  #asked: { readonly size: number; readonly at: Millis } | undefined
  #emptySince = new Map<MemberId, Millis>()
  /** Nodes go one at a time, so the files that they keep for others are copied again in between. */
  #going: { readonly node: NodeView; readonly since: Millis; removedAt?: Millis } | undefined
  /** After a failure this agent removes no machine for a while, so an agent with a working hook gets its turn. */
  #failedAt = Number.NEGATIVE_INFINITY

  constructor(config: Pools, self: MemberId, unused: UnusedCordons) {
    this.#config = config
    this.#self = self
    this.#unused = unused
  }

  get going(): MemberId | undefined {
    return this.#going?.node.id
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

  shrink(plan: PoolPlan, now: Millis): PoolStep[] {
    const { pool, empty, cordons } = plan
    this.#emptySince = new Map(empty.map(({ id }) => [id, this.#emptySince.get(id) ?? now]))
    const owners = cordons.map(({ owner }) => owner)
    if (owners.some((owner) => owner !== this.#self) && this.#going?.removedAt === undefined) {
      this.#giveWay(owners, now)
      return []
    }
    const spare = spareIn(plan).filter(({ id }) => id !== this.#self)
    if (this.#going !== undefined) return this.#goOn(pool.name, spare, now)
    // A machine that this agent removed before a restart may still be shutting down.
    if (cordons.length > 0) return []
    const since = ({ id }: NodeView): Millis => this.#emptySince.get(id)!
    const [node] = spare.toSorted((a, b) => since(a) - since(b))
    const dueSince = now - timeOf(this.#config, 'removeAfter')
    if (node === undefined || Math.max(since(node), this.#failedAt) > dueSince) return []
    this.#going = { node, since: now }
    if (node.cordoned || node.draining) return []
    const removalMs = beginHookWithinMs + hookMs + timeOf(this.#config, 'bootTime')
    return [{ type: 'cordon', node, cordon: { owner: this.#self, removalMs } }]
  }

  /**
   * If agents have cordoned at the same time, the one with the lowest id waits briefly for the others to give way.
   * They keep their times, so they are next if its hook fails.
   */
  #giveWay(owners: readonly MemberId[], now: Millis): void {
    if (this.#going === undefined) return
    const isFirst = owners.toSorted()[0] === this.#self
    if (isFirst && now < this.#going.since + gapMs) return
    this.#unused.release(this.#going.node.id)
    this.#going = undefined
  }

  #goOn(pool: string, spare: readonly NodeView[], now: Millis): PoolStep[] {
    const { node, since, removedAt } = this.#going!
    if (removedAt === undefined && spare.some(({ id }) => id === node.id)) {
      this.#going = { node, since, removedAt: now }
      return [{ type: 'remove', pool, node, beginBy: since + beginHookWithinMs }]
    }
    if (removedAt === undefined) this.#keep(node.id)
    else if (!this.#emptySince.has(node.id)) this.#going = undefined
    else if (now >= removedAt + timeOf(this.#config, 'bootTime')) this.onRemovalFailed(node.id, now)
    return []
  }

  #keep(node: MemberId): void {
    this.#going = undefined
    this.#emptySince.delete(node)
    this.#unused.release(node)
  }

  onGrowFailed(now: Millis): void {
    this.#asked = undefined
    this.#sizes.note(0, now, timeOf(this.#config, 'addAfter'))
  }

  onRemovalFailed(node: MemberId, now: Millis): void {
    if (node !== this.going) return
    this.#failedAt = now
    this.#keep(node)
  }
}

/**
 * Returns the nodes of which one may be removed. Nothing shows whether another agent is removing a node that a person
 * has cordoned or drained. So such nodes count as removed, in the same order at all agents.
 */
function spareIn({ pool, nodes, size, empty, setAside }: PoolPlan): readonly NodeView[] {
  const surplus = size === nodes ? Math.max(0, nodes - pool.min) : 0
  return setAside.length < surplus ? empty : setAside.slice(0, surplus)
}
