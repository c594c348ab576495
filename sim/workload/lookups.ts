/**
 * Clients that look up services. Each takes an endpoint from its node's replica, as DNS and virtual IPs do, and also
 * asks the DHT, as the API does.
 */
import type { Random } from '../../protocol/base/random.ts'
import type { Machine } from '../machine/machine.ts'
import { Histogram } from '../metrics/histogram.ts'
import type { Measured } from '../scenario/measure.ts'
import type { Simulator } from '../simulator/simulator.ts'

export class Lookups {
  readonly #simulator: Simulator
  readonly #random: Random
  readonly #dhtUs = new Histogram()
  #failed = 0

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
    const { providers, walk } = dht.find(machine, name)
    this.#dhtUs.add(providers[0]?.atUs ?? walk.endUs)
  }

  measures(): Pick<Measured, 'lookups' | 'lookups.failed' | 'lookups.p99'> {
    return {
      lookups: this.count > 0 ? this.count : undefined,
      'lookups.failed': this.count > 0 ? this.#failed : undefined,
      'lookups.p99': this.#dhtUs.quantile(990_000),
    }
  }
}
