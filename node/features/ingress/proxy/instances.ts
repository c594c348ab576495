/** Chooses the instances for requests, and has the connections to them. */
import { hashText } from '../../../../protocol/base/hash.ts'
import { Balancer, keyOf } from '../../discovery/balancer.ts'
import type { Instance } from '../../discovery/table.ts'
import type { RoutingTable, Rule, Target } from '../table/table.ts'
import { Http1Upstream } from './http1-upstream.ts'
import { Http2Upstream } from './http2-upstream.ts'
import type { Upstream } from './upstream.ts'

export class Instances {
  readonly balancer = new Balancer()
  /** What the balancer knows each target by. */
  #names = new Map<Target, string>()
  readonly #upstreams = { http1: new Map<string, Upstream>(), http2: new Map<string, Upstream>() }

  /**
   * The balancer is not told which node this is. So no instance is preferred for being near, and a sticky client gets
   * the same one at each ingress.
   */
  update({ rules, nodes }: Pick<RoutingTable, 'rules' | 'nodes'>): void {
    const targets = rules.flatMap((rule) => rule.targets)
    const services = targets.map(({ instances, isSticky }, i) => ({
      name: '',
      address: `${i}`,
      ports: { 0: instances },
      isSticky,
    }))
    this.balancer.update({ nodes, services })
    this.#names = new Map(targets.map((target, i) => [target, `tcp ${i}:0`]))
    const present = new Set(targets.flatMap(({ instances }) => instances.map(keyOf)))
    for (const upstreams of Object.values(this.#upstreams))
      for (const key of upstreams.keys()) if (!present.has(key)) this.#close(key)
  }

  /** Returns the best instance that is not among `tried`. Those of other targets come after those of the chosen one. */
  choose({ targets }: Rule, client: string, tried: readonly string[]): Instance | undefined {
    const first = chosenIndex(targets, client)
    for (let i = 0; i < targets.length; i++) {
      const name = this.#names.get(targets[(first + i) % targets.length]!) ?? ''
      const found = this.balancer.best(name, client, tried)
      if (found !== undefined) return found
    }
    return undefined
  }

  upstreamOf(instance: Instance, protocol: Rule['protocol']): Upstream {
    const [upstreams, key] = [this.#upstreams[protocol], keyOf(instance)]
    let upstream = upstreams.get(key)
    if (upstream === undefined) {
      upstream = protocol === 'http1' ? new Http1Upstream(instance) : new Http2Upstream(instance)
      upstreams.set(key, upstream)
    }
    return upstream
  }

  /** The connections to the instance may be dead without a sign, so further requests get new ones. */
  renew(instance: Instance): void {
    this.#close(keyOf(instance))
  }

  #close(key: string): void {
    for (const upstreams of Object.values(this.#upstreams)) {
      upstreams.get(key)?.close()
      upstreams.delete(key)
    }
  }
}

function chosenIndex(targets: readonly Target[], client: string): number {
  if (targets.length < 2) return 0
  let left = targets[0]!.isSticky ? hashText(client) / 2 ** 32 : Math.random()
  for (const [i, { share }] of targets.entries()) {
    left -= share
    if (left < 0) return i
  }
  return 0
}
