/**
 * Reads the bodies that typed clients send since Kubernetes 1.32, such as `kubectl create` and helm. They accept JSON
 * as the answer, so no object is ever written as protobuf.
 */
import protobuf from 'protobufjs/minimal.js'
import type { Json, JsonObject } from '../../shared/json.ts'
import { badRequest, StatusError } from './status-error.ts'
import { type Field, shapeOf, structOf } from './types.ts'

/** A number on the wire, or the bytes of a text or a message. */
type Value = number | Buffer
type Message = ReadonlyMap<number, readonly Value[]>

const magic = Buffer.from('k8s\0')
const nothing = Buffer.alloc(0)
const wireTypes = { varint: 0, double: 1, bytes: 2 } as const

/** The body is the magic and a `runtime.Unknown`: `{1: {1: apiVersion, 2: kind}, 2: the object}`. Throws a 400. */
export function decodeProtobuf(body: Buffer): JsonObject {
  try {
    if (!body.subarray(0, magic.length).equals(magic)) throw new Error('it does not begin with k8s')
    const envelope = split(body.subarray(magic.length))
    const typeMeta = split(last(envelope, 1))
    const name = { apiVersion: textOf(last(typeMeta, 1)), kind: textOf(last(typeMeta, 2)) }
    return { ...name, ...decodeStruct(last(envelope, 2), shapeOf(name).type, 0) }
  } catch (error) {
    if (error instanceof StatusError) throw error
    throw badRequest(`the body is not valid protobuf: ${(error as Error).message}`)
  }
}

function split(message: Value | undefined): Message {
  const fields = new Map<number, Value[]>()
  const input = protobuf.Reader.create(bytesOf(message))
  while (input.pos < input.len) {
    const tag = input.uint32()
    const values = fields.get(tag >>> 3) ?? []
    if ((tag & 7) === wireTypes.varint)
      values.push(protobuf.util.LongBits.from(input.int64()).toNumber())
    else if ((tag & 7) === wireTypes.double) values.push(input.double())
    else if ((tag & 7) === wireTypes.bytes) values.push(asBuffer(input.bytes()))
    else throw new Error(`Kubernetes has no field of wire type ${tag & 7}`)
    fields.set(tag >>> 3, values)
  }
  return fields
}

export function asBuffer({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length)
}

function last(message: Message, number: number): Value | undefined {
  return message.get(number)?.at(-1)
}

function bytesOf(value: Value = nothing): Buffer {
  if (typeof value === 'number') throw new Error('there is a number in the place of bytes')
  return value
}

function numberOf(value: Value = 0): number {
  if (typeof value !== 'number') throw new Error('there are bytes in the place of a number')
  return value
}

function textOf(value: Value | undefined): string {
  return bytesOf(value).toString()
}

/** The schema of a custom resource contains schemas. A body is refused at this depth in any case. */
const depthLimit = 64

/** Fields of later releases are skipped, as Go does. */
function decodeStruct(bytes: Value | undefined, type: string, depth: number): JsonObject {
  if (depth > depthLimit) throw new Error(`it is nested more than ${depthLimit} levels deep`)
  const outer = split(bytes)
  const object: JsonObject = {}
  for (const [name, field] of structOf(type)!.fields) {
    if (!outer.has(field.within?.[0] ?? field.number)) continue
    const message = (field.within ?? []).reduce((each, number) => split(last(each, number)), outer)
    const values = field.number === 0 ? undefined : message.get(field.number)
    const value = values && decodeField(values, field, depth + 1)
    if (value !== undefined && value !== null) object[name] = value
    else if (field.orBoolean) object[name] = numberOf(last(message, 1)) !== 0
  }
  return object
}

function decodeField(
  values: readonly Value[],
  { type, shape, zero }: Field,
  depth: number,
): Json | undefined {
  if (shape === 'list') return values.map((value) => decodeValue(value, type, depth))
  if (shape === 'map') {
    const entryOf = (entry: Message) => [
      textOf(last(entry, 1)),
      decodeValue(last(entry, 2), type, depth),
    ]
    return Object.fromEntries(values.map(split).map(entryOf))
  }
  const value = decodeValue(values.at(-1), type, depth)
  // Go writes every field that is no pointer, also one that nobody has set.
  const isZero = !value || (type === 'quantity' && value === '0')
  return isZero && zero === undefined ? undefined : value
}

function decodeValue(value: Value | undefined, type: string, depth: number): Json {
  switch (type) {
    case 'string':
      return textOf(value)
    case 'bytes':
      return bytesOf(value).toString('base64')
    case 'boolean':
      return numberOf(value) !== 0
    case 'int32':
    case 'int64':
    case 'double':
      return numberOf(value)
    case 'quantity':
      return textOf(last(split(value), 1))
    case 'int-or-string':
      return decodeIntOrString(split(value))
    case 'time':
    case 'microtime':
      return decodeTime(split(value), type)
    case 'strings':
      return (split(value).get(1) ?? []).map(textOf)
    case 'any':
    case 'json':
      return JSON.parse(textOf(last(split(value), 1)) || 'null')
    default:
      return decodeStruct(value, type, depth)
  }
}

function decodeIntOrString(message: Message): Json {
  const isString = numberOf(last(message, 1)) === 1
  return isString ? textOf(last(message, 3)) : numberOf(last(message, 2))
}

/** A time that is not set is an empty message. */
function decodeTime(message: Message, type: 'time' | 'microtime'): Json {
  if (message.size === 0) return null
  const seconds = new Date(1000 * numberOf(last(message, 1))).toISOString().slice(0, -5)
  const micros = String(Math.floor(numberOf(last(message, 2)) / 1000)).padStart(6, '0')
  return type === 'time' ? `${seconds}Z` : `${seconds}.${micros}Z`
}
