/**
 * Finds the keys with a prefix without a look at all keys. A family is the keys that are equal up to their first
 * slash. It is indexed from the first time that it is listed.
 */
import type { BigMap } from '../../base/big-map.ts'
import { SortedKeys } from '../../base/sorted-keys.ts'
import { type Entry, hasValue } from './entry.ts'

interface Family {
  readonly name: string
  readonly withValue: boolean
  readonly keys: SortedKeys
}

export class KeyIndex {
  readonly #entries: BigMap<Entry>
  readonly #families: Family[] = []

  constructor(entries: BigMap<Entry>) {
    this.#entries = entries
  }

  /** Must be called after a key has been added or removed, or has got or lost its value. */
  touch(key: string): void {
    for (const { name, keys } of this.#families) if (key.startsWith(name)) keys.touch(key)
  }

  /** Returns the keys that have a value, or those that have a tombstone. They are sorted. */
  list(prefix: string, withValue: boolean): readonly string[] {
    const name = prefix.slice(0, prefix.indexOf('/') + 1)
    const known = this.#families.find((each) => each.name === name && each.withValue === withValue)
    return (known ?? this.#index(name, withValue)).keys.list(prefix === name ? '' : prefix)
  }

  /** Looks at all keys, and keeps nothing. The order is any. */
  *scan(prefix: string, withValue: boolean): Iterable<string> {
    for (const key of this.#entries.keys())
      if (key.startsWith(prefix) && this.#has(key, withValue)) yield key
  }

  #has(key: string, withValue: boolean): boolean {
    const entry = this.#entries.get(key)
    return entry !== undefined && hasValue(entry) === withValue
  }

  #index(name: string, withValue: boolean): Family {
    const keys = new SortedKeys({
      keys: () => this.scan(name, withValue),
      has: (key) => this.#has(key, withValue),
    })
    const family = { name, withValue, keys }
    this.#families.push(family)
    return family
  }
}
