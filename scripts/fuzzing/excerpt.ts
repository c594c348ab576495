/**
 * Cuts a sample down to one or two of its parts, and to what its reader demands besides. A change hits only a few
 * places of an input, so most of the time for a whole sample goes into parts that are as they always were.
 */
import type { Random } from '../../protocol/base/random.ts'
import { isContainer } from './mutate.ts'
import type { Format } from './target.ts'

interface Part {
  readonly parent: Part | undefined
  readonly children: Part[]
}

/** A sample as a tree of parts that can be left out. */
export interface Outline {
  /** The first is the whole. */
  readonly parts: readonly Part[]
  without(cut: ReadonlySet<Part>): Buffer
}

/** Yields each try, and has to be told whether the reader accepts it. Returns the last one that it has accepted. */
export function* excerptOf(outline: Outline, random: Random): Generator<Buffer, Buffer, boolean> {
  const [whole, ...inner] = outline.parts
  const chosen = [random.pick(inner), random.chance(1, 2) ? random.pick(inner) : undefined]
  const above = new Set<Part>()
  for (const each of chosen) for (let part = each?.parent; part; part = part.parent) above.add(part)
  const cut = new Set<Part>()
  const open = [...whole!.children]
  for (const part of open) {
    if (chosen.includes(part)) continue
    if (!above.has(part) && (yield outline.without(cut.add(part)))) continue
    cut.delete(part)
    open.push(...part.children)
  }
  return outline.without(cut)
}

export function outlineOf(sample: Buffer, format: Format | undefined): Outline {
  return format === undefined ? outlineOfLines(sample) : outlineOfValue(sample, format)
}

function added(parts: Part[], parent: Part | undefined): Part {
  const part = { parent, children: [] }
  parent?.children.push(part)
  parts.push(part)
  return part
}

function outlineOfValue(sample: Buffer, format: Format): Outline {
  const [parts, whole] = [[] as Part[], format.decode(sample)]
  const add = (value: unknown, parent?: Part) => {
    const part = added(parts, parent)
    if (isContainer(value)) for (const each of Object.values(value)) add(each, part)
  }
  add(whole)
  const rest = (value: unknown, { children }: Part, cut: ReadonlySet<Part>): unknown => {
    if (!isContainer(value)) return value
    const entries = Object.entries(value).flatMap(([key, each], i) =>
      cut.has(children[i]!) ? [] : [[key, rest(each, children[i]!, cut)] as const],
    )
    return Array.isArray(value) ? entries.map(([, each]) => each) : Object.fromEntries(entries)
  }
  return { parts, without: (cut) => Buffer.from(format.encode(rest(whole, parts[0]!, cut))) }
}

/** A part is a line with the lines below it that are indented further, and with the bracket that closes them. */
function outlineOfLines(sample: Buffer): Outline {
  const parts: Part[] = []
  const open = [{ part: added(parts, undefined), indent: -1 }]
  const lines = sample
    .toString('latin1')
    .split(/(?<=\n)/)
    .map((text) => {
      const indent = text.search(/\S/)
      if (indent < 0) return { text, part: open.at(-1)!.part }
      while (open.at(-1)!.indent > indent) open.pop()
      const isSibling = open.at(-1)!.indent === indent
      if (isSibling && '}]'.includes(text[indent]!)) return { text, part: open.at(-1)!.part }
      if (isSibling) open.pop()
      open.push({ part: added(parts, open.at(-1)!.part), indent })
      return { text, part: open.at(-1)!.part }
    })
  const without = (cut: ReadonlySet<Part>) => {
    const isCut = (part?: Part): boolean => !!part && (cut.has(part) || isCut(part.parent))
    return Buffer.from(lines.map(({ text, part }) => (isCut(part) ? '' : text)).join(''), 'latin1')
  }
  return { parts, without }
}
