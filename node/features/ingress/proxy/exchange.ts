/** A request of a client and the way to answer it, whichever version of HTTP the client speaks. */
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http'
import type { ServerHttp2Stream } from 'node:http2'
import type { Socket } from 'node:net'
import type { Duplex, Readable } from 'node:stream'
import { http } from '../../../base/http.ts'

export type Headers = IncomingHttpHeaders

export interface Exchange {
  readonly method: string
  /** The path with its query. */
  readonly url: string
  readonly authority: string
  readonly headers: Headers
  readonly body: Readable | undefined
  /** The router replaces these two with what a trusted proxy says. */
  client: string
  isSecure: boolean
  /** Headers that authentication has set or removed for the instance. */
  replaced?: Headers
  /** The connection of a client that asks for a WebSocket. */
  readonly upgraded: Duplex | undefined
  /** Throws if the headers cannot be sent. With `isEnd` there is no body. */
  respond(status: number, headers: Headers, isEnd: boolean): void
  /** Returns false if the client is behind. `resume` is called when it has caught up. */
  write(chunk: Buffer | string, resume: () => void): boolean
  end(trailers?: Headers): void
  /** Tells the client that the answer is not whole. */
  abort(): void
  /** The listener is called when the answer is sent or the client has left, and perhaps twice. */
  onClose(listener: () => void): void
}

const lingerMs = 2000
const absoluteUrl = /^https?:\/\/([^/?]*)\/?(.*)/i

export class Http1Exchange implements Exchange {
  readonly method: string
  readonly url: string
  readonly authority: string
  readonly headers: Headers
  readonly body: Readable | undefined
  client: string
  isSecure: boolean
  readonly upgraded: Duplex | undefined
  readonly #response: ServerResponse
  #isBegun = false
  #length = Number.NaN
  /** It is the body of an answer that has come in one piece. */
  #whole: Buffer | string | undefined

  constructor(request: IncomingMessage, response: ServerResponse, upgraded?: Duplex) {
    const { method = '', url = '', headers, socket } = request
    const absolute = url.startsWith('/') ? null : absoluteUrl.exec(url)
    const hasBody =
      headers['transfer-encoding'] !== undefined || Number(headers['content-length']) > 0
    this.method = method
    this.url = absolute ? `/${absolute[2]}` : url
    this.authority = absolute?.[1] ?? headers.host ?? ''
    this.headers = headers
    this.body = hasBody ? request : undefined
    this.client = addressOf(socket)
    this.isSecure = 'encrypted' in socket
    this.upgraded = upgraded
    this.#response = response
  }

  respond(status: number, headers: Headers, isEnd: boolean): void {
    const response = this.#response
    if (status >= 400 && this.body !== undefined && !response.req.complete) closeAfter(response)
    response.writeHead(status, http.STATUS_CODES[status] ?? '', withLengthLast(headers))
    this.#length = Number(headers['content-length'])
    if (isEnd) response.end()
    // Node.js holds the head back until the body begins, which in a stream of events may take long.
    else if (headers['content-length'] === undefined)
      setImmediate(() => this.#isBegun || response.write('', 'latin1'))
  }

  write(chunk: Buffer | string, resume: () => void): boolean {
    const isWhole = !this.#isBegun && chunk.length === this.#length
    this.#isBegun = true
    if (isWhole) this.#whole = chunk
    if (isWhole || this.#response.write(chunk)) return true
    this.#response.once('drain', resume)
    return false
  }

  end(trailers?: Headers): void {
    this.#isBegun = true
    if (trailers !== undefined) this.#response.addTrailers(trailers)
    // The short answers of one turn of the event loop are written together, which costs less than one after each read.
    if (this.#whole !== undefined) setImmediate(() => this.#response.end(this.#whole))
    else this.#response.end()
  }

  abort(): void {
    this.#isBegun = true
    this.#response.destroy()
  }

  onClose(listener: () => void): void {
    const response = this.#response
    response.on('close', listener)
    if (response.socket !== null) return
    // It waits behind other answers in its connection, and is not told if that ends before its turn.
    const { socket } = response.req
    socket.setMaxListeners(0).on('close', listener)
    response.once('socket', () => socket.off('close', listener))
  }
}

export class Http2Exchange implements Exchange {
  readonly method: string
  readonly url: string
  readonly authority: string
  readonly headers: Headers
  readonly body: Readable | undefined
  client: string
  isSecure: boolean
  readonly upgraded = undefined
  readonly #stream: ServerHttp2Stream
  #trailers: Headers = {}

  constructor(stream: ServerHttp2Stream, headers: Headers) {
    this.method = String(headers[':method'])
    this.url = String(headers[':path'] ?? '')
    this.authority = String(headers[':authority'] ?? headers.host ?? '')
    this.headers = headers
    this.body = stream.endAfterHeaders ? undefined : stream
    this.client = addressOf(stream.session?.socket)
    this.isSecure = stream.session?.encrypted === true
    this.#stream = stream
    stream.on('error', () => undefined)
    stream.once('wantTrailers', () => this.#sendTrailers())
    if (headers.expect === '100-continue' && this.#isOpen)
      stream.additionalHeaders({ ':status': 100 })
  }

  get #isOpen(): boolean {
    return !this.#stream.closed && !this.#stream.destroyed
  }

  respond(status: number, headers: Headers, isEnd: boolean): void {
    if (!this.#isOpen) return
    if (status === 204) headers['content-length'] = undefined
    // gRPC tells an error by a head that ends the stream.
    this.#stream.respond(
      { ...forHttp2(headers), ':status': status },
      { endStream: isEnd, waitForTrailers: !isEnd },
    )
  }

  write(chunk: Buffer | string, resume: () => void): boolean {
    if (!this.#stream.writable || this.#stream.write(chunk)) return true
    this.#stream.once('drain', resume)
    return false
  }

  end(trailers: Headers = {}): void {
    this.#trailers = trailers
    this.#stream.end()
  }

  abort(): void {
    this.#stream.destroy(new Error('the response is incomplete'))
  }

  onClose(listener: () => void): void {
    // The body of a client that has left seems to end in order. `aborted` comes before that.
    this.#stream.on('aborted', listener).on('close', listener)
  }

  #sendTrailers(): void {
    try {
      this.#stream.sendTrailers(forHttp2(this.#trailers))
    } catch {
      this.abort()
    }
  }
}

/**
 * Nobody wants the rest of a body that is refused. But a connection that is closed while that still comes is reset, and
 * the client may then miss the answer. So it has a moment to close the connection by itself.
 */
function closeAfter(response: ServerResponse): void {
  const { socket } = response.req
  response.shouldKeepAlive = false
  socket.destroySoon = () => {
    socket.end()
    setTimeout(() => socket.destroy(), lingerMs).unref()
  }
}

/** Node.js takes the name of a download for UTF-8 if the length comes before it, and then refuses most letters. */
function withLengthLast(headers: Headers): Headers {
  if (headers['content-disposition'] === undefined) return headers
  const { 'content-length': length, ...others } = headers
  return length === undefined ? headers : { ...others, 'content-length': length }
}

/**
 * Node.js refuses to send some headers twice in HTTP/2, and joins those that it reads. Some libraries of gRPC cannot
 * read binary values that are joined.
 */
export function forHttp2(headers: Headers): Headers {
  for (const name in headers) {
    const value = headers[name]
    if (name.endsWith('-bin') && typeof value === 'string') headers[name] = value.split(', ')
    else if (Array.isArray(value) && name !== 'set-cookie')
      headers[name] = [...new Set(value)].join(', ')
  }
  return headers
}

function addressOf(socket: Socket | undefined): string {
  const address = socket?.remoteAddress ?? ''
  return address.startsWith('::ffff:') ? address.slice('::ffff:'.length) : address
}
