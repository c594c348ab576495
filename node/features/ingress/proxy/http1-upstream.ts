/** The connections to an instance that speaks HTTP/1.1. */
import { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { Client, type Dispatcher } from 'undici'
import { dial } from '../../discovery/dial.ts'
import type { Instance } from '../../discovery/table.ts'
import { ingressLimits } from '../table/limits.ts'
import type { Headers } from './exchange.ts'
import type { AnswerListener, Outgoing, Upstream } from './upstream.ts'

/**
 * A request is lost if the instance closes an idle connection at the same moment. Some servers do that after 2 s, and
 * do not say so.
 */
const keepAliveMs = 1000
const unreachable = new Error('the instance does not accept connections')
const cancelled = new Error('the request is cancelled')

export class Http1Upstream implements Upstream {
  readonly #options: Client.Options
  /** Each has one connection at most. The pool of undici would look through all of them twice for each request. */
  readonly #idle: Client[] = []
  #isClosed = false

  constructor(instance: Instance) {
    this.#options = {
      connect: (_, done) =>
        void dial(instance).then((socket) =>
          socket ? done(null, readingOn(socket)) : done(unreachable, null),
        ),
      keepAliveTimeout: keepAliveMs,
      maxHeaderSize: ingressLimits.headerBytes,
      // The proxy has its own clock for these.
      ...{ headersTimeout: 0, bodyTimeout: 0 },
    }
  }

  send(
    { method, url, authority, headers, body, isWebSocket }: Outgoing,
    listener: AnswerListener,
  ): () => void {
    const handler = new Handler(listener)
    const client = this.#idle.pop() ?? this.#newClient()
    headers.host = authority
    const upgrade = isWebSocket ? 'websocket' : null
    const request = {
      method,
      path: url,
      headers,
      body: body?.open() ?? null,
      upgrade,
      blocking: false,
    }
    client.dispatch(request, handler)
    return () => handler.cancel()
  }

  close(): void {
    this.#isClosed = true
    for (const client of this.#idle.splice(0)) this.#takeBack(client)
  }

  #newClient(): Client {
    const client: Client = new Client('http://instance', this.#options)
    return client.on('drain', () => this.#takeBack(client))
  }

  #takeBack(client: Client): void {
    if (this.#isClosed) client.close().catch(() => undefined)
    else this.#idle.push(client)
  }
}

/**
 * An instance may refuse an upload and hang up without reading it. Node.js closes a socket when a write fails, and the
 * refusal would be lost. So writes do not fail, and the request ends with what is read.
 */
function readingOn(socket: Socket): Socket {
  const [write, writev] = [socket._write, socket._writev!]
  socket._write = (chunk, encoding, done) => write.call(socket, chunk, encoding, () => done())
  socket._writev = (chunks, done) => writev.call(socket, chunks, () => done())
  return socket
}

/** undici reads a file at its first connection, which a process that has given up root may not be able to do. */
export async function loadParser(): Promise<void> {
  const client = new Client('http://nobody', {
    connect: (_, done) => setImmediate(done, null, new Socket()),
  })
  client.request({ method: 'GET', path: '/' }).catch(() => undefined)
  await new Promise((resolve) => client.once('connect', resolve))
  await client.destroy()
}

type Controller = Dispatcher.DispatchController

class Handler implements Dispatcher.DispatchHandler {
  #listener: AnswerListener | undefined
  #controller: Controller | undefined
  /** The bytes of the body that are still to come. It is NaN while that is unknown. */
  #remaining = Number.NaN
  readonly #resume = () => this.#controller?.resume()

  constructor(listener: AnswerListener) {
    this.#listener = listener
  }

  cancel(): void {
    if (this.#finish() !== undefined) this.#controller?.abort(cancelled)
  }

  onRequestStart(controller: Controller): void {
    this.#controller = controller
    if (this.#listener === undefined) controller.abort(cancelled)
  }

  onResponseStart(_: Controller, status: number, headers: Headers): void {
    if (status < 200) return
    this.#remaining = status === 204 || status === 304 ? 0 : Number(headers['content-length'])
    this.#listener?.onHead(status, headers, false)
  }

  onResponseData(controller: Controller, chunk: Buffer): void {
    this.#remaining -= chunk.length
    if (this.#listener?.onData(chunk, this.#resume) === false) controller.pause()
  }

  onResponseEnd(_: Controller, trailers: Headers): void {
    this.#finish()?.onEnd(Object.keys(trailers).length > 0 ? trailers : undefined)
  }

  onRequestUpgrade(_: Controller, __: number, headers: Headers, socket: Duplex): void {
    const listener = this.#finish()
    if (listener === undefined) socket.destroy()
    else listener.onUpgrade(headers, socket)
  }

  onResponseError(_: Controller, error: Error): void {
    // undici fails some complete answers: a 204 or 304 with a length, and a length with trailing spaces.
    if (this.#remaining === 0) return void this.#finish()?.onEnd(undefined)
    const unsent = error === unreachable ? 'unreachable' : 'refused'
    queueMicrotask(() =>
      this.#finish()?.onFailure(this.#controller === undefined ? unsent : 'broken'),
    )
  }

  #finish(): AnswerListener | undefined {
    const listener = this.#listener
    this.#listener = undefined
    return listener
  }
}
