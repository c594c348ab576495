/** The documents of a YAML file, and where in the file their fields are. */
import { isAlias, isMap, isScalar, isSeq } from 'yaml'
import { type Position, parseYamlDocument, targetsOfAliases } from '../../base/yaml.ts'

export interface YamlDocument {
  readonly text: string
  /** The number of its first line in the file. */
  readonly firstLine: number
  /** So many characters of the file come before it. */
  readonly offset: number
}

const separator = /\n(?=---(?:\s|$))/
const blankLine = /^\s*(#.*)?$|^(---|\.\.\.)\s*(#.*)?$|^%/

/**
 * Splits a file at the lines that begin with `---`. In YAML they are always the beginning of a document, even within a
 * text of several lines. Documents with nothing in them are left out.
 */
export function splitDocuments(content: string): YamlDocument[] {
  const documents: YamlDocument[] = []
  let firstLine = 1
  let offset = 0
  for (const text of content.split(separator)) {
    if (hasContent(text)) documents.push({ text, firstLine, offset })
    offset += text.length + 1
    firstLine++
    for (let at = 0; at < text.length; at++) if (text[at] === '\n') firstLine++
  }
  return documents
}

function hasContent(text: string): boolean {
  for (const [line] of text.matchAll(/[^\r\n]+/g)) if (!blankLine.test(line)) return true
  return false
}

/**
 * Tells the line and the column of a field, such as `tasks[0].name`. If the field is not there, they are those of the
 * object where it is missing.
 */
export function positionsIn({ text, firstLine }: YamlDocument): (path: string) => Position {
  const { document, positionAt } = parseYamlDocument(text, { firstLine })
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
    return positionAt(range?.[0] ?? 0)
  }
}

function nameOf(key: unknown): string {
  return String(isScalar(key) ? key.value : key)
}
