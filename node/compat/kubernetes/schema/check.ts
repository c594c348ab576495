/**
 * Checks an object against its type, and gives it the form that it has after a way through Go's structs. So the same
 * manifest gives the same object, whether it came as JSON, as protobuf or by a patch.
 */
import { isObject, type Json, type JsonObject } from '../../shared/json.ts'
import { canonicalQuantity } from './quantity.ts'
import { badRequest } from './status-error.ts'
import { pruned, type Schema } from './structural.ts'
import {
  elementOf,
  type Field,
  type KindName,
  metadataShape,
  type Shape,
  type Struct,
  shapeOf,
  structOf,
} from './types.ts'

/** Each warning is a header of the answer: 20 × 300 bytes are within what clients and proxies take. */
const unknownFieldsTold = 20
const pathLength = 256

interface Walk {
  readonly unknown: string[]
  /** Keeps nulls and empty values, and adds nothing. */
  readonly asWritten: boolean
  refuse(path: string, wanted: string): never
}

/**
 * Returns the object without nulls, unknown fields and the empty values that Go leaves out, with canonical quantities,
 * and with `{}` for each struct that Go always writes, such as the `resources` of a container.
 *
 * @param fieldValidation `Strict` refuses unknown fields, `Warn` (the default) tells of them, `Ignore` does neither.
 * @throws a 400 with the path of a value of the wrong type.
 */
export function checkFields(
  kind: KindName,
  object: Json,
  fieldValidation: string | undefined,
): { object: JsonObject; warnings: string[] } {
  if (fieldValidation && !['Strict', 'Warn', 'Ignore'].includes(fieldValidation))
    throw badRequest('fieldValidation must be Strict, Warn or Ignore')
  const walk = walkOf(kind, false)
  const checked = check(object, shapeOf(kind), '', walk) as JsonObject
  const warnings = walk.unknown.map((path) => `unknown field ${JSON.stringify(path)}`)
  if (fieldValidation === 'Strict' && warnings.length > 0)
    throw badRequest(`${cannotBeHandled(kind)}: strict decoding error: ${warnings.join(', ')}`)
  return { object: checked, warnings: fieldValidation === 'Ignore' ? [] : warnings }
}

/** Checks what is applied on the server's side. There a `false` or a `{}` claims a field, so they are kept. */
export function checkApplied(kind: KindName, object: Json): JsonObject {
  const walk = walkOf(kind, true)
  const checked = check(object, shapeOf(kind), '', walk) as JsonObject
  if (walk.unknown.length === 0) return checked
  const faults = walk.unknown.map((path) => `.${path}: field not declared in schema`)
  throw badRequest(`${cannotBeHandled(kind)}: ${faults.join(', ')}`)
}

function cannotBeHandled({ apiVersion, kind }: KindName): string {
  return `${kind} in version "${apiVersion.split('/').at(-1)}" cannot be handled as a ${kind}`
}

function walkOf(kind: KindName, asWritten: boolean): Walk {
  const refuse = (path: string, wanted: string) => {
    const subject = path.slice(0, pathLength) || 'the body'
    throw badRequest(`${cannotBeHandled(kind)}: ${subject} must be ${wanted}`)
  }
  return { unknown: [], asWritten, refuse }
}

function check(value: Json, shape: Shape, path: string, walk: Walk): Json {
  if (shape.schema !== undefined) return checkCustom(value, shape.schema, walk)
  if (shape.type === 'json' && shape.shape === undefined) return value
  const element = (item: Json, at: string) =>
    check(item ?? zeroOf(shape.type), elementOf(shape), at, walk)
  if (shape.shape === 'list') {
    if (!Array.isArray(value)) walk.refuse(path, 'a list')
    return value.map((item, i) => element(item, `${path}[${i}]`))
  }
  const struct = structOf(shape.type)
  if (shape.shape === undefined && struct === undefined) {
    const { read, wanted } = scalars[shape.type]!
    return read(value) ?? walk.refuse(path, wanted)
  }
  if (!isObject(value)) walk.refuse(path, 'an object')
  if (shape.shape === undefined) return checkStruct(value, struct!, path, walk)
  const entries = Object.entries(value)
  return Object.fromEntries(entries.map(([key, item]) => [key, element(item, `${path}.${key}`)]))
}

/** Only the metadata has types that are checked here. Other values are validated later, and refused with a 422. */
function checkCustom(object: Json, schema: Schema, walk: Walk): Json {
  if (!isObject(object)) walk.refuse('', 'an object')
  return pruned({ metadata: {}, ...object }, schema, '', {
    asWritten: walk.asWritten,
    onUnknown: (path) => noteUnknown(walk, path),
    metadataOf: (value, path) => check(value, metadataShape, path, walk),
  })
}

function noteUnknown({ unknown }: Walk, path: string): void {
  if (unknown.length < unknownFieldsTold) unknown.push(path.slice(0, pathLength))
}

function checkStruct(value: JsonObject, struct: Struct, path: string, walk: Walk): JsonObject {
  const pathOf = (name: string) => (path === '' ? name : `${path}.${name}`)
  for (const name of Object.keys(value))
    if (!struct.fields.has(name)) noteUnknown(walk, pathOf(name))
  const checked: JsonObject = {}
  for (const [name, field] of fieldsToCheck(value, struct)) {
    const given = value[name] ?? (isAlwaysThere(field) && !walk.asWritten ? {} : undefined)
    if (given === undefined) {
      if (walk.asWritten && value[name] === null) checked[name] = null
      continue
    }
    const isFlag = field.orBoolean && typeof given === 'boolean'
    const result = isFlag ? given : check(given, field, pathOf(name), walk)
    if (walk.asWritten || !isLeftOut(result, field)) checked[name] = result
  }
  return checked
}

type Entry = readonly [name: string, field: Field, place: number]

const layouts = new WeakMap<Struct, { byName: Map<string, Entry>; alwaysThere: Entry[] }>()

/** Returns them in the order of the struct. A node of a large schema has 2 of its 44 fields, so only those count. */
function fieldsToCheck(value: JsonObject, struct: Struct): Entry[] {
  if (!layouts.has(struct)) {
    const all = [...struct.fields].map(([name, field], place): Entry => [name, field, place])
    const byName = new Map(all.map((entry) => [entry[0], entry]))
    layouts.set(struct, { byName, alwaysThere: all.filter(([, field]) => isAlwaysThere(field)) })
  }
  const { byName, alwaysThere } = layouts.get(struct)!
  const entries = alwaysThere.filter(([name]) => !Object.hasOwn(value, name))
  for (const name of Object.keys(value)) if (byName.has(name)) entries.push(byName.get(name)!)
  return entries.sort((a, b) => a[2] - b[2])
}

function isAlwaysThere({ shape, zero, type }: Field): boolean {
  return shape === undefined && zero !== 'pointer' && structOf(type) !== undefined
}

function isLeftOut(value: Json, { shape, zero }: Field): boolean {
  if (shape !== undefined) return zero !== 'kept' && Object.keys(value!).length === 0
  return zero === undefined && !value
}

/** Go reads a null in a list or a map as the zero of its type. */
function zeroOf(type: string): Json {
  if (type === 'json') return null
  if (type === 'string' || type === 'bytes') return ''
  if (type === 'strings') return []
  return type.includes('.') || type === 'any' ? {} : 0
}

interface Scalar {
  readonly wanted: string
  /** Returns undefined if the value is of another type. */
  read(value: Json): Json | undefined
}

const when = (test: (value: Json) => boolean) => (value: Json) => (test(value) ? value : undefined)
const isText = (value: Json): value is string => typeof value === 'string'
const isInt32 = (value: Json) => typeof value === 'number' && (value | 0) === value
const isBase64 = (text: string) => text.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(text)
const timePattern = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,9})?(Z|[+-]\d\d:\d\d)$/
const isTime = (value: Json): value is string =>
  isText(value) && timePattern.test(value) && !Number.isNaN(Date.parse(value))

const scalars: { readonly [type: string]: Scalar } = {
  any: { wanted: 'a value', read: (value) => value },
  string: { wanted: 'a string: put quotes around it', read: when(isText) },
  strings: {
    wanted: 'a list of strings',
    read: when((value) => Array.isArray(value) && value.every(isText)),
  },
  boolean: { wanted: 'true or false', read: when((value) => typeof value === 'boolean') },
  int32: { wanted: 'a whole number of at most 32 bits, without quotes', read: when(isInt32) },
  int64: { wanted: 'a whole number, without quotes', read: when(Number.isInteger) },
  double: { wanted: 'a number, without quotes', read: when(Number.isFinite) },
  'int-or-string': {
    wanted: 'a whole number or a string',
    read: when((value) => isText(value) || isInt32(value)),
  },
  bytes: {
    wanted: 'in base64',
    read(value) {
      const text = isText(value) ? value.replace(/[\r\n]/g, '') : undefined
      return text !== undefined && isBase64(text) ? text : undefined
    },
  },
  time: {
    wanted: 'a time such as 2026-01-31T12:00:00Z',
    read: (value) =>
      isTime(value) ? new Date(value).toISOString().replace(/\.\d+Z$/, 'Z') : undefined,
  },
  microtime: { wanted: 'a time such as 2026-01-31T12:00:00.000000Z', read: when(isTime) },
  quantity: {
    wanted: 'a quantity such as 2, 500m or 128Mi',
    read: (value) =>
      isText(value) || typeof value === 'number' ? canonicalQuantity(String(value)) : undefined,
  },
}
