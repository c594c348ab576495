/** Describes a JSON Schema, as `protocol/base/schema.ts` makes them. Descriptions and examples are left out. */
import { type Entry, entry, sortedSet } from './entry.ts'

export interface JsonSchema {
  readonly type?: string | readonly string[]
  readonly enum?: readonly string[]
  readonly properties?: { readonly [name: string]: JsonSchema }
  readonly required?: readonly string[]
  readonly additionalProperties?: JsonSchema | false
  readonly items?: JsonSchema
  readonly anyOf?: readonly JsonSchema[]
  readonly oneOf?: readonly JsonSchema[]
  readonly minimum?: number
  readonly maximum?: number
  readonly minLength?: number
  readonly maxLength?: number
  readonly minItems?: number
  readonly maxItems?: number
  readonly maxProperties?: number
  readonly pattern?: string
  readonly default?: unknown
}

export function describeSchema(schema: JsonSchema, isRequired = false): Entry {
  const alternatives = schema.anyOf ?? schema.oneOf
  const { traits, parts } = alternatives ? describeUnion(alternatives) : describePlain(schema)
  // The fields of an object have defaults of their own, and there may be more of them later.
  const hasDefault = schema.default !== undefined && schema.properties === undefined
  const fallback = hasDefault && JSON.stringify(schema.default)
  return entry({ ...traits, required: isRequired, default: fallback }, parts)
}

function describePlain(schema: JsonSchema): Entry {
  const { type, properties = {}, required = [], additionalProperties, items, maximum } = schema
  const parts = Object.entries(properties).map(([name, field]): [string, Entry] => [
    `.${name}`,
    describeSchema(field, required.includes(name)),
  ])
  if (additionalProperties) parts.push(['.*', describeSchema(additionalProperties)])
  if (items) parts.push(['[]', describeSchema(items)])
  const traits = {
    types: type === undefined ? undefined : sortedSet([type].flat()),
    values: schema.enum && sortedSet(schema.enum),
    min: schema.minimum,
    max: maximum !== Number.MAX_SAFE_INTEGER && maximum,
    minLength: schema.minLength || undefined,
    maxLength: schema.maxLength,
    minItems: schema.minItems,
    maxItems: schema.maxItems ?? schema.maxProperties,
    pattern: schema.pattern,
  }
  return entry(traits, parts)
}

/**
 * Alternatives of different types make one entry, so a text that may now be an object, too, is still that text.
 * Alternatives of one type are told apart by their tag, or else by their place.
 */
function describeUnion(alternatives: readonly JsonSchema[]): Entry {
  const described = alternatives.map((each) => describeSchema(each))
  const all = described.flatMap(({ traits }) => traits.types ?? [])
  const isAnything = described.some(({ traits }) => traits.types === undefined)
  const types = isAnything ? undefined : sortedSet(all)
  const tags = alternatives.map(tagOf)
  if (tags.includes(undefined) && new Set(all).size === all.length)
    return entry(
      { ...Object.assign({}, ...described.map(({ traits }) => traits)), types },
      described.flatMap(({ parts }) => [...parts]),
    )
  return entry(
    { types },
    described.map((each, i) => [`(${tags[i] ?? `variant ${i + 1}`})`, each]),
  )
}

function tagOf({ properties = {}, required = [] }: JsonSchema): string | undefined {
  const name = required.find((each) => properties[each]?.enum?.length === 1)
  return name && `${name}=${properties[name]!.enum![0]}`
}
