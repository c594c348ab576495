/**
 * Agents of 5cfa0ea0 send all writes of a namespace to one agent, its steward. If that is one of them, it takes no
 * lock, so only a write that it makes itself is ordered with theirs.
 */
import { unescape as percentDecoded } from 'node:querystring'
import { buffer } from 'node:stream/consumers'
import type { MemberId } from '../../../protocol/base/id.ts'
import { anything } from '../../../protocol/base/schema.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { callerOf, grantHeader, grantOf, isAlmighty } from '../../api/auth/caller.ts'
import { noteSubjects } from '../../api/auth/gate.ts'
import { askIfThere } from '../../api/proxy.ts'
import { awaitVersions, type Version } from '../../api/read-token.ts'
import { many, readJson } from '../../base/json/shapes.ts'
import { carersOf } from '../../features/artifacts/peers.ts'
import { RequestProblem } from '../../http/problem.ts'
import { type Exchange, forwardingHeaders } from './forwarded-write.ts'

interface Answer {
  readonly status: number
  readonly headers: NodeJS.Dict<string[]>
  readonly body: Buffer
}

const patience = { connectMs: 2000, answerMs: 10_000 }
/** A steward that was frozen for longer must drop the write, because others have gone on without it. */
const beginMs = 1000
const passedHeaders = ['content-type', 'accept', 'user-agent']
const pairsSchema = many(many(anything()))

/** An upgraded cluster is not searched for earlier agents at each write. */
const upgradedMs = 1000
const upgradedUntil = new WeakMap<ClusterView, number>()

/** Returns the steward that the earlier release chooses, if it runs that release. */
export function earlierSteward(view: ClusterView, namespace: string): MemberId | undefined {
  if (performance.now() < (upgradedUntil.get(view) ?? 0)) return undefined
  const nodes = view.nodeBriefs()
  const earlier = nodes.filter(({ body }) => body !== undefined && !body.coordinates)
  if (earlier.length === 0) {
    upgradedUntil.set(view, performance.now() + upgradedMs)
    return undefined
  }
  const alive = nodes.filter(({ state }) => state === 'alive')
  const [steward] = carersOf(
    namespace,
    alive.map(({ id }) => id),
  )
  return earlier.find(({ id }) => id === steward)?.id
}

/** Calls `write` if the steward is out of reach, or does not understand or allow the request. */
export async function writeAtSteward(
  exchange: Exchange,
  steward: MemberId,
  write: () => unknown,
): Promise<unknown> {
  const { backend, request, reply } = exchange
  const answer = await ask(exchange, steward)
  if (answer === undefined || isDeclined(answer.status)) return await write()
  const { status, headers, body } = answer
  await awaitVersions(backend, versionsIn(headers[forwardingHeaders.written]?.[0] ?? '[]'))
  const names = headers[forwardingHeaders.subjects]?.[0]?.split(',').filter(Boolean) ?? []
  if (names.length > 0)
    noteSubjects(
      request,
      names.map((name) => percentDecoded(name)),
    )
  const type = headers['content-type']?.[0]
  if (type !== undefined) reply.type(type)
  if (headers.warning !== undefined) reply.header('warning', headers.warning)
  return reply.code(status).send(body)
}

function isDeclined(status: number): boolean {
  return status >= 400 && status < 500 && status !== 409
}

async function ask({ backend, request }: Exchange, steward: MemberId): Promise<Answer | undefined> {
  const passed = Object.entries(request.headers).filter(([name]) => passedHeaders.includes(name))
  const caller = callerOf(request)
  const deadline = String(Math.floor(backend.view().time() + beginMs))
  const terms = isAlmighty(caller)
    ? { [forwardingHeaders.deadline]: deadline }
    : {
        [forwardingHeaders.deadline]: '0',
        [forwardingHeaders.grantDeadline]: deadline,
        [grantHeader]: JSON.stringify(grantOf(caller)),
      }
  const sent = {
    method: request.method,
    path: request.url,
    headers: { ...Object.fromEntries(passed), ...terms },
    body: request.body as Buffer | undefined,
  }
  try {
    const answer = await askIfThere(backend, steward, sent, patience)
    if (answer === undefined) return undefined
    const body = await buffer(answer)
    return { status: answer.statusCode!, headers: answer.headersDistinct, body }
  } catch (error) {
    const reason = (error as Error).message
    throw new RequestProblem(
      'outcome-unknown',
      `the older agent that takes this write did not answer (${reason}), and may still make it`,
    )
  }
}

/** The write has been made, so whatever cannot be read is left out. */
function versionsIn(header: string): Version[] {
  return (readJson(header, pairsSchema) ?? []).flatMap<Version>(([key, stamp]) =>
    typeof key === 'string' && typeof stamp === 'number' ? [[percentDecoded(key), stamp]] : [],
  )
}
