/** Reads YAML files, and finds the line of each field that is wrong. */
import { readFileSync, statSync } from 'node:fs'
import {
  type Document,
  isCollection,
  isMap,
  isScalar,
  LineCounter,
  type ParsedNode,
  type ParseOptions,
  parseDocument,
  type SchemaOptions,
  visit,
} from 'yaml'
import type { Issue } from '../../protocol/base/schema.ts'
import { scenarioLimits as limits } from './limits.ts'

/** Makes the error to throw. Each kind of file has its own. */
export type ProblemAt = (line: number | undefined, reason: string) => Error

export interface YamlFile {
  readonly data: unknown
  /** The error for an issue of the schema, with its line in the file. */
  complaint(issue: Issue): Error
}

/** With the schema `failsafe`, the data has texts in place of numbers and booleans. */
export function parseYamlFile(
  content: string,
  problem: ProblemAt,
  schema: 'core' | 'failsafe' = 'core',
): YamlFile {
  const lines = new LineCounter()
  const document = parseOrRefuse(content, problem, { lineCounter: lines, schema })
  const lineAt = (offset: number) => lines.linePos(offset).line
  const fault = document.errors[0]
  if (fault !== undefined) throw problem(lineAt(fault.pos[0]), fault.message.split('\n')[0]!)
  refuseDuplicateKeys(document, (offset, why) => problem(lineAt(offset), why))
  return {
    data: dataOf(document, problem),
    complaint: ({ path, message }) =>
      problem(lineAt(offsetOf(document, path)), path === '' ? message : `${path} ${message}`),
  }
}

/** Reads a text file of at most so many bytes. */
export function contentOf(file: string, bytesMax: number, problem: ProblemAt): string {
  let size: number
  try {
    size = statSync(file).size
    if (size <= bytesMax) return readFileSync(file, 'utf8')
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    const reason = code === 'ENOENT' ? 'there is no such file' : `cannot be read (${code})`
    throw problem(undefined, reason)
  }
  throw problem(undefined, `is over ${bytesMax} bytes`)
}

function dataOf(document: Document.Parsed<ParsedNode>, problem: ProblemAt): unknown {
  try {
    return document.toJS({ maxAliasCount: limits.yamlAliases })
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
