/**
 * Schemas for the JSON of other programs, and of other versions of the agent. They name only the fields that we read,
 * and set no limits of their own, because whoever has read the text has limited its size.
 */
import type { Infer } from '../../../protocol/base/schema.ts'
import {
  check,
  dictionary,
  isPlainObject,
  join,
  list,
  object,
  type Schema,
  text,
} from '../../../protocol/base/schema.ts'
import { attempt } from '../attempt.ts'

/** Returns undefined if the text is no JSON, or has another shape. */
export function readJson<T>(json: string, schema: Schema<T>): T | undefined {
  const value: unknown = attempt(() => JSON.parse(json))
  if (value === undefined) return undefined
  const checked = check(schema, value)
  return checked.ok ? checked.value : undefined
}

export const unlimitedText = text({ max: Infinity })

export const anyNumber: Schema<number> = {
  json: { type: 'number' },
  read(value, path, issues) {
    if (typeof value === 'number') return value
    issues.push({ path, message: 'must be a number' })
    return 0
  },
}

/** The object may have other fields, too. */
export function having<F extends { [name: string]: Schema<unknown> }>(fields: F) {
  return object(fields, { keepUnknown: true })
}

export function many<T>(item: Schema<T>): Schema<T[]> {
  return list(item, Infinity)
}

/** It takes the key `__proto__`, too. Otherwise one image with such a label would spoil the list of all containers. */
export function mapOf<T>(item: Schema<T>): Schema<{ [key: string]: T }> {
  const strict = dictionary(item, Infinity)
  return {
    json: strict.json,
    read(value, path, issues) {
      if (!isPlainObject(value) || !Object.hasOwn(value, '__proto__'))
        return strict.read(value, path, issues)
      const read = (key: string) => [key, item.read(value[key], join(path, key), issues)]
      return Object.fromEntries(Object.keys(value).map(read))
    },
  }
}

/** A field that is missing or null is read as `fallback`. Programs in Go write null for an empty list or map. */
export function orElse<T, const F>(schema: Schema<T>, fallback: F): Schema<T | F> {
  return {
    json: schema.json,
    absent: { value: fallback },
    read: (value, path, issues) => (value === null ? fallback : schema.read(value, path, issues)),
  }
}

export function maybe<T>(schema: Schema<T>): Schema<T | undefined> {
  return orElse(schema, undefined)
}

/** A value of an object schema before it is written, when an optional field may also be undefined. */
export type Unwritten<S, T = Infer<S>> = {
  readonly [name in keyof T]: undefined extends T[name] ? T[name] | undefined : T[name]
}
