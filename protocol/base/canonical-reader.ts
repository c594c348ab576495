/**
 * Reads a value from bytes, by the rules in bytes.ts.
 *
 * Decision: this is our own code, and a test compares it with cborg. That library makes a token for each item and a new
 * string for each key. It also drops a byte order mark at the start of a text, which breaks the signature over it.
 */
import { limits } from './limits.ts'
import { objectsPerByteString } from './memory.ts'
import type { Value } from './value.ts'

/** The upper three bits of an item's first byte. */
const types = { natural: 0, negative: 1, bytes: 2, text: 3, list: 4, map: 5, simple: 7 } as const
const simpleValues: readonly Value[] = [false, true, null]
const firstSimpleValue = 20
/** The lower five bits say that 1, 2, 4 or 8 bytes follow. Each size has a least number that needs it. */
const firstSize = 24
const leastOfSize = [24, 2 ** 8, 2 ** 16, 2 ** 32]

const ordinaryProperty = { configurable: true, enumerable: true, writable: true }
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true })

/** Keys, ids and other short texts repeat. Each is looked up by its hash, so that all values share one string. */
const recentTexts: string[] = new Array(2048).fill('')
const shortTextBytes = 64

/** Throws if the bytes are not exactly one value, nest too deeply, or make more than `objectsMax` objects. */
export function valueOfBytes(bytes: Uint8Array, objectsMax: number): Value {
  const reader = new Reader(bytes, objectsMax)
  const value = reader.value(limits.valueDepth)
  if (!reader.isAtEnd) refuse('more than one value')
  return value
}

function refuse(what: string): never {
  throw new RangeError(what)
}

function isAt(text: string, bytes: Uint8Array, start: number): boolean {
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) !== bytes[start + i]) return false
  return true
}

class Reader {
  readonly #bytes: Uint8Array
  #at = 0
  #objectsLeft: number

  constructor(bytes: Uint8Array, objectsMax: number) {
    // The `slice` of a Buffer would not copy.
    this.#bytes = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    this.#objectsLeft = objectsMax
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length
  }

  value(depthLeft: number): Value {
    const first = this.#bytes[this.#take(1)]!
    const type = first >> 5
    const low = first & 31
    if (type === types.simple) return this.#simple(low)
    const number = low < firstSize ? low : this.#number(low - firstSize)
    switch (type) {
      case types.natural:
        return number
      case types.negative:
        return number < Number.MAX_SAFE_INTEGER ? -1 - number : refuse('a number that is too small')
      case types.bytes:
        this.#count(objectsPerByteString)
        return this.#bytes.slice(this.#take(number), this.#at)
      case types.text:
        return this.#text(number)
      case types.list:
        return this.#list(number, depthLeft)
      case types.map:
        return this.#map(number, depthLeft)
      default:
        return refuse('a tag')
    }
  }

  /** Moves on by so many bytes, and returns where they begin. */
  #take(length: number): number {
    const start = this.#at
    if (length > this.#bytes.length - start) refuse('too few bytes')
    this.#at = start + length
    return start
  }

  #count(objects: number): void {
    this.#objectsLeft -= objects
    if (this.#objectsLeft < 0) refuse('too many objects')
  }

  #number(size: number): number {
    const least = leastOfSize[size] ?? refuse('no length')
    let number = 0
    for (let at = this.#take(1 << size); at < this.#at; at++)
      number = number * 256 + this.#bytes[at]!
    if (number < least || number > Number.MAX_SAFE_INTEGER) refuse('a number that is not canonical')
    return number
  }

  #simple(low: number): Value {
    const simple = simpleValues[low - firstSimpleValue]
    if (simple !== undefined) return simple
    const size = low - firstSize
    if (size < 1 || size >= leastOfSize.length) refuse('no value')
    const view = new DataView(this.#bytes.buffer, this.#bytes.byteOffset + this.#take(1 << size))
    const number =
      size === 1 ? view.getFloat16(0) : size === 2 ? view.getFloat32(0) : view.getFloat64(0)
    return Number.isFinite(number) ? number : refuse('no finite number')
  }

  #text(length: number): string {
    const bytes = this.#bytes
    const start = this.#take(length)
    const end = start + length
    if (length > shortTextBytes) return utf8.decode(bytes.subarray(start, end))
    let hash = length
    let allBits = 0
    for (let at = start; at < end; at++) {
      hash = (Math.imul(hash, 31) + bytes[at]!) | 0
      allBits |= bytes[at]!
    }
    if (allBits > 0x7f) return utf8.decode(bytes.subarray(start, end))
    const place = hash & (recentTexts.length - 1)
    const recent = recentTexts[place]!
    if (recent.length === length && isAt(recent, bytes, start)) return recent
    const text = String.fromCharCode.apply(null, bytes.subarray(start, end) as unknown as number[])
    recentTexts[place] = text
    return text
  }

  #open(items: number, depthLeft: number): void {
    this.#count(1)
    if (items > 0 && depthLeft === 0) refuse('too deep')
  }

  #list(length: number, depthLeft: number): Value {
    this.#open(length, depthLeft)
    const list: Value[] = []
    for (let i = 0; i < length; i++) list.push(this.value(depthLeft - 1))
    return list
  }

  #map(size: number, depthLeft: number): Value {
    this.#open(size, depthLeft)
    const map: { [key: string]: Value } = {}
    for (let i = 0; i < size; i++) {
      const key = this.value(0)
      if (typeof key !== 'string') return refuse('a key that is no text')
      const value = this.value(depthLeft - 1)
      // An assignment would set the prototype.
      if (key === '__proto__') Object.defineProperty(map, key, { value, ...ordinaryProperty })
      else map[key] = value
    }
    if (Object.keys(map).length < size) refuse('a key twice')
    return map
  }
}
