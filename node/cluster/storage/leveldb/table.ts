/** Reads the tables of LevelDB: blocks of sorted keys, an index of the blocks, and a footer that points to that. */

import { attempt } from '../../../base/attempt.ts'
import { Cursor, checksumOf, prefixLength, unsnappy, type Version } from './bytes.ts'

const footerBytes = 48
const magic = '57fb808b247547db'

/** Yields the blocks of keys that are sound, still packed, and undefined for each damaged place. */
export function* tableBlocks(file: Buffer): Generator<Buffer | undefined> {
  const [filters, index] = blocksOfFooter(file)
  if (index === undefined) {
    yield undefined
    return yield* leadingBlocks(file)
  }
  if (file.subarray(-8).toString('hex') !== magic || filters === undefined) yield undefined
  else
    for (const [, place] of pairs(filters)) if (!blockAt(file, new Cursor(place))) yield undefined
  for (const [, place] of pairs(index)) yield blockAt(file, new Cursor(place))
}

export function* blockVersions(block: Buffer): Generator<Version> {
  for (const [key, value] of pairs(block)) {
    // A key ends with one byte for the kind of the write, and seven for its number.
    const isPut = key.readUInt8(key.length - 8) === 1
    const sequence = key.readUIntLE(key.length - 7, 6)
    yield { key: key.subarray(0, -8), sequence, value: isPut ? value : undefined }
  }
}

function blocksOfFooter(file: Buffer): (Buffer | undefined)[] {
  const footer = new Cursor(file.subarray(-footerBytes))
  return attempt(() => [blockAt(file, footer), blockAt(file, footer)]) ?? []
}

/** Finds the blocks of a table that has lost its index: each ends where its own checksum follows. */
function* leadingBlocks(file: Buffer): Generator<Buffer> {
  for (let rest = file; ;) {
    const isFollowed = (checksum: number, length: number) => rest.readUInt32LE(length) === checksum
    const length = prefixLength(rest.subarray(0, -4), isFollowed)
    if (length === undefined) return
    yield rest.subarray(0, length)
    rest = rest.subarray(length + 4)
  }
}

/** Returns the block with its last byte, which says whether it is packed. */
function blockAt(file: Buffer, place: Cursor): Buffer | undefined {
  const start = place.varint()
  const end = start + place.varint() + 1
  if (end + 4 > file.length) return undefined
  const block = file.subarray(start, end)
  return checksumOf(block) === file.readUInt32LE(end) ? block : undefined
}

function* pairs(block: Buffer): Generator<[key: Buffer, value: Buffer]> {
  const plain = block.at(-1) === 0 ? block.subarray(0, -1) : unsnappy(block.subarray(0, -1))
  const restarts = plain.readUInt32LE(plain.length - 4)
  const cursor = new Cursor(plain.subarray(0, -4 * (restarts + 1)))
  let key = Buffer.alloc(0)
  while (!cursor.isDone) {
    const [shared, own, valueBytes] = [cursor.varint(), cursor.varint(), cursor.varint()]
    key = Buffer.concat([key.subarray(0, shared), cursor.take(own)])
    yield [key, cursor.take(valueBytes)]
  }
}
