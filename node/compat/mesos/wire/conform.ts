/**
 * Checks a value of JSON against a message of the schema, as leniently as Mesos does. A null, a field that is not known
 * and a name that an enum does not have all count as absent. Numbers and truth values may be written as texts.
 */

import protobuf, { type Field, type Type } from 'protobufjs/light.js'
import { isObject } from '../../shared/json.ts'

export class Misfit extends Error {
  override name = 'Misfit'
}

/** The library of protobuf has the same limit. Only the id of a container can contain itself. */
const depthMax = 100
const base64 = /^[A-Za-z0-9+/]*={0,2}$/
const numeral = /^-?(\d+(\.\d+)?(e[+-]?\d+)?|Infinity)$/i

/** Returns a copy with only what the type has. Throws a misfit. */
export function conform(type: Type, given: unknown): object {
  if (!isObject(given)) throw new Misfit('Expecting a JSON object')
  const missing: string[] = []
  const message = messageOf(type, given, { path: '', depth: 0, missing })
  if (missing.length === 0) return message
  throw new Misfit(`Missing required fields: ${missing.slice(0, 20).join(', ')}`)
}

interface Place {
  readonly path: string
  readonly depth: number
  readonly missing: string[]
}

type Fields = { readonly [name: string]: unknown }

function messageOf(type: Type, given: Fields, { path, depth, missing }: Place): object {
  if (depth > depthMax) throw new Misfit('The message is nested too deeply')
  const message: { [name: string]: unknown } = {}
  for (const field of type.fieldsArray) {
    const sent = given[field.name] ?? undefined
    const value =
      sent === undefined
        ? undefined
        : fieldOf(field, sent, { path: path + field.name, depth: depth + 1, missing })
    if (value !== undefined) message[field.name] = value
    else if (field.required) missing.push(path + field.name)
  }
  return message
}

function fieldOf(field: Field, sent: unknown, place: Place): unknown {
  const element = (value: unknown, key: string | number) =>
    value === null
      ? undefined
      : elementOf(field, value, { ...place, path: `${place.path}[${key}]` })
  if (field.map) {
    if (!isObject(sent)) throw unexpected(field, sent)
    const entries = Object.entries(sent).map(([key, value]) => [key, element(value, key)])
    return Object.fromEntries(entries.filter(([key, value]) => key !== '__proto__' && value))
  }
  if (!field.repeated) return elementOf(field, sent, place)
  // One value in place of a list is a list of one.
  const list = (Array.isArray(sent) ? sent : [sent])
    .map(element)
    .filter((each) => each !== undefined)
  return list.length > 0 ? list : undefined
}

function elementOf(field: Field, sent: unknown, place: Place): unknown {
  const { resolvedType: inner, type } = field
  if (inner instanceof protobuf.Type) {
    if (isObject(sent)) return messageOf(inner, sent, { ...place, path: `${place.path}.` })
  } else if (inner instanceof protobuf.Enum) {
    if (typeof sent !== 'object') return nameIn(field, inner.values, String(sent))
  } else if (type === 'string') {
    if (typeof sent === 'string') return sent
  } else if (type === 'bytes') {
    if (typeof sent === 'string') return bytesOf(field, sent)
  } else if (type === 'bool') {
    if (typeof sent === 'boolean') return sent
    if (sent === 'true' || sent === 'false') return sent === 'true'
  } else if (typeof sent === 'number' || typeof sent === 'string') return numberOf(field, sent)
  throw unexpected(field, sent)
}

function nameIn(field: Field, values: object, sent: string): string | undefined {
  if (Object.hasOwn(values, sent)) return sent
  if (field.required) throw new Misfit(`Failed to find enum for '${sent.slice(0, 100)}'`)
  return undefined
}

/** The same bytes always get the same text, so uuids can be compared as texts. */
function bytesOf({ name }: Field, sent: string): string {
  const text = sent.replace(/\s/g, '')
  if (base64.test(text)) return Buffer.from(text, 'base64').toString('base64')
  throw new Misfit(`Failed to base64 decode bytes field '${name}'`)
}

function numberOf({ name, type }: Field, sent: number | string): number {
  const number = typeof sent === 'number' || numeral.test(sent) ? Number(sent) : Number.NaN
  const isWhole = type !== 'double' && type !== 'float'
  if (!Number.isNaN(number) && !isWhole) return number
  if (Number.isFinite(number)) return Math.trunc(number)
  const text = String(sent).slice(0, 100)
  throw new Misfit(`Failed to parse '${text}' as a JSON number for field '${name}'`)
}

function unexpected({ name }: Field, sent: unknown): Misfit {
  const kind = Array.isArray(sent) ? 'array' : typeof sent
  return new Misfit(`Not expecting a JSON ${kind} for field '${name}'`)
}
