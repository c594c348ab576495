/** Evaluates the template of a file. Its work and its result are bounded, because it runs on the agent's event loop. */
import {
  type Expression,
  parseTemplate,
  type Step,
  type Steps,
} from '../../../protocol/records/template/parse.ts'
import { type FindService, functions } from './functions.ts'
import {
  entriesOf,
  isTrue,
  itemOf,
  requireLength,
  sizeOf,
  toText,
  type Value,
  WrongValue,
} from './values.ts'

export interface Sources {
  /** Fills in the placeholders of a text. */
  readonly fill: (text: string) => string
  readonly findService: FindService
}

/** A unit is one expression, one item of a list, or 16 characters. That is enough to list 4,000 instances. */
const workMax = 200_000
const charactersPerUnit = 16

/** The problem names the line, and has no value in it. */
export function render(text: string, sources: Sources): string | { readonly problem: string } {
  const template = parseTemplate(text)
  if ('problem' in template) return template
  const rendering = new Rendering(sources)
  try {
    rendering.run(template.steps)
    return rendering.output
  } catch (error) {
    if (error instanceof WrongValue) return { problem: `line ${rendering.line}: ${error.message}` }
    throw error
  }
}

class Rendering {
  output = ''
  line = 1
  readonly #sources: Sources
  /** The innermost is last. */
  readonly #variables: { readonly name: string; value: Value }[] = []
  #work = 0

  constructor(sources: Sources) {
    this.#sources = sources
  }

  run(steps: Steps): void {
    for (const step of steps)
      if (typeof step === 'string') this.#print(this.#sources.fill(step))
      else this.#perform(step)
  }

  #perform(step: Step): void {
    const { kind, variables, body, otherwise } = step
    this.line = step.line
    const value = this.#evaluate(step.value)
    if (kind === 'print') this.#print(toText(value))
    else if (kind === 'declare') this.#variables.push({ name: variables[0]!, value })
    else if (kind === 'assign') this.#find(variables[0]!)!.value = value
    else if (kind === 'range') this.#range(step, entriesOf(value))
    else {
      const names = kind === 'with' && isTrue(value) ? [...variables, '.'] : variables
      this.#within(
        isTrue(value) ? body : otherwise,
        names.map((name) => ({ name, value })),
      )
    }
  }

  #range({ variables, body, otherwise }: Step, entries: readonly [Value, Value][]): void {
    if (entries.length === 0) this.#within(otherwise, [])
    for (const [key, value] of entries) {
      const values = variables.length === 2 ? [key, value] : [value]
      const own = variables.map((name, i) => ({ name, value: values[i] }))
      this.#within(body, [...own, { name: '.', value }])
    }
  }

  #within(steps: Steps, own: readonly { name: string; value: Value }[]): void {
    const outer = this.#variables.length
    this.#spend(1)
    this.#variables.push(...own)
    this.run(steps)
    this.#variables.length = outer
  }

  #evaluate(expression: Expression): Value {
    const value = this.#valueOf(expression)
    if (typeof value === 'string') requireLength(value.length)
    const size = typeof value === 'string' ? value.length / charactersPerUnit : 0
    this.#spend(1 + (typeof value === 'object' && value !== null ? sizeOf(value) : size))
    return value
  }

  #valueOf(expression: Expression): Value {
    switch (expression.kind) {
      case 'constant':
        return expression.value
      case 'string':
        return this.#sources.fill(expression.text)
      case 'variable':
        return this.#find(expression.name)?.value
      case 'field':
        return expression.names.reduce<Value>(itemOf, this.#evaluate(expression.of))
      default:
        return this.#call(expression)
    }
  }

  #call({ name, args }: Extract<Expression, { kind: 'call' }>): Value {
    if (name !== 'and' && name !== 'or')
      return functions[name](
        args.map((each) => this.#evaluate(each)),
        this.#findService,
      )
    let value: Value
    for (const each of args) {
      value = this.#evaluate(each)
      if (isTrue(value) === (name === 'or')) break
    }
    return value
  }

  /** A lookup reads all instances, also if the template then takes none of them. */
  readonly #findService: FindService = (name) => {
    const found = this.#sources.findService(name)
    this.#spend(16 + 8 * (found?.instances.length ?? 0))
    return found
  }

  #find(name: string): { value: Value } | undefined {
    this.#spend(this.#variables.length / charactersPerUnit)
    return this.#variables.findLast((each) => each.name === name)
  }

  #print(text: string): void {
    this.#spend(1)
    requireLength(this.output.length + text.length)
    this.output += text
  }

  #spend(units: number): void {
    this.#work += units
    if (this.#work > workMax) throw new WrongValue('it takes too many steps')
  }
}
