/** The connections to an instance that speaks HTTP/2 without TLS, as servers of gRPC do. */
import type { ClientHttp2Session, ClientHttp2Stream } from 'node:http2'
import type { Socket } from 'node:net'
import { dial } from '../../discovery/dial.ts'
import type { Instance } from '../../discovery/table.ts'
import { ingressLimits } from '../table/limits.ts'
import { forHttp2, type Headers } from './exchange.ts'
import type { AnswerListener, Failure, Outgoing, Upstream } from './upstream.ts'

const { connect, constants } = process.getBuiltinModule('node:http2')
/** MiB of answers that wait for their clients. The usual 10 are reached by 160 slow ones, and then all are refused. */
const sessionMib = 512
/** An instance that has not told its limit yet is taken to allow so many streams (RFC 9113, 6.5.2). */
const usualStreams = 100

interface Connection {
  readonly session: Promise<ClientHttp2Session | undefined>
  streams: number
  streamsMax: number
}

export class Http2Upstream implements Upstream {
  readonly #instance: Instance
  /** A request that is over the instance's limit would wait in its connection, so it gets another one. */
  readonly #connections = new Set<Connection>()

  constructor(instance: Instance) {
    this.#instance = instance
  }

  send(request: Outgoing, listener: AnswerListener): () => void {
    const over = new AbortController()
    const fail = (failure: Failure) => {
      if (over.signal.aborted) return
      over.abort()
      listener.onFailure(failure)
    }
    const connection =
      [...this.#connections].find(({ streams, streamsMax }) => streams < streamsMax) ?? this.#add()
    connection.streams++
    over.signal.addEventListener('abort', () => connection.streams--)
    connection.session
      .then((session) => {
        if (session === undefined) fail('unreachable')
        else if (!over.signal.aborted)
          follow(begin(session, request, over.signal), listener, over.signal, fail)
      })
      .catch(() => fail('refused'))
    return () => over.abort()
  }

  close(): void {
    for (const { session } of this.#connections) void session.then((each) => each?.close())
    this.#connections.clear()
  }

  #add(): Connection {
    const session = dial(this.#instance).then((socket) => this.#open(connection, socket))
    const connection: Connection = { session, streams: 0, streamsMax: usualStreams }
    this.#connections.add(connection)
    return connection
  }

  #open(connection: Connection, socket: Socket | undefined): ClientHttp2Session | undefined {
    const forget = () => this.#connections.delete(connection)
    if (socket === undefined) return void forget()
    socket.allowHalfOpen = false
    const options = {
      createConnection: () => socket.resume(),
      maxHeaderListPairs: ingressLimits.headerFields,
      maxSessionMemory: sessionMib,
      settings: { enablePush: false },
    }
    const session = connect('http://instance', options)
    session.on('goaway', forget).on('close', forget).on('error', forget)
    session.on('remoteSettings', ({ maxConcurrentStreams = usualStreams }) => {
      connection.streamsMax = Math.max(1, maxConcurrentStreams)
    })
    session.setTimeout(ingressLimits.keepAliveMs, () => {
      forget()
      session.close()
    })
    return session
  }
}

function begin(
  session: ClientHttp2Session,
  request: Outgoing,
  signal: AbortSignal,
): ClientHttp2Stream {
  const { method, url, authority, headers, body } = request
  const head = {
    ...forHttp2(headers),
    te: 'trailers',
    ':method': method,
    ':path': url,
    ':authority': authority,
  }
  const stream = session.request(head, { endStream: body === undefined, signal })
  body?.open().pipe(stream)
  return stream
}

function follow(
  stream: ClientHttp2Stream,
  listener: AnswerListener,
  over: AbortSignal,
  fail: (failure: Failure) => void,
): void {
  let trailers: Headers | undefined
  let state: 'asked' | 'answering' | 'answered' = 'asked'
  const resume = () => stream.resume()
  stream.on('response', (headers, flags) => {
    state = flags & constants.NGHTTP2_FLAG_END_STREAM ? 'answered' : 'answering'
    if (!over.aborted)
      listener.onHead(headers[':status']!, headers as Headers, state === 'answered')
  })
  stream.on(
    'data',
    (chunk: Buffer) => over.aborted || listener.onData(chunk, resume) || stream.pause(),
  )
  stream.on('trailers', (headers: Headers) => {
    trailers = headers
  })
  stream.on('end', () => {
    // A stream that was reset seems to end in order, too.
    if (over.aborted || state !== 'answering' || (stream.rstCode && trailers === undefined)) return
    state = 'answered'
    listener.onEnd(trailers)
  })
  stream.on('error', () => undefined)
  stream.on('close', () => {
    const isRefused = state === 'asked' && stream.rstCode === constants.NGHTTP2_REFUSED_STREAM
    if (state !== 'answered') fail(isRefused ? 'refused' : 'broken')
  })
}
