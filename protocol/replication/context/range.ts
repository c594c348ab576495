/** A range of consecutive writes of one author, and its encoding on disk and in messages. */
import { hashText } from '../../base/hash.ts'
import type { MemberId } from '../../base/id.ts'

export interface Range {
  /** See `authorHash`. */
  readonly author: number
  /** The first and the last counter. */
  readonly from: number
  readonly to: number
  /** No write of the range is later than this Unix time, in seconds. So a range never names a future write. */
  readonly until: number
}

export type Position = Pick<Range, 'author' | 'from'>

/** Four numbers of up to 53 bits, at 7 bits per byte. */
export const rangeBytesMax = 32

/** 48 bits. Two authors are confused only if their randomly placed counters overlap as well. */
export function authorHash(author: MemberId): number {
  return (hashText(author, 0x2545f491) >>> 16) * 2 ** 32 + hashText(author, 0x5bd1e995)
}

export function comparePositions(a: Position, b: Position): number {
  return a.author - b.author || a.from - b.from
}

const origin: Range = { author: 0, from: 0, to: 0, until: 0 }

/** Encodes sorted, disjoint ranges as varints. Each number is the difference from the previous range. */
export function packRanges(ranges: readonly Range[]): Uint8Array {
  const bytes: number[] = []
  let last = origin
  for (const range of ranges) {
    const later = range.until - last.until
    pushVarint(bytes, range.author - last.author)
    pushVarint(bytes, range.from - (range.author === last.author ? last.to : 0))
    pushVarint(bytes, range.to - range.from)
    pushVarint(bytes, later < 0 ? -2 * later - 1 : 2 * later)
    last = range
  }
  return Uint8Array.from(bytes)
}

/** Returns undefined for malformed bytes. */
export function unpackRanges(bytes: Uint8Array): Range[] | undefined {
  const numbers = readVarints(bytes)
  if (numbers === undefined || numbers.length % 4 !== 0) return undefined
  const ranges: Range[] = []
  let last = origin
  for (let i = 0; i < numbers.length; i += 4) {
    const author = last.author + numbers[i]!
    const from = numbers[i + 1]! + (author === last.author ? last.to : 0)
    const later = numbers[i + 3]!
    const until = last.until + (later % 2 === 0 ? later / 2 : -(later + 1) / 2)
    last = { author, from, to: from + numbers[i + 2]!, until }
    if (until < 0 || ![author, last.to, until].every(Number.isSafeInteger)) return undefined
    ranges.push(last)
  }
  return ranges
}

function pushVarint(bytes: number[], value: number): void {
  let rest = value
  for (; rest >= 128; rest = Math.floor(rest / 128)) bytes.push(128 + (rest % 128))
  bytes.push(rest)
}

function readVarints(bytes: Uint8Array): number[] | undefined {
  const numbers: number[] = []
  let value = 0
  let scale = 1
  for (const byte of bytes) {
    value += (byte % 128) * scale
    scale *= 128
    if (byte >= 128) continue
    numbers.push(value)
    value = 0
    scale = 1
  }
  return scale === 1 ? numbers : undefined
}
