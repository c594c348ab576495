/**
 * Passes UDP packets on from the addresses of services. UDP knows no connections, so the packets between one port of
 * a client and a service make a session. It keeps its instance until that is reported as unhealthy or refuses a
 * packet, and ends when nothing has come for a while.
 */
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { isIPv6 } from 'node:net'
import { attempt } from '../../base/attempt.ts'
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
/** Packets that wait for the lookup of their service. */
const heldMax = 256

interface Session {
  readonly called: string
  readonly instance: Instance
  readonly client: RemoteInfo
  readonly listener: Socket
  /** A socket at the listener's address that is connected to the client. */
  pinned?: Socket
  reply(packet: Buffer): void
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
  #held = 0

  constructor(balancer: Balancer, meters = new Meters()) {
    this.#meters = meters
    this.#balancer = balancer
    setInterval(() => this.#endIdle(performance.now() - idleMs), sweepMs).unref()
  }

  /** Must be called when the balancer knows other instances. */
  endLost(): void {
    for (const [key, { called, instance }] of this.#sessions)
      if (!this.#balancer.offers(called, instance) && !this.#balancer.isUnreported(instance))
        this.#end(key)
  }

  /** The instances with which there are sessions. */
  instances(): Instance[] {
    return [...this.#sessions.values()].map(({ instance }) => instance)
  }

  endTo(isLost: (instance: Instance) => boolean): void {
    for (const [key, { instance }] of this.#sessions) if (isLost(instance)) this.#end(key)
  }

  /**
   * Keeps the open sessions in this process when others share the port, or the listener closes. Linux prefers a
   * connected socket to all listeners. The listeners must have `reusePort`.
   */
  pin(): void {
    for (const [key, session] of this.#sessions) {
      const { client, listener, pinned } = session
      const bound = attempt(() => listener.address())
      if (pinned !== undefined || bound === undefined) continue
      const { address, port } = bound
      const socket = createSocket({ type: isIPv6(address) ? 'udp6' : 'udp4', reusePort: true })
      session.pinned = socket
      socket.on('error', () => this.#end(key))
      socket.on('message', (packet, from) => {
        if (from.port === client.port && from.address === client.address)
          this.#pass(key, session, packet)
      })
      socket.once('connect', () => {
        session.reply = (packet) => socket.send(packet)
      })
      socket.bind(port, address, () => socket.connect(client.port, client.address))
    }
  }

  #endAt(listener: Socket): void {
    for (const [key, session] of this.#sessions)
      if (session.listener === listener && session.pinned === undefined) this.#end(key)
  }

  close(): void {
    for (const key of this.#sessions.keys()) this.#end(key)
  }

  /** The socket listens at this address and port of a service. */
  serve(socket: Socket, address: string, port: number): void {
    const called = `udp ${address}:${port}`
    socket.on('error', () => undefined)
    socket.once('close', () => this.#endAt(socket))
    socket.on('message', (packet, client) => {
      const metered = this.#balancer.meteredAt(called)
      if (metered !== undefined) this.#meters.of(metered).requests++
      const key = `${called} ${client.address}:${client.port}`
      const pass = (): void => {
        const session = this.#sessions.get(key) ?? this.#begin(key, called, client, socket)
        if (session !== undefined) this.#pass(key, session, packet)
      }
      const lookup = this.#held < heldMax && this.#balancer.use(called)
      if (!lookup || this.#sessions.has(key)) return pass()
      this.#held++
      void lookup.then(() => {
        this.#held--
        pass()
      })
    })
  }

  #pass(key: string, session: Session, packet: Buffer): void {
    this.#use(key, session)
    if (session.waiting === undefined) session.server.send(packet)
    else if (session.waiting.length < waitingMax) session.waiting.push(packet)
  }

  #begin(key: string, called: string, client: RemoteInfo, socket: Socket): Session | undefined {
    const instance = this.#balancer.best(called, client.address)
    if (instance === undefined) return undefined
    const server = createSocket(isIPv6(instance.host) ? 'udp6' : 'udp4')
    const discount = this.#balancer.count(instance)
    const session: Session = {
      called,
      instance,
      client,
      listener: socket,
      reply: (packet) => socket.send(packet, client.port, client.address),
      server,
      discount,
      waiting: [],
      usedAt: 0,
    }
    server.on('error', () => this.#end(key))
    server.on('message', (packet) => {
      this.#use(key, session)
      // The listener may have been closed a moment ago.
      attempt(() => session.reply(packet))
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
    session.pinned?.close()
    session.discount()
  }
}
