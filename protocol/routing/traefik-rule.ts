/**
 * Reads the rule of a router of Traefik 2 or 3, such as Host(`a.example.com`) && PathPrefix(`/api`). It knows `Host`,
 * `Path` and `PathPrefix`, joined by `&&` and `||`, and parentheses.
 */

export interface Match {
  readonly host?: string
  readonly path?: string
  readonly exact?: true
}

/** The rule fits a request if one of these does. Undefined if it is not understood. */
type Matches = Match[] | undefined

const token = /\b\w+\([^()]*\)|&&|\|\||\S/g
const call = /^(Host|Path|PathPrefix)\(\s*((?:[`"][^`"]+[`"][\s,]*)+)\)$/
/** Hosts and paths multiply, and every agent reads the rules of every job. */
const matchesMax = 32
/** Each match needs two calls and two operators at most, which leaves it twelve parentheses. The reader recurses. */
const tokensMax = 16 * matchesMax

export function readRule(rule: string): Matches {
  const tokens: string[] = rule.match(token) ?? []
  if (tokens.length > tokensMax) return undefined
  const matches = readEither(tokens)
  return tokens.length === 0 && (matches?.length ?? 0) <= matchesMax ? matches : undefined
}

function readEither(tokens: string[]): Matches {
  const first = readBoth(tokens)
  if (!take(tokens, '||')) return first
  const rest = readEither(tokens)
  return first && rest && [...first, ...rest]
}

function readBoth(tokens: string[]): Matches {
  const first = readOne(tokens)
  if (!take(tokens, '&&')) return first
  const rest = readBoth(tokens)
  if (first === undefined || rest === undefined) return undefined
  const clash = (a: Match, b: Match) => (a.host && b.host) || (a.path && b.path)
  if (first.some((a) => rest.some((b) => clash(a, b)))) return undefined
  return first.flatMap((a) => rest.map((b) => ({ ...a, ...b })))
}

function readOne(tokens: string[]): Matches {
  if (take(tokens, '(')) {
    const inner = readEither(tokens)
    return take(tokens, ')') ? inner : undefined
  }
  const [, name, given = ''] = call.exec(tokens.shift() ?? '') ?? []
  if (name === undefined) return undefined
  return [...given.matchAll(/[`"]([^`"]+)[`"]/g)].map(([, value = '']) =>
    name === 'Host'
      ? { host: value.toLowerCase() }
      : { path: value, ...(name === 'Path' && { exact: true }) },
  )
}

function take(tokens: string[], wanted: string): boolean {
  return tokens[0] === wanted && tokens.shift() !== undefined
}
