/**
 * Chooses the instance that gets a connection. The one with the fewest comes first. Among equals it is the one on this
 * node, and then one in the same zone. So what is near is preferred only as long as the others have as much to do. But
 * an instance in another site gets a connection only if none in this site answers. If instances have different
 * weights, only those count.
 */
import { hashText } from '../../../protocol/base/hash.ts'
import { remembered } from '../../../protocol/base/remembered.ts'
import type { Demand } from '../../tasks/services/resolver/resolution.ts'
import type { Metered } from '../autoscale/traffic/metered.ts'
import { demandIn, type LookUp } from './dns/demands.ts'
import type { Instance, InstancesByPort, NameTable } from './table.ts'

export type Protocol = 'tcp' | 'udp'
type BalancedTable = Pick<NameTable, 'self' | 'services' | 'nodes' | 'demands'>

interface Target {
  readonly name: string
  readonly demand: Demand | undefined
  readonly instances: readonly Instance[]
  readonly isSticky: boolean
  /** Some instances are to get more than others. */
  readonly isWeighted: boolean
  readonly metered: Metered | undefined
}

/** Each is more than the rank of any instance without that drawback. */
const otherSiteRank = 5e4
const spareRank = 1e5
const suspectRank = 1e6
/** An instance that did not answer comes last for so long. The agents know by then whether it has ended. */
const distrustMs = 5000

export class Balancer {
  /** By protocol, address and port, such as `tcp 10.96.1.2:80`. */
  #targets = new Map<string, Target>()
  /** How many connections each instance has from here. */
  readonly #loads = new Map<string, number>()
  #place: Pick<NameTable, 'self' | 'nodes'> = { nodes: {} }
  /** The instances that come last, until a timer takes them out. */
  readonly #distrusted = new Map<string, NodeJS.Timeout>()
  readonly #lookUp: LookUp | undefined

  constructor(lookUp?: LookUp) {
    this.#lookUp = lookUp
  }

  update(table: BalancedTable): void {
    const { self, services, nodes } = table
    this.#place = { self, nodes }
    this.#targets = new Map()
    for (const { name, address, ports, udpPorts = {}, isSticky = false, metered } of services) {
      const how = { name, demand: demandIn(table, name), isSticky, metered }
      this.#addTargets(`tcp ${address}`, ports, how)
      this.#addTargets(`udp ${address}`, udpPorts, how)
    }
  }

  /** Returns the best of the healthy instances of what was called. `tried` has the keys of those to leave out. */
  best(called: string, client: string, tried: readonly string[] = []): Instance | undefined {
    const target = this.#targets.get(called)
    if (target === undefined) return undefined
    let best: Instance | undefined
    let lowest = 0
    for (const instance of target.instances) {
      if (tried.includes(keyOf(instance))) continue
      const rank = this.#rank(instance, target, client)
      if (best !== undefined && rank >= lowest) continue
      best = instance
      lowest = rank
    }
    return best
  }

  /** To be called for each new client. Returns the lookup for which it has to wait, if there is one. */
  use(called: string): Promise<void> | undefined {
    const target = this.#targets.get(called)
    const lookup = target?.demand && this.#lookUp?.(target.name)
    const mustWait =
      target?.demand === 'unknown' && (target.isSticky || target.instances.length === 0)
    return mustWait ? lookup : undefined
  }

  /** Whether there may be more instances than the table has. */
  isUnknown(called: string): boolean {
    return this.#targets.get(called)?.demand === 'unknown'
  }

  meteredAt(called: string): Metered | undefined {
    return this.#targets.get(called)?.metered
  }

  /** The instance has not answered, so for a while the others come first. */
  distrust(instance: Instance): void {
    const key = keyOf(instance)
    clearTimeout(this.#distrusted.get(key))
    this.#distrusted.set(key, setTimeout(() => this.#distrusted.delete(key), distrustMs).unref())
  }

  /** Whether the instance is still one that may be called. */
  offers(called: string, instance: Instance): boolean {
    if (this.isUnknown(called)) return true
    const key = keyOf(instance)
    return this.#targets.get(called)?.instances.some((each) => keyOf(each) === key) ?? false
  }

  /** Without its node's agent, nobody says whether the instance still runs. */
  isUnreported({ node }: Instance): boolean {
    return node !== '' && !Object.hasOwn(this.#place.nodes, node)
  }

  /** Returns a function that must be called once, when the connection has ended. */
  count(instance: Instance): () => void {
    const key = keyOf(instance)
    this.#loads.set(key, this.#load(key) + 1)
    return () => {
      const left = this.#load(key) - 1
      if (left === 0) this.#loads.delete(key)
      else this.#loads.set(key, left)
    }
  }

  #addTargets(
    address: string,
    ports: InstancesByPort,
    how: Omit<Target, 'instances' | 'isWeighted'>,
  ): void {
    for (const [port, instances] of Object.entries(ports)) {
      const isWeighted = hasWeights(instances)
      this.#targets.set(`${address}:${port}`, { instances, isWeighted, ...how })
    }
  }

  /** The lowest rank is the best. What may be dead comes last. */
  #rank(instance: Instance, target: Target, client: string): number {
    const isSuspect =
      this.#place.nodes[instance.node]?.isSuspect === true || this.#distrusted.has(keyOf(instance))
    const behind = (instance.isSpare ? spareRank : 0) + (isSuspect ? suspectRank : 0)
    const isFar = !target.isWeighted && !isInOwnSite(this.#place, instance.node)
    return this.#rankAmongLiving(instance, target, client) + behind + (isFar ? otherSiteRank : 0)
  }

  #rankAmongLiving(instance: Instance, { isSticky, isWeighted }: Target, client: string): number {
    const key = keyOf(instance)
    const { weight = 1 } = instance
    // Programs of different nodes can come from the same address: that of the link to this process.
    if (isSticky) return wait(fraction(`${this.#place.self} ${client} ${key}`)) / weight
    if (isWeighted) return wait(Math.random()) / weight
    return this.#load(key) + (distance(this.#place, instance.node) + Math.random()) / 4
  }

  #load(key: string): number {
    return this.#loads.get(key) ?? 0
  }
}

function hasWeights(instances: readonly Pick<Instance, 'weight'>[]): boolean {
  return instances.some(({ weight }) => weight !== instances[0]!.weight)
}

/** Nodes without the label `site` are one site. */
function isInOwnSite(
  { self = '', nodes }: Pick<NameTable, 'self' | 'nodes'>,
  node: string,
): boolean {
  return nodes[node]?.site === nodes[self]?.site
}

/** Returns the instances that get connections while they answer: those in this site, if it has any. */
export function preferred<T extends Pick<Instance, 'node' | 'weight'>>(
  place: Pick<NameTable, 'self' | 'nodes'>,
  instances: readonly T[],
): readonly T[] {
  const near = instances.filter(({ node }) => isInOwnSite(place, node))
  return near.length === 0 || hasWeights(instances) ? instances : near
}

/** 0 on this node, 1 in its zone, and 2 elsewhere. */
export function distance({ self = '', nodes }: Pick<NameTable, 'self' | 'nodes'>, node: string) {
  if (node === self) return 0
  const zone = nodes[self]?.zone
  return zone !== undefined && nodes[node]?.zone === zone ? 1 : 2
}

/**
 * The time until something happens that happens once a second on average. If it happens three times as often, it comes
 * first in three of four cases. So weights count as they should.
 */
function wait(chance: number): number {
  return -Math.log(chance)
}

function fraction(text: string): number {
  return (hashText(text) + 1) / 2 ** 32
}

/** Each request looks a key up several times, and a text that is made anew has to be hashed anew. */
export const keyOf = remembered(({ host, port }: Instance) => `${host}:${port}`)
