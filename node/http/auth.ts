/**
 * Reads from a request where it comes from and which token it has. What follows from that is decided in node/api/auth/.
 *
 * Web pages in a browser must not use an API that asks for no token. On a loopback address a foreign Host header means
 * DNS rebinding, and a write with a foreign Origin is a cross-site request. A WebSocket counts as a write, because
 * browsers let every page open one and read what comes.
 */
import { createHash, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import { isProxied } from '../base/proxied.ts'
import { RequestProblem } from './problem.ts'

interface Ends {
  readonly remoteAddress?: string | undefined
  readonly localAddress?: string | undefined
}

type Asked = Pick<IncomingMessage, 'method' | 'headers'> & { readonly socket?: Ends }

/** Returns undefined unless another web site has sent the request. `host` is what the server listens on. */
export function siteRefusal(request: Asked, host: string): RequestProblem | undefined {
  const { headers, method } = request
  const isPassedOn = isProxied(request.socket?.remoteAddress)
  if (!isPassedOn && isLoopback(host) && !isOwnName(headers.host, host))
    return new RequestProblem('cross-site', `the Host header names another site: ${headers.host}`)
  if (
    isRead(method, headers) ||
    !isForeign(headers.origin, headers.host, headers['sec-fetch-site'])
  )
    return undefined
  return new RequestProblem(
    'cross-site',
    `requests from a page of ${headers.origin ?? 'another site'} are not allowed`,
  )
}

export function isFromThisMachine({ remoteAddress = '', localAddress }: Ends): boolean {
  return isLoopback(remoteAddress.replace(/^::ffff:/, '')) || remoteAddress === localAddress
}

/** Whether others on the network can read this connection. */
export function isExposed(socket: Ends): boolean {
  return !('encrypted' in socket) && !isFromThisMachine(socket)
}

export function isRead(
  method: string | undefined,
  { upgrade }: IncomingMessage['headers'],
): boolean {
  return (method === 'GET' && upgrade === undefined) || method === 'HEAD'
}

export function isLoopback(host: string): boolean {
  if (host === 'localhost' || host.endsWith('.localhost')) return true
  if (isIP(host) === 4) return host.startsWith('127.')
  return host === '::1' || host === '::ffff:127.0.0.1'
}

/** Returns the name in a Host header, without the port and without the brackets of an IPv6 address. */
export function hostName(header: string): string {
  const bracketed = /^\[([^\]]*)\](?::[0-9]*)?$/.exec(header)
  return (bracketed?.[1] ?? header.replace(/:[0-9]*$/, '')).toLowerCase()
}

/** HTTP/1.0 clients send no Host header, but browsers always do. */
function isOwnName(header: string | undefined, bound: string): boolean {
  if (header === undefined) return true
  const name = hostName(header)
  return isLoopback(name) || name === bound.toLowerCase()
}

/** Whether the request comes from a page of another host or port than the one that it is sent to. */
export function isForeign(
  origin: string | undefined,
  host: string | undefined,
  fetchSite: string | string[] | undefined,
): boolean {
  if (fetchSite === 'cross-site' || fetchSite === 'same-site') return true
  if (origin === undefined) return false
  if (!URL.canParse(origin)) return true
  return new URL(origin).host !== host?.toLowerCase()
}

export function tokenIn(headers: IncomingMessage['headers']): string | undefined {
  const { authorization = '', 'sec-websocket-protocol': protocols } = headers
  if (authorization === '' && protocols === undefined) return undefined
  // The clients of DC/OS write `token=`.
  const [, bearer] = /^(?:Bearer +|token=)(\S+) *$/i.exec(authorization) ?? []
  return bearer ?? tokenInProtocols(protocols) ?? tokenAsPassword(authorization)
}

/** Many clients of Marathon can send only a name and a password. Any other password may be meant for a proxy. */
function tokenAsPassword(authorization: string): string | undefined {
  const [, encoded = ''] = /^Basic +(\S+) *$/i.exec(authorization) ?? []
  return /:(stl_\S+)$/.exec(Buffer.from(encoded, 'base64').toString())?.[1]
}

/**
 * A page cannot give headers to a WebSocket, only the protocols that it offers. As with Kubernetes, one of them may be
 * this prefix with the token in base64url.
 */
const tokenProtocol = 'base64url.bearer.authorization.k8s.io.'

function tokenInProtocols(offered = ''): string | undefined {
  const protocols = offered.split(',').map((each) => each.trim())
  const found = protocols.find((each) => each.startsWith(tokenProtocol))
  return found && Buffer.from(found.slice(tokenProtocol.length), 'base64url').toString()
}

/** Compares hashes, so that the time does not depend on the lengths or on the first difference. */
export function isSameToken(a: string, b: string): boolean {
  const digest = (text: string) => createHash('sha256').update(text).digest()
  return timingSafeEqual(digest(a), digest(b))
}
