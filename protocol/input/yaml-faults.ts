/** Finds faults of a YAML text that its parser would report late, without their cause, or never. */

/** Real files stay far below this, and recursive readers can afford it. */
export const depthMax = 128

export const nestedTooDeeply = 'the YAML is nested too deeply'

/** The largest Compose file has 50,000 fields of six tokens each. The parser would need many seconds for more. */
const tokensMax = 400_000

export interface TokenFault {
  readonly message: string
  readonly offset: number
  readonly kind?: 'too-large'
}

const tooManyTokens = `the YAML is too large: it exceeds ${tokensMax} words, symbols and line breaks`

/** The lexer adds these marks, which are not in the text. */
const marks = ['\x02', '\x18', '\x1f']
/** Text that is copied from a web page has these. YAML would take them for part of a key or a value. */
const noBreakSpace = /^(?:-|[\w.-]{1,64}:)?\u00a0/

/** `tokens` come from the `Lexer` of the yaml library. It stops at the first fault. */
export function faultInTokens(tokens: Iterable<string>): TokenFault | undefined {
  let offset = 0
  let brackets = 0
  let openedInLine = 0
  let isValue = false
  let count = 0
  for (const token of tokens) {
    if (marks.includes(token)) continue
    if (++count > tokensMax) return { message: tooManyTokens, offset, kind: 'too-large' }
    if (token === '[' || token === '{') brackets++
    else if (token === ']' || token === '}') brackets = Math.max(0, brackets - 1)
    else if (token === '-' || token === '?' || token === ':') openedInLine += brackets > 0 ? 0 : 1
    else if (token.endsWith('\n')) openedInLine = 0
    if (brackets + openedInLine > depthMax) return { message: nestedTooDeeply, offset }
    if (!isValue && brackets === 0 && noBreakSpace.test(token))
      return { message: 'a no-break space (U+00A0) must be replaced by a plain space', offset }
    if (!isValue && token.startsWith('```'))
      return { message: 'the Markdown code fence must be removed', offset }
    isValue = openedInLine > 0
    offset += token.length
  }
  return undefined
}

/** No file within the size limits has so many values without aliases. */
const valuesMax = 1_000_000

/** Throws if a recursive reader would not get through the value. The library does not count aliases of empty lists. */
export function requireBounded(parsed: unknown): unknown {
  let count = 0
  const walk = (value: unknown, depth: number): void => {
    if (++count > valuesMax) throw new Error("the YAML's aliases expand to too many values")
    if (depth > depthMax) throw new Error(nestedTooDeeply)
    if (typeof value === 'object' && value !== null)
      for (const each of Array.isArray(value) ? value : Object.values(value)) walk(each, depth + 1)
  }
  walk(parsed, 0)
  return parsed
}
