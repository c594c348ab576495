/** Reads YAML files, and finds the line of each field that is wrong. */

import { closeSync, openSync, readSync, statSync } from 'node:fs'
import {
  type Document,
  isCollection,
  isMap,
  isScalar,
  Lexer,
  LineCounter,
  type ParsedNode,
  type ParseOptions,
  parseDocument,
  type SchemaOptions,
  visit,
} from 'yaml'
import type { Issue } from '../../protocol/base/schema.ts'
import type { Input } from '../../protocol/input/normalize.ts'
import { decodeText, EncodingError, lineAt as lineOfOffset } from '../../protocol/input/text.ts'
import { faultInTokens, nestedTooDeeply, requireBounded } from '../../protocol/input/yaml-faults.ts'
import { scenarioLimits as limits } from './limits.ts'

/** Makes the error to throw. Each kind of file has its own. */
export type ProblemAt = (line: number | undefined, reason: string) => Error

export interface YamlFile {
  readonly data: unknown
  /** Returns the data with numbers and booleans as they were written. */
  asTexts?(): unknown
  /** The error for an issue of the schema, with its line in the file. */
  complaint(issue: Issue): Error
}

export function parseYamlFile(content: string, problem: ProblemAt): YamlFile {
  const early = faultInTokens(new Lexer().lex(content))
  if (early !== undefined) throw problem(lineOfOffset(content, early.offset), early.message)
  const lines = new LineCounter()
  const document = parseOrRefuse(content, problem, {
    lineCounter: lines,
    schema: 'core',
    merge: true,
  })
  const lineAt = (offset: number) => lines.linePos(offset).line
  const fault = document.errors[0]
  if (fault?.code === 'RESOURCE_EXHAUSTION') throw problem(lineAt(fault.pos[0]), nestedTooDeeply)
  if (fault !== undefined) throw problem(lineAt(fault.pos[0]), fault.message.split('\n')[0]!)
  refuseDuplicateKeys(document, (offset, why) => problem(lineAt(offset), why))
  return {
    data: dataOf(document, problem),
    asTexts: () => dataOf(withTexts(document), problem),
    complaint: ({ path, message }) =>
      problem(lineAt(offsetOf(document, path)), path === '' ? message : `${path} ${message}`),
  }
}

function withTexts(document: Document.Parsed<ParsedNode>): Document.Parsed<ParsedNode> {
  visit(document, {
    Scalar: (_, scalar) => {
      if (['number', 'boolean'].includes(typeof scalar.value)) scalar.value = scalar.source
    },
  })
  return document
}

export function inputOf({ data, asTexts = () => data }: YamlFile): Input {
  return { value: data, asTexts }
}

/** Reads a text file of at most so many bytes. */
export function contentOf(file: string, bytesMax: number, problem: ProblemAt): string {
  try {
    const bytes = statSync(file).size <= bytesMax ? bytesOf(file, bytesMax) : undefined
    if (bytes !== undefined) return decodeText(bytes)
  } catch (error) {
    if (error instanceof EncodingError) throw problem(undefined, error.message)
    const { code } = error as NodeJS.ErrnoException
    const reason = code === 'ENOENT' ? 'there is no such file' : `cannot be read (${code})`
    throw problem(undefined, reason)
  }
  throw problem(undefined, `is over ${bytesMax} bytes`)
}

/** A pipe or a device tells no size. Returns undefined as soon as it has given too much. */
function bytesOf(file: string, bytesMax: number): Buffer | undefined {
  const descriptor = openSync(file, 'r')
  try {
    const chunks: Buffer[] = []
    const chunk = Buffer.allocUnsafe(65_536)
    for (let length = 0; length <= bytesMax; length += chunks.at(-1)!.length) {
      const read = readSync(descriptor, chunk)
      if (read === 0) return Buffer.concat(chunks)
      chunks.push(Buffer.from(chunk.subarray(0, read)))
    }
    return undefined
  } finally {
    closeSync(descriptor)
  }
}

function dataOf(document: Document.Parsed<ParsedNode>, problem: ProblemAt): unknown {
  try {
    return requireBounded(document.toJS({ maxAliasCount: limits.yamlAliases }))
  } catch (error) {
    throw problem(undefined, (error as Error).message)
  }
}

/** The position of a field, or that of its parent if it is missing. */
function offsetOf(document: Document.Parsed<ParsedNode>, path: string): number {
  const steps = path.split(/[.[\]]+/).filter((step) => step !== '')
  let node: unknown = document.contents
  let offset = startOf(node)
  for (const step of steps) {
    if (!isCollection(node)) break
    if (isMap(node)) {
      const pair = node.items.find(({ key }) => isScalar(key) && String(key.value) === step)
      if (pair === undefined) break
      offset = startOf(pair.key)
      node = pair.value
    } else {
      node = node.get(Number(step), true)
      offset = startOf(node)
    }
  }
  return offset
}

function startOf(node: unknown): number {
  return (node as ParsedNode | null)?.range?.[0] ?? 0
}

/** node/base/yaml.ts gives the reasons for these options. The simulator may not import it. */
function parseOrRefuse(text: string, problem: ProblemAt, options: ParseOptions & SchemaOptions) {
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = 0
  try {
    const onlyData = { stringKeys: true, uniqueKeys: false, resolveKnownTags: false }
    return parseDocument(text, { ...onlyData, ...options, prettyErrors: false, logLevel: 'error' })
  } catch (error) {
    throw error instanceof RangeError ? problem(undefined, 'is nested too deeply') : error
  } finally {
    Error.stackTraceLimit = stackTraceLimit
  }
}

function refuseDuplicateKeys(
  document: Document,
  problemAt: (offset: number, why: string) => Error,
): void {
  visit(document, {
    Map(_, map) {
      const seen = new Set<string>()
      for (const { key } of map.items) {
        if (seen.has(`${key}`)) throw problemAt(startOf(key), `key "${key}" is given twice`)
        seen.add(`${key}`)
      }
    },
  })
}
