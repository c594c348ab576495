/** Answers DNS queries by UDP and TCP, each as the resolver of the folder that was asked. */

import type { Socket as UdpSocket } from 'node:dgram'
import type { Socket } from 'node:net'
import type { NameTable } from '../table.ts'
import type { LookUp } from './demands.ts'
import type { Forwarder } from './forwarder.ts'
import { readFrames, toFrame } from './frames.ts'
import { servedIn, servicesMeant, withoutDenial } from './partial-zone.ts'
import { isShort, rcodes, readQuery } from './query.ts'
import { type Asked, writeReply } from './reply.ts'
import { Responder } from './responder.ts'
import { askFor, searchFor } from './search-list.ts'

const tcpClientsMax = 1000
const tcpIdleMs = 10_000
/** Replies that a client has not read yet. A query of 30 bytes can have a reply of 64 KiB. */
const tcpUnreadMax = 256 * 1024
/** Queries that wait for the agent. Further ones are answered from the table. */
const waitingMax = 1000

export class DnsServer {
  readonly #forwarder: Forwarder
  #responder = new Responder({ services: [], nodes: {}, jobs: {} })
  /** By address. */
  #folders = new Map<string, string>()
  #tcpClients = 0
  readonly #lookUp: LookUp | undefined
  #partial: { readonly table: NameTable; served?: ReadonlySet<string> } | undefined
  #hasDemands = false
  #waiting = 0

  constructor(forwarder: Forwarder, lookUp?: LookUp) {
    this.#lookUp = lookUp
    this.#forwarder = forwarder
  }

  update(table: NameTable): void {
    this.#responder = new Responder(table)
    this.#hasDemands = table.demands !== undefined
    this.#partial = table.isPartial ? { table } : undefined
    this.#folders = new Map(Object.entries(table.resolvers).map(([folder, at]) => [at, folder]))
  }

  isResolver(address: string | undefined): boolean {
    return this.#folders.has(address ?? '')
  }

  serveUdp(socket: UdpSocket, address: string): void {
    socket.on('error', () => undefined)
    let isOpen = true
    socket.once('close', () => {
      isOpen = false
    })
    socket.on('message', (query, client) => {
      // Nobody can be answered at port 0, which only a forged packet has.
      if (client.port === 0) return
      this.#answer(query, address, true, (reply) => {
        // The socket may have closed meanwhile, with its folder or for a successor.
        if (reply && isOpen && this.isResolver(address))
          socket.send(reply, client.port, client.address)
      })
    })
  }

  serveTcp(socket: Socket): void {
    socket.on('error', () => socket.destroy())
    if (this.#tcpClients >= tcpClientsMax) return void socket.resetAndDestroy()
    this.#tcpClients++
    socket.once('close', () => this.#tcpClients--)
    socket.setTimeout(tcpIdleMs, () => socket.destroy())
    const address = socket.localAddress ?? ''
    readFrames(socket, (query) => {
      this.#answer(query, address, false, (reply) => {
        if (reply === undefined) socket.destroy()
        else if (socket.writable) socket.write(toFrame(reply))
        if (socket.writableLength > tcpUnreadMax) socket.destroy()
      })
    })
  }

  /** Calls `send` with the reply, or with undefined for what gets none. */
  #answer(bytes: Buffer, address: string, isUdp: boolean, send: (reply?: Buffer) => void): void {
    const query = this.#hasDemands && readQuery(bytes)
    if (typeof query !== 'object') return this.#answerKnown(bytes, address, isUdp, send)
    const folder = this.#folders.get(address) ?? ''
    const respond = (): void =>
      this.#responder.demandOf(query, folder)?.isUnknown
        ? send(writeReply({ bytes, query, isUdp }, [], rcodes.failed))
        : this.#answerKnown(bytes, address, isUdp, send)
    const demanded = this.#responder.demandOf(query, folder)
    const lookup = demanded && this.#lookUp?.(demanded.subject)
    if (!lookup || !demanded.isUnknown || this.#waiting >= waitingMax) return respond()
    this.#waiting++
    void lookup.then(() => {
      this.#waiting--
      respond()
    })
  }

  /** No sharded instances are missing for the answer, but the node may still be catching up. */
  #answerKnown(
    bytes: Buffer,
    address: string,
    isUdp: boolean,
    send: (reply?: Buffer) => void,
  ): void {
    const partial = this.#partial
    const query = partial && readQuery(bytes)
    if (partial === undefined || typeof query !== 'object')
      return this.#respond(bytes, address, isUdp, send)
    const [service] = servicesMeant(query, this.#folders.get(address) ?? '')
    const respond = (): void =>
      this.#respond(bytes, address, isUdp, (reply) =>
        send(reply && withoutDenial(reply, { bytes, query, isUdp }, service !== undefined)),
      )
    if (service === undefined || !this.#lookUp || this.#waiting >= waitingMax) return respond()
    partial.served ??= servedIn(partial.table)
    // A known service is answered at once. Its lookup only keeps the endpoints current.
    const isServed = partial.served.has(service)
    if (isServed) respond()
    this.#waiting++
    void this.#lookUp(service).then(() => {
      this.#waiting--
      if (!isServed) respond()
    })
  }

  #respond(bytes: Buffer, address: string, isUdp: boolean, send: (reply?: Buffer) => void): void {
    const answer = this.#responder.answer(bytes, this.#folders.get(address) ?? '', isUdp)
    if (answer === undefined || Buffer.isBuffer(answer)) return send(answer)
    const asked = { bytes, query: answer, isUdp }
    // What others say may be anything, and must not end this process.
    const failure = () => writeReply(asked, [], rcodes.failed)
    void this.#askOthers(asked, answer.alias).catch(failure).then(send)
  }

  async #askOthers(asked: Asked, alias: string | undefined): Promise<Buffer> {
    const { bytes, query, isUdp } = asked
    if (alias === undefined && !isShort(query))
      return (await this.#forwarder.ask(bytes, isUdp)) ?? writeReply(asked, [], rcodes.failed)
    const found = await (alias === undefined
      ? searchFor(query, this.#forwarder)
      : askFor(alias, query.type, this.#forwarder))
    return typeof found === 'number'
      ? writeReply(asked, [], found)
      : writeReply(asked, found, rcodes.none)
  }
}
