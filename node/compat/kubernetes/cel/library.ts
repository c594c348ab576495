/** The functions that Kubernetes adds to CEL, and those of CEL whose cost the library would not bound. */
import { Optional } from '@marcbachmann/cel-js'
import type { Budget } from './budget.ts'
import { formatFunctions, formatMethods } from './formats.ts'
import { networkFunctions, networkMethods } from './network.ts'
import { isMatch, matchesOf } from './pattern.ts'
import { quantityFunctions, quantityMethods } from './quantities.ts'
import {
  areEqual,
  asList,
  asText,
  compare,
  includes,
  noOverload,
  Opaque,
  type Table,
} from './values.ts'

function hasAll([all, some]: unknown[], budget: Budget): boolean {
  return asList(some).every((item) => includes(asList(all), item, budget))
}

export const functions: Table = {
  ...formatFunctions,
  ...networkFunctions,
  ...quantityFunctions,
  'sets.contains': hasAll,
  'sets.equivalent': ([a, b], budget) => hasAll([a, b], budget) && hasAll([b, a], budget),
  'sets.intersects': ([a, b], budget) =>
    asList(a).some((item) => includes(asList(b), item, budget)),
  'strings.quote': ([text]) => JSON.stringify(asText(text)),
  'optional.ofNonZeroValue': ([value]) => {
    const isEmpty = Array.isArray(value) ? !value.length : value instanceof Map && !value.size
    return value && !isEmpty ? Optional.of(value) : Optional.none()
  },
}

function ordered(a: unknown, b: unknown, budget: Budget): number {
  budget.charge(typeof a === 'string' ? 2 + a.length / 64 : 2)
  const order = compare(a, b)
  if (Number.isNaN(order)) throw noOverload()
  return order
}

function extreme(sign: number): Table[string] {
  return ([list], budget) => {
    if (asList(list).length === 0) throw new Error('min and max need a list that is not empty')
    return asList(list).reduce((a, b) => (sign * ordered(a, b, budget) >= 0 ? a : b))
  }
}

/** A search may compare the part at each place of the text. */
function searched(text: unknown, part: unknown, budget: Budget): [string, string] {
  budget.charge((asText(text).length * asText(part).length) / 32)
  return [asText(text), asText(part)]
}

function position(direction: 'indexOf' | 'lastIndexOf'): Table[string] {
  return ([within, wanted, from], budget) => {
    if (Array.isArray(within))
      return BigInt(within.map((item) => areEqual(item, wanted, budget))[direction](true))
    const [text, part] = searched(within, wanted, budget)
    return BigInt(text[direction](part, from === undefined ? undefined : Number(from)))
  }
}

function joined(parts: readonly string[], separator: string, budget: Budget): string {
  budget.charge(parts.reduce((sum, part) => sum + 1 + (part.length + separator.length) / 4, 0))
  return parts.join(separator)
}

/** Splits at the first `count` separators only. A negative count means all. */
function split(text: string, separator: string, count: number, budget: Budget): string[] {
  budget.charge(text.length / 2)
  const parts = text.split(separator)
  if (count < 0 || count >= parts.length) return parts
  return [...parts.slice(0, count), parts.slice(count).join(separator)]
}

function textOf(value: unknown, budget: Budget): string {
  const shown = (each: unknown): string => textOf(each, budget)
  if (Array.isArray(value)) return `[${joined(value.map(shown), ', ', budget)}]`
  if (value instanceof Map) {
    const entries = [...value].map(([key, item]) => `${shown(key)}: ${shown(item)}`)
    return `{${joined(entries, ', ', budget)}}`
  }
  if (value instanceof Date) return value.toISOString().replace('.000Z', 'Z')
  if (value instanceof Uint8Array) return Buffer.from(value).toString()
  return value instanceof Opaque ? value.text : String(value)
}

function format([template, values]: unknown[], budget: Budget): string {
  const left = asList(values).values()
  return asText(template).replace(/%(?:\.(\d{1,2}))?(.?)/gs, (_, digits = '6', verb) => {
    if (verb === '%') return '%'
    const { done, value } = left.next()
    if (done) throw new Error('format has too few arguments')
    if (verb === 'f') return Number(value).toFixed(Number(digits))
    if (verb !== 's' && verb !== 'd') throw new Error('format knows only %s, %d and %f')
    return joined([textOf(value, budget)], '', budget)
  })
}

export const methods: Table = {
  ...formatMethods,
  ...networkMethods,
  ...quantityMethods,
  toString: ([value]: unknown[], budget: Budget) => textOf(value, budget),
  format,
  matches: ([text, pattern], budget) => isMatch(asText(pattern), asText(text), budget),
  find: ([text, pattern], budget) =>
    matchesOf(asText(pattern), asText(text), budget).next().value ?? '',
  findAll: ([text, pattern, count = -1], budget) =>
    [...matchesOf(asText(pattern), asText(text), budget)].slice(
      0,
      Number(count) < 0 ? undefined : Number(count),
    ),
  contains: ([text, part], budget) => position('indexOf')([asText(text), part], budget) !== -1n,
  indexOf: position('indexOf'),
  lastIndexOf: position('lastIndexOf'),
  charAt: ([text, index]) => asText(text).charAt(Number(index)),
  split: ([text, separator, count = -1], budget) =>
    count === 0n ? [] : split(...searched(text, separator, budget), Number(count) - 1, budget),
  replace: ([text, old, next, count = -1], budget) =>
    joined(split(...searched(text, old, budget), Number(count), budget), asText(next), budget),
  join: ([list, separator = ''], budget) =>
    joined(asList(list).map(asText), asText(separator), budget),
  isSorted: ([list], budget) =>
    asList(list).every((item, i, all) => i === 0 || ordered(all[i - 1], item, budget) <= 0),
  min: extreme(-1),
  max: extreme(1),
  sum: ([list]) => {
    const items = asList(list)
    if (items.every((item) => typeof item === 'bigint')) return items.reduce((a, b) => a + b, 0n)
    if (items.every((item) => typeof item === 'number')) return items.reduce((a, b) => a + b, 0)
    throw noOverload()
  },
  distinct: ([list], budget) =>
    asList(list).filter(
      (item, i, all) => all.findIndex((other) => areEqual(item, other, budget)) === i,
    ),
  sort: ([list], budget) => asList(list).toSorted((a, b) => ordered(a, b, budget)),
}
