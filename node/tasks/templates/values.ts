/** The values in a template: those of JSON, and undefined for a field that is missing. */

export type Value = string | number | boolean | null | undefined | readonly Value[] | Fields

export interface Fields {
  readonly [name: string]: Value
}

/** The message never has a value in it, because that may be secret. */
export class WrongValue extends Error {
  override name = 'WrongValue'
}

/** In characters, for a file and for each string on the way to it. */
export const lengthMax = 2 ** 20

export function requireLength(length: number): void {
  if (length > lengthMax) throw new WrongValue('the result is larger than 1 MiB')
}

export function isTrue(value: Value): boolean {
  return typeof value === 'object' && value !== null ? sizeOf(value) > 0 : Boolean(value)
}

export function sizeOf(value: Value): number {
  if (typeof value === 'string') return Buffer.byteLength(value)
  if (Array.isArray(value)) return value.length
  if (typeof value === 'object' && value !== null) return Object.keys(value).length
  throw new WrongValue('len needs a string, a list or a map')
}

/** The keys of a map are sorted. */
export function entriesOf(value: Value): [string | number, Value][] {
  if (Array.isArray(value)) return [...value.entries()]
  if (value === undefined || value === null) return []
  if (typeof value !== 'object') throw new WrongValue('a list or a map is expected')
  return Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))
}

export function itemOf(value: Value, key: Value): Value {
  if (value === undefined || value === null) return undefined
  if (typeof value !== 'object') throw new WrongValue('only a map or a list has fields')
  if (Array.isArray(value)) return value[toNumber(key)]
  return Object.hasOwn(value, toText(key)) ? (value as Fields)[toText(key)] : undefined
}

/** Go prints `<no value>` for a missing field. No program should start with that. */
export function toText(value: Value): string {
  if (value === undefined || value === null) throw new WrongValue('a value is missing')
  if (typeof value !== 'object') return String(value)
  throw new WrongValue('a list or a map cannot be printed: use range, join or toJSON')
}

/** The value of a placeholder is a string, also if it is a port. */
export function toNumber(value: Value): number {
  if (typeof value === 'number') return value
  if (typeof value === 'string' && /^\s*-?\d+(\.\d+)?\s*$/.test(value)) return Number(value)
  throw new WrongValue('a number is expected')
}
