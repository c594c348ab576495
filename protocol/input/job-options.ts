/** The `options` of a job file, which let one file serve several environments. They never reach a record. */
import {
  described,
  dictionary,
  type Issue,
  isPlainObject,
  literal,
  object,
  optional,
  text,
  withDefault,
} from '../base/schema.ts'
import { isHarmless } from '../records/job/placeholder.ts'
import { fillOptions, type Scope } from './fill.ts'
import { childOf, type Input, normalize } from './normalize.ts'
import { type OptionValue, optionBounds, parseOption, valueProblem } from './option.ts'

/** The values that a user gives for options, by name. */
export type GivenValues = ReadonlyMap<string, string>

export const optionSchema = object({
  description: described('What the option is for.', optional(text({ max: 1000 }))),
  type: described(
    'The type of its value.',
    withDefault(literal('text', 'integer', 'boolean'), 'text'),
  ),
  default: described('Without a default, a value is required.', optional(text({ max: 16_384 }))),
  ...optionBounds,
})

export const optionsSchema = described(
  'Values that differ between environments. Use one as `{option.NAME}`, and set it with `--var` or `--var-file`. ' +
    'Each is a default value, or an object with `type`, `default`, `description`, `min` and `max`.',
  dictionary(optionSchema, 64, /^[A-Za-z][\w-]{0,63}$/),
  { tag: 'v1', replicas: { type: 'integer', default: 1 } },
)

export const optionPlaceholder = /\\?\{option\.([\w-]{1,64})\}/g

/** A few long values in many places must not fill the memory. */
const filledLengthMax = 1_048_576

export function declaredOptions(job: unknown): string[] {
  const options = childOf(job, 'options')
  return isPlainObject(options) ? Object.keys(options) : []
}

/** Returns the job with its options substituted. In a job without `options`, nothing is a placeholder. */
export function withOptions(input: Input, given: GivenValues, issues: Issue[]): Input {
  if (childOf(input.value, 'options') === undefined) return input
  const texts = input.asTexts()
  const values = valuesOf(childOf(texts, 'options'), given, issues)
  if (issues.length > 0) return input
  const fill = (job: unknown, found: Issue[]): unknown => {
    const fields = Object.entries(job as object).filter(([name]) => !/^(options$|x-)/.test(name))
    return fillOptions(Object.fromEntries(fields), scopeOf(values, found))
  }
  return { value: fill(input.value, issues), asTexts: () => fill(texts, []) }
}

function valuesOf(written: unknown, given: GivenValues, issues: Issue[]): Map<string, OptionValue> {
  const value = isPlainObject(written) ? inLongForm(written) : written
  const normal = normalize(optionsSchema.json, { value, asTexts: () => value }, issues)
  const options = optionsSchema.read(normal, 'options', issues)
  const values = new Map<string, OptionValue>()
  for (const [name, option] of issues.length > 0 ? [] : Object.entries(options)) {
    const text = given.get(name) ?? option.default
    values.set(name, parseOption(option.type, text ?? ''))
    let problem = valueProblem(option, values.get(name))
    if (text === undefined) problem = `has no value: pass --var ${name}=VALUE, or give it a default`
    // The node would replace it, perhaps by a secret.
    if (given.get(name)?.includes('{starling.'))
      problem = 'must not be given a {starling.…} placeholder: write that into the job file'
    const about = option.description === undefined ? '' : ` (${option.description})`
    if (problem !== undefined) issues.push({ path: `options.${name}`, message: problem + about })
  }
  return values
}

function inLongForm(options: object): object {
  const expand = (option: unknown): unknown => {
    if (typeof option !== 'string') return option ?? {}
    return { type: /^(true|false)$/i.test(option) ? 'boolean' : 'text', default: option }
  }
  return Object.fromEntries(Object.entries(options).map(([name, each]) => [name, expand(each)]))
}

/** The path of an argument of a command. */
const commandField = /\.(command|args|entrypoint|afterStart|beforeStop|handoff|snapshot)\[[0-9]+\]$/

function scopeOf(values: ReadonlyMap<string, OptionValue>, issues: Issue[]): Scope {
  let length = 0
  const refuse = (path: string, message: string): string => {
    if (issues.length < 8) issues.push({ path, message })
    return ''
  }
  const lookUp = (name: string, path: string, text: string): OptionValue => {
    if (length > filledLengthMax) return ''
    const value = values.get(name)
    if (value === undefined) return refuse(path, `uses ${name}, which \`options\` does not declare`)
    length += String(value).length
    if (length > filledLengthMax) return refuse(path, 'makes the job too large')
    if (value === '' || isHarmless(String(value)) || !commandField.test(path)) return value
    length += text.length
    if (!/[\s;|&'"`$()<>]/.test(text)) return value
    return refuse(
      path,
      `may be a script, and the value of ${name} could run as code there: pass it in env, or as its own argument`,
    )
  }
  const holds = (condition: unknown, path: string): boolean => {
    const at = `${path}.if`
    const value =
      typeof condition === 'string' ? lookUp(condition, at, '') : refuse(at, 'must name an option')
    return !['', '0', 'false'].includes(String(value))
  }
  return { placeholder: optionPlaceholder, lookUp, holds }
}
