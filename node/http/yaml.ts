/**
 * Parses YAML that is only data: one document, with text keys that are given once, plain values and few aliases.
 *
 * Measured with hostile texts, the parser takes time in proportion to the length, with three exceptions: its
 * check for duplicate keys, which compares each with each, nested `? ` keys, and aliases. So we check for duplicates
 * ourselves, keys must be text, a request has few aliases, and a document with an error is never turned into values.
 */
import { type Document, Lexer, LineCounter, type ParsedNode, parseDocument, visit } from 'yaml'
import { httpLimits } from '../base/limits.ts'
import { RequestProblem } from './problem.ts'

export interface YamlOptions {
  /** The number of the first line, for messages. */
  readonly firstLine?: number
}

export interface ReadYaml {
  readonly value: unknown
  /** Returns the value again, with numbers and booleans as the texts that were written. */
  asTexts(): unknown
}

export function parseYaml(text: string, options?: YamlOptions): unknown {
  return readYaml(text, options).value
}

export function readYaml(text: string, { firstLine = 1 }: YamlOptions = {}): ReadYaml {
  if (Buffer.byteLength(text) > httpLimits.yamlBytes)
    throw tooLarge(`${httpLimits.yamlBytes} bytes`)
  const lines = new LineCounter()
  const place = (offset: number): Place => {
    const { line, col } = lines.linePos(offset)
    return { line: line + firstLine - 1, column: col }
  }
  try {
    const document = parseWithoutStacks(text, {
      lineCounter: lines,
      prettyErrors: false,
      stringKeys: true,
      uniqueKeys: false,
      resolveKnownTags: false,
      logLevel: 'error',
      schema: 'core',
    })
    const fault = document.errors[0]
    if (fault !== undefined) {
      const words = adviceOnQuotes(text, fault.pos[0]) ?? wordsFor(fault.code, fault.message)
      throw malformed(words, place(fault.pos[0]))
    }
    refuseDoubleKeys(document, place)
    return { value: valueIn(document), asTexts: () => valueIn(withTexts(document)) }
  } catch (error) {
    if (error instanceof RequestProblem) throw error
    const [, alias] = /^Unresolved alias .*?: (.*)$/.exec((error as Error).message) ?? []
    if (alias === undefined) throw new RequestProblem('malformed', limitReached(error))
    const offset = text.indexOf(`*${alias}`)
    throw malformed(adviceOnQuotes(text, offset) ?? `nothing is called &${alias}`, place(offset))
  }
}

function valueIn(document: Document): unknown {
  return document.toJS({ maxAliasCount: httpLimits.yamlAliases })
}

function withTexts(document: Document): Document {
  visit(document, {
    Scalar(_, scalar) {
      if (['number', 'boolean'].includes(typeof scalar.value)) scalar.value = scalar.source
    },
  })
  return document
}

/**
 * Refuses the YAML of a request if it would hold up the agent. Counting takes a seventh of the time of parsing. The
 * command line parses its files itself, and needs no such limit.
 */
export function requireQuickYaml(text: string): void {
  const { yamlBytes, yamlTokens, yamlAliasesWritten } = httpLimits
  if (text.length > yamlBytes) throw tooLarge(`${yamlBytes} bytes`)
  let [tokens, aliases] = [0, 0]
  for (const token of new Lexer().lex(text)) {
    if (++tokens > yamlTokens) throw tooLarge(`${yamlTokens} words, signs and line breaks`)
    if (token[0] === '*' && ++aliases > yamlAliasesWritten)
      throw tooLarge(`${yamlAliasesWritten} aliases`)
  }
}

function tooLarge(limit: string): RequestProblem {
  return new RequestProblem(
    'too-large',
    `YAML may have at most ${limit}; send what is larger as JSON`,
  )
}

/** A broken text can have an error for each byte, and to note their stacks takes longer than all the rest. */
export function parseWithoutStacks(text: string, options: Parameters<typeof parseDocument>[1]) {
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = 0
  try {
    return parseDocument(text, options)
  } finally {
    Error.stackTraceLimit = stackTraceLimit
  }
}

function wordsFor(code: string, message: string): string {
  if (code === 'MULTIPLE_DOCS')
    return 'several YAML documents; send one job at a time: the second is'
  return message.split('\n')[0]!
}

/** A value that begins with a sign of YAML, up to the next value or a comment. */
const signValue = /^(.*?(?:[:,-] +|[[{] *))([*@%`].*?)(?:,? *[}\]].*|, .*| +#.*| *)$/

/** Explains the usual mistake, with values such as `* 3 * * *`, `@daily` and `*.example.com`. */
function adviceOnQuotes(text: string, offset: number): string | undefined {
  const begin = text.lastIndexOf('\n', offset) + 1
  const line = text.slice(begin, begin + lineMax).split(/\r?\n/, 1)[0]!
  const [, before = '', value] = signValue.exec(line) ?? []
  if (value === undefined || begin + before.length > offset) return undefined
  const quoted = `'${value.replaceAll("'", "''")}'`
  return `a text that begins with ${value[0]} needs quotes, so write ${quoted}`
}

/** Longer lines get no advice, so that hostile ones cost nothing. */
const lineMax = 200

interface Place {
  readonly line: number
  readonly column: number
}

function malformed(message: string, place: Place): RequestProblem {
  const issues = [{ path: '', message, ...place }]
  const detail = `${message} at line ${place.line}, column ${place.column}`
  return new RequestProblem('malformed', detail, { issues })
}

function refuseDoubleKeys(
  document: Document.Parsed<ParsedNode>,
  place: (offset: number) => Place,
): void {
  visit(document, {
    Map(_, map) {
      const seen = new Set<string>()
      for (const { key } of map.items) {
        const { value, range } = key as { value?: unknown; range?: readonly number[] }
        const name = String(value)
        if (seen.has(name)) throw malformed(`key "${name}" is given twice`, place(range?.[0] ?? 0))
        seen.add(name)
      }
    },
  })
}

/** Explains the errors of the parser's own limits: the depth of nesting, and the expansion of aliases. */
function limitReached(error: unknown): string {
  if (error instanceof RangeError) return 'the YAML is nested too deeply'
  if (error instanceof ReferenceError && error.message.startsWith('Excessive alias'))
    return `the YAML's aliases expand to more than ${httpLimits.yamlAliases} values`
  return error instanceof Error ? error.message : 'the YAML cannot be read'
}
