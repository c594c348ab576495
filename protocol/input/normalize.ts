/**
 * Converts input as people write it into the one form that a schema accepts, guided by its JSON Schema. A value that is
 * already valid is never changed. One that cannot be converted stays as it is, and the schema's check reports it.
 */
import { normalizeDuration, parseAmount, type Unit } from '../base/quantity.ts'
import {
  type Checked,
  check,
  type Issue,
  isPlainObject,
  type JsonSchema,
  join,
  type Schema,
} from '../base/schema.ts'

/** A parsed YAML or JSON document. */
export interface Input {
  readonly value: unknown
  /** Returns the value again, with numbers and booleans as they were written, so that `1.10` is not `1.1`. */
  asTexts(): unknown
}

type Fields = { readonly [name: string]: unknown }

interface Place {
  readonly path: string
  readonly issues: Issue[]
  readonly onlyUnits: boolean
  asTexts(): unknown
}

export function normalize(schema: JsonSchema, input: Input, issues: Issue[]): unknown {
  let texts: unknown
  const asTexts = (): unknown => (texts ??= input.asTexts())
  return convert(schema, input.value, { path: '', issues, onlyUnits: false, asTexts })
}

/** Converts only CPU, sizes and durations. This is for requests that do not come from a file. */
export function normalizeUnits(schema: JsonSchema, value: unknown): unknown {
  return convert(schema, value, { path: '', issues: [], onlyUnits: true, asTexts: () => value })
}

export function checkInput<T>(schema: Schema<T>, input: Input): Checked<T> {
  const issues: Issue[] = []
  const value = normalize(schema.json, input, issues)
  return issues.length > 0 ? { ok: false, issues } : check(schema, value)
}

export function childOf(value: unknown, key: string | number): unknown {
  const isThere = typeof value === 'object' && value !== null && Object.hasOwn(value, key)
  return isThere ? (value as Fields)[key] : undefined
}

function within({ path, issues, onlyUnits, asTexts }: Place, key: string | number): Place {
  const inner = typeof key === 'number' ? `${path}[${key}]` : join(path, key)
  return { path: inner, issues, onlyUnits, asTexts: () => childOf(asTexts(), key) }
}

function convert(schema: JsonSchema, value: unknown, place: Place): unknown {
  if (value === null || value === undefined) return value
  if (Array.isArray(value)) return convertList(schema, value, place)
  if (isPlainObject(value)) return convertFields(variantOf(schema, value), value, place)
  if (schema['x-unit'] !== undefined) return convertQuantity(schema, value)
  if (place.onlyUnits) return value
  if (typeof value !== 'string') return isText(schema) ? String(place.asTexts() ?? value) : value
  if (allows(schema, 'integer') && /^-?(0|[1-9][0-9]{0,14})$/.test(value)) return Number(value)
  if (schema.type === 'boolean' && /^(true|false)$/i.test(value)) return /^t/i.test(value)
  return value
}

function alternativesOf(schema: JsonSchema): readonly JsonSchema[] {
  return (schema.anyOf ?? schema.oneOf ?? [schema]) as readonly JsonSchema[]
}

export function allows(schema: JsonSchema, type: string): boolean {
  return alternativesOf(schema).some((each) => each.type === type)
}

export function isText(schema: JsonSchema): boolean {
  return allows(schema, 'string') && !allows(schema, 'integer') && schema.enum === undefined
}

/** Whether it is a map of texts, such as `env` or `labels`, which may be written as a list. */
export function isTextMap({ additionalProperties: values }: JsonSchema): boolean {
  return isPlainObject(values) && isText(values)
}

/** A variant of a union has a required field that names it, by one word or by one of several. */
function variantOf(schema: JsonSchema, value: Fields): JsonSchema {
  if (schema.type !== undefined) return schema
  const matches = ({ type, properties, required = [] }: JsonSchema): boolean =>
    type === 'object' &&
    (required as string[]).every((name) => {
      const words = childOf(childOf(properties, name), 'enum') as unknown[] | undefined
      return words === undefined || words.includes(value[name])
    })
  return alternativesOf(schema).find(matches) ?? {}
}

function convertFields(schema: JsonSchema, value: Fields, place: Place): Fields {
  if (schema.type !== 'object') return value
  const entries: [string, unknown][] = []
  for (const [name, given] of Object.entries(value)) {
    const field = childOf(schema.properties, name) ?? schema.additionalProperties
    if (field === false && name.startsWith('x-') && !place.onlyUnits) continue
    entries.push([name, isPlainObject(field) ? convert(field, given, within(place, name)) : given])
  }
  return Object.fromEntries(entries)
}

function convertList(schema: JsonSchema, list: readonly unknown[], place: Place): unknown {
  if (list.length > Number(schema.maxItems ?? schema.maxProperties)) return list
  if (isTextMap(schema) && !place.onlyUnits)
    return mapOf(schema.additionalProperties as JsonSchema, list, place)
  const { items } = schema
  return isPlainObject(items) ? list.map((each, i) => convert(items, each, within(place, i))) : list
}

function mapOf(values: JsonSchema, list: readonly unknown[], place: Place): Fields {
  const map = new Map<string, unknown>()
  for (const [i, item] of list.entries()) {
    const at = within(place, i)
    const [name, value] = pairOf(item)
    if (typeof name === 'string' && !map.has(name)) {
      map.set(name, convert(values, value, within(at, 'value')))
      continue
    }
    const message =
      typeof name === 'string'
        ? `sets ${name} a second time`
        : 'must be NAME=value, or { name: NAME, value: VALUE }'
    place.issues.push({ path: at.path, message })
    break
  }
  return Object.fromEntries(map)
}

function pairOf(item: unknown): readonly unknown[] {
  if (typeof item === 'string') return /^([^=]+)=(.*)$/s.exec(item)?.slice(1) ?? []
  const isPair = isPlainObject(item) && Object.keys(item).length === 2 && 'value' in item
  return isPair ? [item.name, item.value] : []
}

/** Scenarios also have ranges, such as `512Mi..2Gi`, and negative durations. */
function convertQuantity(schema: JsonSchema, value: unknown): unknown {
  if (Number.isInteger(value)) return value
  const unit = schema['x-unit'] as Unit
  const text = String(value)
  if (typeof schema.pattern === 'string' && new RegExp(schema.pattern).test(text)) return value
  const ends = text.split('..', 3)
  if (ends.length > 2) return value
  if (unit === 'duration')
    return ends.map((end) => end.replace(/[^-].*/s, normalizeDuration)).join('..')
  const amounts = ends.map((end) => parseAmount(unit, end))
  if (amounts.some((amount) => typeof amount !== 'number')) return value
  return amounts.length === 1 ? amounts[0] : amounts.join('..')
}
