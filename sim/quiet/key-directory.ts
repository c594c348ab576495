/**
 * What all shared maps of one kind have in common: a number for each key, the last values of each key, and which keys
 * have a column. A key gets a column when many maps write it, and each map then holds its value there.
 */
import { interned } from '../../protocol/base/interned.ts'
import { isSameList } from '../../protocol/base/list.ts'

export interface ColumnRule {
  /** A key gets a column after so many writes. */
  readonly afterWrites: number
  /** At most so many keys of a kind get one. */
  readonly max: number
}

export interface KeyEntry {
  readonly key: string
  /** Keys are numbered in the order in which they first appeared in any map. */
  readonly ordinal: number
  column: number
  writes: number
  /** The last objects that were written, the newest last. */
  lately: object[] | undefined
}

export const noColumn = -1
export const noColumns: ColumnRule = { afterWrites: 0, max: 0 }
/** How many values of a key are compared with a new one: enough for a few concurrent changes. */
const alikeAmong = 8

export class KeyDirectory {
  readonly byOrdinal: KeyEntry[] = []
  readonly byColumn: KeyEntry[] = []
  readonly #byKey = new Map<string, KeyEntry>()
  readonly #rule: ColumnRule
  /** A key is mostly asked for several times in a row. */
  #last: KeyEntry | undefined

  constructor(rule: ColumnRule) {
    this.#rule = rule
  }

  find(key: string): KeyEntry | undefined {
    if (this.#last?.key === key) return this.#last
    const entry = this.#byKey.get(key)
    if (entry !== undefined) this.#last = entry
    return entry
  }

  /** Returns the entry of a key that a map is about to write. */
  toWrite(key: string): KeyEntry {
    const entry = this.find(key) ?? this.#add(interned(key))
    if (entry.column !== noColumn || this.byColumn.length >= this.#rule.max) return entry
    if (entry.writes++ >= this.#rule.afterWrites) entry.column = this.byColumn.push(entry) - 1
    return entry
  }

  #add(key: string): KeyEntry {
    const ordinal = this.byOrdinal.length
    const entry: KeyEntry = { key, ordinal, column: noColumn, writes: 0, lately: undefined }
    this.byOrdinal.push(entry)
    this.#byKey.set(key, entry)
    return entry
  }
}

/**
 * Returns the same object for all equal values of a key. Each member makes its own list of a job's allocations, and its
 * own sums of resources. Without this, each member would also keep its own.
 */
export function oneOf(entry: KeyEntry, value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  const { lately } = entry
  if (lately === undefined) {
    // A literal takes the room of one, an array that has grown that of seventeen.
    entry.lately = [value]
    return value
  }
  if (lately.includes(value)) return value
  for (let i = lately.length - 1; i >= 0; i--) if (isAlike(lately[i]!, value)) return lately[i]
  if (lately.length === alikeAmong) lately.shift()
  lately.push(value)
  return value
}

/** The same items, or the same under the same names. */
function isAlike(a: object, b: object): boolean {
  if (Array.isArray(a) && Array.isArray(b)) return a.length === b.length && isSameList(a, b)
  if (Array.isArray(a) || Array.isArray(b)) return false
  const one = a as Record<string, unknown>
  const other = b as Record<string, unknown>
  for (const name in one) if (one[name] !== other[name]) return false
  for (const name in other) if (!(name in one)) return false
  return true
}
