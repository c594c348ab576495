/** The pieces that all files of LevelDB are made of: varints, checksums, and blocks packed by Snappy. */

/** One write. Of those of one key, the one with the greatest `sequence` holds. */
export interface Version {
  readonly key: Buffer
  readonly sequence: number
  /** Undefined for a deletion. */
  readonly value: Buffer | undefined
}

/** Reads from left to right, and throws a RangeError at the end of the bytes. */
export class Cursor {
  readonly #bytes: Buffer
  #at = 0

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  get isDone(): boolean {
    return this.#at >= this.#bytes.length
  }

  byte(): number {
    return this.#bytes.readUInt8(this.#at++)
  }

  varint(): number {
    let value = 0
    for (let shift = 0; shift < 64; shift += 7) {
      const byte = this.byte()
      value += (byte & 0x7f) * 2 ** shift
      if (byte < 0x80) return value
    }
    throw new RangeError('a number has no end')
  }

  take(length: number): Buffer {
    if (this.#at + length > this.#bytes.length) throw new RangeError('a field is truncated')
    this.#at += length
    return this.#bytes.subarray(this.#at - length, this.#at)
  }

  /** Bytes that have their length before them. */
  field(): Buffer {
    return this.take(this.varint())
  }
}

const castagnoli = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1
  return crc
})

const next = (crc: number, byte: number) => castagnoli[(crc ^ byte) & 0xff]! ^ (crc >>> 8)

/** LevelDB stores a CRC-32C rotated and with a constant added. */
const stored = (crc: number) => (((~crc >>> 15) | (~crc << 17)) + 0xa282ead8) >>> 0

/** What a byte adds to the CRC if one, two or three others follow it. Four bytes then take one step. */
const before1 = castagnoli.map((crc) => next(crc, 0))
const before2 = before1.map((crc) => next(crc, 0))
const before3 = before2.map((crc) => next(crc, 0))

export function checksumOf(bytes: Buffer): number {
  const words = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  let [crc, i] = [-1, 0]
  for (; i + 4 <= bytes.length; i += 4) {
    const word = crc ^ words.getInt32(i, true)
    crc =
      before3[word & 0xff]! ^
      before2[(word >>> 8) & 0xff]! ^
      before1[(word >>> 16) & 0xff]! ^
      castagnoli[word >>> 24]!
  }
  for (; i < bytes.length; i++) crc = next(crc, bytes[i]!)
  return stored(crc)
}

/** Returns the length of the shortest beginning of the bytes whose checksum is the wanted one. */
export function prefixLength(
  bytes: Buffer,
  isWanted: (checksum: number, length: number) => boolean,
): number | undefined {
  let crc = -1
  for (let i = 0; i < bytes.length; i++) {
    crc = next(crc, bytes[i]!)
    if (isWanted(stored(crc), i + 1)) return i + 1
  }
  return undefined
}

/** The longest copy has 64 bytes and is written in 3, so nothing grows more than this. */
const growthMax = 22

export function unsnappy(packed: Buffer): Buffer {
  const cursor = new Cursor(packed)
  const size = cursor.varint()
  if (size > growthMax * packed.length) throw new RangeError('a block claims too many bytes')
  const plain = Buffer.alloc(size)
  const number = (bytes: number) => cursor.take(bytes).readUIntLE(0, bytes)
  let at = 0
  while (!cursor.isDone) {
    const tag = cursor.byte()
    const [kind, high] = [tag & 3, tag >> 2]
    if (kind === 0) {
      const literal = cursor.take(1 + (high < 60 ? high : number(high - 59)))
      plain.set(literal, at)
      at += literal.length
      continue
    }
    const length = kind === 1 ? 4 + (high & 7) : 1 + high
    const back = kind === 1 ? (tag >> 5) * 256 + cursor.byte() : number(kind === 2 ? 2 : 4)
    if (back === 0 || back > at) throw new RangeError('a block copies from outside')
    for (const end = at + length; at < end; at++) plain[at] = plain[at - back]!
  }
  if (at !== size) throw new RangeError('a block has another size than it claims')
  return plain
}
