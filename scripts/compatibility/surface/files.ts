/**
 * Stores a surface as sorted YAML, one file for each topic. An entry is a map of its traits and its parts. A large
 * entry that occurs again, such as the schema of a job, is written once and then named by an alias.
 */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { Document, isAlias, isMap, isPair, parse, visit } from 'yaml'
import type { Entry, Surface } from './entry.ts'

type Stored = { [name: string]: unknown }

const header = ' What this release offered to programs. It is recorded, and never edited.'
/** An entry with less JSON than this is easier to read where it is used. */
const sharedLength = 120

export function writeSurface(directory: string, surface: Surface): void {
  rmSync(directory, { recursive: true, force: true })
  mkdirSync(directory, { recursive: true })
  for (const [topic, entry] of surface)
    writeFileSync(join(directory, `${topic}.yaml`), textOf(entry))
}

export function readSurface(directory: string): Surface {
  const topics = readdirSync(directory).map((file): [string, Entry] => {
    const text = readFileSync(join(directory, file), 'utf8')
    return [basename(file, '.yaml'), entryOf(parse(text, { maxAliasCount: -1 }))]
  })
  return new Map(topics)
}

function textOf(entry: Entry): string {
  const document = new Document(storedOf(entry, new Map()))
  document.commentBefore = header
  const anchors = new Map<string, string>()
  const taken = new Set<string>()
  visit(document, {
    Map(_, map, path) {
      map.flow = !map.items.some(({ value }) => isMap(value) || isAlias(value))
      if (map.anchor === undefined) return
      const keys = path.filter(isPair).map(({ key }) => String(key))
      anchors.set(map.anchor, anchorFor(keys, taken))
      map.anchor = anchors.get(map.anchor)!
    },
    Alias(_, alias) {
      alias.source = anchors.get(alias.source)!
    },
    Seq(_, list) {
      list.flow = true
    },
  })
  return document.toString({ lineWidth: 0, flowCollectionPadding: false })
}

/** An anchor is named after the last field of its path, or else after its route or command. */
function anchorFor(keys: readonly string[], taken: Set<string>): string {
  const key = keys.findLast((each) => /^\.\w/.test(each)) ?? keys[0]!
  const stem = key.match(/\w+/g)?.join('-') ?? 'shared'
  let name = stem
  for (let i = 2; taken.has(name); i++) name = `${stem}-${i}`
  taken.add(name)
  return name
}

/** Equal entries become the same object, for which the library writes aliases. */
function storedOf({ traits, parts }: Entry, known: Map<string, Stored>): Stored {
  const stored: Stored = { ...traits }
  for (const name of [...parts.keys()].sort()) {
    if (Object.hasOwn(stored, name)) throw new Error(`a part has the name of the trait ${name}`)
    stored[name] = storedOf(parts.get(name)!, known)
  }
  const json = JSON.stringify(stored)
  if (json.length < sharedLength) return JSON.parse(json)
  if (!known.has(json)) known.set(json, stored)
  return known.get(json)!
}

function entryOf(stored: Stored): Entry {
  const isPart = ([, value]: [string, unknown]) =>
    typeof value === 'object' && !Array.isArray(value)
  const pairs = Object.entries(stored)
  return {
    traits: Object.fromEntries(pairs.filter((pair) => !isPart(pair))),
    parts: new Map(pairs.filter(isPart).map(([name, part]) => [name, entryOf(part as Stored)])),
  }
}
