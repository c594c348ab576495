/** A sorted set of disjoint ranges. It is stored in small pages, so a change rewrites only one or two of them. */
import { hashText } from '../../base/hash.ts'
import { lowerBound } from '../../base/list.ts'
import { SparseSet } from '../../base/sparse.ts'
import type { StoreWrite } from '../../contract/effect.ts'
import { comparePositions, type Position, packRanges, type Range, unpackRanges } from './range.ts'

const prefix = 'context/page/'
const rangesPerPage = 64

interface Page {
  readonly key: string
  ranges: Range[]
}

export class RangeSet {
  /** Sorted, and none is empty. */
  #pages: Page[] = []
  readonly #dirty = new SparseSet<Page>()
  #lastPageId = 0
  #size = 0
  #digest = 0

  constructor(journal: Iterable<StoreWrite>) {
    const stored: Page[] = []
    for (const { key, value } of journal) {
      if (!key.startsWith(prefix)) continue
      this.#lastPageId = Math.max(this.#lastPageId, Number(key.slice(prefix.length)) || 0)
      const ranges = (value instanceof Uint8Array && unpackRanges(value)) || []
      if (ranges.length > 0) stored.push({ key, ranges })
    }
    stored.sort((a, b) => comparePositions(a.ranges[0]!, b.ranges[0]!))
    for (const page of stored) this.#load(page)
  }

  get size(): number {
    return this.#size
  }

  /** Equal sets have the same digest. */
  get digest(): number {
    return this.#digest
  }

  find(author: number, counter: number): Range | undefined {
    const { page, index } = this.#seek(author, counter)
    const range = this.#pages[page]?.ranges[index]
    return range?.author === author && range.from <= counter ? range : undefined
  }

  /** Merges the range with those that it overlaps or touches. Returns false if the set already contains it. */
  add(added: Range): boolean {
    const known = this.find(added.author, added.from)
    if (known !== undefined && known.to >= added.to && known.until >= added.until) return false
    let range = added
    for (;;) {
      const { page, index } = this.#seek(range.author, range.from - 1)
      const next = this.#pages[page]?.ranges[index]
      if (next === undefined || !touches(range, next)) {
        this.#insert(range, page, index)
        return true
      }
      range = union(range, next)
      this.#remove(page, index)
    }
  }

  /** Returns up to `count` ranges, beginning with the one at or after the position. */
  slice(start: Position | undefined, count: number): Range[] {
    const { page, index } = this.#seek(start?.author ?? 0, start?.from ?? 0)
    const ranges: Range[] = []
    for (let i = page; i < this.#pages.length && ranges.length < count; i++)
      ranges.push(...this.#pages[i]!.ranges.slice(i === page ? index : 0))
    return ranges.slice(0, count)
  }

  removeUpTo(until: number): void {
    for (let page = this.#pages.length - 1; page >= 0; page--) {
      const { ranges } = this.#pages[page]!
      for (let index = ranges.length - 1; index >= 0; index--)
        if (ranges[index]!.until <= until) this.#remove(page, index)
    }
  }

  /** The pages that have changed since the last call. */
  takeWrites(): StoreWrite[] {
    const writes = [...this.#dirty].map(({ key, ranges }) => ({
      key,
      value: ranges.length === 0 ? null : packRanges(ranges),
    }))
    this.#dirty.clear()
    return writes
  }

  #load(page: Page): void {
    const last = this.#pages.at(-1)?.ranges.at(-1)
    const first = page.ranges[0]!
    if (last === undefined || (comparePositions(last, first) < 0 && !touches(last, first))) {
      this.#pages.push(page)
      for (const range of page.ranges) this.#count(range, 1)
      return
    }
    // After a failed write, the journal can have pages of different ages.
    for (const range of page.ranges) this.add(range)
    this.#dirty.add({ key: page.key, ranges: [] })
  }

  /** Finds the first range that does not end before the counter, or else the end of the last page. */
  #seek(author: number, counter: number): { page: number; index: number } {
    const isBefore = (range: Range): boolean => (range.author - author || range.to - counter) < 0
    const first = lowerBound(this.#pages, ({ ranges }) => isBefore(ranges[ranges.length - 1]!))
    const page = Math.max(0, Math.min(first, this.#pages.length - 1))
    return { page, index: lowerBound(this.#pages[page]?.ranges ?? [], isBefore) }
  }

  #insert(range: Range, at: number, index: number): void {
    const page = this.#pages[at] ?? this.#addPage(at, [])
    page.ranges.splice(index, 0, range)
    this.#dirty.add(page)
    this.#count(range, 1)
    if (page.ranges.length > rangesPerPage)
      this.#addPage(at + 1, page.ranges.splice(rangesPerPage / 2))
  }

  #remove(at: number, index: number): void {
    const page = this.#pages[at]!
    this.#count(page.ranges.splice(index, 1)[0]!, -1)
    this.#dirty.add(page)
    if (page.ranges.length === 0) this.#pages.splice(at, 1)
  }

  #addPage(at: number, ranges: Range[]): Page {
    // A merge can empty the only page for a moment.
    const emptied = [...this.#dirty].find((page) => page.ranges.length === 0)
    const page = emptied ?? { key: prefix + ++this.#lastPageId, ranges }
    page.ranges = ranges
    this.#pages.splice(at, 0, page)
    this.#dirty.add(page)
    return page
  }

  #count({ author, from, to, until }: Range, sign: 1 | -1): void {
    this.#size += sign
    this.#digest = (this.#digest + sign * hashText(`${author} ${from} ${to} ${until}`)) >>> 0
  }
}

/** `next` must not end before `range` begins. */
function touches(range: Range, next: Range): boolean {
  return next.author === range.author && next.from <= range.to + 1
}

function union(a: Range, b: Range): Range {
  return {
    author: a.author,
    from: Math.min(a.from, b.from),
    to: Math.max(a.to, b.to),
    until: Math.max(a.until, b.until),
  }
}
