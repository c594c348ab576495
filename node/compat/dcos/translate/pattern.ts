/** Marathon's constraints take regular expressions, and ours only patterns with `*`, `?` and `|`. */

/** A pattern has at most 256 characters, so it cannot have more alternatives. */
const alternativesMax = 128
/** Eight signs for each one of a pattern. The reader recurses, and takes the square of the length at worst. */
const expressionMax = 2048
const token = /\.[*+]|\\d|\\.|\[[^[\]]*\]|\(\?:|./gs
const literalSign = /^[\w./:@ -]$/
const wildcards: { readonly [token: string]: string } = { '.*': '*', '.+': '?*', '.': '?' }

/** Returns the patterns that together match the same texts, or undefined if there are none or too many. */
export function patternsOf(expression: string): string[] | undefined {
  if (expression.length > expressionMax) return undefined
  const tokens = [...(expression.replace(/^\^|\$$/g, '').match(token) ?? [])]
  const found = alternatives(tokens)
  return tokens.length === 0 ? found : undefined
}

/** Takes the tokens up to the next `)` off the list. */
function alternatives(tokens: string[]): string[] | undefined {
  const done: string[] = []
  let begun = ['']
  while (tokens.length > 0 && tokens[0] !== ')') {
    const next = tokens.shift()!
    if (next === '|') {
      done.push(...begun)
      begun = ['']
      continue
    }
    const ends = next[0] === '(' ? group(tokens) : choicesOf(next)
    if (ends === undefined) return undefined
    if (tokens[0] === '?' && !/^\.[*+]$/.test(next)) ends.push(tokens.shift()!.slice(1))
    begun = begun.flatMap((start) => ends.map((end) => start + end))
    if (done.length + begun.length > alternativesMax) return undefined
  }
  return [...done, ...begun]
}

function group(tokens: string[]): string[] | undefined {
  const within = alternatives(tokens)
  return tokens.shift() === ')' ? within : undefined
}

function choicesOf(next: string): string[] | undefined {
  if (Object.hasOwn(wildcards, next)) return [wildcards[next]!]
  if (next === '\\d') return [...'0123456789']
  if (/^\\\w/.test(next)) return undefined
  const signs = /^\[.+\]$/.test(next) ? signsIn(next.slice(1, -1)) : [next.replace(/^\\/, '')]
  return signs.length > 0 && signs.every((sign) => literalSign.test(sign)) ? signs : undefined
}

function signsIn(set: string): string[] {
  const range = (_: string, from: string, to: string) => {
    const [first, last] = [from.charCodeAt(0), to.charCodeAt(0)]
    return String.fromCharCode(...Array.from({ length: last - first + 1 }, (_, i) => first + i))
  }
  return [...set.replace(/(\w)-(\w)/g, range)]
}

export function expressionOf(pattern: string): string {
  return pattern.replaceAll('.', '\\.').replaceAll('?', '.').replaceAll('*', '.*')
}
