/**
 * Passes each write of a door on to the steward of its namespace: the living member that the hash of the name picks.
 * That agent makes the writes one after the other, so a `resourceVersion`, a name and the lock of a deployment protect
 * against clients of all agents. If the steward cannot be reached, the agent that was asked writes by itself.
 */

import { unescape as percentDecoded } from 'node:querystring'
import { buffer } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { type MemberId, stampAt } from '../../../protocol/base/id.ts'
import { isPresent } from '../../../protocol/base/member-state.ts'
import { anything } from '../../../protocol/base/schema.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { Grant } from '../../../protocol/records/access-token.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { callerOf, grantHeader, grantOf, isAlmighty } from '../../api/auth/caller.ts'
import { noteSubjects, subjectsOf } from '../../api/auth/gate.ts'
import type { Backend } from '../../api/backend.ts'
import { askIfThere, wasForwarded } from '../../api/proxy.ts'
import { many, readJson } from '../../base/json/shapes.ts'
import { carersOf } from '../../features/artifacts/peers.ts'
import { RequestProblem } from '../../http/problem.ts'

interface Call {
  readonly backend: Backend
  readonly request: FastifyRequest
  readonly reply: FastifyReply
  readonly namespace?: string | undefined
}

/** The steward drops a request that reaches it after this time of the cluster, as when it was frozen. */
const deadlineHeader = 'x-starling-deadline'
const grantDeadlineHeader = 'x-starling-grant-deadline'
/** The steward tells the keys and stamps of what it has written, so that the client reads its own write. */
const writtenHeader = 'x-starling-written'
/** The agent that was asked has the entry in its audit log, and only the steward has read the body. */
const subjectsHeader = 'x-starling-subjects'
/** It is on the answer to a deployment that had nothing to do, and so is in no record. */
export const emptyHeader = 'x-starling-empty-deployment'
const passedHeaders = ['content-type', 'accept', 'user-agent']
const returnedHeaders = [
  'content-type',
  'warning',
  'location',
  'marathon-deployment-id',
  emptyHeader,
]

const connectMs = 2000
/** The steward may have to load this door first, on a machine that is busy. */
const usualAnswerMs = 30_000
const arrivalMs = 2000
const catchUpMs = 5000
const againMs = 50
/** 16 keys of 256 characters are well within the 16 KiB of all headers. */
const keysTold = 16
/** A steward that says these has changed nothing. It may be older, still starting, or behind this agent. */
const declined = [404, 503]

type Written = [key: string, stamp: number][]

interface Manner {
  readonly answerMs?: number
  /** Whether the steward has refused for something that this agent knows to be over. It is then asked again. */
  isBehind?(status: number, body: Buffer): boolean
}

/** Resolves with the answer of the steward, or with that of `write` where this agent has to write. */
export async function throughSteward(
  call: Call,
  write: () => unknown,
  manner: Manner = {},
): Promise<unknown> {
  const { backend, request, reply } = call
  if (wasForwarded(request)) return await asSteward(call, write)
  const steward = stewardOf(backend.view(), call.namespace ?? '')
  const answer = steward === backend.self ? undefined : await askInformed(call, steward, manner)
  if (answer === undefined || declined.includes(answer.status)) return await write()
  await arrivalOf(call, writtenIn(answer.headers[writtenHeader]?.[0] ?? '[]'))
  const [subjects] = answer.headers[subjectsHeader] ?? []
  if (subjects)
    noteSubjects(
      request,
      subjects.split(',').map((name) => percentDecoded(name)),
    )
  for (const name of returnedHeaders) {
    const values = answer.headers[name]
    if (values !== undefined) reply.header(name, values.length === 1 ? values[0] : values)
  }
  return reply.code(answer.status).send(answer.body.length > 0 ? answer.body : undefined)
}

/** A member that comes or goes changes only the stewards of its own namespaces, as with the carers of files. */
function stewardOf(view: ClusterView, namespace: string): MemberId {
  const alive = view.nodes().flatMap(({ id, state }) => (state === 'alive' ? id : []))
  return carersOf(namespace, alive)[0] ?? view.self
}

async function askInformed(
  call: Call,
  steward: MemberId,
  { answerMs = usualAnswerMs, isBehind }: Manner,
) {
  const endsAt = performance.now() + catchUpMs
  for (; ; await sleep(againMs)) {
    const answer = await ask(call, steward, answerMs)
    if (!answer || !isBehind?.(answer.status, answer.body) || performance.now() > endsAt)
      return answer
  }
}

async function ask({ backend, request }: Call, steward: MemberId, answerMs: number) {
  const headers = {
    ...Object.fromEntries(
      Object.entries(request.headers).filter(([name]) => passedHeaders.includes(name)),
    ),
    ...termsOf(callerOf(request), String(Math.floor(backend.view().time() + usualAnswerMs))),
  }
  const sent = {
    method: request.method,
    path: request.url,
    headers,
    body: request.body === undefined ? undefined : Buffer.from(request.body as Buffer | string),
  }
  try {
    const answer = await askIfThere(backend, steward, sent, { connectMs, answerMs })
    return (
      answer && {
        status: answer.statusCode!,
        headers: answer.headersDistinct,
        body: await buffer(answer),
      }
    )
  } catch (error) {
    throw new RequestProblem(
      'timed-out',
      `the agent that handles such writes did not answer (${(error as Error).message}): ` +
        'check whether the write was made, and try again if not',
    )
  }
}

/**
 * The steward checks the jobs and the rights that come of a write. One of an earlier release would not, so it is given
 * a deadline that has passed, and declines.
 */
function termsOf(caller: Grant, deadline: string): { [header: string]: string } {
  if (isAlmighty(caller)) return { [deadlineHeader]: deadline }
  const grant = JSON.stringify(grantOf(caller))
  return { [deadlineHeader]: '0', [grantDeadlineHeader]: deadline, [grantHeader]: grant }
}

async function asSteward({ backend, request, reply }: Call, write: () => unknown) {
  const began = backend.view().time()
  if (began > Number(request.headers[grantDeadlineHeader] ?? request.headers[deadlineHeader]))
    throw new RequestProblem('not-ready', 'this write has waited too long')
  const tellSubjects = () => {
    const names = subjectsOf(request).map((name) =>
      encodeURIComponent(name.slice(0, 128).toWellFormed()),
    )
    if (!reply.sent) reply.header(subjectsHeader, names.slice(0, keysTold).join(','))
  }
  const answer = await Promise.resolve().then(write).finally(tellSubjects)
  const own = [...backend.view().records()].filter(
    ({ author, stamp, key }) =>
      author === backend.self &&
      stamp >= stampAt(Math.floor(began)) &&
      !kinds.allocation.isKindOf(key),
  )
  const newest = own.sort((a, b) => b.stamp - a.stamp).slice(0, keysTold)
  reply.header(
    writtenHeader,
    JSON.stringify(newest.map(({ key, stamp }) => [encodeURIComponent(key), stamp])),
  )
  return answer
}

const pairsSchema = many(many(anything()))

/** The write has been made, so what cannot be read here is left out and fails no request. */
export function writtenIn(header: string): Written {
  return (readJson(header, pairsSchema) ?? []).flatMap<Written[number]>(([key, stamp]) =>
    typeof key === 'string' && typeof stamp === 'number' ? [[percentDecoded(key), stamp]] : [],
  )
}

/** Gossip brings the records within milliseconds. If it does not, the write is made all the same. */
async function arrivalOf({ backend }: Call, written: Written): Promise<void> {
  const isHere = ([key, stamp]: Written[number]) =>
    (backend.view().record(key)?.stamp ?? 0) >= stamp
  const endsAt = performance.now() + arrivalMs
  while (!written.every(isHere) && performance.now() < endsAt) await sleep(5)
}

/** An object is written as a whole. So even a label can undo what was changed where this agent does not hear of it. */
export function doubtsOf({ backend }: Call): string[] {
  const members = backend
    .view()
    .nodes()
    .filter(({ state }) => state !== 'left')
  const reached = members.filter(({ state }) => isPresent(state)).length
  if (2 * reached > members.length) return []
  return [
    `this agent reaches only ${reached} of ${members.length} nodes: when they reconnect, the object as it is here ` +
      'replaces whatever was written to it earlier on the other nodes',
  ]
}
