/**
 * A client of the HTTP API. It uses `node:http` because `fetch` gives up on a body in which nothing comes for five
 * minutes, and the logs of a quiet service are such a body.
 */

import type { Agent, IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import type { Readable } from 'node:stream'
import type { WebSocket } from 'ws'
import { localAccessTo } from '../api/auth/local-token.ts'
import { httpFor } from '../base/http.ts'
import { passOn } from '../base/pass-on.ts'
import { ApiError, type ProblemBody, parseProblem } from './api-error.ts'
import { CommandFailure, Refusal, Unauthorized, Unreachable } from './failure.ts'
import { LastWrite } from './last-write.ts'
import { listAll, type Query, withQuery } from './requests.ts'

export const defaultApi = 'http://127.0.0.1:4600'

/** After this silence the system asks whether the machine of the agent is still there. */
const keepAliveMs = 15_000
const connectMs = 30_000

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

export class Client {
  readonly api: URL
  /** The token that the user has given. */
  readonly givenToken: string | undefined
  /** It is called with each warning in the header of an answer. */
  onWarning: ((text: string) => void) | undefined
  readonly #lastWrite = new LastWrite()
  #agent: Promise<Agent | undefined> | undefined

  constructor(api: URL, token: string | undefined) {
    this.api = api
    this.givenToken = token
  }

  /** The local token is read for each request, because an agent that is restarted has another one. */
  get token(): string | undefined {
    return this.givenToken ?? localAccessTo(this.api)?.token
  }

  async get<T>(path: string, query: Query = {}): Promise<T> {
    return (await this.ask({ path, query })).body as T
  }

  /** All items of a list, which is read page by page. */
  async list<T>(path: string, query: Query = {}): Promise<T[]> {
    return await listAll<T>(withQuery(path, query), (page) => this.get(page))
  }

  async ask(ask: Ask): Promise<Answered> {
    const answer = await this.open(ask)
    const text = await readAll(answer)
    const isJson = answer.headers['content-type']?.startsWith('application/json')
    const body: unknown = isJson ? JSON.parse(text) : text
    this.#lastWrite.note(body)
    const [, warning] = /^299 - "([^"]*)"$/.exec(answer.headers.warning ?? '') ?? []
    if (warning !== undefined && ask.path.startsWith('/v1/')) this.onWarning?.(warning)
    return { status: answer.statusCode!, body }
  }

  /** Resolves as soon as the answer begins. Rejects with a CommandFailure where the answer is a problem. */
  async open(ask: Ask): Promise<IncomingMessage> {
    const sent = this.token
    const answer = await this.#send(ask)
    const status = answer.statusCode ?? 0
    if (status >= 200 && status < 300) return answer
    // An agent has started since the local token was read, as it does in an upgrade.
    if (status === 401 && this.token !== sent && ask.archive === undefined) {
      answer.resume()
      return await this.open(ask)
    }
    throw await this.refusalIn(answer)
  }

  /** Reads why the agent has refused a request. */
  async refusalIn(answer: IncomingMessage): Promise<CommandFailure> {
    const text = await readAll(answer)
    // The agent says by itself whether an access token has expired or was revoked.
    if (answer.statusCode === 401 && !this.givenToken?.startsWith('stl_'))
      return new Unauthorized(this.givenToken === undefined ? tokenNeeded : tokenRefused, [])
    const problem = parseProblem(text)
    const error = new ApiError(answer.statusCode ?? 0, problem && (await withCause(problem)))
    const failure =
      problem === undefined
        ? new CommandFailure(`the agent answered ${error.status}`, [text])
        : failureOf(error)
    failure.answer = error
    return failure
  }

  /** Opens a WebSocket, and rejects as `open` does. Nothing is read from it before `createWebSocketStream`. */
  async openWebSocket(path: string, query: URLSearchParams, protocol: string): Promise<WebSocket> {
    const { WebSocket } = await import('ws')
    const url = new URL(`${path}?${query}`, this.api)
    url.protocol = url.protocol.replace('http', 'ws')
    const headers = this.#authorization()
    const socket = new WebSocket(url, protocol, {
      headers,
      agent: await this.#waryAgent(),
      perMessageDeflate: false,
      handshakeTimeout: 2 * connectMs,
    })
    return await new Promise((resolve, reject) => {
      socket.once('open', () => {
        // The first messages can come together with the answer, before anybody listens to them.
        socket.pause()
        resolve(socket)
      })
      socket.once('upgrade', ({ socket }) => socket.setKeepAlive(true, keepAliveMs))
      socket.once('unexpected-response', (_request, answer) => {
        this.refusalIn(answer).then(reject, reject)
      })
      socket.once('error', (error) => reject(unreachable(this.api, error)))
    })
  }

  /** Most commands have no token to lose, and do not load this. */
  async #waryAgent(): Promise<Agent | undefined> {
    if (this.givenToken === undefined || this.api.protocol !== 'http:') return undefined
    this.#agent ??= import('./wary-agent.ts').then(({ waryAgentFor }) => waryAgentFor(this.api))
    return await this.#agent
  }

  #authorization(): { authorization?: string } {
    const { token } = this
    return token === undefined ? {} : { authorization: `Bearer ${token}` }
  }

  async #send({
    method = 'GET',
    path,
    query = {},
    body,
    archive,
    headers,
    signal,
  }: Ask): Promise<IncomingMessage> {
    const url = new URL(withQuery(path, query), this.api)
    const text = body === undefined ? undefined : JSON.stringify(body)
    const [{ request }, agent] = [httpFor(url.protocol), await this.#waryAgent()]
    return await new Promise((resolve, reject) => {
      const asked = request(url, {
        method,
        signal,
        agent,
        headers: {
          ...(text !== undefined && {
            'content-type': 'application/json',
            'content-length': Buffer.byteLength(text),
          }),
          ...(archive && { 'content-type': archiveType }),
          ...this.#authorization(),
          ...traceContext(),
          ...(method === 'GET' && this.#lastWrite.headers()),
          ...headers,
        },
      })
      asked.once('socket', limitConnecting)
      asked.once('response', (answer) => {
        // Nobody wants the rest of an archive that was refused.
        if (archive !== undefined) answer.once('end', () => asked.destroy())
        resolve(answer)
      })
      asked.once('error', (error: Error & { code?: string }) => {
        const isUnderWay = archive !== undefined && error.code !== 'ECONNREFUSED'
        reject(isUnderWay ? new CommandFailure(brokeOff) : unreachable(this.api, error))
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

/** A link that loses large packets lets a handshake hang for ever. */
function limitConnecting(socket: Socket): void {
  if (!socket.connecting) return
  const giveUp = () =>
    socket.destroy(new Error(`no connection was made within ${connectMs / 1000} s`))
  const timer = setTimeout(giveUp, connectMs).unref()
  for (const event of ['encrypted' in socket ? 'secureConnect' : 'connect', 'close'])
    socket.once(event, () => clearTimeout(timer))
}

/** A pipeline that is traced names its span in these variables, as OpenTelemetry specifies for programs. */
function traceContext(): { traceparent?: string; tracestate?: string } {
  const { TRACEPARENT: traceparent = '', TRACESTATE: tracestate = '' } = process.env
  const isHeader = (value: string) => /^[ -~]{1,512}$/.test(value)
  return isHeader(traceparent) ? { traceparent, ...(isHeader(tracestate) && { tracestate }) } : {}
}

const brokeOff = 'the connection to the agent broke off before the copy was complete: try again'

function unreachable(api: URL, error: Error & { code?: string }): Unreachable {
  if (error.code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return new Unreachable(
      `the certificate of the agent is not for ${api.hostname}. Put that address into /etc/hosts as api.starling, ` +
        'and use this name. Or give the agents a certificate for it with --tls-cert',
    )
  if (/CERT|SIGNATURE/.test(error.code ?? ''))
    return new Unreachable(
      `the certificate of ${api.origin} is not trusted: ${error.message}. ` +
        'Put what `starling authority` prints on a node into a file, and name that in NODE_EXTRA_CA_CERTS',
    )
  // Codes that begin with HPE_ are those of the HTTP parser.
  const isOther = error.code?.startsWith('HPE_')
  const other = 'what listens there does not speak HTTP (is it the port for other agents?)'
  const refused = error.code === 'ECONNREFUSED' ? 'nothing listens there' : error.message
  const reason = isOther ? other : refused
  // Where an agent is installed, `starling agent` would found a second cluster beside it.
  const remedy = process.execPath.match(/^\/(opt|usr\/lib)\/starling\//)
    ? 'If this machine has one, it may be restarting: see `systemctl status starling`. Or'
    : 'Start one with `starling agent`, or'
  return new Unreachable(
    `no agent at ${api.origin}: ${reason}. ${remedy} name another with --api`,
    reason,
  )
}

/** Released agents send no cause. The patterns for their sentences are loaded only after a failure. */
async function withCause(problem: ProblemBody): Promise<ProblemBody> {
  if (problem.cause !== undefined) return problem
  const { olderProblemCause } = await import('../../protocol/records/older-reasons.ts')
  return { ...problem, cause: olderProblemCause(problem.code ?? '', problem.detail ?? '') }
}

function failureOf({ status, detail, cause, issues }: ApiError): CommandFailure {
  const parameters = issues.filter(({ path }) => path.startsWith('?'))
  if (parameters.length > 0)
    return new CommandFailure(
      parameters.map(({ path, message }) => `${optionOf(path)} ${message}`).join('; '),
    )
  if (status === 401) return new Unauthorized(detail, [])
  // A command that waits for something keeps waiting while an agent starts.
  if (cause?.code === 'starting' || cause?.code === 'starting-or-leaving')
    return new Unreachable(detail)
  return new Refusal(detail, issues, cause?.code === 'unknown-route' ? [olderAgent] : [])
}

const olderAgent =
  'the agent may be of an earlier release: ask another with --api, or use the `starling` that came with it'

/** Most parameters have the names of the options that set them. */
function optionOf(parameter: string): string {
  const name = parameter.slice(1)
  return `--${optionNames[name] ?? name}`
}

const optionNames: { readonly [parameter: string]: string } = { w: 'copies' }

const tokenNeeded =
  'the agent asks for a token: `starling token` prints it on a node; give it with --token or STARLING_TOKEN. ' +
  'On the node itself, `sudo starling` needs none'

const tokenRefused =
  'the agent does not accept this token: `starling token` prints the present one on a node. ' +
  "It changes with the cluster's key, and agents with `--cluster-token off` take only those of `starling token --role`"

async function readAll(answer: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = []
  try {
    for await (const chunk of answer) chunks.push(chunk as Buffer)
  } catch (error) {
    throw new CommandFailure(`the agent's answer broke off: ${(error as Error).message}`)
  }
  return Buffer.concat(chunks).toString()
}
