/**
 * What the bodies of Marathon, Metronome and Chronos have in common. Their clients write null for what they leave out,
 * and send fields of other releases. So an unknown field is no error here. It is left out, and `unreadIn` reports it.
 */
import {
  boolean,
  dictionary,
  type Infer,
  integer,
  list,
  type ObjectOf,
  object,
  optional,
  type Schema,
  text,
  withDefault,
} from '../../../../protocol/base/schema.ts'
import { isObject } from '../../shared/json.ts'

/** Changes the value before the schema reads it. */
export function preprocess<T>(schema: Schema<T>, change: (value: unknown) => unknown): Schema<T> {
  return { ...schema, read: (value, path, issues) => schema.read(change(value), path, issues) }
}

export function fields<F extends { [name: string]: Schema<unknown> }>(all: F): Schema<ObjectOf<F>> {
  const isTaken = ([name, value]: [string, unknown]) => value !== null && Object.hasOwn(all, name)
  return preprocess(object(all), (value) =>
    isObject(value) ? Object.fromEntries(Object.entries(value).filter(isTaken)) : value,
  )
}

/** Each of the fields may be left out, as in an update. */
export function someOf<F extends { [name: string]: Schema<unknown> }>(all: F) {
  const each = Object.entries(all).map(([name, schema]) => [name, optional(schema)])
  return fields(Object.fromEntries(each)) as Schema<{ [N in keyof F]?: Infer<F[N]> }>
}

export function decimal(min: number, max: number): Schema<number> {
  return {
    json: { type: 'number', minimum: min, maximum: max },
    read(value, path, issues) {
      if (typeof value === 'number' && value >= min && value <= max) return value
      issues.push({ path, message: `must be a number from ${min} to ${max}` })
      return min
    },
  }
}

/** Reads a text by the first schema, and all else by the second. */
export function textOr<A, B>(ofText: Schema<A>, other: Schema<B>): Schema<A | B> {
  return {
    json: { anyOf: [ofText.json, other.json] },
    read: (value, path, issues) =>
      (typeof value === 'string' ? ofText : other).read(value, path, issues),
  }
}

/** Marathon takes the words of these in any case. */
export function anyCase<T>(ofCapitals: Schema<T>): Schema<T> {
  return preprocess(ofCapitals, (value) =>
    typeof value === 'string' ? value.toUpperCase() : value,
  )
}

export const word = text({ max: 1024 })
/** The document of an app has at most 60 KiB once it is compressed. */
export const longText = text({ max: 256 * 1024 })
export const words = list(word, 64)
export const commandWords = list(longText, 256)
export const port = integer(0, 65_535)
export const seconds = integer(0, 999_999_999)
export const cores = decimal(0, 1_000_000)
export const mebibytes = decimal(0, 1_000_000_000)
export const labels = dictionary(longText, 256)
const valueOrSecret = textOr(longText, fields({ secret: word }))
const variable: typeof valueOrSecret = {
  ...valueOrSecret,
  read: (value, path, issues) =>
    (isObject(value) ? valueOrSecret : longText).read(value, path, issues),
}
export const environment = dictionary(variable, 256)
export const secrets = dictionary(fields({ source: word }), 256)
export const off = withDefault(boolean(), false)

export const fetched = fields({
  uri: text({ min: 1, max: 2048 }),
  extract: withDefault(boolean(), true),
  executable: off,
  cache: off,
  destPath: optional(word),
})

export const dockerParameters = list(fields({ key: word, value: longText }), 64)

export type Labels = Infer<typeof labels>
