/** Sends a request over TLS to a webhook or an extension API. It follows no redirect. */
import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http'
import { isIP } from 'node:net'
import { checkServerIdentity, connect, type TLSSocket } from 'node:tls'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { http } from '../../../base/http.ts'
import { readUpTo } from '../../../base/read-up-to.ts'
import { whenLoaded } from '../../../cluster/checked-view.ts'
import type { Json } from '../../shared/json.ts'
import { decodeBody } from '../schema/body.ts'
import { type Destination, hostOf, isForbiddenAddress, serviceOf } from './destination.ts'
import { type Endpoint, endpointsOf } from './endpoints.ts'

export interface Outgoing {
  readonly method: string
  /** It is left out for the path that the destination names. */
  readonly path?: string
  readonly query?: string
  readonly headers: OutgoingHttpHeaders
  readonly body?: Buffer | undefined
  /** The client certificate and its key, in PEM. */
  readonly identity?: { readonly cert: string; readonly key: string }
  readonly signal: AbortSignal
}

const endpointsTried = 3
/** A node may have died a moment ago. Then the next endpoint is tried after this time. */
const connectMs = 2000

/** Resolves with the response once its headers have come. Rejects with an error that says what has failed. */
export async function send(
  view: ClusterView,
  destination: Destination,
  outgoing: Outgoing,
): Promise<IncomingMessage> {
  const { method, query = '', headers, body, signal } = outgoing
  const service = serviceOf(destination)
  const url = destination.url === undefined ? undefined : new URL(destination.url)
  const name = url ? hostOf(url) : `${service!.name}.${service!.namespace}.svc`
  const found = service
    ? shuffled(await whenLoaded(() => endpointsOf(view, service)))
    : await addressesOf(url!, signal)
  if (found.length === 0) throw new Error(`no endpoints available for service "${service!.name}"`)
  const socket = await connectToAny(found.slice(0, endpointsTried), name, destination, outgoing)
  const sent = http.request({
    createConnection: () => socket,
    method,
    path: `${outgoing.path ?? (url?.pathname || service?.path || '/')}${query}`,
    headers: {
      ...headers,
      host: url?.host ?? `${name}:${service!.port ?? 443}`,
      connection: 'close',
    },
    signal,
  })
  // A later error also ends the response, whose reader reports it.
  sent.on('error', () => {}).end(body)
  const [response] = await once(sent, 'response')
  return response
}

function shuffled<T>(items: readonly T[]): T[] {
  const start = Math.floor(Math.random() * items.length)
  return [...items.slice(start), ...items.slice(0, start)]
}

/** The address that was checked is the one that is connected to, whatever the name resolves to later. */
async function addressesOf(url: URL, signal: AbortSignal): Promise<Endpoint[]> {
  const aborted = once(signal, 'abort').then(() => Promise.reject(signal.reason))
  const all = await Promise.race([lookup(hostOf(url), { all: true }), aborted])
  if (all.some(({ address }) => isForbiddenAddress(address)))
    throw new Error(`${url.hostname} has a link-local or metadata address`)
  return all.map(({ address }) => ({ host: address, port: Number(url.port || 443) }))
}

async function connectToAny(
  [endpoint, ...others]: readonly Endpoint[],
  name: string,
  destination: Destination,
  outgoing: Outgoing,
): Promise<TLSSocket> {
  const { caBundle, insecureSkipTLSVerify } = destination
  const { signal, identity } = outgoing
  signal.throwIfAborted()
  const socket = connect({
    ...endpoint,
    ...identity,
    ...(isIP(name) === 0 && { servername: name }),
    // Go trusts each certificate of the bundle, also one that is no root.
    ...(caBundle && { ca: Buffer.from(caBundle, 'base64'), allowPartialTrustChain: true }),
    rejectUnauthorized: insecureSkipTLSVerify !== true,
    checkServerIdentity: (_, certificate) => checkServerIdentity(name, certificate),
  })
  const signals = others.length > 0 ? [signal, AbortSignal.timeout(connectMs)] : [signal]
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.any(signals) })
    return socket
  } catch (error) {
    socket.on('error', () => {}).destroy()
    if (others.length === 0) throw error
    return connectToAny(others, name, destination, outgoing)
  }
}

/** An answer may have a whole object, in base64. */
const answerBytesMax = 3 * 1024 * 1024

/** Posts a review to a webhook, and resolves with its answer. */
export async function postJson(
  view: ClusterView,
  destination: Destination,
  review: object,
  timeoutSeconds: number,
  deadline?: AbortSignal,
): Promise<Json> {
  const timeout = AbortSignal.timeout(1000 * timeoutSeconds)
  try {
    const response = await send(view, destination, {
      method: 'POST',
      query: `?timeout=${timeoutSeconds}s`,
      headers: { 'content-type': 'application/json', accept: 'application/json' },
      body: Buffer.from(JSON.stringify(review)),
      signal: deadline ? AbortSignal.any([timeout, deadline]) : timeout,
    })
    const tooLarge = () => new Error(`the response has more than ${answerBytesMax} bytes`)
    const body = await readUpTo(response, answerBytesMax, tooLarge)
    // The body is not shown, because the URL may be that of a server which the client has no access to.
    if (response.statusCode! >= 300)
      throw new Error(`it answered with status ${response.statusCode}`)
    return jsonIn(body, 'its response')
  } catch (error) {
    if (timeout.aborted || deadline?.aborted) throw new Error('context deadline exceeded')
    throw error
  }
}

export function jsonIn(bytes: Buffer, what: string): Json {
  try {
    return decodeBody(bytes, 'application/json')
  } catch {
    throw new Error(`${what} is not JSON, or is too large`)
  }
}
