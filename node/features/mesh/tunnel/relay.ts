/**
 * Carries WireGuard's packets over TCP where UDP does not get through. For WireGuard, a relayed peer is at a loopback
 * address. The packets are encrypted from end to end, so a node that relays them cannot read them.
 */
import { createSocket, type Socket } from 'node:dgram'
import type { MemberId } from '../../../../protocol/base/id.ts'
import { numberOf, type Peers } from './peers.ts'
import type { Reach, Setup } from './plan.ts'
import type { Packet } from './relay-link.ts'
import { RelayLinks } from './relay-links.ts'

/** The local end of a relayed peer. */
interface Port {
  readonly socket: Socket
  /** The node whose link carries the packets. It may be the peer itself. */
  via: MemberId | undefined
  /** While it is set, packets from the peer wait here, so that they do not move WireGuard's endpoint to the relay. */
  held: Buffer[] | undefined
}

const receiveBufferBytes = 1 << 21
const heldMax = 1024

export function isRelayed(endpoint: string | undefined): boolean {
  return endpoint?.startsWith('127.') === true
}

export class Relay {
  readonly #setup: Setup
  readonly #peers: Peers
  readonly #address: number
  readonly #links: RelayLinks
  readonly #ports = new Map<MemberId, Port>()
  #reach: Reach = { endpoints: [], offersRelay: false }

  constructor(setup: Setup, peers: Peers) {
    this.#setup = setup
    this.#peers = peers
    this.#address = numberOf(setup.block)
    this.#links = new RelayLinks(setup, peers, (packet, link) => this.#onPacket(packet, link))
  }

  /** Rejects if it cannot listen. Links to other nodes work even then. */
  setReach(reach: Reach): Promise<void> {
    this.#reach = reach
    return this.#links.listen(reach.relays === undefined)
  }

  /** Must be called once a second. */
  tick(): void {
    this.#links.tick(this.#reach.relays ?? [])
  }

  /** Returns the nodes through which the peer may be reached, the best first. */
  choices(member: MemberId): MemberId[] {
    const { relays } = this.#peers.get(member)!
    // A peer behind NAT keeps a link to each of its relays.
    const isDirect = relays === undefined || relays.includes(this.#peers.self)
    const others = [...(relays ?? []), ...(this.#reach.relays ?? [])].filter(
      (each) => each !== member && this.#peers.get(each) !== undefined,
    )
    return [...new Set(isDirect ? [member, ...others] : others)]
  }

  via(member: MemberId): MemberId | undefined {
    return this.#ports.get(member)?.via
  }

  /** Returns the endpoint that WireGuard needs for it. */
  route(member: MemberId, via: MemberId | undefined): string {
    this.#portOf(member).via = via
    return `${this.#loopbackOf(member)}:${this.#setup.relayPort}`
  }

  hold(member: MemberId): void {
    const port = this.#ports.get(member)
    if (port !== undefined) port.held = []
  }

  release(member: MemberId, delivers: boolean): void {
    const port = this.#ports.get(member)
    if (port === undefined) return
    for (const bytes of (delivers && port.held) || []) this.#deliver(port, bytes)
    port.held = undefined
  }

  forget(member: MemberId): void {
    this.#ports.get(member)?.socket.close()
    this.#ports.delete(member)
    this.#links.drop(member)
  }

  close(): void {
    for (const member of [...this.#ports.keys()]) this.forget(member)
    this.#links.close()
  }

  /** It follows from the block, so the next process serves the endpoints that WireGuard has. */
  #loopbackOf(member: MemberId): string {
    const [, second, third] = this.#peers.get(member)!.block.split('.')
    return `127.${second}.${third}.2`
  }

  #portOf(member: MemberId): Port {
    const known = this.#ports.get(member)
    if (known !== undefined) return known
    const socket = createSocket({ type: 'udp4', recvBufferSize: receiveBufferBytes })
    const port: Port = { socket, via: undefined, held: undefined }
    const to = numberOf(this.#peers.get(member)!.block)
    socket.on('message', (bytes, sender) => {
      if (sender.port === this.#setup.port && port.via !== undefined)
        this.#links.to(port.via)?.send({ from: this.#address, to, bytes })
    })
    // The search for a path opens it again.
    socket.on('error', () => {
      if (this.#ports.get(member) !== port) return
      this.#ports.delete(member)
      socket.close()
    })
    socket.bind(this.#setup.relayPort, this.#loopbackOf(member))
    this.#ports.set(member, port)
    return port
  }

  #deliver({ socket }: Port, bytes: Buffer): void {
    socket.send(bytes, this.#setup.port, '127.0.0.1')
  }

  #onPacket(packet: Packet, link: MemberId): void {
    const sender = this.#peers.withAddress(packet.from)
    if (sender === undefined) return
    if (packet.to === this.#address) {
      const port = this.#portOf(sender)
      // Answers take the way that has just worked.
      port.via = link
      if (port.held === undefined) this.#deliver(port, packet.bytes)
      else if (port.held.length < heldMax) port.held.push(Buffer.from(packet.bytes))
    } else if (this.#reach.offersRelay && sender === link) {
      const receiver = this.#peers.withAddress(packet.to)
      if (receiver !== undefined) this.#links.to(receiver)?.send(packet)
    }
  }
}
