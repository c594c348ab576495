/** The types and bounds of options, which packages and job files share. */
import { described, natural, optional } from '../base/schema.ts'

export type OptionValue = number | string | boolean

export interface OptionRules {
  readonly type: 'integer' | 'text' | 'boolean'
  readonly min?: number
  readonly max?: number
  /** Only packages have one. A job file comes in a request, and a slow pattern would block the agent. */
  readonly pattern?: string
}

export const optionBounds = {
  min: described('The minimum of an integer.', optional(natural)),
  max: described('The maximum of an integer.', optional(natural)),
}

/** Reads the text of a command line as the type of the option says. */
export function parseOption(type: OptionRules['type'] | undefined, written: string): OptionValue {
  if (type === 'integer' && /^\d+$/.test(written)) return Number(written)
  if (type === 'boolean' && /^(true|false)$/i.test(written)) return /^t/i.test(written)
  return written
}

/** Returns why the option cannot have the value, or undefined if it can. */
export function valueProblem(option: OptionRules, given: unknown): string | undefined {
  const { type, pattern, min = 0, max = Number.MAX_SAFE_INTEGER } = option
  if (type === 'boolean') return typeof given === 'boolean' ? undefined : 'must be true or false'
  if (type === 'text')
    return typeof given === 'string' ? patternProblem(given, pattern) : 'must be a string'
  const isInRange = Number.isSafeInteger(given) && Number(given) >= min && Number(given) <= max
  if (isInRange) return undefined
  const limit = max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`
  return `must be a whole number ${limit}`
}

function patternProblem(given: string, pattern: string | undefined): string | undefined {
  if (pattern === undefined) return undefined
  try {
    return new RegExp(`^(?:${pattern})$`).test(given) ? undefined : `must match ${pattern}`
  } catch {
    return `cannot be checked, because the pattern ${pattern} is not a valid regular expression`
  }
}
