/**
 * Splits a template into texts and actions, and each action into tokens. The syntax is that of Go's text/template. A
 * placeholder such as `{starling.var.limit}` is one token, so its value never becomes a part of the template.
 */

export interface Action {
  readonly line: number
  /** As they are written. A comment has none. */
  readonly tokens: readonly string[]
  /** Whether `{{-` and `-}}` remove the white space before and after it. */
  readonly trimsBefore: boolean
  readonly trimsAfter: boolean
}

export type Piece = string | Action

/** The message names the line, and never has a value in it. */
export class TemplateError extends Error {
  override name = 'TemplateError'

  constructor(line: number, problem: string) {
    super(`line ${line}: ${problem}`)
  }
}

const blanks = /\s*/y
const token = new RegExp(
  [
    /"(?:\\.|[^"\\\n])*"/,
    /`[^`]*`/,
    /\{starling\.[^{}\s]*\}/,
    /-?\d+(?:\.\d+)?/,
    // The fields behind a parenthesis are one token with it, which tells them from a further argument.
    /(?:\$\w*|\))(?:\.[A-Za-z_]\w*)*/,
    /(?:\.[A-Za-z_]\w*)+|\./,
    /[A-Za-z_]\w*|:=|[=|(,]/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'y',
)

/** Throws a TemplateError. */
export function scan(text: string, [open, close] = ['{{', '}}']): Piece[] {
  const pieces: Piece[] = []
  let [at, line] = [0, 1]
  const advance = (to: number): string => {
    const passed = text.slice(at, to)
    line += passed.split('\n').length - 1
    at = to
    return passed
  }
  const take = (form: RegExp): string | undefined => {
    form.lastIndex = at
    return form.test(text) ? advance(form.lastIndex) : undefined
  }
  for (let start = text.indexOf(open); start >= 0; start = text.indexOf(open, at)) {
    pieces.push(advance(start))
    const first = line
    advance(at + open.length)
    const trimsBefore = take(/-\s/y) !== undefined
    const tokens: string[] = []
    take(/\s*\/\*[\s\S]*?\*\//y)
    take(blanks)
    while (!text.startsWith(close, at) && !text.startsWith(`-${close}`, at)) {
      const found = take(token)
      if (found === undefined)
        throw new TemplateError(
          line,
          at < text.length ? 'this is no valid action' : `${close} is missing`,
        )
      tokens.push(found)
      take(blanks)
    }
    const trimsAfter = !text.startsWith(close, at)
    advance(at + close.length + Number(trimsAfter))
    pieces.push({ line: first, tokens, trimsBefore, trimsAfter })
  }
  return [...pieces, text.slice(at)]
}

const escapes: { readonly [letter: string]: string } = { n: '\n', r: '\r', t: '\t' }

/** Returns the value of a token that is a string, and undefined for other tokens. */
export function stringOf(token: string | undefined): string | undefined {
  if (token?.startsWith('`')) return token.slice(1, -1)
  if (!token?.startsWith('"')) return undefined
  return token
    .slice(1, -1)
    .replace(/\\(?:u([\da-f]{4})|x([\da-f]{2})|(.))/gi, (_, long, short, letter) =>
      letter === undefined
        ? String.fromCharCode(Number.parseInt(long ?? short, 16))
        : (escapes[letter] ?? letter),
    )
}
