/**
 * One definition for each shape that comes from outside: its type, the check of what arrived, and the JSON Schema
 * that the API documents. A check never throws. It collects issues with the path of the field, for a person to read
 * or for the counter of rejected messages.
 *
 * TypeBox was the alternative for the API. It compiles with `new Function`, cannot be used by the pure core, and
 * would have meant a second definition of a job.
 */
import { misspelt } from './nearest.ts'
import { isSameContent, type Value } from './value.ts'

export interface Issue {
  /** The path of the field, such as `tasks[0].resources.cpu`; empty for the value itself. */
  path: string
  message: string
  /** For an unknown field, the known one that was probably meant. */
  suggestion?: string
}

export interface Schema<T> {
  /**
   * Returns the value with defaults filled in, and adds what is wrong with it to `issues`. An object in which nothing
   * had to be filled in is returned as it is, so that nobody holds it twice. Lists are copied, because a decoded list
   * has room for sixteen more items, which would be kept with it.
   */
  read(value: unknown, path: string, issues: Issue[]): T
  json: JsonSchema
  /** What a missing field is read as: its default, or `undefined` if it is optional. Not set if it is required. */
  absent?: { value: T }
}

export type JsonSchema = { [keyword: string]: unknown }
export type Infer<S> = S extends Schema<infer T> ? T : never

export type Checked<T> = { ok: true; value: T } | { ok: false; issues: Issue[] }

export function check<T>(schema: Schema<T>, value: unknown): Checked<T> {
  const issues: Issue[] = []
  const read = schema.read(value, '', issues)
  return issues.length === 0 ? { ok: true, value: read } : { ok: false, issues }
}

/** This is more than a person reads, and it bounds the work that a hostile value can cause. */
const issuesMax = 32

function complain(issues: Issue[], path: string, message: string): void {
  if (issues.length < issuesMax) issues.push({ path, message })
}

/** Whether all that was read since there were `before` issues is well formed. A full list cannot tell that. */
export function isSoundSince(before: number, issues: readonly Issue[]): boolean {
  return issues.length === before && before < issuesMax
}

function tooFew(min: number, what: string): string {
  return min === 1 ? 'must not be empty' : `must have at least ${min} ${what}`
}

export interface TextOptions {
  min?: number
  max: number
  pattern?: RegExp
  /** Said in place of the pattern, which few people read. */
  hint?: string
}

export function text(options: TextOptions): Schema<string> {
  const { min = 0, max, pattern, hint } = options
  return {
    json: {
      type: 'string',
      minLength: min,
      ...jsonBound('maxLength', max),
      ...(pattern && { pattern: pattern.source }),
    },
    read(value, path, issues) {
      if (typeof value !== 'string') complain(issues, path, 'must be a string')
      else if (value.length < min) complain(issues, path, tooFew(min, 'characters'))
      else if (value.length > max) complain(issues, path, `must have at most ${max} characters`)
      else if (pattern && !pattern.test(value))
        complain(issues, path, hint ?? `must match ${pattern.source}`)
      else return value
      return ''
    },
  }
}

/** JSON has no Infinity, so a schema without a limit leaves the keyword out. */
function jsonBound(keyword: string, max: number): { readonly [keyword: string]: number } {
  return Number.isFinite(max) ? { [keyword]: max } : {}
}

/** An integer of [min, max]. Whoever writes something else is told the `unit`, such as `MiB: write 1024 for 1Gi`. */
export function integer(min: number, max: number, unit?: string): Schema<number> {
  return {
    json: { type: 'integer', minimum: min, maximum: max },
    read(value, path, issues) {
      if (typeof value !== 'number' || !Number.isSafeInteger(value))
        complain(issues, path, unit ? `must be an integer, in ${unit}` : 'must be an integer')
      else if (value < min) complain(issues, path, `must be at least ${min}`)
      else if (value > max) complain(issues, path, `must be at most ${max}`)
      else return value
      return min
    },
  }
}

/** A count, a stamp or a time in milliseconds. */
export const natural: Schema<number> = integer(0, Number.MAX_SAFE_INTEGER)

export function boolean(): Schema<boolean> {
  return {
    json: { type: 'boolean' },
    read(value, path, issues) {
      if (typeof value === 'boolean') return value
      complain(issues, path, 'must be true or false')
      return false
    },
  }
}

export function bytes(max: number): Schema<Uint8Array> {
  return {
    json: { type: 'string', format: 'byte' },
    read(value, path, issues) {
      if (!(value instanceof Uint8Array)) complain(issues, path, 'must be bytes')
      else if (value.length > max) complain(issues, path, `must have at most ${max} bytes`)
      else return value
      return new Uint8Array(0)
    },
  }
}

export function literal<const T extends string>(...values: T[]): Schema<T> {
  return {
    json: { type: 'string', enum: values },
    read(value, path, issues) {
      if (values.includes(value as T)) return value as T
      complain(issues, path, `must be ${values.length === 1 ? '' : 'one of '}${values.join(', ')}`)
      return values[0] as T
    },
  }
}

/** One of several words, each with its meaning, which the reference and editors show. */
export function choice<const M extends { [word: string]: string }>(
  meanings: M,
): Schema<keyof M & string> {
  const schema = literal(...(Object.keys(meanings) as (keyof M & string)[]))
  return { ...schema, json: { ...schema.json, enumDescriptions: Object.values(meanings) } }
}

export function list<T>(item: Schema<T>, max: number, min = 0): Schema<T[]> {
  return {
    json: {
      type: 'array',
      items: item.json,
      ...jsonBound('maxItems', max),
      ...(min > 0 && { minItems: min }),
    },
    read(value, path, issues) {
      if (!Array.isArray(value)) complain(issues, path, 'must be a list')
      else if (value.length > max) complain(issues, path, `must have at most ${max} items`)
      else if (value.length < min) complain(issues, path, tooFew(min, 'items'))
      else return value.map((each, i) => item.read(each, `${path}[${i}]`, issues))
      return []
    },
  }
}

/** An object with any keys, whose values are all of one shape. */
export function dictionary<T>(
  item: Schema<T>,
  max: number,
  keyPattern?: RegExp,
): Schema<{ [key: string]: T }> {
  return {
    json: { type: 'object', additionalProperties: item.json, ...jsonBound('maxProperties', max) },
    read(value, path, issues) {
      const result: { [key: string]: T } = {}
      if (!isPlainObject(value)) {
        complain(issues, path, 'must be an object')
        return result
      }
      const keys = Object.keys(value)
      if (keys.length > max) complain(issues, path, `must have at most ${max} keys`)
      for (const key of keys.slice(0, max)) {
        if (key === '__proto__' || (keyPattern && !keyPattern.test(key)))
          complain(issues, join(path, key), 'is not a valid name')
        else result[key] = item.read(value[key], join(path, key), issues)
      }
      return result
    },
  }
}

type Fields = { [name: string]: Schema<unknown> }
type OptionalNames<F> = { [N in keyof F]: undefined extends Infer<F[N]> ? N : never }[keyof F]
export type ObjectOf<F> = { [N in Exclude<keyof F, OptionalNames<F>>]: Infer<F[N]> } & {
  [N in OptionalNames<F>]?: Exclude<Infer<F[N]>, undefined>
}

export interface ObjectOptions {
  /** Keeps fields that this version does not know, so that two versions can share a cluster. */
  keepUnknown?: boolean
  /** What to write in place of unknown fields that people often use. */
  instead?: ReadonlyMap<string, string>
}

/** Unknown fields are refused, unless `keepUnknown` is set. */
export function object<F extends Fields>(
  fields: F,
  options: ObjectOptions = {},
): Schema<ObjectOf<F>> {
  const names = Object.keys(fields)
  // Schemas have many shapes, so reading their properties in the loop below would be slow.
  const declared = names.map((name) => ({
    name,
    field: fields[name]!,
    absent: fields[name]!.absent,
  }))
  const places = new Map(names.map((name, place) => [name, place]))
  return {
    json: {
      type: 'object',
      properties: Object.fromEntries(names.map((name) => [name, fields[name]!.json])),
      required: names.filter((name) => fields[name]!.absent === undefined),
      ...(!options.keepUnknown && { additionalProperties: false }),
    },
    read(value, path, issues) {
      if (!isPlainObject(value)) {
        complain(issues, path, 'must be an object')
        return {} as ObjectOf<F>
      }
      // Most declared fields are absent, so it is cheaper to start from those that are given.
      const values: unknown[] = new Array(names.length)
      const unknown: string[] = []
      let isSame = true
      let last = -1
      for (const name of Object.keys(value)) {
        const place = places.get(name)
        const given = value[name]
        if (place === undefined) unknown.push(name)
        else values[place] = given
        isSame &&= (place ?? names.length) >= last && given !== undefined
        last = place ?? names.length
      }
      for (let place = 0; place < declared.length; place++) {
        const { name, field, absent } = declared[place]!
        const given = values[place]
        if (given !== undefined) values[place] = field.read(given, join(path, name), issues)
        else if (absent === undefined) complain(issues, join(path, name), 'is required')
        else values[place] = absent.value
        isSame &&= values[place] === given
      }
      if (isSame && unknown.length === 0) return value as ObjectOf<F>
      const result: { [name: string]: unknown } = {}
      for (let place = 0; place < names.length; place++)
        if (values[place] !== undefined) result[names[place]!] = values[place]
      for (const name of unknown) {
        isSame &&= options.keepUnknown === true && name !== '__proto__'
        if (name === '__proto__') continue
        if (options.keepUnknown) result[name] = value[name]
        else if (issues.length < issuesMax)
          issues.push(unknownField(path, name, names, options.instead))
      }
      return (isSame ? value : result) as ObjectOf<F>
    },
  }
}

function unknownField(
  parent: string,
  name: string,
  names: readonly string[],
  instead: ObjectOptions['instead'],
): Issue {
  const path = join(parent, name)
  const suggestion = misspelt(name, names)
  if (suggestion !== undefined)
    return { path, message: `is not a known field; did you mean ${suggestion}?`, suggestion }
  const advice = instead?.get(name)
  return { path, message: `is not a known field${advice === undefined ? '' : `: ${advice}`}` }
}

/**
 * Also reads an object that has the old names of renamed fields, as `{ newName: 'oldName' }` gives them. The schema has
 * to keep unknown fields, so that the old name stays for the releases that read it.
 */
export function renamed<T>(oldNames: { [name: string]: string }, schema: Schema<T>): Schema<T> {
  const pairs = Object.entries(oldNames)
  return {
    json: schema.json,
    read(value, path, issues) {
      let given = value
      for (const [name, old] of pairs)
        if (isPlainObject(given) && given[name] === undefined && given[old] !== undefined)
          given = { ...given, [name]: given[old] }
      return schema.read(given, path, issues)
    },
  }
}

export function optional<T>(schema: Schema<T>): Schema<T | undefined> {
  return { ...schema, absent: { value: undefined } }
}

/**
 * All that read the default share it, so nobody may change it. Most values that are given are the default as well,
 * written out by whoever passed them on, and share it, too.
 */
export function withDefault<T>(schema: Schema<T>, value: T): Schema<T> {
  return {
    ...schema,
    json: { ...schema.json, default: value },
    absent: { value },
    read(given, path, issues) {
      const read = schema.read(given, path, issues)
      return isSameContent(read as Value, value as Value) ? value : read
    },
  }
}

/** An object that may be left out, because each of its fields may. */
export function omittable<T>(schema: Schema<T>): Schema<T> {
  return withDefault(schema, schema.read({}, '', []))
}

/**
 * Says to people what a field is for: in the reference of jobs, in the description of the API, and in editors. It costs
 * nothing when a value is read.
 */
export function described<T>(description: string, schema: Schema<T>, example?: unknown): Schema<T> {
  const examples = example === undefined ? {} : { examples: [example] }
  return { ...schema, json: { ...schema.json, description, ...examples } }
}

export function nullable<T>(schema: Schema<T>): Schema<T | null> {
  return {
    json: { anyOf: [schema.json, { type: 'null' }] },
    read: (value, path, issues) => (value === null ? null : schema.read(value, path, issues)),
  }
}

/** One of several shapes. The text in the field `tag` says which. */
export function union<V extends { [tag: string]: Schema<unknown> }>(
  tag: string,
  variants: V,
): Schema<Infer<V[keyof V]>> {
  return {
    json: { oneOf: Object.values(variants).map((variant) => variant.json) },
    read(value, path, issues) {
      const name = isPlainObject(value) ? value[tag] : undefined
      if (typeof name === 'string' && Object.hasOwn(variants, name))
        return variants[name]!.read(value, path, issues) as Infer<V[keyof V]>
      complain(issues, join(path, tag), `must be one of ${Object.keys(variants).join(', ')}`)
      return undefined as Infer<V[keyof V]>
    },
  }
}

/** Any value. Whoever uses this has to bound its size. */
export function anything(): Schema<unknown> {
  return { json: {}, read: (value) => value }
}

/** Adds a rule, which is checked only on a value that is well formed. */
export function refine<T>(
  schema: Schema<T>,
  rule: (value: T, path: string, complain: (path: string, message: string) => void) => void,
): Schema<T> {
  return {
    ...schema,
    read(value, path, issues) {
      const before = issues.length
      const read = schema.read(value, path, issues)
      if (isSoundSince(before, issues))
        rule(read, path, (at, message) => complain(issues, at, message))
      return read
    },
  }
}

/** `vouchFor` names one value that the schema has returned and that nobody changes. To read it costs nothing. */
export function vouchable<T>(schema: Schema<T>): Schema<T> & { vouchFor(value: T): void } {
  let vouched: T | undefined
  return {
    ...schema,
    read: (value, path, issues) =>
      vouched !== undefined && value === vouched ? vouched : schema.read(value, path, issues),
    vouchFor(value) {
      vouched = value
    },
  }
}

export function join(path: string, name: string): string {
  return path === '' ? name : `${path}.${name}`
}

export function isPlainObject(value: unknown): value is { [key: string]: unknown } {
  return (
    typeof value === 'object' &&
    value !== null &&
    !Array.isArray(value) &&
    !(value instanceof Uint8Array)
  )
}
