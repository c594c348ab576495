/**
 * Parses JSON, and finds two things that `JSON.parse` does not tell: the line and column of an error, and a key
 * that is given twice, of which `JSON.parse` silently takes the last. They are found by a scan over the tokens,
 * which does not recurse, so that deep nesting cannot exhaust the stack.
 */
import { RequestProblem } from './problem.ts'

export function parseJson(text: string, depthMax = Infinity): unknown {
  const fault = findFault(text, depthMax)
  if (fault !== undefined) throw malformed(text, fault)
  try {
    return JSON.parse(text)
  } catch {
    throw new RequestProblem('malformed', 'the body is not valid JSON')
  }
}

/** Parses well-formed JSON, and gives the texts of numbers and booleans in place of their values. */
export function parseJsonAsTexts(text: string): unknown {
  const keepText = (_key: string, value: unknown, { source }: { source?: string }) =>
    typeof value === 'string' || value === null ? value : (source ?? value)
  return JSON.parse(text, keepText as (key: string, value: unknown) => unknown)
}

export interface Fault {
  readonly at: number
  readonly message: string
}

function malformed(text: string, { at, message }: Fault): RequestProblem {
  const before = text.slice(0, at).split('\n')
  const place = `line ${before.length}, column ${before.at(-1)!.length + 1}`
  return new RequestProblem('malformed', `${message} at ${place}`)
}

type Expected = 'value' | 'value-or-end' | 'key' | 'key-or-end' | 'colon' | 'comma-or-end' | 'end'

interface Frame {
  readonly close: '}' | ']'
  /** Keys so far; undefined in an array. */
  readonly keys: Set<string> | undefined
}

const mark = /([{}[\],:])/
const quoted = /("(?:[ !#-[\]-\uffff]|\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4}))*")/
const number = /-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?/
const sources = [mark, quoted, number, /true|false|null/].map(({ source }) => source)
const token = new RegExp(sources.join('|'), 'y')
const space = /[ \t\n\r]*/y

/** Returns the first error in a JSON text, or undefined. */
export function findFault(text: string, depthMax = Infinity): Fault | undefined {
  const scan = new Scan()
  let at = skipSpace(text, 0)
  while (at < text.length) {
    token.lastIndex = at
    const found = token.exec(text)
    if (found === null) return { at, message: describe(text, at) }
    const message = scan.take(found[1], found[2])
    if (message !== undefined) return { at, message }
    if (scan.depth > depthMax) return { at, message: 'the JSON is nested too deeply' }
    at = skipSpace(text, at + found[0].length)
  }
  return scan.isDone ? undefined : { at, message: 'unexpected end of JSON' }
}

function skipSpace(text: string, at: number): number {
  if (text.charCodeAt(at) > 0x20) return at
  space.lastIndex = at
  space.test(text)
  return space.lastIndex
}

function describe(text: string, at: number): string {
  if (text[at] === '"') return 'an unterminated string or an invalid escape'
  if (text[at] === '\u00a0') return 'a no-break space (U+00A0) must be replaced by a plain space'
  if (text.startsWith('```', at)) return 'the Markdown code fence must be removed'
  if (/^\/[/*]/.test(text.slice(at, at + 2))) return 'unexpected "/" (JSON has no comments)'
  return `unexpected ${JSON.stringify(text[at])}`
}

class Scan {
  readonly #frames: Frame[] = []
  #expected: Expected = 'value'

  get depth(): number {
    return this.#frames.length
  }

  get isDone(): boolean {
    return this.#expected === 'end'
  }

  /**
   * Takes the next token: a mark, a text, or, if both are undefined, a number or a word. Returns what is wrong with
   * it.
   */
  take(mark: string | undefined, text: string | undefined): string | undefined {
    if (mark === undefined) return this.#takeScalar(text)
    if (mark === '{' || mark === '[') return this.#open(mark)
    if (mark === '}' || mark === ']') return this.#close(mark)
    return this.#separate(mark)
  }

  #takeScalar(text: string | undefined): string | undefined {
    const expected = this.#expected
    if (expected === 'value' || expected === 'value-or-end') return this.#endValue()
    if (expected !== 'key' && expected !== 'key-or-end') return `unexpected value`
    if (text === undefined) return 'a key must be a string in double quotes'
    const key = text.includes('\\') ? (JSON.parse(text) as string) : text.slice(1, -1)
    const keys = this.#frames.at(-1)!.keys!
    if (keys.has(key)) return `key ${JSON.stringify(key)} is given twice`
    keys.add(key)
    this.#expected = 'colon'
    return undefined
  }

  #open(mark: '{' | '['): string | undefined {
    if (this.#expected !== 'value' && this.#expected !== 'value-or-end')
      return `unexpected "${mark}"`
    const isObject = mark === '{'
    this.#frames.push({ close: isObject ? '}' : ']', keys: isObject ? new Set() : undefined })
    this.#expected = isObject ? 'key-or-end' : 'value-or-end'
    return undefined
  }

  #close(mark: string): string | undefined {
    if (!this.#expected.endsWith('or-end') || this.#frames.at(-1)?.close !== mark)
      return `unexpected "${mark}"`
    this.#frames.pop()
    return this.#endValue()
  }

  #separate(mark: string): string | undefined {
    const wanted = mark === ':' ? 'colon' : 'comma-or-end'
    if (this.#expected !== wanted) return `unexpected "${mark}"`
    const inObject = this.#frames.at(-1)!.keys !== undefined
    this.#expected = mark === ',' && inObject ? 'key' : 'value'
    return undefined
  }

  #endValue(): undefined {
    this.#expected = this.#frames.length === 0 ? 'end' : 'comma-or-end'
  }
}
