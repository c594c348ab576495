/**
 * Reads query parameters. A wrong one is a problem that names it. An unknown one is refused, too: a filter that is
 * ignored would answer with what was not asked for.
 */
import type { Issue, JsonSchema } from '../../protocol/base/schema.ts'
import { httpLimits } from '../base/limits.ts'
import { RequestProblem } from './problem.ts'

export interface Parameter<T> {
  readonly description: string
  readonly json: JsonSchema
  /** Says what a value must be. */
  readonly hint: string
  /** Returns undefined if the text is not valid. One that may be repeated gets all of its texts, too. */
  read(text: string, all?: readonly string[]): T | undefined
  readonly isRepeatable?: true
}

export type ParametersOf = { readonly [name: string]: Parameter<unknown> }
export type Values<P> = {
  readonly [N in keyof P]: P[N] extends Parameter<infer T> ? T | undefined : never
}

export function wholeNumber(min: number, max: number, description: string): Parameter<number> {
  return {
    description,
    json: { type: 'integer', minimum: min, maximum: max },
    hint: `must be a whole number from ${min} to ${max}`,
    read(text) {
      const value = /^[0-9]{1,9}$/.test(text) ? Number(text) : -1
      return value >= min && value <= max ? value : undefined
    },
  }
}

export function flag(description: string): Parameter<boolean> {
  return {
    description,
    json: { type: 'boolean' },
    hint: 'must be true or false',
    read: (text) => (text === 'true' || text === '' ? true : text === 'false' ? false : undefined),
  }
}

export function oneOf<const T extends string>(values: T[], description: string): Parameter<T> {
  return {
    description,
    json: { type: 'string', enum: values },
    hint: `must be one of ${values.join(', ')}`,
    read: (text) => values.find((value) => value === text),
  }
}

export function name(description: string): Parameter<string> {
  return {
    description,
    json: { type: 'string', minLength: 1, maxLength: 256 },
    hint: 'must have 1 to 256 characters',
    read: (text) => (text.length > 0 && text.length <= 256 ? text : undefined),
  }
}

export const copies = {
  w: wholeNumber(1, 9, 'How many nodes must hold the write before it is answered.'),
}

export const paging = {
  limit: wholeNumber(
    1,
    httpLimits.pageItemsMax,
    `The page size. Default: ${httpLimits.pageItems}.`,
  ),
  cursor: name('The `cursor` of the previous page.'),
}

export function readQuery<P extends ParametersOf>(
  given: { readonly [name: string]: unknown },
  parameters: P,
): Values<P> {
  const values: { [name: string]: unknown } = {}
  const issues: Issue[] = []
  for (const each of Object.keys(given)) {
    const parameter = Object.hasOwn(parameters, each) ? parameters[each] : undefined
    const all = [given[each]].flat() as string[]
    if (parameter === undefined) {
      issues.push({ path: `?${each}`, message: `is not known here; ${namesOf(parameters)}` })
    } else if (all.length !== 1 && !parameter.isRepeatable) {
      issues.push({ path: `?${each}`, message: 'must be given once' })
    } else {
      values[each] = parameter.read(all[0]!, all)
      if (values[each] === undefined) issues.push({ path: `?${each}`, message: parameter.hint })
    }
  }
  if (issues.length > 0) throw parameterProblem(issues)
  return values as Values<P>
}

function namesOf(parameters: ParametersOf): string {
  const names = Object.keys(parameters).map((each) => `?${each}`)
  return names.length === 0 ? 'there are no parameters' : `there are ${names.join(', ')}`
}

export function parameterProblem(issues: readonly Issue[]): RequestProblem {
  const said = issues.slice(0, 8).map(({ path, message }) => `${path} ${message}`)
  return new RequestProblem('bad-parameter', said.join('; '), { issues: issues.slice(0, 32) })
}

/** Several texts, in their order: `?command=ls&command=-l`. */
export function texts(description: string): Parameter<readonly string[]> {
  return {
    description,
    json: { type: 'array', items: { type: 'string' } },
    hint: 'must be a string',
    read: (text, all = [text]) => all,
    isRepeatable: true,
  }
}

/** No path has a NUL in it. */
function isPath(text: string): boolean {
  return text.length > 0 && text.length <= 4096 && !text.includes('\0')
}

/** The path of a file, which the system limits to so many bytes. */
export function filePath(description: string): Parameter<string> {
  return {
    description,
    json: { type: 'string', minLength: 1, maxLength: 4096 },
    hint: 'must have 1 to 4096 characters, and none of them may be NUL',
    read: (text) => (isPath(text) ? text : undefined),
  }
}
