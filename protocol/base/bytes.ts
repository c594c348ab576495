/**
 * Turns values into canonical bytes and back, by the rules of DAG-CBOR: the shortest integers, keys sorted by length
 * and then by bytes, no indefinite lengths, no duplicate keys. The same value gives the same bytes on every member,
 * so it can be signed. A signature is always checked over bytes that were encoded again, so bytes that are not
 * canonical deceive nobody.
 *
 * Decoding never throws. It returns undefined for whatever is no value, is too large or nests too deeply.
 */
import { valueOfBytes } from './canonical-reader.ts'
import { canonicalBytesOf } from './canonical-writer.ts'
import { limits } from './limits.ts'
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

export function decodeCanonical(
  bytes: Uint8Array,
  bytesMax: number = limits.messageBytes,
): Value | undefined {
  if (bytes.length > bytesMax) return undefined
  try {
    // Without this limit, a message of empty byte strings would take 100 MB.
    return valueOfBytes(bytes, bytesMax / limits.bytesPerObject)
  } catch {
    return undefined
  }
}
