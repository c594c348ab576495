/**
 * Turns values into canonical bytes and back, by the rules of DAG-CBOR: the shortest integers, keys sorted by length
 * and then by bytes, no indefinite lengths, no duplicate keys. The same value gives the same bytes on every member,
 * so it can be signed. A signature is always checked over bytes that were encoded again, so bytes that are not
 * canonical deceive nobody.
 *
 * Decoding never throws. It returns undefined for whatever is no value, is too large or nests too deeply.
 */
import { decode, type Token, Tokenizer } from 'cborg'
import { canonicalBytesOf } from './canonical-writer.ts'
import { limits } from './limits.ts'
import { objectsPerByteString } from './memory.ts'
import type { Value } from './value.ts'

export const encodeCanonical = canonicalBytesOf

export function hexOf(bytes: Uint8Array): string {
  let text = ''
  for (const byte of bytes) text += byte.toString(16).padStart(2, '0')
  return text
}

/** The length of `encodeCanonical(value)`, without the bytes. */
export function canonicalLength(value: Value): number {
  if (value === null || typeof value === 'boolean') return 1
  if (typeof value === 'number') return numberLength(value)
  if (typeof value === 'string') return textLength(value)
  if (value instanceof Uint8Array) return headLength(value.length) + value.length
  let length = 0
  if (Array.isArray(value)) {
    for (const item of value) length += canonicalLength(item)
    return headLength(value.length) + length
  }
  const map = value as { readonly [key: string]: Value }
  const keys = Object.keys(map)
  for (const key of keys) length += textLength(key) + canonicalLength(map[key]!)
  return headLength(keys.length) + length
}

function numberLength(value: number): number {
  if (Number.isSafeInteger(value)) return headLength(value < 0 ? -1 - value : value)
  return encodeCanonical(value).length
}

/** The length of an item's head, which has its type and either its value or its length. */
function headLength(value: number): number {
  if (value < 24) return 1
  if (value < 256) return 2
  if (value < 65536) return 3
  return value < 4294967296 ? 5 : 9
}

/** In UTF-8, a pair of surrogates takes four bytes. An unpaired one becomes a replacement mark of three bytes. */
function textLength(text: string): number {
  let bytes = text.length
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i)
    if (unit < 0x80) continue
    const isPair = unit >= 0xd800 && unit < 0xdc00 && isLowSurrogate(text.charCodeAt(i + 1))
    bytes += unit < 0x800 ? 1 : 2
    if (isPair) i += 1
  }
  return headLength(bytes) + bytes
}

function isLowSurrogate(unit: number): boolean {
  return unit >= 0xdc00 && unit < 0xe000
}

const decodeOptions = {
  strict: true,
  allowIndefinite: false,
  allowUndefined: false,
  allowInfinity: false,
  allowNaN: false,
  allowBigInt: false,
  rejectDuplicateMapKeys: true,
}

export function decodeCanonical(
  bytes: Uint8Array,
  bytesMax: number = limits.messageBytes,
): Value | undefined {
  if (bytes.length > bytesMax) return undefined
  try {
    return decode(bytes, {
      ...decodeOptions,
      tokenizer: new ShallowTokenizer(plain(bytes), bytesMax / limits.bytesPerObject),
    }) as Value
  } catch {
    return undefined
  }
}

/**
 * Refuses what nests deeper than `limits.valueDepth`. The decoder recurses, so half a megabyte of opening brackets
 * would exhaust its stack. It also refuses too many objects: as many empty byte strings would take 100 MB.
 */
class ShallowTokenizer extends Tokenizer {
  /** For each list or map that is open, how many items are still to come. */
  readonly #open: number[] = []
  #objectsLeft: number

  constructor(bytes: Uint8Array, objectsMax: number) {
    super(bytes, decodeOptions)
    this.#objectsLeft = objectsMax
  }

  override next(): Token {
    const token = super.next()
    this.#objectsLeft -= objectsOf(token)
    if (this.#objectsLeft < 0) throw new RangeError('too many objects')
    const open = this.#open
    const top = open.length - 1
    if (top >= 0) open[top]! -= 1
    const items = itemsOf(token)
    if (items > 0 && open.push(items) > limits.valueDepth) throw new RangeError('too deep')
    while (open.length > 0 && open[open.length - 1] === 0) open.pop()
    return token
  }
}

/** The same bytes without the subclass of the platform, which deep comparisons do not take for equal. */
function plain(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

function objectsOf({ type: { name } }: Token): number {
  if (name === 'bytes') return objectsPerByteString
  return name === 'array' || name === 'map' ? 1 : 0
}

function itemsOf(token: Token): number {
  if (token.type.name === 'array') return token.value
  if (token.type.name === 'map') return 2 * token.value
  return 0
}
