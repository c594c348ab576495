/**
 * A client of the HTTP API. It uses `node:http` because `fetch` gives up on a body in which nothing comes for five
 * minutes, and the logs of a quiet service are such a body.
 */

import type { IncomingMessage } from 'node:http'
import type { Readable } from 'node:stream'
import type { WebSocket } from 'ws'
import { httpFor } from '../base/http.ts'
import { passOn } from '../base/pass-on.ts'
import { clusterHeader } from '../http/cluster-header.ts'
import { AgentList, type FailoverOptions } from './agent-list.ts'
import { lacksEarlierWrite, probe } from './earlier-writes.ts'
import { type Endpoint, watchConnecting } from './endpoint.ts'
import { type Attempt, failOver, isRepeatable } from './failover.ts'
import { CommandFailure } from './failure.ts'
import { LastWrite } from './last-write.ts'
import { readAll, refusalIn, unreachable } from './request-failures.ts'
import { listAll, type Query, withQuery } from './requests.ts'
import type { WriteCache } from './write-cache.ts'

export const defaultApi = 'http://127.0.0.1:4600'

/** After this silence the system asks whether the machine of the agent is still there. */
const keepAliveMs = 15_000
/** How long a connection or a health check may take. The short time applies if another agent can take over. */
const patientMs = 30_000
const impatientMs = 4000
const learnMs = 3000

/** The agent uses the same type (http/archive.ts), but its code is not loaded here. */
const archiveType = 'application/x-tar'

export interface Ask {
  readonly method?: 'GET' | 'POST' | 'PUT' | 'DELETE'
  readonly path: string
  readonly query?: Query
  /** Sent as JSON. */
  readonly body?: unknown
  /** Sent in place of a body. The answer may come before all of it is sent. */
  readonly archive?: Readable
  readonly headers?: { readonly [name: string]: string }
  readonly signal?: AbortSignal
}

export interface Answered {
  readonly status: number
  readonly body: unknown
}

export interface ClientOptions extends FailoverOptions {
  readonly writeCache?: WriteCache | undefined
}

export class Client {
  /** The token that the user has given. */
  readonly givenToken: string | undefined
  /** It is called with each warning in the header of an answer. */
  onWarning: ((text: string) => void) | undefined
  onFailover: ((from: URL, to: URL) => void) | undefined
  /** It is called if an agent lacks the write of an earlier command. */
  onStale: ((api: URL) => void) | undefined
  readonly #writeCache: WriteCache | undefined
  /** The hosts that have had their time to get that write. */
  readonly #caughtUp = new Set<string>()
  readonly #lastWrite = new LastWrite()
  readonly #agents: AgentList

  constructor(api: URL, token: string | undefined, options: ClientOptions = {}) {
    this.#writeCache = options.writeCache
    this.givenToken = token
    this.#agents = new AgentList(api, token, options)
  }

  /** The agent that answered last, or the first address. */
  get api(): URL {
    return this.#agents.current.api
  }

  get token(): string | undefined {
    return this.#agents.current.token
  }

  get hasOtherAgents(): boolean {
    return this.#agents.hasOthers
  }

  /** Returns a client of the current agent, which demands the same proof of it. */
  withToken(token: string): Client {
    return new Client(this.api, token, { ca: this.#agents.current.ca })
  }

  /** Resolves when the client has learned the other agents, which it does after its first answer. */
  async learned(): Promise<void> {
    await this.#agents.updated
  }

  async get<T>(path: string, query: Query = {}): Promise<T> {
    return (await this.ask({ path, query })).body as T
  }

  async post<T>(path: string, body?: unknown, query: Query = {}): Promise<T> {
    return (await this.ask({ method: 'POST', path, body, query })).body as T
  }

  async put<T>(path: string, body?: unknown, query: Query = {}): Promise<T> {
    return (await this.ask({ method: 'PUT', path, body, query })).body as T
  }

  async delete<T>(path: string, query: Query = {}): Promise<T> {
    return (await this.ask({ method: 'DELETE', path, query })).body as T
  }

  /** All items of a list, which is read page by page. */
  async list<T>(path: string, query: Query = {}): Promise<T[]> {
    return await listAll<T>(withQuery(path, query), (page) => this.get(page))
  }

  async ask(ask: Ask): Promise<Answered> {
    const { answer, text } = await this.#atAnyAgent(ask, async (attempt) => {
      const answer = await this.#open(ask, attempt)
      return { answer, text: await readAll(answer) }
    })
    const isJson = answer.headers['content-type']?.startsWith('application/json')
    const body: unknown = isJson ? JSON.parse(text) : text
    this.#noteWrite(answer, body)
    const [, warning] = /^299 - "([^"]*)"$/.exec(answer.headers.warning ?? '') ?? []
    if (warning !== undefined && ask.path.startsWith('/v1/')) this.onWarning?.(warning)
    return { status: answer.statusCode!, body }
  }

  /** Resolves as soon as the answer begins. Rejects with a CommandFailure where the answer is a problem. */
  async open(ask: Ask): Promise<IncomingMessage> {
    return await this.#atAnyAgent(ask, (attempt) => this.#open(ask, attempt))
  }

  /** Opens a WebSocket, and rejects as `open` does. Nothing is read from it before `createWebSocketStream`. */
  async openWebSocket(path: string, query: URLSearchParams, protocol: string): Promise<WebSocket> {
    // The handshake of `exec` starts a command, so it counts as a write.
    const method = path.endsWith('/forward') ? 'GET' : 'POST'
    return await this.#atAnyAgent({ method, path }, (attempt) =>
      this.#upgrade(`${path}?${query}`, protocol, attempt),
    )
  }

  get #connectMs(): number {
    return this.#agents.hasOthers ? impatientMs : patientMs
  }

  async #atAnyAgent<T>(ask: Ask, send: (attempt: Attempt) => Promise<T>): Promise<T> {
    // If the stream fails before it is read, reading it reports that.
    ask.archive?.on('error', () => undefined)
    // An upload cannot be repeated, so a read chooses a live agent for it.
    if (ask.archive !== undefined && this.hasOtherAgents)
      await this.#atAnyAgent(probe, async (attempt) => readAll(await this.#send(probe, attempt)))
    const sendWhenCurrent = async (attempt: Attempt): Promise<T> => {
      if (ask.path.startsWith('/v1/')) await this.#catchUp(attempt.endpoint, ask.signal)
      return await send(attempt)
    }
    return failOver(this.#agents, ask, sendWhenCurrent, (from, to) => this.onFailover?.(from, to))
  }

  #noteWrite({ headers }: IncomingMessage, body: unknown): void {
    const readToken = this.#lastWrite.note(body)
    const cluster = headers[clusterHeader]
    // The local token is valid at one agent only.
    if (readToken !== undefined && typeof cluster === 'string' && this.token === this.givenToken)
      this.#writeCache?.add(cluster, readToken)
  }

  async #catchUp(endpoint: Endpoint, signal: AbortSignal | undefined): Promise<void> {
    const { api } = endpoint
    if (this.#caughtUp.has(api.host)) return
    const writes = this.#writeCache?.recent() ?? []
    const send = (ask: Ask): Promise<IncomingMessage> =>
      this.#send({ ...ask, ...(signal && { signal }) }, { endpoint })
    const isStale = writes.length > 0 && (await lacksEarlierWrite(writes, send))
    if (isStale && !this.#caughtUp.has(api.host)) this.onStale?.(api)
    this.#caughtUp.add(api.host)
  }

  async #open(ask: Ask, attempt: Attempt): Promise<IncomingMessage> {
    const { endpoint } = attempt
    const sent = endpoint.token
    const answer = await this.#send(ask, attempt)
    const status = answer.statusCode ?? 0
    const isDone = status >= 200 && status < 300
    const cluster = answer.headers[clusterHeader] as string | undefined
    if (cluster !== undefined || (isDone && ask.path.startsWith('/v1/')))
      this.#agents.noteAnswer(endpoint, cluster, async (path) => {
        const told = await this.#send({ path, signal: AbortSignal.timeout(learnMs) }, { endpoint })
        return JSON.parse(await readAll(told))
      })
    if (isDone) return answer
    // An agent has started since the local token was read, as it does in an upgrade.
    if (status === 401 && endpoint.token !== sent && ask.archive === undefined) {
      answer.resume()
      return await this.#open(ask, attempt)
    }
    throw await refusalIn(answer, this.givenToken)
  }

  async #upgrade(path: string, protocol: string, attempt: Attempt): Promise<WebSocket> {
    const { WebSocket } = await import('ws')
    const { endpoint } = attempt
    const url = endpoint.urlOf(path)
    url.protocol = url.protocol.replace('http', 'ws')
    const socket = new WebSocket(url, protocol, {
      ...(await endpoint.options()),
      headers: endpoint.authorization(),
      perMessageDeflate: false,
      handshakeTimeout: 2 * patientMs,
      finishRequest: (request) => {
        watchConnecting(request, this.#connectMs, () => {
          attempt.mayHaveArrived = true
        })
        request.end()
      },
    })
    return await new Promise((resolve, reject) => {
      socket.once('open', () => {
        // The first messages can come together with the answer, before anybody listens to them.
        socket.pause()
        resolve(socket)
      })
      socket.once('upgrade', ({ socket }) => socket.setKeepAlive(true, keepAliveMs))
      socket.once('unexpected-response', (_request, answer) => {
        refusalIn(answer, this.givenToken).then(reject, reject)
      })
      socket.once('error', (error) => reject(unreachable(endpoint, error)))
    })
  }

  async #send(ask: Ask, attempt: Attempt): Promise<IncomingMessage> {
    const { method = 'GET', path, query = {}, body, archive, headers, signal } = ask
    const { endpoint } = attempt
    const url = endpoint.urlOf(withQuery(path, query))
    const text = body === undefined ? undefined : JSON.stringify(body)
    const options = await endpoint.options()
    return await new Promise((resolve, reject) => {
      let canResume = isRepeatable(ask)
      const asked = httpFor(url.protocol).request(url, {
        ...options,
        method,
        signal,
        headers: {
          ...(text !== undefined && {
            'content-type': 'application/json',
            'content-length': Buffer.byteLength(text),
          }),
          ...(archive && { 'content-type': archiveType }),
          ...endpoint.authorization(),
          ...traceContext(),
          ...(method === 'GET' && this.#lastWrite.headers()),
          ...headers,
        },
      })
      watchConnecting(asked, this.#connectMs, () => {
        attempt.mayHaveArrived = true
        endpoint.monitor(asked, () => {
          if (!this.#agents.hasOthers) return undefined
          return canResume ? impatientMs : patientMs
        })
      })
      asked.once('response', (answer) => {
        canResume = query.follow === true
        // Nobody wants the rest of an archive that was refused.
        if (archive !== undefined) answer.once('end', () => asked.destroy())
        resolve(answer)
      })
      asked.on('error', (error: NodeJS.ErrnoException) => {
        if (error.code === 'ETIMEDOUT' || error.code === 'EHOSTUNREACH')
          this.#agents.avoid(endpoint)
        const isUnderWay = archive !== undefined && attempt.mayHaveArrived
        reject(isUnderWay ? new CommandFailure(brokeOff) : unreachable(endpoint, error))
      })
      if (archive === undefined) asked.end(text)
      else
        passOn(archive, asked).catch((error) => {
          reject(error)
          asked.destroy()
        })
    })
  }
}

/** A pipeline that is traced names its span in these variables, as OpenTelemetry specifies for programs. */
function traceContext(): { traceparent?: string; tracestate?: string } {
  const { TRACEPARENT: traceparent = '', TRACESTATE: tracestate = '' } = process.env
  const isHeader = (value: string) => /^[ -~]{1,512}$/.test(value)
  return isHeader(traceparent) ? { traceparent, ...(isHeader(tracestate) && { tracestate }) } : {}
}

const brokeOff = 'the connection to the agent was lost before the copy was complete: try again'
