/**
 * Some requests only one agent can answer, such as those for logs. They are passed on to it over a stream of the
 * cluster's own network, as plain HTTP, and the same routes answer there. A request is passed on once at most.
 * Otherwise two agents that each believe the other to run an allocation would send a request back and forth.
 */

import type { IncomingHttpHeaders, IncomingMessage, RequestOptions } from 'node:http'
import { type Duplex, Readable } from 'node:stream'
import { text as readText } from 'node:stream/consumers'
import type { FastifyReply, FastifyRequest } from 'fastify'
import type { MemberId } from '../../protocol/base/id.ts'
import { isPresent } from '../../protocol/base/member-state.ts'
import type { Schema } from '../../protocol/base/schema.ts'
import { http } from '../base/http.ts'
import { readJson } from '../base/json/shapes.ts'
import { usageLimits } from '../base/limits.ts'
import { passOn } from '../base/pass-on.ts'
import { forwardedHeader } from '../base/proxied.ts'
import { archiveType, uploadIn } from '../http/archive.ts'
import { RequestProblem } from '../http/problem.ts'
import { sendAnswer, signalOf } from '../http/stream.ts'
import type { Backend } from './backend.ts'
import { nodeName } from './find.ts'

/** An agent that is up answers within milliseconds, but the link to it may have to be opened first. */
export const answerTimeoutMs = 5000

export function wasForwarded(request: FastifyRequest): boolean {
  return request.headers[forwardedHeader] !== undefined
}

interface Forwarding {
  /** An older agent refuses parameters that it does not know. It is asked again without these. */
  readonly newParameters?: readonly string[]
  /** Headers of the answer that are passed on, besides its type. */
  readonly headers?: readonly string[]
  /** Until the answer begins. @default answerTimeoutMs */
  readonly timeoutMs?: number
}

export async function forward(
  backend: Backend,
  member: MemberId,
  request: FastifyRequest,
  reply: FastifyReply,
  { newParameters = [], headers = [], timeoutMs = answerTimeoutMs }: Forwarding = {},
): Promise<FastifyReply> {
  requireWay(backend, member, request)
  const signal = signalOf(reply)
  const sent = { method: request.method === 'HEAD' ? 'GET' : request.method }
  const answer = await ask(backend, member, request.url, signal, timeoutMs, sent)
  const older = without(request.url, newParameters)
  if (answer.statusCode !== 400 || older === request.url) return sendAnswer(reply, answer, headers)
  answer.resume()
  return sendAnswer(reply, await ask(backend, member, older, signal, timeoutMs, sent))
}

/** Passes on a request for a WebSocket or for SPDY, and then whatever the two sides say to each other. */
export async function forwardUpgrade(
  backend: Backend,
  member: MemberId,
  request: FastifyRequest,
  reply: FastifyReply,
  { timeoutMs = answerTimeoutMs }: Pick<Forwarding, 'timeoutMs'> = {},
): Promise<FastifyReply> {
  requireWay(backend, member, request)
  const isPassed = (name: string) => /^(upgrade|sec-websocket|x-stream-protocol)/.test(name)
  const names = Object.keys(request.headers).filter(isPassed)
  const passed = Object.fromEntries(names.map((name) => [name, request.headers[name]]))
  const headers = { ...passed, connection: 'Upgrade' }
  const { url, method } = request
  const answer = await ask(backend, member, url, signalOf(reply), timeoutMs, { method, headers })
  if (answer.statusCode !== 101) return sendAnswer(reply, answer)
  reply.hijack()
  connect(answer, request.raw.socket)
  return reply
}

/** Passes on a request that brings an archive. Its answer comes when the other agent has all of that. */
export async function forwardArchive(
  backend: Backend,
  member: MemberId,
  from: FastifyRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  requireWay(backend, member, from)
  const archive = uploadIn(from, reply, archiveType)
  const signal = signalOf(reply)
  const { url: path, method } = from
  const headers = { 'content-type': archiveType, ...ownHeaders(backend) }
  const until = AbortSignal.any([signal, AbortSignal.timeout(answerTimeoutMs)])
  const answer = await open(backend, member, until)
    .then((stream) => request(stream, { method, path, headers }, signal, signal, archive))
    .catch((error) => {
      throw unreachable(backend, member, error)
    })
  return sendAnswer(reply, answer)
}

/** Both sides wait for each other as if they had one connection, and end together. */
function connect(answer: IncomingMessage, client: Duplex): void {
  const lines = answer.rawHeaders.flatMap((name, i, all) =>
    i % 2 === 0 ? [`${name}: ${all[i + 1]}\r\n`] : [],
  )
  client.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join('')}\r\n`)
  const node: Duplex = answer.socket
  for (const [one, other] of [[client, node] as const, [node, client] as const]) {
    one.on('error', () => other.destroy())
    one.once('close', () => other.destroy())
    one.pipe(other)
  }
}

/** Throws if the other agent cannot be asked. */
function requireWay(backend: Backend, member: MemberId, request: FastifyRequest): void {
  const view = backend.view()
  const name = nodeName(view, member)
  if (wasForwarded(request)) {
    const detail = `this node does not have it, ${name} should; the request was already forwarded once`
    throw new RequestProblem('unreachable', detail)
  }
  const state = view.memberState(member)
  if (!isPresent(state)) {
    const absence = state === 'left' ? 'has left the cluster' : `is ${state ?? 'unknown'}`
    const detail = `node ${name} ${absence}, so its logs, files and tasks are unavailable`
    throw new RequestProblem('unreachable', detail)
  }
}

function without(url: string, parameters: readonly string[]): string {
  const [path, search = ''] = url.split('?')
  const given = search.split('&')
  const kept = given.filter((each) => !parameters.includes(each.split('=')[0]!))
  return kept.length === given.length ? url : `${path}?${kept.join('&')}`
}

interface Sent {
  readonly method?: string
  readonly headers?: IncomingHttpHeaders
}

/**
 * Sends a request without a body to another agent, by default a GET. Resolves when the headers of the answer are there;
 * rejects with a problem.
 */
export async function ask(
  backend: Backend,
  member: MemberId,
  path: string,
  signal: AbortSignal,
  timeoutMs: number,
  { method = 'GET', headers = {} }: Sent = {},
): Promise<IncomingMessage> {
  const patience = AbortSignal.timeout(timeoutMs)
  const until = AbortSignal.any([signal, patience])
  try {
    const stream = await open(backend, member, until)
    const sent = { method, path, headers: { ...headers, ...ownHeaders(backend) } }
    return await request(stream, sent, signal, until)
  } catch (error) {
    if (!patience.aborted) throw unreachable(backend, member, error)
    const name = nodeName(backend.view(), member)
    throw new RequestProblem('timed-out', `node ${name} did not answer within ${timeoutMs} ms`)
  }
}

/**
 * Sends a request with a small body. Resolves with undefined if no stream opens in time, so the other agent has heard
 * nothing. If this rejects, it may have carried out the request.
 */
export async function askIfThere(
  backend: Backend,
  member: MemberId,
  { body, ...sent }: Sent & { readonly path: string; readonly body: Buffer | undefined },
  { connectMs, answerMs }: { readonly connectMs: number; readonly answerMs: number },
): Promise<IncomingMessage | undefined> {
  const stream = await open(backend, member, AbortSignal.timeout(connectMs)).catch(() => undefined)
  if (stream === undefined) return undefined
  const headers = { ...sent.headers, ...ownHeaders(backend), 'content-length': body?.length ?? 0 }
  const until = AbortSignal.timeout(answerMs)
  return await request(stream, { ...sent, headers }, until, until, body && Readable.from([body]))
}

function ownHeaders({ self }: Backend): IncomingHttpHeaders {
  return { host: 'starling', [forwardedHeader]: self }
}

function unreachable(backend: Backend, member: MemberId, error: unknown): RequestProblem {
  const reason = error instanceof Error ? error.message : String(error)
  const name = nodeName(backend.view(), member)
  return new RequestProblem('unreachable', `node ${name} cannot be reached: ${reason}`)
}

/** Opens a stream to another agent. A stream that opens too late is closed again. */
function open(backend: Backend, member: MemberId, until: AbortSignal): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    const giveUp = () => reject(new Error('the connection timed out'))
    until.addEventListener('abort', giveUp, { once: true })
    backend.openStream(member, until).then((stream) => {
      until.removeEventListener('abort', giveUp)
      if (until.aborted) stream.destroy()
      else resolve(stream)
    }, reject)
  })
}

/** `signal` ends the request at any time, `until` only before the answer has begun. */
function request(
  stream: Duplex,
  sent: RequestOptions,
  signal: AbortSignal,
  until: AbortSignal,
  body?: Readable,
): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const asked = http.request({ ...sent, signal, createConnection: () => stream })
    const giveUp = () => asked.destroy(new Error('the request timed out'))
    until.addEventListener('abort', giveUp, { once: true })
    const begin = (answer: IncomingMessage) => {
      until.removeEventListener('abort', giveUp)
      resolve(answer)
    }
    asked.once('response', begin)
    asked.once('upgrade', (answer, socket, head) => {
      if (head.length > 0) socket.unshift(head)
      begin(answer)
    })
    asked.on('error', reject)
    if (body === undefined) asked.end()
    else passOn(body, asked).catch((error) => asked.destroy(error))
  })
}

export interface Missing {
  readonly node: string
  readonly reason: string
}

export interface Answers<T> {
  readonly answers: readonly T[]
  readonly missing: readonly Missing[]
}

/** Asked of many agents. */
interface Question<T> {
  readonly path: string
  readonly schema: Schema<T>
  readonly method?: 'GET' | 'DELETE'
  /** What to do where more nodes would have to be asked than are. */
  readonly instead: string
}

/** Asks other agents the same question, some at a time, and says which of them have not answered. */
export async function askNodes<T>(
  backend: Backend,
  members: readonly MemberId[],
  question: Question<T>,
  signal: AbortSignal,
): Promise<Answers<T>> {
  const { nodesAsked, nodesAskedAtOnce } = usageLimits
  const reason = `only ${nodesAsked} nodes are asked: ${question.instead}`
  const answers: T[] = []
  const missing = members.slice(nodesAsked).map((member) => missingOf(backend, member, reason))
  for (let i = 0; i < Math.min(members.length, nodesAsked); i += nodesAskedAtOnce) {
    const some = members.slice(i, Math.min(i + nodesAskedAtOnce, nodesAsked))
    const asked = some.map((member) => askNode<T>(backend, member, question, signal))
    for (const each of await Promise.all(asked))
      if ('missing' in each) missing.push(each.missing)
      else answers.push(each.answer)
  }
  return { answers, missing }
}

async function askNode<T>(
  backend: Backend,
  member: MemberId,
  { path, schema, method = 'GET' }: Question<T>,
  signal: AbortSignal,
): Promise<{ answer: T } | { missing: Missing }> {
  const state = backend.view().memberState(member)
  const refuse = (reason: string) => ({ missing: missingOf(backend, member, reason) })
  if (!isPresent(state)) return refuse(`the node is ${state ?? 'unknown'}`)
  try {
    const answer = await ask(backend, member, path, signal, answerTimeoutMs, { method })
    const text = await readText(answer)
    if (answer.statusCode !== 200) return refuse('the agent is too old to report this')
    const read = readJson(text, schema)
    return read === undefined ? refuse('invalid response') : { answer: read }
  } catch (error) {
    return refuse((error as Error).message)
  }
}

function missingOf(backend: Backend, member: MemberId, reason: string): Missing {
  return { node: nodeName(backend.view(), member), reason }
}
