/**
 * Parses one document of YAML, in a time that is in proportion to its length.
 *
 * The library needs three changes for that. Its check for duplicate keys compares each with each, so we do our own. It
 * turns a key that is a map into a text, which hangs on a long `? ? ? …`, so keys must be text. And a broken text can
 * have an error for each byte, whose stacks take longer than all the rest, so errors get none.
 */

import {
  type Alias,
  type Document,
  isAlias,
  Lexer,
  LineCounter,
  type Node,
  parseDocument,
  type Scalar,
  visit,
} from 'yaml'
import { faultInTokens, nestedTooDeeply } from '../../protocol/input/yaml-faults.ts'

export interface Position {
  readonly line: number
  readonly column: number
}

export interface ParsedYaml {
  readonly document: Document.Parsed
  /** This is the first fault. A document that has one must not be turned into values. */
  readonly fault: YamlFault | undefined
  positionAt(offset: number): Position
}

export interface YamlFault {
  /** This is one line. It does not show the text around the fault, which may have a secret in it. */
  readonly message: string
  readonly offset: number
  readonly kind?: 'second-document' | 'cycle' | 'too-large'
}

export interface YamlOptions {
  /** This is the number of the text's first line in its file. */
  readonly firstLine?: number
  /** The key `<<` merges other maps into its own map only if this option is true. */
  readonly merge?: boolean
  /** The parser uses this schema even if the text asks for another version of YAML. */
  readonly schema?: 'core'
}

export { nestedTooDeeply }

/** Returns the fault of a broken text, and does not throw it. */
export function parseYamlDocument(text: string, options: YamlOptions = {}): ParsedYaml {
  const { firstLine = 1, ...dialect } = options
  const lineCounter = new LineCounter()
  const positionAt = (offset: number) => {
    const { line, col } = lineCounter.linePos(offset)
    return { line: line + firstLine - 1, column: col }
  }
  const early = earlyFaultIn(text)
  if (early !== undefined) {
    lineCounter.addNewLine(0)
    for (const { index } of text.slice(0, early.offset).matchAll(/\n/g))
      lineCounter.addNewLine(index + 1)
    return { document: parseDocument(''), fault: early, positionAt }
  }
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = 0
  try {
    const document = parseDocument(text, { ...onlyData, ...dialect, lineCounter })
    const fault = errorIn(document) ?? duplicateKeyIn(document) ?? cycleIn(document)
    return { document, fault, positionAt }
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    const fault = { message: nestedTooDeeply, offset: 0 }
    return { document: parseDocument(''), fault, positionAt }
  } finally {
    Error.stackTraceLimit = stackTraceLimit
  }
}

/** Finds the faults that need no parsing. */
export function earlyFaultIn(text: string): YamlFault | undefined {
  return faultInTokens(new Lexer().lex(text))
}

export function withPosition(message: string, { line, column }: Position): string {
  return `${message} at line ${line}, column ${column}`
}

/** Changes the numbers and booleans of the document to the texts that were written. */
export function withTexts(document: Document): Document {
  visit(document, {
    Scalar(_, scalar) {
      if (['number', 'boolean'].includes(typeof scalar.value)) scalar.value = scalar.source
    },
  })
  return document
}

/** Finds the node of each alias in one pass. The library would search the whole document for each alias. */
export function targetsOfAliases(document: Document): Map<Alias, Node | undefined> {
  const [anchors, targets] = [new Map<string, Node>(), new Map<Alias, Node | undefined>()]
  visit(document, {
    Node(_, node) {
      if (isAlias(node)) targets.set(node, anchors.get(node.source))
      else if (node.anchor) anchors.set(node.anchor, node)
    },
  })
  return targets
}

const onlyData = {
  prettyErrors: false,
  stringKeys: true,
  uniqueKeys: false,
  resolveKnownTags: false,
  logLevel: 'error',
} as const

function errorIn({ errors: [error] }: Document.Parsed): YamlFault | undefined {
  if (error === undefined) return undefined
  const [offset] = error.pos
  if (error.code === 'MULTIPLE_DOCS')
    return { message: 'a second YAML document begins', offset, kind: 'second-document' }
  if (error.code === 'RESOURCE_EXHAUSTION') return { message: nestedTooDeeply, offset }
  if (error.code === 'NON_STRING_KEY') return { message: 'keys must be strings', offset }
  return { message: error.message.split('\n')[0]!, offset }
}

function duplicateKeyIn(document: Document.Parsed): YamlFault | undefined {
  let fault: YamlFault | undefined
  visit(document, {
    Map(_, map) {
      const seen = new Set<string>()
      for (const { key } of map.items) {
        const { value, range } = key as Scalar
        const name = String(value)
        if (seen.has(name)) {
          fault = { message: `key "${name}" is given twice`, offset: range?.[0] ?? 0 }
          return visit.BREAK
        }
        seen.add(name)
      }
      return undefined
    },
  })
  return fault
}

/** An alias within its own anchor makes a value that contains itself, and no reader would come to its end. */
function cycleIn(document: Document.Parsed): YamlFault | undefined {
  for (const [alias, target] of targetsOfAliases(document)) {
    const [offset] = alias.range!
    if (target !== undefined && offset < target.range![1])
      return { message: `&${alias.source} contains itself`, offset, kind: 'cycle' }
  }
  return undefined
}
