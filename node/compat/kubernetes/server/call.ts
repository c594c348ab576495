/** A request for objects, taken apart. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import type { Backend } from '../../../api/backend.ts'
import { isObject, type Json } from '../../shared/json.ts'
import type { Resource } from '../kinds/resource.ts'
import type { Fields } from '../objects/object.ts'
import { decodeBody, mediaTypeOf } from '../schema/body.ts'
import { badRequest } from '../schema/status-error.ts'
import type { Store } from '../store/store.ts'

/** What a path such as `/apis/apps/v1/namespaces/shop/deployments/web/scale` names. */
export interface Place {
  readonly apiVersion: string
  readonly namespace: string | undefined
  readonly plural: string | undefined
  readonly name: string | undefined
  readonly subresource: string | undefined
}

export interface Asked extends Place {
  readonly request: FastifyRequest
  readonly reply: FastifyReply
  readonly query: URLSearchParams
  readonly backend: Backend
  readonly store: Store
}

export interface Call extends Asked {
  readonly resource: Resource
}

/** Returns undefined for a path that names no version of a group. */
export function placeOf(path: string): Place | undefined {
  const [, root, ...parts] = path.replace(/\/$/, '').split('/').map(decodeURIComponent)
  const length = root === 'api' ? 1 : 2
  if ((root !== 'api' && root !== 'apis') || parts.length < length) return undefined
  const apiVersion = parts.splice(0, length).join('/')
  const isWithin = parts[0] === 'namespaces' && parts.length > 2 && parts[2] !== 'status'
  const [, namespace] = isWithin ? parts.splice(0, 2) : []
  const [plural, name, ...rest] = parts
  return { apiVersion, namespace, plural, name, subresource: rest.join('/') || undefined }
}

export function isSet({ query }: Asked, parameter: string): boolean {
  return /^(true|1)$/i.test(query.get(parameter) ?? '')
}

/** Returns undefined if it is left out. Throws 400 if it is no number. */
export function numberOf({ query }: Asked, parameter: string): number | undefined {
  const text = query.get(parameter)
  if (!text) return undefined
  if (/^\d{1,20}$/.test(text)) return Number(text)
  throw badRequest(`${parameter} must be a whole number, not ${JSON.stringify(text)}`)
}

const bodies = new WeakMap<FastifyRequest, Json>()

/** A body is decoded once, so nobody may change the result. */
export function bodyOf({ request }: Asked): Json {
  const { body = Buffer.alloc(0), headers } = request
  if (!bodies.has(request)) bodies.set(request, decodeBody(body as Buffer, headers['content-type']))
  return bodies.get(request)!
}

export function typeOf({ request }: Call): string {
  return mediaTypeOf(request.headers['content-type'])
}

export function isApply(call: Call): boolean {
  return typeOf(call) === 'application/apply-patch+yaml'
}

export function objectIn(asked: Asked): Fields {
  const body = bodyOf(asked)
  if (isObject(body)) return body
  throw badRequest('the body must be an object')
}

/** `inBody` is what the options of a deletion say. */
export function isDryRun({ query }: Asked, inBody: readonly string[] = []): boolean {
  const given = [...query.getAll('dryRun'), ...inBody]
  if (given.some((each) => each !== 'All')) throw badRequest('dryRun must be All, or be left out')
  return given.length > 0
}

/** Clients such as Node.js refuse an answer with more than 16 KiB of headers. */
const warningBytes = 8192
const warningLength = 1024

const given = new WeakMap<FastifyReply, readonly string[]>()

/** kubectl and helm print each of them. They add to those of earlier calls. */
export function warn({ reply }: Asked, warnings: readonly string[]): void {
  const earlier = given.get(reply) ?? []
  given.set(reply, [...earlier, ...warnings])
  const all = [...new Set(given.get(reply))].map((text) =>
    text.slice(0, warningLength).replace(/[^ -~]/g, '?'),
  )
  let bytes = 0
  const fitting = all.filter(({ length }) => {
    bytes += length + 20
    return bytes <= warningBytes
  })
  const rest =
    all.length > fitting.length
      ? [`${all.length - fitting.length} more warnings were left out`]
      : []
  if (all.length > 0)
    reply.header(
      'warning',
      [...fitting, ...rest].map((text) => `299 - ${JSON.stringify(text)}`),
    )
}

export function success(details: Fields = {}): Fields {
  return { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', details }
}
