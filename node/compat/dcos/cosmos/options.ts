/** The options of a package. Its `config` is a JSON Schema, of which the Universe uses little. */
import { join } from '../../../../protocol/base/schema.ts'
import { isEqual, isObject, type Json, type JsonObject, own } from '../../shared/json.ts'
import { PackageRefusal } from './refusal.ts'

const depthMax = 16

/** Returns the options with the defaults of those that are left out. Throws a refusal that names each wrong one. */
export function completeOptions(config: Json | undefined, given: JsonObject): JsonObject {
  const problems: string[] = []
  const all = completed(config, given, '', problems)
  if (problems.length === 0) return all as JsonObject
  throw new PackageRefusal(
    'InvalidOptions',
    `The options are not valid: ${problems.slice(0, 16).join('; ')}.`,
  )
}

function completed(
  schema: Json | undefined,
  given: Json | undefined,
  path: string,
  problems: string[],
): Json | undefined {
  const [value, properties] = [given ?? own(schema, 'default'), own(schema, 'properties')]
  const problem = value === undefined ? undefined : problemOf(schema, value)
  // Some packages have defaults that break their own rules.
  if (problem !== undefined && given !== undefined) problems.push(`${path} ${problem}`)
  const isTooDeep = path.split('.').length > depthMax
  if (!isObject(properties) || isTooDeep || (value !== undefined && !isObject(value))) return value
  const within = Object.entries(properties).flatMap(([name, each]) => {
    const inner = completed(each, own(value, name), join(path, name), problems)
    return inner === undefined ? [] : [[name, inner]]
  })
  const all: JsonObject = { ...value, ...Object.fromEntries(within) }
  if (value === undefined && within.length === 0) return undefined
  const required = own(schema, 'required')
  for (const name of Array.isArray(required) ? required.map(String) : [])
    if (!Object.hasOwn(all, name)) problems.push(`${join(path, name)} is required`)
  if (own(schema, 'additionalProperties') === false)
    for (const name of Object.keys(all).filter((each) => !Object.hasOwn(properties, each)))
      problems.push(`${join(path, name)} is none of ${Object.keys(properties).join(', ')}`)
  return all
}

/** A `pattern` is not checked, because one from a repository could keep the agent busy for hours. */
function problemOf(schema: Json | undefined, value: Json): string | undefined {
  const [type, choices, least, most] = ['type', 'enum', 'minimum', 'maximum'].map((key) =>
    own(schema, key),
  )
  const is = Array.isArray(value) ? 'array' : typeof value
  const fits = type === 'integer' ? Number.isInteger(value) : type === is
  if (typeof type === 'string' && !fits) return `must be of the type ${type}`
  if (Array.isArray(choices) && !choices.some((each) => isEqual(each, value)))
    return `must be one of ${choices.join(', ')}`
  if (typeof value !== 'number') return undefined
  if (typeof least === 'number' && value < least) return `must be at least ${least}`
  return typeof most === 'number' && value > most ? `must be at most ${most}` : undefined
}
