/** The table of types as schemas of OpenAPI. Clients explain fields by them, and compute their patches. */
import { readFileSync } from 'node:fs'
import type { JsonObject } from '../../shared/json.ts'
import { type Field, findType, type KindName, structOf } from './types.ts'

export type Dialect = 'v2' | 'v3'

type Descriptions = { readonly [type: string]: { readonly [field: string]: string } }

const plainScalars: { readonly [type: string]: JsonObject } = {
  string: { type: 'string' },
  boolean: { type: 'boolean' },
  int32: { type: 'integer', format: 'int32' },
  int64: { type: 'integer', format: 'int64' },
  bytes: { type: 'string', format: 'byte' },
  time: { type: 'string', format: 'date-time' },
  microtime: { type: 'string', format: 'date-time' },
  strings: { type: 'array', items: { type: 'string' } },
  double: { type: 'number', format: 'double' },
  any: { type: 'object' },
  json: {},
}

/** These take numbers as well as strings. Version 2 cannot say so, and clients let any scalar pass for a string. */
const namedScalars: { readonly [type: string]: string } = {
  quantity: 'io.k8s.apimachinery.pkg.api.resource.Quantity',
  'int-or-string': 'io.k8s.apimachinery.pkg.util.intstr.IntOrString',
}

const packages: { readonly [group: string]: string } = {
  meta: 'io.k8s.apimachinery.pkg.apis',
  apiextensions: 'io.k8s.apiextensions-apiserver.pkg.apis',
  apiregistration: 'io.k8s.kube-aggregator.pkg.apis',
}

export function groupVersionKind({ apiVersion, kind }: KindName): JsonObject {
  const [version, group = ''] = apiVersion.split('/').reverse()
  return { group, kind, version: version! }
}

function fullName(type: string): string {
  return namedScalars[type] ?? `${packages[type.split('.')[0]!] ?? 'io.k8s.api'}.${type}`
}

export function referenceTo(type: string, dialect: Dialect): JsonObject {
  return { $ref: `#/${dialect === 'v2' ? 'definitions' : 'components/schemas'}/${fullName(type)}` }
}

let lastRead: WeakRef<Descriptions> | undefined

/** A client asks for all groups at once, and then for none. */
function readDescriptions(): Descriptions {
  const path = new URL('descriptions.json', import.meta.url)
  const descriptions = lastRead?.deref() ?? JSON.parse(readFileSync(path, 'utf8')).types
  lastRead = new WeakRef(descriptions)
  return descriptions
}

/** The schemas of these kinds, or of other root types, and of all that they use, by their full names. */
export function definitionsOf(
  kinds: readonly KindName[],
  dialect: Dialect,
  roots: readonly string[] = kinds.map((kind) => findType(kind)!),
): JsonObject {
  const descriptions = readDescriptions()
  const types = new Set(roots)
  const definitions: JsonObject = {}
  // The loop also visits what is added to the set on the way.
  for (const type of types) {
    for (const field of structOf(type)?.fields.values() ?? [])
      if (!plainScalars[field.type]) types.add(field.type)
    const names = kinds.filter((kind) => findType(kind) === type).map(groupVersionKind)
    definitions[fullName(type)] = {
      ...(namedScalars[type]
        ? scalarSchema(type, dialect)
        : structSchema(type, descriptions[type]!, dialect)),
      ...(names.length > 0 && { 'x-kubernetes-group-version-kind': names }),
    }
  }
  return definitions
}

function scalarSchema(type: string, dialect: Dialect): JsonObject {
  if (dialect === 'v2') return { type: 'string' }
  return { oneOf: [{ type: 'string' }, { type: type === 'quantity' ? 'number' : 'integer' }] }
}

function structSchema(type: string, told: Descriptions[string], dialect: Dialect): JsonObject {
  const { fields, atomic } = structOf(type)!
  const required = [...fields].flatMap(([name, field]) => (field.required ? [name] : []))
  const properties = [...fields].map(([name, field]) => [
    name,
    { description: told[name], ...fieldSchema(field, dialect), ...extensionsOf(field) },
  ])
  return {
    description: told['']!,
    type: 'object',
    ...(required.length > 0 && { required }),
    properties: Object.fromEntries(properties),
    ...(atomic && { 'x-kubernetes-map-type': 'atomic' }),
  }
}

function fieldSchema(field: Field, dialect: Dialect): JsonObject {
  if (field.orBoolean) return {}
  const reference = referenceTo(field.type, dialect)
  // In version 3, a reference hides what stands beside it.
  const one = plainScalars[field.type] ?? (dialect === 'v2' ? reference : { allOf: [reference] })
  if (field.shape === 'list') return { type: 'array', items: one }
  if (field.shape === 'map')
    return { type: 'object', additionalProperties: plainScalars[field.type] ?? reference }
  return dialect === 'v3' && field.default ? { ...one, default: field.default } : one
}

function extensionsOf({ patchStrategy, mergeKey, listType, keys, atomic }: Field): JsonObject {
  return {
    ...(patchStrategy && { 'x-kubernetes-patch-strategy': patchStrategy }),
    ...(mergeKey && { 'x-kubernetes-patch-merge-key': mergeKey }),
    ...(listType && { 'x-kubernetes-list-type': listType }),
    ...(keys && { 'x-kubernetes-list-map-keys': [...keys] }),
    ...(atomic && { 'x-kubernetes-map-type': 'atomic' }),
  }
}
