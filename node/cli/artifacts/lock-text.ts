/**
 * Writes checksums into the text of a YAML or JSON file. All else stays as somebody has written it, comments and blanks
 * included.
 */
import { isMap, isScalar, isSeq, type Node, type Range, visit, type YAMLMap } from 'yaml'
import { parseYamlDocument, withPosition } from '../../base/yaml.ts'
import { splitDocuments } from '../../http/job-file/documents.ts'

/** An artifact in the text, which has a source. */
export interface LockedEntry {
  readonly source: string
  readonly sha256: string | undefined
  /** Where its checksum is, or goes to. */
  readonly place: Place
}

interface Place {
  readonly from: number
  readonly to: number
  /** What stands around a new checksum. */
  readonly before: string
  readonly after: string
}

export function entriesIn(text: string): LockedEntry[] {
  return listsIn(text).flatMap((items) => items.flatMap((item) => entryOf(item, text)))
}

/** Returns the items of each list of artifacts. Their ranges count from the beginning of the file. */
function listsIn(content: string): YAMLMap[][] {
  const found: YAMLMap[][] = []
  for (const { text, firstLine, offset } of splitDocuments(content)) {
    const { document, fault, positionAt } = parseYamlDocument(text, { firstLine })
    if (fault !== undefined) throw new Error(withPosition(fault.message, positionAt(fault.offset)))
    visit(document, {
      Node(_, node) {
        node.range &&= node.range.map((at) => at + offset) as Range
      },
      Pair(_, { key, value }) {
        if (
          isScalar(key) &&
          ['artifacts', 'substitutes'].includes(String(key.value)) &&
          isSeq(value)
        )
          found.push(value.items.filter((item) => isMap(item)))
      },
    })
  }
  return found
}

/** The packages of Maven in one list of artifacts. */
export interface MavenList {
  /** Without `maven:`. */
  readonly packages: readonly string[]
  /** Where further ones go, and what stands before and behind each of them. */
  readonly at: number
  readonly before: string
  readonly after: string
}

export function mavenListsIn(text: string): MavenList[] {
  return listsIn(text).flatMap((items) => {
    const own = items.filter((item) => /^maven:/.test(`${item.get('source')}`))
    const last = own.at(-1)
    if (last === undefined) return []
    const packages = own.map((item) => `${item.get('source')}`.slice('maven:'.length))
    const destination = last.get('destination')
    const rest = typeof destination === 'string' ? `, destination: ${destination}` : ''
    const [from, to] = last.range!
    const line = text.lastIndexOf('\n', from - 1) + 1
    const indent = /^ */.exec(text.slice(line))![0]
    const isInLine = /^\s*-\s*$/.test(text.slice(line, from))
    const before = isInLine ? `\n${indent}- { source: ` : `,\n${indent}  { source: `
    const end = isInLine ? endOfLine(text, text.slice(0, to).trimEnd().length) : to
    return [{ packages, at: end, before, after: `${rest} }` }]
  })
}

/** Returns the text with further packages behind those that need them. */
export function withPackages(
  text: string,
  additions: readonly (readonly [MavenList, readonly string[]])[],
): string {
  return additions.toReversed().reduce((changed, [{ at, before, after }, packages]) => {
    const items = packages.map((each) => `${before}'maven:${each}'${after}`)
    return changed.slice(0, at) + items.join('') + changed.slice(at)
  }, text)
}

function entryOf(item: YAMLMap, text: string): LockedEntry[] {
  const source = item.get('source', true) as Node | undefined
  const sha256 = item.get('sha256', true) as Node | undefined
  if (!isScalar(source) || typeof source.value !== 'string') return []
  const known = isScalar(sha256) && typeof sha256.value === 'string' ? sha256.value : undefined
  const place = known === undefined ? behind(item, source, text) : inPlaceOf(sha256!, text)
  return [{ source: source.value, sha256: known, place }]
}

function inPlaceOf(node: Node, text: string): Place {
  const [from, to] = node.range!
  const quote = /^["']/.exec(text.slice(from, to))?.[0] ?? ''
  return { from, to, before: quote, after: quote }
}

/** On the same line within braces, and otherwise on a line of its own below the source. */
function behind(item: YAMLMap, source: Node, text: string): Place {
  const at = source.range![1]
  const isJson = text.trimStart().startsWith('{')
  if (isJson) return { from: at, to: at, before: ', "sha256": "', after: '"' }
  if (item.flow) return { from: at, to: at, before: ', sha256: ', after: '' }
  const end = endOfLine(text, at)
  const first = item.range![0]
  const indent = first - (text.lastIndexOf('\n', first - 1) + 1)
  return { from: end, to: end, before: `\n${' '.repeat(indent)}sha256: `, after: '' }
}

function endOfLine(text: string, at: number): number {
  const end = text.indexOf('\n', at)
  return end < 0 ? text.length : end
}

/** Returns the text with these checksums, by source. */
export function withChecksums(
  text: string,
  entries: readonly LockedEntry[],
  checksums: ReadonlyMap<string, string>,
): string {
  const later = [...entries].sort((a, b) => b.place.from - a.place.from)
  return later.reduce((changed, { source, place: { from, to, before, after } }) => {
    const sha256 = checksums.get(source)
    if (sha256 === undefined) return changed
    return changed.slice(0, from) + before + sha256 + after + changed.slice(to)
  }, text)
}
