/**
 * The documents under `/openapi`. Each kind has its schema and one operation, its PATCH: from that, clients learn that
 * the server checks fields and knows dry runs. The other operations would make the documents ten times as large, and
 * clients parse them at each apply.
 */
import { createHash } from 'node:crypto'
import type { JsonObject } from '../../shared/json.ts'
import { type Dialect, definitionsOf, groupVersionKind } from './definitions.ts'
import { encodeOpenApi } from './gnostic.ts'
import { findType, type KindName } from './types.ts'

export interface Served extends KindName {
  readonly plural: string
  readonly namespaced: boolean
}

export interface OpenApiAnswer {
  readonly headers: Record<string, string>
  readonly body: Uint8Array
}

export const patchTypes = {
  json: 'application/json-patch+json',
  merge: 'application/merge-patch+json',
  strategic: 'application/strategic-merge-patch+json',
  apply: 'application/apply-patch+yaml',
} as const

/** Custom kinds have no strategic merge patch. */
export function patchTypesOf({ schema }: KindName): string[] {
  return Object.values(patchTypes).filter((type) => !schema || type !== patchTypes.strategic)
}

export const info = { title: 'Starling', version: 'v1' }
const protobufType = 'application/com.github.proto-openapi.spec.v2.v1.0+protobuf'
const yearMs = 365 * 24 * 3600 * 1000

/**
 * Returns the function that answers a path, with undefined for one that does not exist. A document is made when it is
 * first asked for, and then kept: all of them together have about 1 MiB.
 */
export function createOpenApi(served: readonly Served[]) {
  const groups = Map.groupBy(served.filter(findType), prefixOf)
  const kept = new Map<string, OpenApiAnswer>()
  const keep = (key: string, make: () => OpenApiAnswer) =>
    kept.get(key) ?? kept.set(key, make()).get(key)!
  const v3 = (prefix: string) => keep(prefix, () => asJson(documentV3(groups.get(prefix)!)))
  const v2 = () => documentV2([...groups.values()].flat())
  const ownHashes = () => [...groups.keys()].map((prefix) => [prefix, hashOf(v3(prefix))] as const)
  /** `hashes` has those of the documents of custom kinds, by their prefixes. */
  return (path: string, { hash, hashes = new Map() }: Hashes, accept: string | undefined) => {
    if (path === '/openapi/v2' && accept?.includes('protobuf'))
      return keep('protobuf', () => answerOf(protobufType, encodeOpenApi(v2())))
    if (path === '/openapi/v2') return keep('json', () => asJson(v2()))
    if (path === '/openapi/v3')
      return asJson({ paths: Object.fromEntries([...ownHashes(), ...hashes].map(linkTo)) })
    const prefix = path.replace('/openapi/v3/', '')
    if (!groups.has(prefix)) return undefined
    return hash === hashOf(v3(prefix)) ? immutable(v3(prefix)) : v3(prefix)
  }
}

interface Hashes {
  readonly hash?: string | undefined
  readonly hashes?: ReadonlyMap<string, string>
}

function linkTo([prefix, hash]: readonly [string, string]): [string, JsonObject] {
  return [prefix, { serverRelativeURL: `/openapi/v3/${prefix}?hash=${hash}` }]
}

export function prefixOf({ apiVersion }: Pick<KindName, 'apiVersion'>): string {
  return apiVersion === 'v1' ? 'api/v1' : `apis/${apiVersion}`
}

function answerOf(type: string, body: Uint8Array): OpenApiAnswer {
  const etag = `"${createHash('sha256').update(body).digest('hex')}"`
  return { headers: { 'content-type': type, etag, vary: 'Accept' }, body }
}

function asJson(document: JsonObject): OpenApiAnswer {
  return answerOf('application/json', Buffer.from(JSON.stringify(document)))
}

function hashOf({ headers }: OpenApiAnswer): string {
  return headers.etag!.slice(1, -1)
}

/** With both headers kubectl keeps the document on its disk. */
export function immutable({ headers, body }: OpenApiAnswer): OpenApiAnswer {
  const expires = new Date(Date.now() + yearMs).toUTCString()
  return { headers: { ...headers, 'cache-control': 'public, immutable', expires }, body }
}

function documentV2(kinds: readonly Served[]): JsonObject {
  const definitions = definitionsOf(kinds, 'v2')
  return { swagger: '2.0', info, paths: pathsOf(kinds, 'v2'), definitions }
}

function documentV3(kinds: readonly Served[]): JsonObject {
  const schemas = definitionsOf(kinds, 'v3')
  return { openapi: '3.0.0', info, paths: pathsOf(kinds, 'v3'), components: { schemas } }
}

export function pathsOf(kinds: readonly Served[], dialect: Dialect): JsonObject {
  const pathOf = (kind: Served) =>
    `/${prefixOf(kind)}${kind.namespaced ? '/namespaces/{namespace}' : ''}/${kind.plural}/{name}`
  return Object.fromEntries(kinds.map((kind) => [pathOf(kind), { patch: patchOf(kind, dialect) }]))
}

function patchOf(kind: Served, dialect: Dialect): JsonObject {
  const string = dialect === 'v2' ? { type: 'string' } : { schema: { type: 'string' } }
  const parameters = ['dryRun', 'fieldManager', 'fieldValidation']
  const types = patchTypesOf(kind)
  const content = Object.fromEntries(types.map((type) => [type, { schema: { type: 'object' } }]))
  return {
    parameters: parameters.map((name) => ({ name, in: 'query', ...string })),
    ...(dialect === 'v2' ? { consumes: types } : { requestBody: { content } }),
    responses: { 200: { description: 'OK' } },
    'x-kubernetes-action': 'patch',
    'x-kubernetes-group-version-kind': groupVersionKind(kind),
  }
}
