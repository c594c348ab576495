/**
 * Writes the canonical bytes of a value, by the rules that are in bytes.ts.
 *
 * Decision: this is our own code, and a test compares it with cborg. Each record is
 * encoded five times on its way through an agent: to be signed, for the disk, for its first copy, and for all others.
 * With cborg that took a fifth of the processor time of an agent that accepts jobs, and more than half of what the
 * garbage collector had to clean up, because cborg makes an object for each key.
 */
import { compareText } from './id.ts'
import { invariant } from './invariant.ts'
import type { Value } from './value.ts'

/** The first byte of an item has its type in the upper three bits. */
const types = {
  natural: 0x00,
  negative: 0x20,
  bytes: 0x40,
  text: 0x60,
  list: 0x80,
  map: 0xa0,
  simple: 0xe0,
} as const
const simple = { false: 0xf4, true: 0xf5, null: 0xf6 } as const

const utf8 = new TextEncoder()
const fraction = new DataView(new ArrayBuffer(8))
/** It grows with the largest value, which is a message of at most `limits.messageBytes`. */
let buffer = new Uint8Array(64 * 1024)
let used = 0

export function canonicalBytesOf(value: Value): Uint8Array {
  used = 0
  write(value)
  return buffer.slice(0, used)
}

function write(value: Value): void {
  if (typeof value === 'string') writeText(value)
  else if (typeof value === 'number') writeNumber(value)
  else if (value === null) writeByte(simple.null)
  else if (typeof value === 'boolean') writeByte(value ? simple.true : simple.false)
  else if (value instanceof Uint8Array) writeBytes(value)
  else if (Array.isArray(value)) {
    writeHead(types.list, value.length)
    for (const item of value) write(item)
  } else writeMap(value as { readonly [key: string]: Value })
}

function writeNumber(value: number): void {
  if (!Number.isSafeInteger(value)) writeFraction(value)
  else if (value < 0) writeHead(types.negative, -1 - value)
  else writeHead(types.natural, value)
}

function writeFraction(value: number): void {
  invariant(
    Number.isFinite(value),
    () => `${value} has no canonical form, so it cannot be sent or stored`,
  )
  const size = isHalf(value) ? 1 : Math.fround(value) === value ? 2 : 3
  if (size === 1) fraction.setFloat16(0, value)
  else if (size === 2) fraction.setFloat32(0, value)
  else fraction.setFloat64(0, value)
  writeByte(types.simple | (24 + size))
  append(new Uint8Array(fraction.buffer, 0, 1 << size))
}

/** Of the subnormal 16-bit floats, only powers of two take 16 bits. Stored signatures depend on this rule. */
function isHalf(value: number): boolean {
  if (Math.f16round(value) !== value) return false
  const steps = Math.abs(value) * 2 ** 24
  return steps >= 2 ** 10 || (steps & (steps - 1)) === 0
}

function writeMap(map: { readonly [key: string]: Value }): void {
  const type = typeof map
  invariant(
    type === 'object',
    () => `a value to be sent or stored has an ${type} in it, which has no canonical form`,
  )
  const keys = inOrder(Object.keys(map))
  writeHead(types.map, keys.length)
  for (const key of keys) {
    writeText(key)
    write(map[key]!)
  }
}

/** Up to this many keys are sorted by insertion, which needs no memory. The sort of the language copies the list. */
const fewKeys = 16

/** Sorts the keys of a map by length and then by bytes. Most are in that order, because they were decoded so. */
function inOrder(keys: string[]): string[] {
  const compare = keys.every(isAscii) ? compareAscii : compareBytes
  if (keys.length > fewKeys) return keys.sort(compare)
  for (let i = 1; i < keys.length; i++) {
    const key = keys[i]!
    let at = i
    for (; at > 0 && compare(keys[at - 1]!, key) > 0; at--) keys[at] = keys[at - 1]!
    keys[at] = key
  }
  return keys
}

function compareAscii(a: string, b: string): number {
  return a.length - b.length || compareText(a, b)
}

function compareBytes(a: string, b: string): number {
  const [first, second] = [utf8.encode(a), utf8.encode(b)]
  const at = first.findIndex((byte, i) => byte !== second[i])
  return first.length - second.length || (at < 0 ? 0 : first[at]! - second[at]!)
}

function isAscii(text: string): boolean {
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) > 0x7f) return false
  return true
}

function writeText(text: string): void {
  const { length } = text
  const start = used
  writeHead(types.text, length)
  reserve(length)
  for (let i = 0; i < length; i++) {
    const unit = text.charCodeAt(i)
    if (unit > 0x7f) {
      used = start
      const encoded = utf8.encode(text)
      writeHead(types.text, encoded.length)
      return append(encoded)
    }
    buffer[used + i] = unit
  }
  used += length
}

function writeBytes(bytes: Uint8Array): void {
  writeHead(types.bytes, bytes.length)
  append(bytes)
}

function append(bytes: Uint8Array): void {
  reserve(bytes.length)
  buffer.set(bytes, used)
  used += bytes.length
}

function writeByte(byte: number): void {
  reserve(1)
  buffer[used++] = byte
}

/** An item's type, and its value or its length in the shortest form. */
function writeHead(type: number, value: number): void {
  reserve(9)
  if (value < 24) {
    buffer[used++] = type | value
    return
  }
  const size = value < 2 ** 8 ? 0 : value < 2 ** 16 ? 1 : value < 2 ** 32 ? 2 : 3
  buffer[used++] = type | (24 + size)
  if (size === 3) writeInteger(Math.floor(value / 2 ** 32), 4)
  writeInteger(value % 2 ** 32, size === 3 ? 4 : 1 << size)
}

function writeInteger(value: number, bytes: number): void {
  for (let shift = 8 * (bytes - 1); shift >= 0; shift -= 8) buffer[used++] = value >>> shift
}

function reserve(bytes: number): void {
  if (used + bytes <= buffer.length) return
  const larger = new Uint8Array(Math.max(2 * buffer.length, used + bytes))
  larger.set(buffer.subarray(0, used))
  buffer = larger
}
