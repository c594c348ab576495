/** A TLS connection between two nodes that carries WireGuard packets. Like UDP, it drops what it cannot send. */
import type { TLSSocket } from 'node:tls'

/** `from` and `to` are the mesh addresses of nodes, as numbers. */
export interface Packet {
  readonly from: number
  readonly to: number
  readonly bytes: Buffer
}

/** A frame has the length of its packet, `from` and `to`. One without a packet is a keep-alive. */
const headerBytes = 10
const queuedBytesMax = 1 << 20
const keepAlive: Packet = { from: 0, to: 0, bytes: Buffer.alloc(0) }

export function encodeHeader({ from, to, bytes }: Packet): Buffer {
  const header = Buffer.allocUnsafe(headerBytes)
  header.writeUInt16BE(bytes.length, 0)
  header.writeUInt32BE(from, 2)
  header.writeUInt32BE(to, 6)
  return header
}

/** Returns the whole packets, and the bytes that begin the next one. */
export function decodePackets(bytes: Buffer): { packets: Packet[]; rest: Buffer } {
  const packets: Packet[] = []
  let at = 0
  while (at + headerBytes <= bytes.length) {
    const end = at + headerBytes + bytes.readUInt16BE(at)
    if (end > bytes.length) break
    const packet = bytes.subarray(at + headerBytes, end)
    if (packet.length > 0)
      packets.push({
        from: bytes.readUInt32BE(at + 2),
        to: bytes.readUInt32BE(at + 6),
        bytes: packet,
      })
    at = end
  }
  return { packets, rest: bytes.subarray(at) }
}

export class RelayLink {
  readonly #socket: TLSSocket
  #queue: Buffer[] = []
  #queuedBytes = 0
  #isOpen = false
  /** Ticks are counted, and not the time, so that a pause of this process does not look like a silent peer. */
  #silentTicks = 0
  #unusedTicks = 0

  constructor(socket: TLSSocket) {
    this.#socket = socket
    socket.setNoDelay(true)
    socket.on('error', () => socket.destroy())
  }

  get isOpen(): boolean {
    return this.#isOpen && !this.isClosed
  }

  get isClosed(): boolean {
    return this.#socket.destroyed
  }

  get silentTicks(): number {
    return this.#silentTicks
  }

  get unusedTicks(): number {
    return this.#unusedTicks
  }

  /** Must be called once the other end has proved to be the member. Packets wait until then. */
  open(onPacket: (packet: Packet) => void): void {
    let rest: Buffer = Buffer.alloc(0)
    this.#isOpen = true
    this.#socket.on('data', (bytes: Buffer) => {
      const decoded = decodePackets(rest.length === 0 ? bytes : Buffer.concat([rest, bytes]))
      rest = decoded.rest
      this.#silentTicks = 0
      if (decoded.packets.length > 0) this.#unusedTicks = 0
      for (const packet of decoded.packets) onPacket(packet)
    })
    this.#flush()
  }

  send(packet: Packet): void {
    if (packet !== keepAlive) this.#unusedTicks = 0
    if (this.isClosed || this.#queuedBytes + this.#socket.writableLength > queuedBytesMax) return
    if (this.#isOpen && this.#queue.length === 0) setImmediate(() => this.#flush())
    this.#queue.push(encodeHeader(packet), packet.bytes)
    this.#queuedBytes += headerBytes + packet.bytes.length
  }

  /** Must be called once a second. */
  tick(): void {
    this.#silentTicks++
    this.#unusedTicks++
    this.send(keepAlive)
  }

  close(): void {
    this.#socket.destroy()
  }

  #flush(): void {
    if (this.#queue.length > 0 && !this.isClosed) this.#socket.write(Buffer.concat(this.#queue))
    this.#queue = []
    this.#queuedBytes = 0
  }
}
