/** Reads YAML or JSON into fields. Aliases and merge keys are resolved, and each field knows its line. */
import { isAlias, isMap, isScalar, isSeq, type Node, type Scalar } from 'yaml'
import { parseYamlDocument, targetsOfAliases } from '../../base/yaml.ts'
import { UnreadableFile } from './conversion.ts'
import { Field, type Origin } from './field.ts'

/** A file has at most this many fields once its aliases are resolved: 200 services of 250 fields each. */
const fieldsMax = 50_000
const depthMax = 64

export interface YamlSource extends Pick<Origin, 'file' | 'directory'> {
  readonly text: string
}

/** Throws an UnreadableFile if the text is no YAML, or its aliases expand without measure. */
export function readFields({ text, file, directory }: YamlSource): Field {
  const { document, fault, positionAt } = parseYamlDocument(text)
  const lineAt = (offset = 0) => positionAt(offset).line
  const fail = (offset: number | undefined, why: string): never => {
    throw new UnreadableFile(`${file}:${lineAt(offset)}: ${why}`)
  }
  if (fault !== undefined) fail(fault.offset, fault.message)
  const targets = targetsOfAliases(document)
  let count = 0

  const resolved = (node: Node | null, depth: number): Node | null => {
    if (++count > fieldsMax || depth > depthMax)
      fail(node?.range?.[0], 'the file is nested too deeply, or its aliases expand too far')
    if (!isAlias(node)) return node
    return targets.get(node) ?? fail(node.range?.[0], `there is no anchor &${node.source}`)
  }

  /** The keys of a map itself win over merged ones, and earlier merged maps over later ones. */
  const pairsOf = (written: Node | null, depth: number): [string, Node, Node | null][] => {
    const node = resolved(written, depth)
    if (isSeq(node)) return node.items.flatMap((each) => pairsOf(each as Node, depth + 1))
    if (!isMap(node)) return fail(written?.range?.[0], 'only maps can be merged with <<')
    const all = node.items.map(({ key, value }): [string, Node, Node | null] => [
      (key as Scalar).source ?? '',
      key as Node,
      value as Node | null,
    ])
    const merged = all.flatMap(([name, , value]) =>
      name === '<<' ? pairsOf(value, depth + 1) : [],
    )
    return [...all.filter(([name]) => name !== '<<'), ...merged]
  }

  const fieldOf = (written: Node | null, at: Node | null, path: string, depth: number): Field => {
    const node = resolved(written, depth)
    const origin = { file, directory, path, line: lineAt(at?.range?.[0]), tag: node?.tag }
    if (isSeq(node)) {
      const items = (node.items as Node[]).map((each, i) =>
        fieldOf(each, each, `${path}[${i}]`, depth + 1),
      )
      return new Field(origin, items)
    }
    if (!isMap(node)) {
      const value = isScalar(node) && node.value !== null ? (node.source ?? '') : null
      return new Field(origin, value)
    }
    const entries = new Map<string, Field>()
    for (const [name, key, value] of pairsOf(node, depth))
      if (!entries.has(name))
        entries.set(name, fieldOf(value, key, path === '' ? name : `${path}.${name}`, depth + 1))
    return new Field(origin, entries)
  }
  return fieldOf(document.contents, document.contents, '', 0)
}
