/**
 * Clients that look up services. Each takes an endpoint from its node's replica, as a holder does. It also times
 * the search for a holder in the DHT, which a node makes until it has caught up.
 */

import type { Random } from '../../protocol/base/random.ts'
import { allNodes, announcersOf } from '../../protocol/discovery/holders.ts'
import type { Machine } from '../machine/machine.ts'
import { Histogram } from '../metrics/histogram.ts'
import type { Measured } from '../scenario/measure.ts'
import type { Simulator } from '../simulator/simulator.ts'

/** An agent announces this often while members keep changing. */
const announceUs = 3_000_000

export class Lookups {
  readonly #simulator: Simulator
  readonly #random: Random
  readonly #dhtUs = new Histogram()
  #failed = 0
  #announcedAtUs = -Infinity

  constructor(simulator: Simulator, random: Random) {
    this.#simulator = simulator
    this.#random = random
  }

  get count(): number {
    return this.#dhtUs.count
  }

  /** A client on the machine looks up one of the services that its node knows. */
  step(machine: Machine): void {
    const { byId, dht } = this.#simulator
    const view = machine.core.view()
    const name = this.#random.pick(view.serviceNames())
    if (name === undefined) return
    const endpoint = this.#random.pick(view.service(name)?.endpoints ?? [])
    const tasks = (endpoint && byId.get(endpoint.member)?.runtime.running()) ?? []
    if (!tasks.some(({ allocation }) => allocation === endpoint?.allocation)) this.#failed++
    this.#announce()
    const { providers, walk } = dht.find(machine, allNodes.shardOf(name))
    this.#dhtUs.add(providers[0]?.atUs ?? walk.endUs)
  }

  /** Holders announce themselves only in runs with lookups, because nothing else reads the DHT. */
  #announce(): void {
    const { machines, byId, dht, nowUs } = this.#simulator
    if (nowUs < this.#announcedAtUs + announceUs) return
    this.#announcedAtUs = nowUs
    const present = machines.flatMap(({ id, isUp }) => (isUp ? id : []))
    for (const shard of allNodes.shards)
      for (const member of announcersOf(allNodes, shard, present))
        dht.provide(byId.get(member)!, shard)
  }

  measures(): Pick<Measured, 'lookups' | 'lookups.failed' | 'lookups.p99'> {
    return {
      lookups: this.count > 0 ? this.count : undefined,
      'lookups.failed': this.count > 0 ? this.#failed : undefined,
      'lookups.p99': this.#dhtUs.quantile(990_000),
    }
  }
}
