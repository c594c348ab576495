/** Forwards requests to the Service of an APIService. The client's token is never passed on. */
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http'
import { pipeline } from 'node:stream/promises'
import type { FastifyReply, FastifyRequest } from 'fastify'
import type { Backend } from '../../../api/backend.ts'
import { readUpTo } from '../../../base/read-up-to.ts'
import { checkedView } from '../../../cluster/checked-view.ts'
import { signalOf } from '../../../http/stream.ts'
import { wantsUpgrade } from '../../../http/upgrade.ts'
import { isObject } from '../../shared/json.ts'
import type { Requester } from '../admission/rules.ts'
import type { Fields, KubeObject } from '../objects/object.ts'
import { withCode } from '../objects/refusals.ts'
import { type Outgoing, send } from '../outbound/request.ts'
import { decodeBody } from '../schema/body.ts'
import { apiVersionOf } from './api-services.ts'
import { groupHeader, proxyCredentials, userHeader } from './authority.ts'

type User = Requester['user']

/** A watch lasts no longer than one of a built-in kind. */
const longestMs = 3600_000
const headersMs = 60_000
const discoveryMs = 5000
const discoveryBytesMax = 1024 * 1024
const requestHeaders = ['accept', 'content-type', 'user-agent']
const responseHeaders = ['content-type', 'retry-after', 'warning']

function picked(
  headers: IncomingMessage['headers'],
  names: readonly string[],
): OutgoingHttpHeaders {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => names.includes(name)))
}

function sendAs(
  backend: Backend,
  api: KubeObject,
  user: User,
  outgoing: Outgoing,
): Promise<IncomingMessage> {
  const { cert, key } = proxyCredentials(backend.sealer)
  const headers = {
    ...outgoing.headers,
    [userHeader]: user.username,
    [groupHeader]: [...user.groups],
  }
  return send(checkedView(backend), api.spec, { ...outgoing, headers, identity: { cert, key } })
}

/** Resolves when the response has ended. Throws 503 if none comes. */
export async function forward(
  backend: Backend,
  api: KubeObject,
  user: User,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<void> {
  if (wantsUpgrade(request)) throw withCode(400, 'connections to an APIService cannot be upgraded')
  const late = new AbortController()
  const timer = setTimeout(() => late.abort(), headersMs)
  const response = await sendAs(backend, api, user, {
    method: request.method,
    path: request.url,
    headers: picked(request.headers, requestHeaders),
    body: request.body as Buffer | undefined,
    signal: AbortSignal.any([signalOf(reply), late.signal]),
  }).catch((error: Error) => {
    clearTimeout(timer)
    throw withCode(503, `the APIService ${api.metadata.name} is unavailable: ${error.message}`)
  })
  clearTimeout(timer)
  // The console has the same origin, so a browser must not run what the Service answers.
  const inert = {
    'content-security-policy': "sandbox; default-src 'none'",
    'x-content-type-options': 'nosniff',
  }
  const { raw } = reply.hijack()
  raw
    .writeHead(response.statusCode!, { ...picked(response.headers, responseHeaders), ...inert })
    .flushHeaders()
  // Either side may end a stream at any time.
  await pipeline(response, raw, { signal: AbortSignal.timeout(longestMs) }).catch(() => {})
}

/** Resolves with the entries of its APIResourceList, or with undefined if it gives none. */
export async function discover(backend: Backend, api: KubeObject): Promise<Fields[] | undefined> {
  const user = { username: 'system:kube-aggregator', groups: ['system:masters'] }
  try {
    const response = await sendAs(backend, api, user, {
      method: 'GET',
      path: `/apis/${apiVersionOf(api)}`,
      headers: { accept: 'application/json' },
      signal: AbortSignal.timeout(discoveryMs),
    })
    const list = decodeBody(await readUpTo(response, discoveryBytesMax), 'application/json')
    if (response.statusCode !== 200 || !isObject(list)) return undefined
    return ((list.resources ?? []) as Fields[]).filter((each) => typeof each?.name === 'string')
  } catch {
    return undefined
  }
}
