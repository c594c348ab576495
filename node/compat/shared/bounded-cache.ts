/** Keeps what is costly to make, up to a total size. What was not used for the longest time goes first. */
export class BoundedCache<T, Key = string> {
  readonly #entries = new Map<Key, { readonly value: T; readonly size: number }>()
  readonly #sizeMax: number
  #size = 0

  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax
  }

  /** The newest entry stays, however large it is. */
  get(key: Key, make: () => { readonly value: T; readonly size: number }): T {
    const known = this.#entries.get(key)
    const entry = known ?? make()
    if (known === undefined) this.#size += entry.size
    this.#entries.delete(key)
    for (const [oldest, { size }] of this.#entries) {
      if (this.#size <= this.#sizeMax) break
      this.#entries.delete(oldest)
      this.#size -= size
    }
    this.#entries.set(key, entry)
    return entry.value
  }
}
