/**
 * Clients that look up services. Each takes an endpoint from its node's replica, as a holder does. It also times
 * the search for a holder in the DHT, which a node makes until it has caught up. With shards it waits for its
 * subscription too.
 */

import type { Random } from '../../protocol/base/random.ts'
import { allServices, announcersOf } from '../../protocol/discovery/holders.ts'
import { byService } from '../../protocol/views/service.ts'
import type { Machine } from '../machine/machine.ts'
import { follow } from '../machine/readers.ts'
import { Histogram } from '../metrics/histogram.ts'
import type { Measured } from '../scenario/measure.ts'
import type { Simulator } from '../simulator/simulator.ts'

/** An agent announces this often while members keep changing. */
const announceUs = 3_000_000
const pollUs = 10_000
/** After this time a client takes what its node has. */
const patienceUs = 2_000_000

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
    const name = this.#random.pick(machine.core.view().serviceNames())
    if (name !== undefined) this.#lookUp(machine, name, 0)
  }

  #lookUp(machine: Machine, name: string, waitedUs: number): void {
    const { byId, dht } = this.#simulator
    if (!machine.isUp) return
    const jobs = machine.core.view().index(byService).idsWith(name)
    if (!follow(machine, jobs) && waitedUs < patienceUs)
      return machine.after(pollUs, () => this.#lookUp(machine, name, waitedUs + pollUs))
    const view = machine.core.view()
    const endpoint = this.#random.pick(view.service(name)?.endpoints ?? [])
    const tasks = (endpoint && byId.get(endpoint.member)?.runtime.running()) ?? []
    if (!tasks.some(({ allocation }) => allocation === endpoint?.allocation)) this.#failed++
    this.#announce()
    const { providers, walk } = dht.find(machine, allServices)
    this.#dhtUs.add(waitedUs + (providers[0]?.atUs ?? walk.endUs))
  }

  /** Holders announce themselves only in runs with lookups, because nothing else reads the DHT. */
  #announce(): void {
    const { machines, byId, dht, nowUs } = this.#simulator
    if (nowUs < this.#announcedAtUs + announceUs) return
    this.#announcedAtUs = nowUs
    const present = machines.flatMap(({ id, isUp }) => (isUp ? id : []))
    for (const member of announcersOf(present)) dht.provide(byId.get(member)!, allServices)
  }

  measures(): Pick<Measured, 'lookups' | 'lookups.failed' | 'lookups.p99'> {
    return {
      lookups: this.count > 0 ? this.count : undefined,
      'lookups.failed': this.count > 0 ? this.#failed : undefined,
      'lookups.p99': this.#dhtUs.quantile(990_000),
    }
  }
}
