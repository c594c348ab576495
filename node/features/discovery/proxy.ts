/**
 * Passes TCP connections on from the addresses of services to healthy instances. One listener for each port number
 * serves all addresses. If an instance does not answer, the next one is tried. Connections to a node that is gone are
 * ended, so that clients notice it at once.
 *
 * If none of the instances answers, the client waits and all are tried again. One of them may have been listed before
 * it listens, or it has just ended, and this machine has not heard yet which one takes its place. A client
 * of a job that sleeps waits until that has been woken.
 */
import type { Socket } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'
import { fileLimitOf } from '../../base/file-limit.ts'
import { type Meter, Meters } from '../autoscale/traffic/meters.ts'
import { type Balancer, keyOf } from './balancer.ts'
import { dial } from './dial.ts'
import { relay } from './relay.ts'
import type { Instance } from './table.ts'

/** Two files for each connection. A fifth of the limit is left for listeners, DNS and the rest of the process. */
const connectionsMax = Math.min(
  24_000,
  process.platform === 'linux' ? 0.4 * fileLimitOf('self') : 24_000,
)
/** By then a client or an instance that is gone without a word is noticed. */
const keepAliveMs = 60_000
/** How long a client may wait for an instance that answers. */
const patienceMs = 10_000
/** When none has answered, they are tried again after this time. */
const againMs = 100

interface Link {
  readonly instance: Instance
  readonly client: Socket
  readonly server: Socket
}

export class ServiceProxy {
  readonly #balancer: Balancer
  readonly #links = new Set<Link>()
  /** Clients that have no instance yet. They count, too, because each of them has its files. */
  #waiting = 0
  readonly #isImpostor: (server: Socket) => boolean
  readonly #meters: Meters

  /** `isImpostor` is asked for each new connection to an instance, before anything is sent in it. */
  constructor(
    balancer: Balancer,
    meters = new Meters(),
    isImpostor: (server: Socket) => boolean = () => false,
  ) {
    this.#meters = meters
    this.#isImpostor = isImpostor
    this.#balancer = balancer
  }

  get open(): number {
    return this.#links.size
  }

  /** The instances to which there are connections. */
  instances(): Instance[] {
    return [...this.#links].map(({ instance }) => instance)
  }

  endTo(isLost: (instance: Instance) => boolean): void {
    for (const { instance, client, server } of this.#links) {
      if (!isLost(instance)) continue
      client.resetAndDestroy()
      server.resetAndDestroy()
    }
  }

  /** The client must be paused. `called` is what the balancer knows the service by. */
  async accept(
    client: Socket,
    called = `tcp ${client.localAddress}:${client.localPort}`,
  ): Promise<void> {
    client.on('error', () => client.destroy())
    client.setNoDelay(true)
    this.#waiting++
    const metered = this.#balancer.meteredAt(called)
    const meter = metered ? this.#meters.of(metered) : { requests: 0, open: 0 }
    meter.requests++
    meter.open++
    const isJoined = await this.#findInstance(client, called, meter).finally(() => this.#waiting--)
    if (isJoined) return
    meter.open--
    client.resetAndDestroy()
  }

  /** Resolves with whether the client is connected to an instance now. */
  async #findInstance(client: Socket, called: string, meter: Meter): Promise<boolean> {
    const caller = client.remoteAddress ?? ''
    const waitMs = () => this.#balancer.meteredAt(called)?.waitMs ?? 0
    const until = performance.now() + Math.max(patienceMs, waitMs())
    let tried: string[] = []
    while (!this.#isFull && performance.now() < until && !client.destroyed) {
      const lookup = tried.length === 0 && this.#balancer.use(called)
      if (lookup) await lookup
      const instance = this.#balancer.best(called, caller, tried)
      if (instance === undefined) {
        const mayCome = waitMs() > 0 || this.#balancer.isUnknown(called)
        if (this.#balancer.best(called, caller) === undefined && !mayCome) return false
        tried = []
        await pause(againMs)
      } else if (await this.#connect(client, instance, meter)) return true
      else tried.push(keyOf(instance))
    }
    return false
  }

  get #isFull(): boolean {
    return this.#links.size + this.#waiting > connectionsMax
  }

  async #connect(client: Socket, instance: Instance, meter: Meter): Promise<boolean> {
    const discount = this.#balancer.count(instance)
    const server = await dial(instance)
    if (server !== undefined && !client.destroyed && !this.#isImpostor(server)) {
      this.#join(instance, relay(client, server, meter), () => {
        meter.open--
        discount()
      })
      return true
    }
    discount()
    if (server === undefined) this.#balancer.distrust(instance)
    else server.destroy()
    return false
  }

  #join(instance: Instance, [client, server]: [Socket, Socket], discount: () => void): void {
    const link = { instance, client, server }
    this.#links.add(link)
    const pairs = [
      [client, server],
      [server, client],
    ] as const
    for (const [socket, other] of pairs) {
      socket.setKeepAlive(true, keepAliveMs)
      socket.on('error', () => other.resetAndDestroy())
      // The other one still sends what it has.
      socket.once('close', () => {
        other.destroySoon()
        if (this.#links.delete(link)) discount()
      })
    }
  }
}
