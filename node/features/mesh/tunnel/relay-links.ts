/**
 * The links of this node to relays, and those of other nodes to it. Both ends show a certificate, whose hash must be
 * the one in the signed record of a member.
 */

import { once } from 'node:events'
import { connect, createServer, type Server, type TLSSocket } from 'node:tls'
import type { MemberId } from '../../../../protocol/base/id.ts'
import { parseHostPort } from '../../../cluster/network/wire/address.ts'
import { hashOfCertificate } from './certificate-hash.ts'
import type { Peers } from './peers.ts'
import type { Setup } from './plan.ts'
import { type Packet, RelayLink } from './relay-link.ts'

const silentTicksMax = 3
const unusedTicksMax = 120
/** Both ends may connect at once, and the link from an address that a router has lost takes a while to time out. */
const linksPerMember = 4
const connectionsMax = 8192
const handshakeMs = 5000

export class RelayLinks {
  readonly #setup: Setup
  readonly #peers: Peers
  readonly #onPacket: (packet: Packet, from: MemberId) => void
  /** The newest link of a member is the last. */
  readonly #links = new Map<MemberId, RelayLink[]>()
  /** Counts the dials of each member, so that its endpoints get their turn. */
  readonly #dials = new Map<MemberId, number>()
  #server: Server | undefined

  constructor(setup: Setup, peers: Peers, onPacket: (packet: Packet, from: MemberId) => void) {
    this.#setup = setup
    this.#peers = peers
    this.#onPacket = onPacket
  }

  /** Rejects if the port is in use. */
  async listen(isWanted: boolean): Promise<void> {
    if (isWanted === (this.#server !== undefined)) return
    this.#server?.close()
    this.#server = undefined
    if (!isWanted) return
    const options = { ...this.#tlsOptions(), requestCert: true, handshakeTimeout: handshakeMs }
    const server = createServer(options, (socket) => this.#accept(socket))
    server.maxConnections = connectionsMax
    server.on('tlsClientError', (_error, socket) => socket.destroy())
    await once(server.listen(this.#setup.relayPort, this.#setup.listenHost), 'listening')
    this.#server = server.on('error', () => undefined)
  }

  /** Returns a link that exists. */
  find(member: MemberId): RelayLink | undefined {
    const links = this.#links.get(member)
    return links?.findLast(({ isOpen }) => isOpen) ?? links?.at(-1)
  }

  /** Connects if there is no link. A failed link stays until the next tick, which limits the rate of dials. */
  to(member: MemberId): RelayLink | undefined {
    return this.find(member) ?? this.#dial(member)
  }

  /** Must be called once a second. Links to the kept members stay open, so that others reach this node through them. */
  tick(kept: readonly MemberId[]): void {
    for (const [member, links] of this.#links) {
      // A node behind NAT decides for how long it needs its link.
      const isKept = kept.includes(member) || this.#peers.get(member)?.relays !== undefined
      for (const link of links) {
        link.tick()
        const isUnused = !isKept && link.unusedTicks > unusedTicksMax
        if (isUnused || link.silentTicks > silentTicksMax) link.close()
      }
      const open = links.filter(({ isClosed }) => !isClosed)
      if (open.length > 0) this.#links.set(member, open)
      else this.#links.delete(member)
    }
    for (const member of kept) this.to(member)
  }

  drop(member: MemberId): void {
    for (const link of this.#links.get(member) ?? []) link.close()
    this.#links.delete(member)
    this.#dials.delete(member)
  }

  close(): void {
    this.#server?.close()
    this.#server = undefined
    for (const member of [...this.#links.keys()]) this.drop(member)
  }

  /** No authority vouches for the certificates. `#memberAt` checks them, before a packet is sent or read. */
  #tlsOptions() {
    return { ...this.#setup.tls, minVersion: 'TLSv1.3', rejectUnauthorized: false } as const
  }

  #memberAt(socket: TLSSocket): MemberId | undefined {
    const certificate = socket.getPeerX509Certificate()
    return certificate && this.#peers.withCertificate(hashOfCertificate(certificate.raw))
  }

  #accept(socket: TLSSocket): void {
    const member = this.#server && this.#memberAt(socket)
    if (member === undefined) socket.destroy()
    else this.#add(member, socket).open((packet) => this.#onPacket(packet, member))
  }

  #dial(member: MemberId): RelayLink | undefined {
    const peer = this.#peers.get(member)
    if (peer === undefined || peer.relays !== undefined || peer.endpoints.length === 0)
      return undefined
    const dials = this.#dials.get(member) ?? 0
    this.#dials.set(member, dials + 1)
    const { host } = parseHostPort(peer.endpoints[dials % peer.endpoints.length]!)!
    const socket = connect({ ...this.#tlsOptions(), host, port: peer.relayPort })
    const link = this.#add(member, socket)
    socket.once('secureConnect', () => {
      if (this.#memberAt(socket) !== member) return link.close()
      this.#dials.set(member, dials)
      link.open((packet) => this.#onPacket(packet, member))
    })
    return link
  }

  #add(member: MemberId, socket: TLSSocket): RelayLink {
    const link = new RelayLink(socket)
    const links = [...(this.#links.get(member) ?? []), link]
    if (links.length > linksPerMember) links.shift()!.close()
    this.#links.set(member, links)
    return link
  }
}
