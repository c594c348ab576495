/** The structural schema of a custom resource: which fields it keeps, and their defaults. */
import { remembered } from '../../../../protocol/base/remembered.ts'
import { isObject, type Json, type JsonObject } from '../../shared/json.ts'

export interface ValidationRule {
  readonly rule: string
  readonly message?: string
  readonly messageExpression?: string
  readonly reason?: string
  readonly fieldPath?: string
  readonly optionalOldSelf?: boolean
}

export interface Schema {
  readonly type?: string
  readonly format?: string
  readonly description?: string
  readonly nullable?: boolean
  readonly default?: Json
  readonly enum?: readonly Json[]
  readonly properties?: { readonly [name: string]: Schema }
  readonly additionalProperties?: Schema | boolean
  readonly required?: readonly string[]
  readonly items?: Schema
  readonly pattern?: string
  readonly minimum?: number
  readonly maximum?: number
  readonly exclusiveMinimum?: boolean
  readonly exclusiveMaximum?: boolean
  readonly multipleOf?: number
  readonly minLength?: number
  readonly maxLength?: number
  readonly minItems?: number
  readonly maxItems?: number
  readonly minProperties?: number
  readonly maxProperties?: number
  readonly allOf?: readonly Schema[]
  readonly anyOf?: readonly Schema[]
  readonly oneOf?: readonly Schema[]
  readonly not?: Schema
  readonly 'x-kubernetes-preserve-unknown-fields'?: boolean
  readonly 'x-kubernetes-embedded-resource'?: boolean
  readonly 'x-kubernetes-int-or-string'?: boolean
  readonly 'x-kubernetes-list-type'?: string
  readonly 'x-kubernetes-list-map-keys'?: readonly string[]
  readonly 'x-kubernetes-map-type'?: string
  readonly 'x-kubernetes-validations'?: readonly ValidationRule[]
}

export const anything: Schema = { nullable: true, 'x-kubernetes-preserve-unknown-fields': true }

/** The root of a custom resource has `apiVersion`, `kind` and `metadata`, like an embedded one. */
export function asResource(schema: Schema): Schema {
  return { ...schema, 'x-kubernetes-embedded-resource': true }
}

export function isMetadata(parent: Schema, key: string): boolean {
  return key === 'metadata' && parent['x-kubernetes-embedded-resource'] === true
}

/** Returns undefined if the schema declares no such field. */
export function declaredField(parent: Schema, key: string): Schema | undefined {
  const { properties = {}, additionalProperties } = parent
  if (Object.hasOwn(properties, key)) return properties[key]
  return additionalProperties === true ? anything : additionalProperties || undefined
}

export interface Pruning {
  /** Keeps a null where the schema allows none. */
  readonly asWritten: boolean
  onUnknown(path: string): void
  /** Returns the metadata of a resource without its unknown fields. */
  metadataOf(value: Json, path: string): Json
}

/** Returns the value without the fields that the schema does not know. A value of the wrong type stays as it is. */
export function pruned(value: Json, schema: Schema, path: string, pruning: Pruning): Json {
  if (schema === anything) return value
  if (Array.isArray(value))
    return value.map((item, i) => pruned(item, schema.items ?? anything, `${path}[${i}]`, pruning))
  if (!isObject(value) || (schema.type ?? 'object') !== 'object') return value
  const kept: JsonObject = {}
  for (const [key, inner] of Object.entries(value)) {
    const at = path === '' ? key : `${path}.${key}`
    const field = declaredField(schema, key) ?? implicitField(schema, key)
    if (isMetadata(schema, key)) kept[key] = pruning.metadataOf(inner ?? {}, at)
    else if (field === undefined) pruning.onUnknown(at)
    else if (inner !== null || field.nullable || pruning.asWritten)
      kept[key] = pruned(inner, field, at, pruning)
  }
  return kept
}

function implicitField(parent: Schema, key: string): Schema | undefined {
  const namesKind = parent['x-kubernetes-embedded-resource'] && /^(apiVersion|kind)$/.test(key)
  return namesKind || parent['x-kubernetes-preserve-unknown-fields'] ? anything : undefined
}

/** Counts the fields that are looked at or added. A long list of items with large defaults could fill the memory. */
export type Meter = (steps: number) => void

/** Returns a copy of the value that has all defaults. */
export function defaulted(value: Json, schema: Schema, meter: Meter): Json {
  meter(1)
  if (value === null && !schema.nullable && schema.default !== undefined)
    return defaultOf(schema, meter)
  if (Array.isArray(value))
    return schema.items ? value.map((item) => defaulted(item, schema.items!, meter)) : value
  if (!isObject(value)) return value
  const complete: JsonObject = {}
  for (const [key, inner] of Object.entries(value)) {
    const field = isMetadata(schema, key) ? undefined : declaredField(schema, key)
    complete[key] = field === undefined ? inner : defaulted(inner, field, meter)
  }
  for (const [key, field] of defaultsIn(schema))
    if (!Object.hasOwn(complete, key)) complete[key] = defaultOf(field, meter)
  return complete
}

function defaultOf(schema: Schema, meter: Meter): Json {
  meter(JSON.stringify(schema.default).length / 8)
  return defaulted(schema.default!, schema, meter)
}

const defaultsIn = remembered(({ properties = {} }: Schema) =>
  Object.entries(properties).filter(([, field]) => field.default !== undefined),
)
