/** Reads YAML that is only data: one document, with text keys that are given once, plain values and few aliases. */

import { type Document, Lexer } from 'yaml'
import type { Input } from '../../protocol/input/normalize.ts'
import { requireBounded } from '../../protocol/input/yaml-faults.ts'
import { httpLimits } from '../base/limits.ts'
import {
  nestedTooDeeply,
  type Position,
  parseYamlDocument,
  withPosition,
  withTexts,
  type YamlOptions,
} from '../base/yaml.ts'
import { RequestProblem } from './problem.ts'

export function parseYaml(text: string, options?: YamlOptions): unknown {
  return readYaml(text, options).value
}

export function readYaml(text: string, options: YamlOptions = {}): Input {
  if (Buffer.byteLength(text) > httpLimits.yamlBytes)
    throw tooLarge(`${httpLimits.yamlBytes} bytes`)
  const { document, fault, positionAt } = parseYamlDocument(text, { ...options, schema: 'core' })
  const malformedAt = (offset: number, why: string) =>
    malformed(adviceOnQuotes(text, offset) ?? why, positionAt(offset))
  if (fault?.kind === 'cycle') throw malformed(fault.message, positionAt(fault.offset))
  if (fault !== undefined)
    throw malformedAt(fault.offset, fault.kind === 'second-document' ? oneAtATime : fault.message)
  try {
    return { value: valueIn(document), asTexts: () => valueIn(withTexts(document)) }
  } catch (error) {
    const [, alias] = /^Unresolved alias .*?: (.*)$/.exec((error as Error).message) ?? []
    if (alias === undefined) throw new RequestProblem('malformed', limitReached(error))
    throw malformedAt(text.indexOf(`*${alias}`), `there is no anchor &${alias}`)
  }
}

const oneAtATime = 'several YAML documents; send one job at a time: the second is'

function valueIn(document: Document): unknown {
  return requireBounded(document.toJS({ maxAliasCount: httpLimits.yamlAliases }))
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
    if (++tokens > yamlTokens) throw tooLarge(`${yamlTokens} words, symbols and line breaks`)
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

/** A value that begins with a sign of YAML, up to the next value or a comment. */
const signValue = /^(.*?(?:[:,-] +|[[{] *))([*@%`].*?)(?:,? *[}\]].*|, .*| +#.*| *)$/

/** Explains the usual mistake, with values such as `* 3 * * *`, `@daily` and `*.example.com`. */
function adviceOnQuotes(text: string, offset: number): string | undefined {
  const begin = text.lastIndexOf('\n', offset) + 1
  const line = text.slice(begin, begin + lineMax).split(/\r?\n/, 1)[0]!
  const [, before = '', value] = signValue.exec(line) ?? []
  if (value === undefined || begin + before.length > offset) return undefined
  const quoted = `'${value.replaceAll("'", "''")}'`
  return `a string that begins with ${value[0]} needs quotes, so write ${quoted}`
}

/** Longer lines get no advice, so that hostile ones cost nothing. */
const lineMax = 200

function malformed(message: string, position: Position): RequestProblem {
  const issues = [{ path: '', message, ...position }]
  return new RequestProblem('malformed', withPosition(message, position), { issues })
}

/** Explains the errors of the parser's own limits: the depth of nesting, and the expansion of aliases. */
function limitReached(error: unknown): string {
  if (error instanceof RangeError) return nestedTooDeeply
  if (error instanceof ReferenceError && error.message.startsWith('Excessive alias'))
    return `the YAML's aliases expand to more than ${httpLimits.yamlAliases} values`
  return error instanceof Error ? error.message : 'the YAML cannot be read'
}
