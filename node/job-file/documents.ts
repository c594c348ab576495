/** The documents of a YAML file, and where in the file their fields are. */
import {
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  parseDocument,
  visit,
} from 'yaml'

export interface YamlDocument {
  readonly text: string
  /** The number of its first line in the file. */
  readonly firstLine: number
}

const separator = /^---(\s|$)/
const blankLine = /^\s*(#.*)?$|^(---|\.\.\.)\s*(#.*)?$|^%/

/**
 * Splits a file at the lines that begin with `---`. In YAML they are always the beginning of a document, even within a
 * text of several lines. Documents with nothing in them are left out.
 */
export function splitDocuments(content: string): YamlDocument[] {
  const lines = content.split('\n')
  const starts = lines.flatMap((line, i) => (i === 0 || separator.test(line) ? [i] : []))
  return starts.flatMap((start, i) => {
    const own = lines.slice(start, starts[i + 1])
    if (own.every((line) => blankLine.test(line))) return []
    return [{ text: own.join('\n'), firstLine: start + 1 }]
  })
}

export interface Position {
  readonly line: number
  readonly column: number
}

/**
 * Tells the line and the column of a field, such as `tasks[0].name`. If the field is not there, they are those of the
 * object where it is missing.
 */
export function positionsIn({ text, firstLine }: YamlDocument): (path: string) => Position {
  const lines = new LineCounter()
  const document = parseDocument(text, {
    lineCounter: lines,
    prettyErrors: false,
    stringKeys: true,
    uniqueKeys: false,
    logLevel: 'error',
  })
  const targets = targetsOfAliases(document)
  return (path) => {
    let found: unknown = document.contents
    let value: unknown = found
    for (const step of path.split(/[.[\]]+/).filter((each) => each !== '')) {
      const within = isAlias(value) ? targets.get(value) : value
      const pair = isMap(within) ? within.items.find(({ key }) => nameOf(key) === step) : undefined
      const item = isSeq(within) ? within.items[Number(step)] : undefined
      if (pair === undefined && item === undefined) break
      found = pair?.key ?? item
      value = pair?.value ?? item
    }
    const { range } = (found ?? {}) as { range?: readonly number[] | null }
    const { line, col } = lines.linePos(range?.[0] ?? 0)
    return { line: line + firstLine - 1, column: col }
  }
}

/** The parser would search the whole document for each alias. */
function targetsOfAliases(document: Document): Map<unknown, unknown> {
  const [anchors, targets] = [new Map<string, unknown>(), new Map<unknown, unknown>()]
  visit(document, {
    Node(_, node) {
      if (isAlias(node)) targets.set(node, anchors.get(node.source))
      else if (node.anchor) anchors.set(node.anchor, node)
    },
  })
  return targets
}

function nameOf(key: unknown): string {
  return String(isScalar(key) ? key.value : key)
}
