/** Compiles and runs the CEL of validation rules, match conditions and admission policies. */
import { Environment } from '@marcbachmann/cel-js'
import { BoundedCache } from '../../shared/bounded-cache.ts'
import { type Budget, OverBudget } from './budget.ts'
import { functions, methods } from './library.ts'
import { rewrite } from './rewrite.ts'
import { areEqual, asList, CelMap, includes, Opaque } from './values.ts'

export type Variables = { readonly [name: string]: unknown }

export interface Expression {
  readonly names: ReadonlySet<string>
  /** Throws OverBudget, or an error whose `faultOf` says what is wrong. */
  run(variables: Variables, budget: Budget): unknown
}

/** The variables that an expression may use, by where it stands. */
const scopes = {
  rule: ['self', 'oldSelf'],
  condition: ['object', 'oldObject', 'request'],
  policy: ['object', 'oldObject', 'request', 'params', 'namespaceObject', 'variables'],
}

export type Scope = keyof typeof scopes

/** An expression of this length compiles in about 20 ms. */
const lengthMax = 16_384
/** A compiled expression takes about 200 bytes for each character. */
const compiled = new BoundedCache<Expression>(4 * lengthMax)
const environments = new Map<Scope, Environment>()
/** What a step of a loop costs for each node of its body, and what a call of library.ts costs. */
const unitsPerNode = 4
const unitsPerCall = 40
/** A function that parses an address or a URL costs this much more. */
const unitsPerParse = 500
const unitsPerError = 1000

/** This is the budget of the expression that runs. Evaluation has no pause in it. */
let current: Budget
/** An error quotes the expression, so it costs more in a long one. */
let errorUnits: number

/** Returns the value. */
function paid<T>(value: T, units: number): T {
  current.charge(units)
  return value
}

function lengthOf(value: unknown): number {
  if (typeof value === 'string' || value instanceof Uint8Array) return value.length / 8
  if (value instanceof Opaque) return value.text.length / 2
  return Array.isArray(value) ? value.length / 2 : 0
}

function sized<T>(value: T): T {
  return paid(value, lengthOf(value))
}

function sizeOf(value: unknown): bigint {
  if (value instanceof Map) return BigInt(value.size)
  if (value instanceof Uint8Array) return BigInt(value.length)
  if (typeof value !== 'string') return BigInt(asList(value).length)
  return BigInt(sized(value).replace(/[\uD800-\uDBFF]/g, '').length)
}

/** Pays for all steps of a loop before the first. Returns the items or keys, or pairs of a key and an item. */
function rangeOf(range: unknown, nodes: bigint, isPairs: boolean): unknown[] {
  const size = range instanceof Map ? range.size : asList(range).length
  current.charge(size * Number(nodes) * unitsPerNode)
  if (range instanceof Map) return [...(isPairs ? range : range.keys())]
  return isPairs ? asList(range).map((item, i) => [BigInt(i), item]) : asList(range)
}

function isIn(wanted: unknown, all: unknown): boolean {
  return all instanceof Map ? all.has(sized(wanted)) : includes(asList(all), wanted, current)
}

/** The library's own literals would drop a key such as `constructor`, and turn numbers into strings. */
function mapOf(pairs: [unknown, unknown][]): Map<unknown, unknown> {
  return new CelMap(pairs.map(([key, value]) => [sized(key), value]))
}

function callIn(table: typeof methods): (name: string, args: unknown[]) => unknown {
  return (name, args) => {
    const parses = table === functions || args[0] instanceof Opaque
    current.charge(unitsPerCall + (parses ? unitsPerParse : 0))
    return table[name]!(args, current)
  }
}

function environmentOf(scope: Scope): Environment {
  const known = environments.get(scope)
  if (known !== undefined) return known
  const environment = new Environment({
    enableOptionalTypes: true,
    homogeneousAggregateLiterals: false,
  })
    .registerType('Opaque', Opaque)
    .registerFunction('__sized(dyn): dyn', sized)
    .registerFunction('__paid(dyn, int): dyn', (value, units) => paid(value, Number(units)))
    // The library evaluates the last argument first.
    .registerFunction('__trying(): bool', () => paid(true, errorUnits))
    .registerFunction('__succeeded(dyn, bool): dyn', (value) => paid(value, -errorUnits))
    .registerFunction('__size(dyn): int', sizeOf)
    .registerFunction('__range(dyn, int, bool): list', rangeOf)
    .registerFunction('__equal(dyn, dyn): bool', (a, b) => areEqual(a, b, current))
    .registerFunction('__in(dyn, dyn): bool', isIn)
    .registerFunction('__map(dyn): dyn', mapOf)
    .registerFunction('__function(string, dyn): dyn', callIn(functions))
    .registerFunction('__method(string, dyn): dyn', callIn(methods))
  for (const name of scopes[scope]) environment.registerVariable(name, 'dyn')
  environments.set(scope, environment)
  return environment
}

/** Throws if the text is no expression, or uses a variable or a function that does not exist. */
export function compile(source: string, scope: Scope): Expression {
  if (source.length > lengthMax) throw new Error(`it has more than ${lengthMax} characters`)
  return compiled.get(`${scope} ${source}`, () => {
    const environment = environmentOf(scope)
    const { text, names } = rewrite(environment.parse(source).ast, source)
    const program = environment.parse(text)
    const { error } = program.check()
    if (error !== undefined) throw error
    const run = (variables: Variables, budget: Budget): unknown => {
      const outer = errorUnits
      current = budget
      budget.charge(source.length)
      errorUnits = unitsPerError + text.length
      try {
        return program(variables)
      } finally {
        // A policy's variable runs within another expression.
        errorUnits = outer
        // The library may have turned OverBudget into another error, or into a result.
        budget.charge(0)
      }
    }
    return { value: { names, run }, size: source.length + 50 }
  })
}

/** Returns what is wrong in one line. The library's own message would show the rewritten expression. */
export function faultOf(error: unknown): string {
  const { summary, message } = error as { summary?: string; message: string }
  return (summary ?? message).split('\n')[0]!.slice(0, 300)
}

/** Returns why the text cannot be compiled, or undefined if it can. */
export function compileFault(source: string, scope: Scope): string | undefined {
  try {
    return void compile(source, scope)
  } catch (error) {
    return `compilation failed: ${faultOf(error)}`
  }
}

export type Outcome = { readonly value: unknown } | { readonly fault: string }

/** Runs an expression whose result must have this type. Throws only OverBudget. */
export function evaluate(
  source: string,
  scope: Scope,
  type: 'boolean' | 'string',
  variables: Variables,
  budget: Budget,
): Outcome {
  try {
    const value = budget.step(() => compile(source, scope).run(variables, budget))
    return typeof value === type ? { value } : { fault: `the result is not a ${type}` }
  } catch (error) {
    if (error instanceof OverBudget) throw error
    return { fault: faultOf(error) }
  }
}

/** Returns the result of a `messageExpression`, or undefined if it fails or is not one line. */
export function messageOf(
  source: string | undefined,
  scope: Scope,
  variables: Variables,
  budget: Budget,
): string | undefined {
  const outcome = source ? evaluate(source, scope, 'string', variables, budget) : undefined
  const text = outcome && 'value' in outcome ? String(outcome.value).trim() : ''
  return text === '' || text.length > 5120 || text.includes('\n') ? undefined : text
}
