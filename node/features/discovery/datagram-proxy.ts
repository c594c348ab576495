/**
 * Passes UDP packets on from the addresses of services. UDP knows no connections, so the packets between one port of
 * a client and a service make a session. It keeps its instance while that is healthy, and ends when nothing has come
 * for a while.
 */
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { isIPv6 } from 'node:net'
import { Meters } from '../autoscale/traffic/meters.ts'
import type { Balancer } from './balancer.ts'
import type { Instance } from './table.ts'

/** One file for each session. If there are more, those end that were silent for longest. */
const sessionsMax = 8000
/** As long as Linux remembers who talks by UDP through its own address translation. */
const idleMs = 120_000
const sweepMs = 5000
/** What a client sends before the socket is ready. What is lost has to be sent again, as always with UDP. */
const waitingMax = 16

interface Session {
  readonly called: string
  readonly instance: Instance
  readonly server: Socket
  readonly discount: () => void
  /** Packets from before the socket was ready. */
  waiting: Buffer[] | undefined
  usedAt: number
}

export class DatagramProxy {
  readonly #balancer: Balancer
  readonly #meters: Meters
  /** By service and client. The one that was silent for longest comes first. */
  readonly #sessions = new Map<string, Session>()

  constructor(balancer: Balancer, meters = new Meters()) {
    this.#meters = meters
    this.#balancer = balancer
    setInterval(() => this.#endIdle(performance.now() - idleMs), sweepMs).unref()
  }

  /** Must be called when the balancer knows other instances. */
  endLost(): void {
    for (const [key, { called, instance }] of this.#sessions)
      if (!this.#balancer.offers(called, instance)) this.#end(key)
  }

  close(): void {
    for (const key of this.#sessions.keys()) this.#end(key)
  }

  /** The socket listens at this address and port of a service. */
  serve(socket: Socket, address: string, port: number): void {
    const called = `udp ${address}:${port}`
    socket.on('error', () => undefined)
    socket.on('message', (packet, client) => {
      const metered = this.#balancer.meteredAt(called)
      if (metered !== undefined) this.#meters.of(metered).requests++
      const key = `${called} ${client.address}:${client.port}`
      const session = this.#sessions.get(key) ?? this.#begin(key, called, client, socket)
      if (session === undefined) return
      this.#use(key, session)
      if (session.waiting === undefined) session.server.send(packet)
      else if (session.waiting.length < waitingMax) session.waiting.push(packet)
    })
  }

  #begin(key: string, called: string, client: RemoteInfo, socket: Socket): Session | undefined {
    const instance = this.#balancer.best(called, client.address)
    if (instance === undefined) return undefined
    const server = createSocket(isIPv6(instance.host) ? 'udp6' : 'udp4')
    const discount = this.#balancer.count(instance)
    const session: Session = { called, instance, server, discount, waiting: [], usedAt: 0 }
    server.on('error', () => this.#end(key))
    server.on('message', (packet) => {
      this.#use(key, session)
      socket.send(packet, client.port, client.address)
    })
    // Without a route to the node, the callback gets an error, which the types of Node.js do not know.
    server.connect(instance.port, instance.host, (error?: Error) => {
      if (error) return this.#end(key)
      for (const packet of session.waiting ?? []) server.send(packet)
      session.waiting = undefined
    })
    if (this.#sessions.size >= sessionsMax) this.#end(this.#sessions.keys().next().value!)
    return session
  }

  #use(key: string, session: Session): void {
    session.usedAt = performance.now()
    this.#sessions.delete(key)
    this.#sessions.set(key, session)
  }

  #endIdle(since: number): void {
    for (const [key, { usedAt }] of this.#sessions) {
      if (usedAt > since) return
      this.#end(key)
    }
  }

  #end(key: string): void {
    const session = this.#sessions.get(key)
    if (session === undefined) return
    this.#sessions.delete(key)
    session.server.close()
    session.discount()
  }
}
