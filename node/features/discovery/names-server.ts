/** All that the names process does: it serves what the agents tell it, until the last of them says goodbye. */

import { rmSync } from 'node:fs'
import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Result } from '../../base/controller/controller.ts'
import { runController } from '../../base/controller/run-controller.ts'
import { lacksDescriptors } from '../../base/errors.ts'
import { leadsToSquatter } from '../../tasks/runtime/isolation/squatters.ts'
import { Meters } from '../autoscale/traffic/meters.ts'
import { hostState } from '../host-state/host-state.ts'
import type { FromTunnel, ToTunnel } from '../mesh/tunnel/plan.ts'
import type { TunnelHost } from '../mesh/tunnel/tunnel-host.ts'
import type { Activation } from './activation.ts'
import { AgentLookups } from './agent-lookups.ts'
import { apiService } from './api-service.ts'
import { Balancer } from './balancer.ts'
import { DatagramProxy } from './datagram-proxy.ts'
import { Forwarder } from './dns/forwarder.ts'
import { DnsServer } from './dns/server.ts'
import { Feeders } from './feeders.ts'
import type { Footprint } from './footprint.ts'
import { KernelPath } from './kernel-path.ts'
import { Listeners, nodePortServices, type Served } from './listeners.ts'
import { ServiceProxy } from './proxy.ts'
import { ServiceRoutes } from './service-routes.ts'
import { SilenceWatch } from './silence.ts'
import { socketsIn } from './sockets.ts'
import { type Predecessor, startSuccessor } from './succession.ts'
import type { Instance, NameTable } from './table.ts'

/** Connections that are open after an upgrade have so much time. Clients of databases keep theirs for good. */
const successionMs = 3_600_000
const lookMs = 1000
const retryMs = 2000

/** Without a descriptor the check cannot be made, and then the connection is not used. */
function mayBeSquatter(server: Socket): boolean {
  try {
    return leadsToSquatter(server)
  } catch (error) {
    if (lacksDescriptors(error)) return true
    throw error
  }
}

export class NamesServer {
  readonly #footprint: Footprint
  readonly #network: number
  readonly #predecessor: Predecessor | undefined
  readonly #activation: Activation | undefined
  readonly #balancer = new Balancer((service) => this.#lookups.ask(service))
  readonly #meters = new Meters((traffic) => this.#feeders.tellTraffic(traffic))
  readonly #connections = new ServiceProxy(
    this.#balancer,
    this.#meters,
    (server) =>
      server.remotePort === this.#table?.api?.ports[80]?.[0]?.port && mayBeSquatter(server),
  )
  readonly #datagrams = new DatagramProxy(this.#balancer, this.#meters)
  readonly #dns: DnsServer
  readonly #listeners: Listeners
  readonly #routes: ServiceRoutes
  #kernel: KernelPath | undefined
  #tunnelCode: Promise<{ readonly TunnelHost: typeof TunnelHost }> | undefined
  #tunnel: TunnelHost | undefined
  /** What the agents have told last. Undefined once a successor serves. */
  #table: NameTable | undefined
  #routed: Promise<void> | undefined
  #served: Served | undefined
  #hasSuccessor = false
  readonly #sockets = runController({ name: 'sockets', reconcile: () => this.#listen() }, (error) =>
    this.#feeders.tell({ trouble: String(error) }),
  )
  readonly #silence = new SilenceWatch({
    connected: () => this.#connected(),
    onLost: (isLost) => {
      this.#connections.endTo(isLost)
      this.#datagrams.endTo(isLost)
      this.#kernel?.endTo(isLost).catch(() => undefined)
    },
    onChanged: () => this.#serveAgain(),
  })
  readonly #lookups: AgentLookups = new AgentLookups((service) => this.#feeders.lookUp(service))
  /** The agent has resolved these. Their queries wait until the ports are open. */
  readonly #resolved: string[] = []
  readonly #feeders = new Feeders({
    onTable: (table) => this.#follow(table),
    onTunnel: (message, answer) => void this.#tellTunnel(message, answer),
    onResolved: (service) => {
      this.#resolved.push(service)
      this.#sockets.enqueue()
    },
    onTakeover: async (suffix) => {
      await this.#tunnelCode
      await this.#tunnel?.release(suffix)
      await hostState.releaseAll(suffix)
    },
    isInUse: () => this.#isInUse(),
    onSilence: () => this.#kernel?.pause(),
    onEnd: () => this.end(),
    onUpgrade: (command) => this.#giveWay(command),
  })

  constructor(
    footprint: Footprint,
    network: number,
    predecessor?: Predecessor,
    activation?: Activation,
  ) {
    this.#footprint = footprint
    this.#dns = new DnsServer(new Forwarder(footprint.range), (service) =>
      this.#lookups.ask(service),
    )
    this.#network = network
    this.#routes = new ServiceRoutes(footprint, network)
    this.#predecessor = predecessor
    this.#activation = activation
    const make = socketsIn(network)
    const servers = {
      connections: this.#connections,
      datagrams: this.#datagrams,
      dns: this.#dns,
    }
    const inherited = activation?.before(make, (client) => this.#listeners.accept(client))
    this.#listeners = new Listeners(inherited ?? predecessor?.before(make) ?? make, servers)
  }

  async open(): Promise<void> {
    if (this.#activation !== undefined) return this.#activation.connectAgents(this.#feeders)
    if (this.#predecessor !== undefined) await this.#routes.adopt()
    await this.#feeders.listen(this.#footprint.socket)
    // The last agent may have said goodbye to the predecessor meanwhile.
    if (this.#predecessor?.isThere === false) return this.end()
    this.#predecessor?.say({ type: 'reachable' })
    this.#predecessor?.onEnd(() => void this.#routes.removeRangeRoute())
  }

  /** The tunnel and its firewall stay, because tasks may still run. Only an agent knows that they have ended. */
  end(): void {
    this.#feeders.close()
    this.#kernel?.close()
    this.#tunnel?.close()
    rmSync(this.#footprint.socket, { force: true })
    process.exit()
  }

  /** Messages keep their order, because all of them wait for the same import. */
  async #tellTunnel(message: ToTunnel, answer: (message: FromTunnel) => void): Promise<void> {
    this.#tunnelCode ??= import('../mesh/tunnel/tunnel-host.ts')
    const { TunnelHost } = await this.#tunnelCode
    if (this.#hasSuccessor) return
    this.#tunnel ??= new TunnelHost()
    this.#tunnel.take(message, answer)
  }

  #isInUse(): boolean {
    const { self, jobs = {} } = this.#table ?? {}
    const hasTasks = Object.values(jobs).some((slots) =>
      Object.values(slots).some(({ node }) => node === self),
    )
    return hasTasks || this.#connections.open > 0 || this.#tunnel?.isRunning === true
  }

  async #connected(): Promise<Instance[]> {
    const inKernel = (await this.#kernel?.instances()) ?? []
    return [...this.#datagrams.instances(), ...inKernel, ...this.#connections.instances()]
  }

  #serveAgain(): void {
    if (this.#table !== undefined) this.#follow(this.#table)
  }

  #follow(table: NameTable): void {
    this.#table = table
    this.#silence.update(table)
    const { services, slots } = table
    const nodes = this.#silence.mark(table.nodes)
    const called = { ...table, nodes, services: [...services, ...slots, ...apiService(table)] }
    const outside = nodePortServices(table)
    this.#balancer.update({ ...called, services: [...called.services, ...outside] })
    this.#datagrams.endLost()
    // A name must not resolve before its address has a route.
    this.#routed = this.#routes.update(table).then(() => this.#dns.update(table))
    this.#kernel ??= new KernelPath(this.#footprint)
    this.#kernel.update(called)
    this.#served = { ...called, outside }
    this.#sockets.enqueue()
  }

  /** A quiet cluster sends no new table, so what has failed is tried again without one. */
  async #listen(): Promise<Result> {
    const served = this.#served
    const resolved = this.#resolved.splice(0)
    await this.#routed
    if (served === undefined || this.#hasSuccessor) return
    const trouble = await this.#listeners.update(served).then(
      () => undefined,
      (error: Error) => error.message,
    )
    for (const service of resolved) this.#lookups.onAnswered(service)
    this.#feeders.tell({ trouble, usesKernel: await this.#kernel!.isWorking })
    if (trouble !== undefined) return { requeueAfterMs: retryMs }
  }

  /** If the successor does not start, this process goes on. */
  #giveWay(command: readonly string[]): void {
    let isReached = false
    startSuccessor(command, {
      network: this.#network,
      find: (wanted) => this.#listeners.find(wanted),
      onReachable: () => {
        isReached = true
        this.#table = undefined
        this.#kernel?.release()
        this.#tunnel?.close()
        void hostState.releaseAll()
        this.#hasSuccessor = true
        this.#feeders.close()
      },
      onServed: () => {
        this.#listeners.close()
        this.#datagrams.close()
        void this.#endWithLastConnection()
      },
      onEnd: () => {
        if (isReached) process.exit()
        const trouble = 'the new version of the service discovery process does not start'
        this.#feeders.tell({ trouble })
      },
    })
  }

  async #endWithLastConnection(): Promise<void> {
    setTimeout(() => process.exit(), successionMs)
    do await sleep(lookMs)
    while (this.#connections.open > 0 || this.#predecessor?.isThere)
    process.exit()
  }
}
