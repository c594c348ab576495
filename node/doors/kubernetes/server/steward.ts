/**
 * Passes each write on to the steward of its namespace: the living member that the hash of the name picks. That agent
 * makes the writes one after the other, so a `resourceVersion` and a name protect against clients of all agents. If the
 * steward cannot be reached, the agent that was asked writes by itself.
 */

import { buffer } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { type MemberId, stampAt } from '../../../../protocol/base/id.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import type { Grant } from '../../../../protocol/records/access-token.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { callerOf, grantHeader, grantOf, isAlmighty } from '../../../access/caller.ts'
import { askIfThere, wasForwarded } from '../../../api/proxy.ts'
import { carersOf } from '../../../artifacts/peers.ts'
import { withCode } from '../objects/refusals.ts'
import type { Call } from './call.ts'

/** The steward drops a request that reaches it after this time of the cluster, as when it was frozen. */
const deadlineHeader = 'x-starling-deadline'
const grantDeadlineHeader = 'x-starling-grant-deadline'
/** The steward tells the keys and stamps of what it has written, so that the client reads its own write. */
const writtenHeader = 'x-starling-written'
const passedHeaders = ['content-type', 'accept', 'user-agent']

const connectMs = 2000
/** The steward may have to load this door first, on a machine that is busy. */
const answerMs = 30_000
const arrivalMs = 2000
/** 16 keys of 256 characters are well within the 16 KiB of all headers. */
const keysTold = 16
/** A steward that says these has changed nothing. It may be older, still starting, or behind this agent. */
const declined = [404, 503]

type Written = [key: string, stamp: number][]

/** Resolves with the answer of the steward, or with that of `write` where this agent has to write. */
export async function throughSteward(call: Call, write: () => unknown): Promise<unknown> {
  const { backend, request, reply } = call
  if (wasForwarded(request)) return await asSteward(call, write)
  const steward = stewardOf(backend.view(), call.namespace ?? '')
  const answer = steward === backend.self ? undefined : await ask(call, steward)
  if (answer === undefined || declined.includes(answer.status)) return await write()
  await arrivalOf(call, JSON.parse(answer.headers[writtenHeader]?.[0] ?? '[]'))
  if (answer.headers.warning !== undefined) reply.header('warning', answer.headers.warning)
  return reply.code(answer.status).type('application/json').send(answer.body)
}

/** A member that comes or goes changes only the stewards of its own namespaces, as with the carers of files. */
function stewardOf(view: ClusterView, namespace: string): MemberId {
  const alive = view.nodes().flatMap(({ id, state }) => (state === 'alive' ? id : []))
  return carersOf(namespace, alive)[0] ?? view.self
}

async function ask({ backend, request }: Call, steward: MemberId) {
  const headers = {
    ...Object.fromEntries(
      Object.entries(request.headers).filter(([name]) => passedHeaders.includes(name)),
    ),
    ...termsOf(callerOf(request), String(Math.floor(backend.view().time() + answerMs))),
  }
  const sent = {
    method: request.method,
    path: request.url,
    headers,
    body: request.body as Buffer | undefined,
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
    throw withCode(
      504,
      `the agent that takes the writes of this namespace did not answer (${(error as Error).message}): ` +
        'look whether the write was made, and try again if not',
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
    throw withCode(503, 'this write has waited too long')
  const answer = await write()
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

/** Gossip brings the records within milliseconds. If it does not, the write is made all the same. */
async function arrivalOf({ backend }: Call, written: Written): Promise<void> {
  const isHere = ([key, stamp]: Written[number]) =>
    (backend.view().record(decodeURIComponent(key))?.stamp ?? 0) >= stamp
  const endsAt = performance.now() + arrivalMs
  while (!written.every(isHere) && performance.now() < endsAt) await sleep(5)
}
