/** Routes the service addresses that are in use. The rest of the range may belong to other machines. */

import { succeeds } from '../../base/attempt.ts'
import { run } from '../../base/run.ts'
import { hostState } from '../host-state/host-state.ts'
import type { NetworkItem } from '../host-state/network.ts'
import type { Footprint } from './footprint.ts'
import { protocol, routesTo } from './service-network.ts'
import type { NameTable } from './table.ts'

/** Former addresses stay routed, for open connections and cached names. Their packets must not leave the machine. */
const formerMax = 1024

export class ServiceRoutes {
  readonly #footprint: Footprint
  readonly #network: number
  /** The one that was last in use comes last. */
  readonly #addresses = new Set<string>()
  readonly #routed = Promise.withResolvers<void>()
  #applied: Promise<void> | undefined

  constructor(footprint: Footprint, network: number) {
    this.#footprint = footprint
    this.#network = network
  }

  /** Adopts the routes of the process before this one. */
  async adopt(): Promise<void> {
    const { link } = this.#footprint
    const listed = await run(['ip', '-4', 'route', 'show', 'dev', link, 'protocol', protocol])
    for (const [address] of listed.matchAll(/^[\d.]+(?= )/gm)) this.#addresses.add(address)
  }

  /** Resolves when the addresses are routed. Never rejects, because the controller retries and reports. */
  update({ services, slots, resolvers, jobs }: NameTable): Promise<void> {
    const { range } = this.#footprint
    const holders = [...services, ...slots, ...Object.values(jobs).flatMap(Object.values)]
    const used = [range.api, range.resolver, ...Object.values(resolvers)]
    for (const { address } of holders) if (address && range.includes(address)) used.push(address)
    const before = this.#addresses.size
    for (const address of used) {
      this.#addresses.delete(address)
      this.#addresses.add(address)
    }
    if (this.#applied !== undefined && this.#addresses.size === before) return this.#applied
    for (const address of this.#addresses) {
      if (this.#addresses.size <= used.length + formerMax) break
      this.#addresses.delete(address)
    }
    this.#applied = hostState.set('service-routes', this.#item()).catch(() => undefined)
    this.#routed.resolve(this.#applied)
    return this.#applied
  }

  /** Versions up to 0.2.0 route the whole range, and restore that route while their process lives. */
  async removeRangeRoute(): Promise<void> {
    const { range, link } = this.#footprint
    await this.#routed.promise
    await succeeds(run(['ip', 'route', 'flush', range.cidr, 'dev', link]))
  }

  #item(): NetworkItem {
    const { range, linkAddress, farAddress } = this.#footprint
    const peer = {
      file: `/proc/${process.pid}/fd/${this.#network}`,
      range: '0.0.0.0/0',
      links: [{ name: 'lo' }, { name: 'eth0', address: `${farAddress}/30` }],
      routes: [
        { dst: 'default', dev: 'eth0', gateway: linkAddress, isOnLink: true },
        { dst: range.cidr, dev: 'lo', type: 'local' as const },
      ],
    }
    return routesTo(this.#footprint, [...this.#addresses], peer)
  }
}
