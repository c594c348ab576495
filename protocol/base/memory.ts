/**
 * What keeps small values that live for long small: what is decoded from a message would otherwise keep the whole
 * message alive, or be there once for each record. None of it changes a value.
 */

const blockBytes = 8192

class Block {
  #bytes = new Uint8Array(0)
  #used = 0

  copy(bytes: Uint8Array): Uint8Array {
    if (this.#used + bytes.length > this.#bytes.length) {
      this.#bytes = new Uint8Array(blockBytes)
      this.#used = 0
    }
    const copy = this.#bytes.subarray(this.#used, this.#used + bytes.length)
    copy.set(bytes)
    this.#used += bytes.length
    return copy
  }
}

/**
 * A block is kept for as long as anything in it is. So what lives for hours is not put beside what lives for seconds.
 */
const blocks = { seconds: new Block(), hours: new Block() }

/** A copy in a block that it shares with others. An array of its own needs three times the memory of a signature. */
export function packed(bytes: Uint8Array, lives: keyof typeof blocks = 'seconds'): Uint8Array {
  return bytes.length > blockBytes ? bytes.slice() : blocks[lives].copy(bytes)
}

/** 4,096 × 64 bytes for ids, in a cluster of as many members. */
const textsKept = 4096
const texts = new Map<string, string>()

/** The same text, for texts that many values repeat, such as the ids of members. */
export function oneCopy(text: string): string {
  const known = texts.get(text)
  if (known !== undefined) return known
  if (texts.size >= textsKept) texts.clear()
  texts.set(text, text)
  return text
}

/** A byte string takes about as much memory as three empty lists or maps. */
export const objectsPerByteString = 3
const objectBytes = 64

/** Counts the lists, maps and byte strings in a value. */
export function objectsIn(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 0
  if (value instanceof Uint8Array) return objectsPerByteString
  let count = 1
  for (const item of Array.isArray(value) ? value : Object.values(value)) count += objectsIn(item)
  return count
}

/** One such sign makes a text take two bytes for each of its signs. */
const wide = /[\u0100-\uffff]/

/** Estimates the bytes of memory that a decoded value takes. The same value has the same weight on every member. */
export function weightOf(value: unknown): number {
  if (typeof value === 'string') return 24 + (wide.test(value) ? 2 : 1) * value.length
  if (typeof value !== 'object' || value === null) return 8
  if (value instanceof Uint8Array) return objectsPerByteString * objectBytes + value.length
  let weight = objectBytes
  if (Array.isArray(value)) for (const item of value) weight += weightOf(item)
  else for (const name in value) weight += name.length + weightOf((value as Fields)[name])
  return weight
}

type Fields = { readonly [name: string]: unknown }
