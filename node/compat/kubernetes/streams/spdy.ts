/**
 * The server's side of SPDY/3.1, as far as the clients of Kubernetes speak it: they open streams, and both sides send
 * data through them. They know no flow control, so a stream that nobody reads holds up the whole connection.
 */
import { Duplex } from 'node:stream'
import { pingMs } from '../../../api/exec/talk.ts'
import { headerReader, noHeaders } from './spdy-headers.ts'

export type OnStream = (stream: Duplex, headers: ReadonlyMap<string, string>) => void

const types = { synStream: 1, synReply: 2, reset: 3, ping: 6, headers: 8 } as const
const resetCodes = { refused: 3, cancelled: 5 } as const
const controlOfVersion3 = 0x8003
const fin = 0x01
const headBytes = 8
/** Clients send 32 KiB at a time. */
const frameBytes = 1024 * 1024
/** A forwarded connection has two, and a browser opens some ten: 256 × 64 KiB of buffers = 16 MiB. */
const streamsLimit = 256

export class SpdyServer {
  readonly #connection: Duplex
  readonly #onStream: OnStream
  readonly #streams = new Map<number, Duplex>()
  readonly #readHeaders = headerReader()
  #hasReplied = false
  /** The stream that has to be read before the connection is, and how it says so. */
  #full: { readonly id: number; resume(): void } | undefined

  /** Serves the connection until it ends, and then destroys all its streams. */
  constructor(connection: Duplex, onStream: OnStream) {
    this.#connection = connection
    this.#onStream = onStream
    // While nothing is read, only a write tells that the client has gone. The pings of a server have even ids.
    const pings = setInterval(() => this.#full && this.#control(types.ping, words(2)), pingMs)
    connection.on('error', () => connection.destroy())
    connection.once('close', () => {
      clearInterval(pings)
      for (const stream of this.#streams.values()) stream.destroy()
    })
    // A socket of the HTTP server stays half open after its client has gone.
    const close = () => connection.destroy()
    this.#read().then(close, close)
  }

  async #read(): Promise<void> {
    let rest: Buffer = Buffer.alloc(0)
    for await (const chunk of this.#connection) {
      rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk])
      while (rest.length >= headBytes && !this.#connection.destroyed) {
        const end = headBytes + rest.readUIntBE(5, 3)
        if (end > frameBytes) throw new Error('a frame is too large')
        if (rest.length < end) break
        await this.#take(rest.subarray(0, end))
        rest = rest.subarray(end)
      }
    }
  }

  async #take(frame: Buffer): Promise<void> {
    const [isLast, body] = [(frame[4]! & fin) !== 0, frame.subarray(headBytes)]
    if (frame[0]! < 0x80) return await this.#receive(frame.readUInt32BE(0), body, isLast)
    if (frame.readUInt16BE(0) !== controlOfVersion3) throw new Error('this is not SPDY/3')
    const [type, id] = [frame.readUInt16BE(2), body.length < 4 ? 0 : body.readUInt32BE(0)]
    if (type === types.synStream) await this.#open(id, this.#readHeaders(body.subarray(10)), isLast)
    else if (type === types.headers) this.#readHeaders(body.subarray(4))
    else if (type === types.ping && id % 2 === 1) await this.#control(types.ping, words(id))
    else if (type === types.reset) this.#forget(id)?.destroy()
  }

  async #open(id: number, headers: Map<string, string>, isLast: boolean): Promise<void> {
    if (this.#streams.size >= streamsLimit || this.#streams.has(id))
      return await this.#control(types.reset, words(id, resetCodes.refused))
    const stream = this.#createStream(id)
    this.#streams.set(id, stream)
    if (isLast) stream.push(null)
    const replied = this.#control(types.synReply, words(id), noHeaders(!this.#hasReplied))
    this.#hasReplied = true
    this.#onStream(stream, headers)
    await replied
  }

  #createStream(id: number): Duplex {
    const resume = () => this.#full?.id === id && this.#full.resume()
    const stream: Duplex = new Duplex({
      read: resume,
      write: (bytes, _, done) => void this.#send(id, 0, bytes).then(() => done()),
      final: (done) => void this.#send(id, fin).then(() => done()),
      destroy: (error, done) => {
        resume()
        const isCut = this.#forget(id) !== undefined && !stream.writableFinished
        if (isCut) void this.#control(types.reset, words(id, resetCodes.cancelled))
        done(error)
      },
    })
    return stream.on('error', () => undefined)
  }

  #forget(id: number): Duplex | undefined {
    const stream = this.#streams.get(id)
    this.#streams.delete(id)
    return stream
  }

  async #receive(id: number, bytes: Buffer, isLast: boolean): Promise<void> {
    const stream = this.#streams.get(id)
    if (stream === undefined) return
    const hasRoom = bytes.length === 0 || stream.push(bytes)
    if (isLast) stream.push(null)
    if (hasRoom || isLast || stream.destroyed) return
    await new Promise<void>((resume) => {
      this.#full = { id, resume }
    })
    this.#full = undefined
  }

  #control(type: number, ...parts: Buffer[]): Promise<void> {
    return this.#send(controlOfVersion3 * 0x10000 + type, 0, ...parts)
  }

  /** Resolves when the system has taken the frame, or the connection has ended. */
  #send(firstWord: number, flags: number, ...parts: Buffer[]): Promise<void> {
    const length = parts.reduce((sum, part) => sum + part.length, 0)
    const frame = Buffer.concat([words(firstWord, flags * 0x1000000 + length), ...parts])
    return new Promise((resolve) => this.#connection.write(frame, () => resolve()))
  }
}

function words(...values: number[]): Buffer {
  const bytes = Buffer.alloc(4 * values.length)
  for (const [i, value] of values.entries()) bytes.writeUInt32BE(value, 4 * i)
  return bytes
}
