/**
 * The keys of a map in order. The list is made at the first read, so it costs nothing where nobody reads it. Later
 * changes are merged into it, which is a copy and not a sort.
 */
import { compareText } from './id.ts'
import { lowerBound } from './list.ts'
import { SparseSet } from './sparse.ts'

export interface KeySource {
  keys(): Iterable<string>
  has(key: string): boolean
}

/** So many changes are merged without a read. */
const changedMax = 1024

export class SortedKeys {
  readonly #source: KeySource
  #list: readonly string[] | undefined
  readonly #changed = new SparseSet<string>()

  constructor(source: KeySource) {
    this.#source = source
  }

  /** Must be called after the key has been added to the source, or removed from it. */
  touch(key: string): void {
    if (this.#list === undefined) return
    this.#changed.add(key)
    if (this.#changed.size >= changedMax) this.list()
  }

  /** A list that was returned never changes. */
  list(prefix = ''): readonly string[] {
    this.#list ??= [...this.#source.keys()].sort(compareText)
    if (this.#changed.size > 0) this.#list = this.#merged(this.#list)
    return withPrefix(this.#list, prefix)
  }

  #merged(list: readonly string[]): string[] {
    const parts: (readonly string[])[] = []
    let from = 0
    for (const key of [...this.#changed].sort(compareText)) {
      const at = lowerBound(list, (each) => each < key)
      parts.push(list.slice(from, at))
      if (this.#source.has(key)) parts.push([key])
      from = list[at] === key ? at + 1 : at
    }
    this.#changed.clear()
    return ([] as string[]).concat(...parts, list.slice(from))
  }
}

export function withPrefix(sorted: readonly string[], prefix: string): readonly string[] {
  if (prefix === '') return sorted
  const first = lowerBound(sorted, (each) => each < prefix)
  const end = lowerBound(sorted, (each) => each < prefix || each.startsWith(prefix))
  return sorted.slice(first, end)
}
