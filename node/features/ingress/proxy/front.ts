/** Takes the connections of clients, with TLS and without, and finds out which version of HTTP each one speaks. */
import { once } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { ServerHttp2Session, ServerHttp2Stream } from 'node:http2'
import { createServer, type Server, Socket } from 'node:net'
import {
  createSecureContext,
  createServer as createTlsServer,
  type SecureContext,
  TLSSocket,
} from 'node:tls'
import { http } from '../../../base/http.ts'
import type { HostPort } from '../../../cluster/network/wire/address.ts'
import { peek } from '../../../http/tls.ts'
import { ingressLimits } from '../table/limits.ts'
import { forHost } from '../table/match.ts'
import { type Exchange, Http1Exchange, Http2Exchange } from './exchange.ts'

/** By host: a key and its chain of certificates in one text of PEM. `*` is for all other hosts. */
export type Certificates = { readonly [host: string]: string }

const protocols = ['h2', 'http/1.1']
const http2 = process.getBuiltinModule('node:http2')
/** A client that is busy sends its next request within this time, and is told in the answer to connect anew. */
const lastRequestMs = 2000
/** All processes of an ingress listen on the same ports, and the kernel deals the connections out. */
export const reusePort = process.platform === 'linux'

export class Front {
  readonly #serve: (exchange: Exchange) => void
  readonly #http1 = this.#createHttp1()
  readonly #http2 = this.#createHttp2()
  readonly #plain = createServer(
    { noDelay: true, allowHalfOpen: true },
    (socket) => void this.#sniff(socket),
  )
  readonly #secure = this.#createSecure()
  readonly #sessions = new Set<ServerHttp2Session>()
  #certificates = new Map<string, string>()
  /** By their PEM. They are made when a client first asks for them. */
  #contexts = new Map<string, SecureContext>()
  #isDraining = false

  constructor(serve: (exchange: Exchange) => void) {
    this.#serve = serve
  }

  /** Rejects if it cannot listen. */
  async listen(plain: HostPort | undefined, secure: HostPort | undefined): Promise<void> {
    if (plain !== undefined) await listen(this.#plain, plain)
    if (secure !== undefined) await listen(this.#secure, secure)
  }

  /** Connections that are open keep their certificate. */
  setCertificates(certificates: Certificates): void {
    const pems = new Set(Object.values(certificates))
    this.#certificates = new Map(Object.entries(certificates))
    this.#contexts = new Map([...this.#contexts].filter(([pem]) => pems.has(pem)))
    const fallback = this.#certificates.get('*')
    this.#secure.setSecureContext(fallback === undefined ? {} : { key: fallback, cert: fallback })
  }

  /** Takes no more connections, and resolves when all have ended. */
  async drain(): Promise<void> {
    this.#isDraining = true
    for (const session of this.#sessions) session.close()
    const timer = setInterval(() => this.#http1.closeIdleConnections(), lastRequestMs)
    await Promise.all(
      [this.#plain, this.#secure].map((server) => new Promise((resolve) => server.close(resolve))),
    )
    clearInterval(timer)
  }

  async #sniff(socket: Socket): Promise<void> {
    const first = await peek(socket, ingressLimits.headMs)
    if (first === undefined) socket.destroy()
    else this.#accept(socket, first.toString('latin1', 0, 4) === 'PRI ')
  }

  #accept(socket: Socket, isHttp2: boolean): void {
    if (!isHttp2) return void this.#http1.emit('connection', socket.resume())
    socket.allowHalfOpen = false
    // Node.js would wait for ever for a client that does not close its side.
    socket.once('finish', () => setTimeout(() => socket.destroy(), lastRequestMs).unref())
    this.#http2.emit('connection', socket)
  }

  #createSecure() {
    const server = createTlsServer({
      noDelay: true,
      ALPNProtocols: protocols,
      handshakeTimeout: ingressLimits.headMs,
      SNICallback: (name, done) => done(null, this.#contextFor(name.toLowerCase())),
    })
    server.on('tlsClientError', (_, socket) => socket.destroy())
    return server.on('secureConnection', (socket) =>
      this.#accept(socket, socket.alpnProtocol === 'h2'),
    )
  }

  #contextFor(host: string): SecureContext | undefined {
    const pem = forHost(this.#certificates, host)
    if (pem === undefined) return undefined
    if (!this.#contexts.has(pem)) this.#contexts.set(pem, contextOf(pem))
    return this.#contexts.get(pem)
  }

  #createHttp1() {
    const { headerBytes, headMs, keepAliveMs } = ingressLimits
    const options = {
      ...{ maxHeaderSize: headerBytes, headersTimeout: headMs, keepAliveTimeout: keepAliveMs },
      // A body may take as long as it likes, while its pieces keep coming.
      ...{ requestTimeout: 0, connectionsCheckingInterval: 5000 },
      shouldUpgradeCallback: isWebSocket,
    }
    const server = http.createServer(options, (request, response) => {
      if (this.#isDraining) response.shouldKeepAlive = false
      this.#serve(new Http1Exchange(request, response))
    })
    server.on('upgrade', (request, socket: Socket, head) => this.#upgrade(request, socket, head))
    // It begins to watch the times of its connections with this event.
    server.emit('listening')
    return server
  }

  /** Another protocol, such as h2c, would let the client send an instance requests that no route has seen. */
  #upgrade(request: IncomingMessage, socket: Socket, head: Buffer): void {
    socket.on('error', () => socket.destroy())
    const response: ServerResponse = new http.ServerResponse(request)
    response.shouldKeepAlive = false
    try {
      response.assignSocket(socket)
    } catch {
      // An earlier request in this connection has no answer yet.
      return void socket.destroy()
    }
    response.on('finish', () => socket.destroySoon())
    socket.on('drain', () => response.emit('drain'))
    if (!isWebSocket(request)) return void response.writeHead(400).end()
    socket.unshift(head)
    this.#serve(new Http1Exchange(request, response, socket))
  }

  #createHttp2() {
    const { streams, headerBytes, headerFields, keepAliveMs } = ingressLimits
    const server = http2.createServer({
      settings: { maxConcurrentStreams: streams, maxHeaderListSize: headerBytes },
      maxHeaderListPairs: headerFields,
      maxSessionMemory: 32,
    })
    server.on('session', (session) => {
      this.#sessions.add(session)
      session.once('close', () => this.#sessions.delete(session))
      session.setTimeout(keepAliveMs, () => session.close())
    })
    return server.on('stream', (stream, headers) =>
      this.#serve(new Http2Exchange(stream as ServerHttp2Stream, headers)),
    )
  }
}

/**
 * A client that is asked for another key share says its protocols again, and then to the context of its host. Node.js
 * teaches a context to choose among them only when it begins a connection with that context.
 */
function contextOf(pem: string): SecureContext {
  const secureContext = createSecureContext({ key: pem, cert: pem })
  new TLSSocket(new Socket(), { isServer: true, secureContext, ALPNProtocols: protocols }).destroy()
  return secureContext
}

function isWebSocket({ method, headers }: IncomingMessage): boolean {
  const hasBody =
    headers['transfer-encoding'] !== undefined || Number(headers['content-length']) > 0
  return method === 'GET' && !hasBody && headers.upgrade?.toLowerCase() === 'websocket'
}

export async function listen(server: Server, { host, port }: HostPort): Promise<void> {
  server.maxConnections = ingressLimits.connections
  await once(server.listen({ host, port, reusePort, backlog: 4096 }), 'listening')
  // A process without a free file refuses a connection, and goes on.
  server.on('error', () => undefined)
}
