/**
 * Does for HAProxy what the built-in proxy does for jobs whose counts follow their requests. The requests are read from
 * its statistics. It cannot let a request wait for a server, so a route whose job sleeps gets a port of this process as
 * its only server, and that passes each connection on once there is an instance.
 */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { runController } from '../../../base/controller/run-controller.ts'
import { type Meter, type Meters, tellMs } from '../../autoscale/traffic/meters.ts'
import { Balancer } from '../../discovery/balancer.ts'
import { ServiceProxy } from '../../discovery/proxy.ts'
import { nameOf } from '../configs/parts.ts'
import { type RoutingTable, type Rule, weighted } from '../table/table.ts'

export class HaproxyTraffic {
  readonly #meters: Meters
  readonly #ask: (command: string) => Promise<string>
  readonly #balancer = new Balancer()
  readonly #held = new ServiceProxy(this.#balancer)
  /** These are all by the name of the backend. */
  readonly #waitingRooms = new Map<string, Server>()
  #rules = new Map<string, Rule>()
  #seen = new Map<
    string,
    { readonly total: number; readonly open: number; readonly meter: Meter | undefined }
  >()

  constructor(meters: Meters, ask: (command: string) => Promise<string>) {
    this.#meters = meters
    this.#ask = ask
    runController(
      { name: 'traffic', resyncMs: tellMs, reconcile: () => this.#read() },
      console.error,
    )
  }

  /** Returns the table for HAProxy. */
  async follow(table: RoutingTable): Promise<RoutingTable> {
    this.#rules = new Map(
      table.rules.flatMap((rule) => (rule.metered ? [[nameOf(rule), rule]] : [])),
    )
    const services = [...this.#rules].map(([address, { targets, metered }]) => ({
      ...{ name: '', address, ports: { 0: weighted(targets) } },
      metered: { shares: {}, waitMs: metered!.waitMs },
    }))
    this.#balancer.update({ nodes: table.nodes, services })
    for (const [name, server] of this.#waitingRooms)
      if (!this.#rules.get(name)?.metered?.waitMs && this.#waitingRooms.delete(name)) server.close()
    const withRoom = async (rule: Rule): Promise<Rule> => {
      if (!rule.metered?.waitMs || rule.targets.length > 0) return rule
      const instances = [{ node: '', host: '127.0.0.1', port: await this.#portFor(nameOf(rule)) }]
      return { ...rule, targets: [{ share: 1, isSticky: false, instances }] }
    }
    return { ...table, rules: await Promise.all(table.rules.map(withRoom)) }
  }

  async #portFor(name: string): Promise<number> {
    let server = this.#waitingRooms.get(name)
    if (server === undefined) {
      server = createServer({ allowHalfOpen: true, pauseOnConnect: true })
      server.on('connection', (client) => void this.#held.accept(client, `tcp ${name}:0`))
      await once(server.listen(0, '127.0.0.1'), 'listening')
      this.#waitingRooms.set(name, server)
    }
    return (server.address() as AddressInfo).port
  }

  async #read(): Promise<void> {
    if (this.#rules.size + this.#seen.size === 0) return
    const backends = backendsIn(await this.#ask('show stat -1 2 -1').catch(() => ''))
    if (backends.size === 0) return
    const before = this.#seen
    for (const { meter, open } of before.values()) if (meter !== undefined) meter.open -= open
    this.#seen = new Map()
    for (const [name, { metered }] of this.#rules) {
      const { total = 0, open = 0 } = backends.get(name) ?? {}
      const earlier = before.get(name)?.total ?? total
      // A HAProxy that has taken over counts from 0.
      const requests = total < earlier ? total : total - earlier
      const meter = requests + open > 0 ? this.#meters.of(metered!) : undefined
      this.#seen.set(name, { total, open, meter })
      if (meter === undefined) continue
      meter.requests += requests
      meter.open += open
    }
  }
}

/** In the mode `http`, a session of a backend is one request. */
function backendsIn(csv: string): Map<string, { total: number; open: number }> {
  const [heads = [], ...rows] = csv.split('\n').map((line) => line.split(','))
  const [total, open] = [heads.indexOf('stot'), heads.indexOf('scur')]
  return new Map(
    rows.map((row) => [row[0]!, { total: Number(row[total]), open: Number(row[open]) }]),
  )
}
