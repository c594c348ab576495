/** What can be written at a place of a job, by the schema that the agent serves. */
import type { Place } from './place.ts'

/** The part of JSON Schema that the schema of a job uses. */
export interface FieldSchema {
  readonly type?: string
  readonly description?: string
  readonly default?: unknown
  readonly examples?: readonly unknown[]
  readonly enum?: readonly string[]
  readonly enumDescriptions?: readonly string[]
  readonly items?: FieldSchema
  readonly properties?: { readonly [name: string]: FieldSchema }
  readonly additionalProperties?: FieldSchema | boolean
  readonly anyOf?: readonly FieldSchema[]
  readonly required?: readonly string[]
}

export interface Option {
  readonly text: string
  /** What is written after the text, such as the colon of a field. */
  readonly after: string
  /** A word beside it. */
  readonly detail: string
  /** What it means. */
  readonly info: string
  readonly isRequired: boolean
}

export function optionsAt(schema: FieldSchema, place: Place): Option[] {
  const found = place.path.reduce<readonly FieldSchema[]>(
    (schemas, step) => schemas.flatMap((each) => within(each, step)),
    [schema],
  )
  return found.flatMap((each) => (place.at === 'name' ? fieldsOf(each, place) : valuesOf(each)))
}

function within(schema: FieldSchema, step: string): readonly FieldSchema[] {
  const { properties, additionalProperties: others, items, anyOf = [] } = schema
  const inner = step === '[]' ? items : properties?.[step]
  if (inner !== undefined) return [inner]
  if (step !== '[]' && typeof others === 'object') return [others]
  return anyOf.flatMap((each) => within(each, step))
}

function fieldsOf(
  { properties = {}, required = [], anyOf = [] }: FieldSchema,
  place: Place,
): Option[] {
  const own = Object.entries(properties).map(([text, field]) => ({
    text,
    after: afterName(field, place.column),
    detail: field.default === undefined ? '' : JSON.stringify(field.default).slice(0, 40),
    info: field.description ?? '',
    isRequired: required.includes(text),
  }))
  return [...own, ...anyOf.flatMap((each) => fieldsOf(each, place))]
}

/** Objects and lists of objects go on in the next line. */
function afterName({ properties, items }: FieldSchema, column: number | undefined): string {
  if (column === undefined) return ': '
  const next = `:\n${' '.repeat(column + 2)}`
  if (properties !== undefined) return next
  return items?.properties === undefined ? ': ' : `${next}- `
}

/** The first alternative is the stored form, to which the default and the examples belong. */
function valuesOf({ anyOf: [first, ...anyOf] = [], ...field }: FieldSchema): Option[] {
  const { type, default: usual, ...schema } = { ...first, ...field }
  const common = { after: '', isRequired: false }
  const choices = schema.enum ?? (type === 'boolean' ? ['true', 'false'] : undefined)
  const own = choices?.map((text, i) => ({
    ...common,
    text,
    detail: text === String(usual) ? 'default' : '',
    info: schema.enumDescriptions?.[i] ?? '',
  }))
  const known = [usual, ...(schema.examples ?? [])].filter(isScalar)
  const samples = [...new Set(known.map(String))].map((text) => ({
    ...common,
    text,
    detail: text === String(usual) ? 'default' : 'for example',
    info: schema.description ?? '',
  }))
  return [...(own ?? samples), ...anyOf.flatMap((each) => valuesOf(each))]
}

function isScalar(value: unknown): boolean {
  return ['string', 'number', 'boolean'].includes(typeof value) && value !== ''
}
