/** Makes sound values from a schema, so that a new message or kind of record is fuzzed without a written sample. */
import { check, type JsonSchema, type Schema } from '../../protocol/base/schema.ts'

/** A text with a pattern is the first of these that fits. */
const texts = [
  ...['web', '10s', '1.2.3', '/a', 'a/b', 'a:b', 'A', '7', '50%', 'https://example.com/a'],
  ...[8, 12, 16, 32, 64].map((digits) => 'a1'.repeat(digits / 2)),
]

/**
 * Returns a value with the required fields, and one with all that the rules of the schema let stand together. Each
 * shape of a union gets its own. `fields` are written in place of made ones, where the schema says too little.
 */
export function samplesOf(schema: Schema<unknown>, fields: object = {}): unknown[] {
  const shapes = (schema.json.oneOf as JsonSchema[] | undefined) ?? [schema.json]
  return shapes.flatMap((shape) =>
    [false, true].flatMap((isFull) => {
      const value = madeFrom(shape, { isFull, fields })
      return dropWrongFields(schema, value) ? [value] : []
    }),
  )
}

interface Wish {
  readonly isFull: boolean
  readonly fields: object
}

function madeFrom(json: JsonSchema, wish: Wish): unknown {
  const { oneOf, anyOf, examples, enum: words } = json as { [keyword: string]: unknown[] }
  if (examples ?? words) return structuredClone((examples ?? words)!.at(wish.isFull ? -1 : 0))
  const [shape] = oneOf ?? anyOf ?? []
  if (shape !== undefined) return madeFrom(shape as JsonSchema, wish)
  const { minimum = 0, maximum = 7, minItems = 1 } = json as { [keyword: string]: number }
  if (json.type === 'integer' || json.type === 'number')
    return Math.max(minimum, Math.min(maximum, 7))
  if (json.type === 'boolean') return wish.isFull
  if (json.type === 'string') return json.format === 'byte' ? new Uint8Array(8) : textOf(json)
  if (json.type !== 'array') return objectOf(json, wish)
  return Array.from({ length: minItems }, () => madeFrom(json.items as JsonSchema, wish))
}

function textOf(json: JsonSchema): string {
  const { minLength = 0, maxLength = 256 } = json as { [keyword: string]: number }
  const pattern = new RegExp((json.pattern as string | undefined) ?? '')
  const fits = (text: string) =>
    text.length >= minLength && text.length <= maxLength && pattern.test(text)
  return texts.find(fits) ?? 'a'.repeat(Math.max(1, minLength))
}

function objectOf(json: JsonSchema, wish: Wish): object {
  const { properties = {}, additionalProperties: item } = json as { [keyword: string]: JsonSchema }
  if (typeof item === 'object') return { web: madeFrom(item, wish) }
  const names = wish.isFull ? Object.keys(properties) : ((json.required ?? []) as string[])
  const fieldOf = (name: string) =>
    Object.hasOwn(wish.fields, name)
      ? structuredClone(Reflect.get(wish.fields, name))
      : madeFrom(properties[name] as JsonSchema, wish)
  return Object.fromEntries(names.map((name) => [name, fieldOf(name)]))
}

/** Removes each field that is complained of, or else what holds it. Returns whether the rest is sound. */
function dropWrongFields(schema: Schema<unknown>, value: unknown): boolean {
  for (let checked = check(schema, value); !checked.ok; checked = check(schema, value)) {
    const steps = checked.issues[0]!.path.split(/[.[\]]+/).filter((step) => step !== '')
    if (!drop(value, steps)) return false
  }
  return true
}

function drop(value: unknown, [step, ...rest]: readonly string[]): boolean {
  if (step === undefined || !Object.hasOwn(Object(value), step)) return false
  if (drop(Reflect.get(value as object, step), rest)) return true
  if (Array.isArray(value)) value.splice(Number(step), 1)
  else Reflect.deleteProperty(value as object, step)
  return true
}
