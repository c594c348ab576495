/** The values of CEL: how they are made of JSON, and when two are equal. */

import { evaluate, Optional } from '@marcbachmann/cel-js'
import { attempt } from '../../../base/attempt.ts'
import { isObject, type Json } from '../../shared/json.ts'
import { anything, declaredField, type Schema } from '../schema/structural.ts'
import type { Budget } from './budget.ts'

/** A quantity, a URL, an address or a range. Two of one type are equal if their texts are. */
export class Opaque {
  readonly type: string
  readonly text: string

  constructor(type: string, text: string) {
    this.type = type
    this.text = text
  }
}

/**
 * The library looks at the first entry of a map to find its type, and keeps each type for ever. Nested maps could make
 * any number of types, and one that is twice as long at each level. So this map shows it none.
 */
export class CelMap<K, V> extends Map<K, V> {
  override entries(): MapIterator<[K, V]> {
    return new Map<K, V>().entries()
  }
}
// The library knows a map by its constructor.
CelMap.prototype.constructor = Map

/** The order of these lists does not count when they are compared. */
const unordered = new WeakSet<unknown[]>()

/** The rules at each level of an object share what is converted. */
export class Converter {
  readonly #converted = new Map<object, unknown>()

  convert(value: Json, schema: Schema = anything): unknown {
    if (typeof value === 'string') return stringIn(schema.format, value)
    if (typeof value === 'number')
      return schema.type !== 'number' && Number.isInteger(value) ? BigInt(value) : value
    if (typeof value !== 'object' || value === null) return value
    if (!this.#converted.has(value)) this.#converted.set(value, this.#collection(value, schema))
    return this.#converted.get(value)
  }

  #collection(value: Json & object, schema: Schema): unknown {
    if (isObject(value)) {
      // A field that is null counts as absent.
      const present = Object.entries(value).filter(
        ([key, inner]) => inner !== null || !Object.hasOwn(schema.properties ?? {}, key),
      )
      return new CelMap(
        present.map(([key, inner]) => [key, this.convert(inner, declaredField(schema, key))]),
      )
    }
    const list = value.map((item) => this.convert(item, schema.items))
    if ((schema['x-kubernetes-list-type'] ?? 'atomic') !== 'atomic') unordered.add(list)
    return list
  }
}

/** An old object may have a value that does not fit its format. That stays a string. */
function stringIn(format: string | undefined, text: string): unknown {
  if (format === 'byte') return new Uint8Array(Buffer.from(text, 'base64'))
  if (format === 'date' || format === 'date-time')
    return Number.isNaN(Date.parse(text)) ? text : new Date(text)
  if (format !== 'duration' || text.length > 64) return text
  return attempt(() => evaluate('duration(text)', { text })) ?? text
}

export function areEqual(a: unknown, b: unknown, budget: Budget): boolean {
  budget.charge(typeof a === 'string' ? 1 + a.length / 256 : 1)
  if (a === b) return true
  if (typeof a === typeof b && typeof a !== 'object') return false
  if (Array.isArray(a)) {
    if (!Array.isArray(b) || a.length !== b.length) return false
    const isAnyOrder = unordered.has(a) || unordered.has(b)
    return a.every(
      (item, i) => areEqual(item, b[i], budget) || (isAnyOrder && includes(b, item, budget)),
    )
  }
  if (a instanceof Map) {
    if (!(b instanceof Map) || a.size !== b.size) return false
    for (const [key, item] of a)
      if (!b.has(key) || !areEqual(item, b.get(key), budget)) return false
    return true
  }
  if (a instanceof Optional)
    return b instanceof Optional && areEqual(a.orValue(undefined), b.orValue(undefined), budget)
  if (a instanceof Opaque) return b instanceof Opaque && a.type === b.type && a.text === b.text
  if (a instanceof Uint8Array) {
    budget.charge(a.length / 256)
    return b instanceof Uint8Array && Buffer.compare(a, b) === 0
  }
  return compare(a, b) === 0
}

export function includes(list: readonly unknown[], wanted: unknown, budget: Budget): boolean {
  return list.some((item) => areEqual(item, wanted, budget))
}

/** Returns NaN for values that have no order, such as a string and a number. */
export function compare(a: unknown, b: unknown): number {
  const [left, right] = [ordinalOf(a), ordinalOf(b)]
  if (left === undefined || right === undefined || left.type !== right.type) return Number.NaN
  if (left.value < right.value) return -1
  if (left.value > right.value) return 1
  return left.value >= right.value ? 0 : Number.NaN
}

type Ordinal = { readonly type: string; readonly value: string | number | bigint }

function ordinalOf(value: unknown): Ordinal | undefined {
  if (typeof value === 'string') return { type: 'string', value }
  if (typeof value === 'boolean') return { type: 'bool', value: Number(value) }
  if (value instanceof Date) return { type: 'timestamp', value: value.getTime() }
  const number = (value as object | null | undefined)?.valueOf()
  if (typeof number === 'number' || typeof number === 'bigint')
    return { type: 'number', value: number }
  const { seconds, nanos = 0 } = (value ?? {}) as { seconds?: bigint; nanos?: number }
  if (typeof seconds !== 'bigint') return undefined
  return { type: 'duration', value: seconds * 10n ** 9n + BigInt(nanos) }
}

export function noOverload(): Error {
  return new Error('no such overload')
}

export function asText(value: unknown): string {
  if (typeof value === 'string') return value
  throw noOverload()
}

export function asList(value: unknown): unknown[] {
  if (Array.isArray(value)) return value
  throw noOverload()
}

/** Returns the text of a value of this type. */
export function asOpaque(type: string, value: unknown): string {
  if (value instanceof Opaque && value.type === type) return value.text
  throw noOverload()
}

/** A method gets its receiver as the first argument. */
export type Table = { readonly [name: string]: (args: unknown[], budget: Budget) => unknown }

/** Makes a function such as `isURL` of the one that parses. */
export function succeeds(parse: (text: string) => unknown): Table[string] {
  return ([value], budget) => {
    const text = asText(value)
    budget.charge(200)
    try {
      parse(text)
      return true
    } catch {
      return false
    }
  }
}
