/**
 * The values of a package: its options, and what it computes from them. A computed value is a number or a text, the
 * name of an option or of an earlier value, or one of these:
 * ```
 * { sum: [heap, 512] }      { least: [3, brokers] }      { most: [1, heap] }      { product: [cores, 1000] }
 * { whether: replicas }     false if it is 0, false or an empty text, otherwise true
 * { not: replicas }         the opposite
 * { id: name }              22 signs that are always the same for the same text, as clusters are named with
 * { text: some text }       the text as it is. Of { file: NAME }, a file beside the package, nothing else is left
 * ```
 */

import { createHash } from 'node:crypto'
import { nearest } from '../../../protocol/base/nearest.ts'
import { fillOptions } from '../../../protocol/input/fill.ts'
import { parseOption, valueProblem } from '../../../protocol/input/option.ts'
import { type OptionValue, type Package, PackageFailure } from './package.ts'

export type Values = { readonly [name: string]: OptionValue }

/** `name` is the id that the first job gets. `given` are the options as somebody has written them. */
export function valuesOf(from: Package, name: string, given: Values): Values {
  const values: { [name: string]: OptionValue } = {
    name,
    base: name.slice(name.lastIndexOf('/') + 1),
    folder: name.slice(0, name.lastIndexOf('/') + 1),
    version: from.version,
  }
  for (const unknown of Object.keys(given).filter((each) => !Object.hasOwn(from.options, each)))
    throw new PackageFailure(noOption(from, unknown))
  for (const [option, spec] of Object.entries(from.options)) {
    const value = Object.hasOwn(given, option) ? given[option]! : (spec.default as OptionValue)
    const problem = valueProblem(spec, value)
    if (problem !== undefined)
      throw new PackageFailure(`the option ${option} ${problem} (${spec.description})`)
    values[option] = value
  }
  for (const [option, { needs }] of Object.entries(from.options))
    if (needs !== undefined && values[option] && !valueNamed(needs, values))
      throw new PackageFailure(`the option ${option} works only together with ${needs}: set both`)
  for (const [each, expression] of Object.entries(from.values))
    values[each] = evaluate(expression, values, each)
  return values
}

function noOption({ package: name, options }: Package, unknown: string): string {
  const names = Object.keys(options)
  if (names.length === 0) return `${name} has no options`
  const meant = nearest(unknown, names)
  return `${name} has no option ${unknown}; did you mean ${meant}? There are ${names.join(', ')}`
}

/** Reads the text of a command line as the type of the option says. */
export function readOption(from: Package, option: string, written: string): OptionValue {
  return parseOption(from.options[option]?.type, written)
}

const operations: { readonly [name: string]: (numbers: readonly number[]) => number } = {
  sum: (numbers) => numbers.reduce((sum, each) => sum + each, 0),
  product: (numbers) => numbers.reduce((product, each) => product * each, 1),
  least: (numbers) => Math.min(...numbers),
  most: (numbers) => Math.max(...numbers),
}

function evaluate(expression: unknown, values: Values, of: string): OptionValue {
  if (typeof expression === 'number') return expression
  if (typeof expression === 'string')
    return Object.hasOwn(values, expression) ? values[expression]! : expression
  const [operation = '', of_ = []] = Object.entries(expression ?? {})[0] ?? []
  if (operation === 'text' && typeof of_ !== 'object') return String(of_)
  if (operation === 'whether') return Boolean(evaluate(of_, values, of))
  if (operation === 'not') return !evaluate(of_, values, of)
  if (operation === 'id') return idOf(String(evaluate(of_, values, of)))
  const compute = Object.hasOwn(operations, operation) ? operations[operation] : undefined
  if (compute === undefined || !Array.isArray(of_))
    throw new PackageFailure(`the value ${of} cannot be computed: ${JSON.stringify(expression)}`)
  return compute(of_.map((each) => Number(evaluate(each, values, of))))
}

function idOf(name: string): string {
  return createHash('sha256').update(name).digest().subarray(0, 16).toString('base64url')
}

const placeholder = /\{package\.([A-Za-z0-9]+)\}/g

/** Fills in `{package.NAME}`. A list item with `if: NAME` is left out if that value is 0, false or an empty text. */
export function fill(part: unknown, values: Values): unknown {
  return fillOptions(part, {
    placeholder,
    lookUp: (name) => valueNamed(name, values),
    holds(condition) {
      if (typeof condition === 'string') return Boolean(valueNamed(condition, values))
      throw new PackageFailure(
        `\`if\` must name an option or a value, and is ${JSON.stringify(condition)}`,
      )
    },
  })
}

function valueNamed(name: string, values: Values): OptionValue {
  if (Object.hasOwn(values, name)) return values[name]!
  throw new PackageFailure(`the package names {package.${name}}, and has no such option or value`)
}
