/** The built-in types of Kubernetes. `scripts/reference/kubernetes-types.ts` makes their table, `types.json`. */

import type { Json } from '../../shared/json.ts'
import { badRequest } from './status-error.ts'
import { anything, declaredField, isMetadata, type Schema } from './structural.ts'
import stored from './types.json' with { type: 'json' }

export interface KindName {
  readonly apiVersion: string
  readonly kind: string
  /** A custom kind has this in the place of an entry in the table. */
  schema?(): Schema
  /**
   * Clients write the status, and it is stored: through the subresource `status`, or inline like any other field. If
   * this is left out, the status is computed.
   */
  readonly status?: 'subresource' | 'inline'
}

/** What a value must be. */
export interface Shape {
  /**
   * The name of a struct, such as `core.v1.Pod`, or one of `string`, `boolean`, `int32`, `int64`, `bytes`, `time`,
   * `microtime`, `quantity`, `int-or-string`, `double`, `any` for any object, and `json` for any value. With a `shape`,
   * this is the type of the elements.
   */
  readonly type: string
  readonly shape?: 'list' | 'map'
  /** For strategic merge patches: a list with `merge` in its strategy is merged, and all others are replaced. */
  readonly patchStrategy?: string
  readonly mergeKey?: string
  /** For server-side apply: the elements are told apart by their values or by `keys`. Other lists are one value. */
  readonly listType?: 'set' | 'map'
  readonly keys?: readonly string[]
  /** For server-side apply: the map or struct is one value, with one owner. */
  readonly atomic?: boolean
  /** Set for the parts of a custom resource. Their type is `any`. */
  readonly schema?: Schema
}

export interface Field extends Shape {
  /** Its number in protobuf. `apiVersion` and `kind` have 0, because they travel outside of the object. */
  readonly number: number
  /** The numbers of the messages that protobuf puts around it, and JSON does not. */
  readonly within?: readonly number[]
  /** Without this, Go takes an empty text, 0 and false for "not given". */
  readonly zero?: 'pointer' | 'kept'
  readonly required?: boolean
  /** It may be true or false instead. Protobuf has that as field 1 of the message around it. */
  readonly orBoolean?: boolean
  readonly default?: string | number | boolean
}

export interface StoredType {
  readonly atomic?: boolean
  readonly fields: { readonly [name: string]: Field }
}

export interface Struct {
  readonly atomic: boolean
  readonly fields: ReadonlyMap<string, Field>
}

interface Table {
  readonly kinds: ReadonlyMap<string, string>
  readonly structs: ReadonlyMap<string, Struct>
}

let loaded: Table | undefined

function load(): Table {
  const { kinds, types } = stored
  const structs = Object.entries(types as { [name: string]: StoredType }).map(
    ([name, { atomic = false, fields }]) =>
      [name, { atomic, fields: new Map(Object.entries(fields)) }] as const,
  )
  return { kinds: new Map(Object.entries(kinds)), structs: new Map(structs) }
}

function table(): Table {
  loaded ??= load()
  return loaded
}

/** Returns undefined for a scalar. */
export function structOf(type: string): Struct | undefined {
  return table().structs.get(type)
}

/** Old clients send `v1beta1` of a few kinds, which has the fields of `v1`. Every group has the same DeleteOptions. */
export function findType({ apiVersion, kind }: KindName): string | undefined {
  const version = kind === 'DeleteOptions' ? 'v1' : apiVersion.replace(/\/v1beta1$/, '/v1')
  return table().kinds.get(`${version} ${kind}`)
}

/** Throws a 400 if the kind is not in the table. */
export function shapeOf(name: KindName): Shape {
  if (name.schema !== undefined) return shapeOfSchema(name.schema())
  const type = findType(name)
  if (type !== undefined) return { type }
  throw badRequest(`no kind "${name.kind}" is registered for version "${name.apiVersion}"`)
}

export const metadataShape: Shape = { type: 'meta.v1.ObjectMeta' }

function shapeOfSchema(schema: Schema): Shape {
  const listType = schema['x-kubernetes-list-type']
  const keys = schema['x-kubernetes-list-map-keys']
  return {
    type: 'any',
    schema,
    atomic: schema['x-kubernetes-map-type'] === 'atomic',
    ...((listType === 'set' || listType === 'map') && { listType }),
    ...(keys && { keys }),
  }
}

export function elementOf({ type, schema }: Shape): Shape {
  return schema === undefined ? { type } : shapeOfSchema(schema.items ?? anything)
}

/** Whether an object of this shape is one value, with one owner. */
export function isAtomic({ atomic, shape, schema, type }: Shape): boolean {
  if (atomic || shape === 'map' || schema !== undefined) return atomic === true
  return structOf(type)?.atomic ?? true
}

export function defaultOf({ type, schema }: Shape, field: string): Json | undefined {
  if (schema !== undefined) return declaredField(schema, field)?.default
  return structOf(type)?.fields.get(field)?.default
}

/** The shape of what a struct or a map has at this key. An unknown field may have anything. */
export function childOf(parent: Shape, key: string): Shape {
  const { schema } = parent
  if (schema !== undefined && isMetadata(schema, key)) return metadataShape
  if (schema !== undefined) return shapeOfSchema(declaredField(schema, key) ?? anything)
  if (parent.shape === 'map') return elementOf(parent)
  return structOf(parent.type)?.fields.get(key) ?? { type: 'any' }
}
