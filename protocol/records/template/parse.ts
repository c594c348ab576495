/** Parses the text of a file with `template: true`. A job is refused if that fails, and its node evaluates the tree. */
import { type Action, type Piece, scan, stringOf, TemplateError } from './scan.ts'

/** The fewest and the most arguments of each function. */
export const templateFunctions = {
  service: [1, 2],
  virtualService: [1, 1],
  and: [1, 64],
  or: [1, 64],
  not: [1, 1],
  eq: [2, 64],
  ne: [2, 2],
  lt: [2, 2],
  le: [2, 2],
  gt: [2, 2],
  ge: [2, 2],
  len: [1, 1],
  index: [1, 64],
  print: [0, 64],
  println: [0, 64],
  printf: [1, 64],
  add: [2, 2],
  subtract: [2, 2],
  multiply: [2, 2],
  parseInt: [1, 1],
  parseJSON: [1, 1],
  toJSON: [1, 1],
  base64Decode: [1, 1],
  base64Encode: [1, 1],
  toLower: [1, 1],
  toUpper: [1, 1],
  trimSpace: [1, 1],
  split: [2, 2],
  join: [2, 2],
  replaceAll: [3, 3],
  contains: [2, 2],
  in: [2, 2],
  trimPrefix: [2, 2],
  trimSuffix: [2, 2],
  indent: [2, 2],
  parseBool: [1, 1],
  urlquery: [1, 1],
  keyPairs: [1, 1],
} as const

export type FunctionName = keyof typeof templateFunctions

export type Expression =
  | { readonly kind: 'constant'; readonly value: number | boolean }
  /** It may have placeholders. */
  | { readonly kind: 'string'; readonly text: string }
  /** `.` is the current value. */
  | { readonly kind: 'variable'; readonly name: string }
  | { readonly kind: 'field'; readonly of: Expression; readonly names: readonly string[] }
  | { readonly kind: 'call'; readonly name: FunctionName; readonly args: readonly Expression[] }

export interface Step {
  readonly kind: 'print' | 'declare' | 'assign' | 'if' | 'with' | 'range'
  readonly line: number
  readonly variables: readonly string[]
  readonly value: Expression
  readonly body: Steps
  readonly otherwise: Steps
}

/** A text may have placeholders. */
export type Steps = readonly (string | Step)[]

export interface Template {
  readonly steps: Steps
  /** Those that it calls. */
  readonly functions: ReadonlySet<FunctionName>
}

/** Blocks, parentheses and pipes together. */
const depthMax = 64

export function parseTemplate(text: string): Template | { readonly problem: string } {
  try {
    return new Parser(trimmed(scan(text))).template()
  } catch (error) {
    if (error instanceof TemplateError) return { problem: error.message }
    throw error
  }
}

/** Applies `{{-` and `-}}`. */
export function trimmed(pieces: readonly Piece[]): Piece[] {
  return pieces.map((piece, i) => {
    if (typeof piece !== 'string') return piece
    const [before, after] = [pieces[i - 1], pieces[i + 1]] as (Action | undefined)[]
    const rest = before?.trimsAfter ? piece.trimStart() : piece
    return after?.trimsBefore ? rest.trimEnd() : rest
  })
}

class Parser {
  /** The next one is last, in both lists. */
  readonly #pieces: Piece[]
  #tokens: string[] = []
  #line = 1
  readonly #declared: string[] = ['$']
  readonly #functions = new Set<FunctionName>()

  constructor(pieces: readonly Piece[]) {
    this.#pieces = pieces.toReversed()
  }

  template(): Template {
    const steps = this.#steps(0)
    if (this.#tokens.length > 0) this.#fail(`${this.#tokens.at(-1)} belongs to no block`)
    return { steps, functions: this.#functions }
  }

  /** Stops at `else`, at `end`, or when the text ends. */
  #steps(depth: number): Steps {
    const steps: (string | Step)[] = []
    for (let piece = this.#pieces.pop(); piece !== undefined; piece = this.#pieces.pop()) {
      if (typeof piece === 'string') steps.push(piece)
      else if (piece.tokens.length > 0) {
        this.#tokens = piece.tokens.toReversed()
        this.#line = piece.line
        if (piece.tokens[0] === 'else' || piece.tokens[0] === 'end') break
        steps.push(this.#step(depth))
      }
    }
    return steps
  }

  #step(depth: number): Step {
    const line = this.#line
    const block = (['if', 'with', 'range'] as const).find((word) => this.#skip(word))
    const outer = this.#declared.length
    const { variables, sign } = this.#variables(block === 'range' ? 2 : 1)
    const value = this.#pipeline(depth)
    this.#finish()
    if (sign === '=') for (const name of variables) this.#requireDeclared(name)
    else this.#declared.push(...variables)
    if (block === undefined) {
      const kind = sign === undefined ? 'print' : sign === '=' ? 'assign' : 'declare'
      return { kind, line, variables, value, body: [], otherwise: [] }
    }
    if (sign === '=') this.#fail(`${block} declares its variables with :=`)
    const own = this.#declared.length
    const body = this.#steps(depth + 1)
    this.#declared.length = block === 'range' ? outer : own
    const otherwise = this.#otherwise(depth + 1, line)
    this.#declared.length = outer
    return { kind: block, line, variables, value, body, otherwise }
  }

  /** Reads the rest of a block, with its `end`. */
  #otherwise(depth: number, line: number): Steps {
    const hasElse = this.#skip('else')
    if (hasElse && ['if', 'with'].includes(this.#tokens.at(-1) ?? '')) return [this.#step(depth)]
    if (hasElse) this.#finish()
    const steps = hasElse ? this.#steps(depth) : []
    if (!this.#skip('end')) throw new TemplateError(line, 'this block has no {{ end }}')
    this.#finish()
    return steps
  }

  #variables(max: number): { variables: string[]; sign?: string } {
    const at = this.#tokens.findLastIndex((token) => token === ':=' || token === '=')
    if (at < 0) return { variables: [] }
    const [sign, ...names] = this.#tokens.splice(at)
    const variables = names.filter((name) => name !== ',').reverse()
    if (!/^\$\w+(,\$\w+)?$/.test(names.toReversed().join('')) || variables.length > max)
      this.#fail(`${sign} needs a variable such as $name before it`)
    return { variables, sign: sign! }
  }

  #pipeline(depth: number): Expression {
    let value = this.#command(depth, undefined)
    for (let stages = 1; this.#skip('|'); stages++) value = this.#command(depth + stages, value)
    return value
  }

  /** What comes through a pipe is the last argument. */
  #command(depth: number, piped: Expression | undefined): Expression {
    if (depth > depthMax) this.#fail('the template is nested too deeply')
    const name = this.#tokens.at(-1) ?? ''
    if (!isFunction(name)) {
      const value = this.#operand(depth)
      return piped === undefined ? value : this.#fail('a function is expected after |')
    }
    this.#tokens.pop()
    const args: Expression[] = []
    while (!/^[|)]/.test(this.#tokens.at(-1) ?? '|')) args.push(this.#operand(depth))
    if (piped !== undefined) args.push(piped)
    const [least, most] = templateFunctions[name]
    if (args.length < least || args.length > most)
      this.#fail(`${name} does not take ${args.length} arguments`)
    this.#functions.add(name)
    return { kind: 'call', name, args }
  }

  #operand(depth: number): Expression {
    const token = this.#tokens.pop() ?? this.#fail('a value is missing')
    const text = token.startsWith('{') ? token : stringOf(token)
    if (text !== undefined) return { kind: 'string', text }
    if (token === 'true' || token === 'false') return { kind: 'constant', value: token === 'true' }
    if (/^-?\d/.test(token)) return { kind: 'constant', value: Number(token) }
    if (token === '(') {
      const inner = this.#pipeline(depth + 1)
      const end = this.#tokens.pop()
      return end?.startsWith(')') ? withFields(inner, end) : this.#fail(') is missing')
    }
    if (token.startsWith('.')) return withFields({ kind: 'variable', name: '.' }, token)
    if (token.startsWith('$')) {
      const name = token.split('.')[0]!
      this.#requireDeclared(name)
      return withFields({ kind: 'variable', name }, token)
    }
    if (isFunction(token)) this.#fail(`the call of ${token} needs parentheses`)
    return this.#fail(
      /^\w/.test(token) ? `there is no function ${token}` : `${token} is unexpected`,
    )
  }

  #requireDeclared(name: string): void {
    if (!this.#declared.includes(name)) this.#fail(`the variable ${name} is not declared`)
  }

  #skip(token: string): boolean {
    return this.#tokens.at(-1) === token && this.#tokens.pop() !== undefined
  }

  #finish(): void {
    if (this.#tokens.length > 0) this.#fail(`${this.#tokens.at(-1)!.slice(0, 40)} is unexpected`)
  }

  #fail(problem: string): never {
    throw new TemplateError(this.#line, problem)
  }
}

function isFunction(name: string): name is FunctionName {
  return Object.hasOwn(templateFunctions, name)
}

function withFields(of: Expression, token: string): Expression {
  const names = token.split('.').slice(1).filter(Boolean)
  return names.length === 0 ? of : { kind: 'field', of, names }
}
