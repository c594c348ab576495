/** Reads the logs of LevelDB, which hold its latest writes, and its manifest, which has the same format. */
import { Cursor, checksumOf, prefixLength, type Version } from './bytes.ts'

const blockBytes = 32_768
const headerBytes = 7
const sectorBytes = 512
const [whole, first, last] = [1, 2, 4]

/** Yields the records that are sound, and undefined for each damaged place. A torn last write is no damage. */
export function* logRecords(file: Buffer): Generator<Buffer | undefined> {
  let parts: Buffer[] | undefined
  let isSkipping = false
  for (let at = 0; at + headerBytes <= file.length;) {
    const room = roomAt(at)
    if (room < headerBytes) {
      at += room
      continue
    }
    const end = endOf(file, at)
    const type = file[at + 6]!
    if (!isSound(file, at)) {
      if (!isSkipping && end - at <= room && isTorn(file, at, end)) return
      if (!isSkipping) yield undefined
      // The length may be what is wrong, so the next record is looked for byte by byte.
      isSkipping = true
      parts = undefined
      at++
      continue
    }
    isSkipping = false
    if (type === whole || type === first) parts = []
    parts?.push(file.subarray(at + headerBytes, end))
    if (type === whole || type === last) {
      yield parts && Buffer.concat(parts)
      parts = undefined
    }
    at = end
  }
}

function roomAt(at: number): number {
  return blockBytes - (at % blockBytes)
}

function endOf(file: Buffer, at: number): number {
  return at + headerBytes + file.readUInt16LE(at + 4)
}

function isSound(file: Buffer, at: number): boolean {
  const type = file[at + 6]!
  if (type < whole || type > last) return false
  const end = endOf(file, at)
  if (end > file.length || end - at > roomAt(at)) return false
  return checksumOf(file.subarray(at + 6, end)) === file.readUInt32LE(at)
}

/**
 * Whether the record is of a last write that a crash has interrupted. Nobody was told of that write. A killed process
 * leaves it cut off at any byte, before the end of the file or before the zeros of a preallocated log. A power failure
 * can leave zeros in any of its sectors.
 */
function isTorn(file: Buffer, at: number, end: number): boolean {
  // The record is whole if its checksum fits a part of it. Then its length is what is damaged.
  const written = file.readUInt32LE(at)
  if (prefixLength(file.subarray(at + 6, end), (checksum) => checksum === written)) return false
  if (end > file.length) return true
  if (end < file.length && isZero(file.subarray(end - 1))) return true
  return lacksSector(file, at, end) && !hasBatchAfter(file, at)
}

function lacksSector(file: Buffer, at: number, end: number): boolean {
  for (let sector = at - (at % sectorBytes); sector < end; sector += sectorBytes)
    if (isZero(file.subarray(Math.max(at, sector), sector + sectorBytes))) return true
  return false
}

/** A batch is written only when the one before it is on the disk. */
function hasBatchAfter(file: Buffer, at: number): boolean {
  for (let next = at + 1; next + headerBytes <= file.length; next++) {
    const type = file[next + 6]
    if ((type === whole || type === first) && isSound(file, next)) return true
  }
  return false
}

function isZero(bytes: Buffer): boolean {
  return bytes.equals(Buffer.alloc(bytes.length))
}

/** The writes in one record of a log. */
export function* batchVersions(record: Buffer): Generator<Version> {
  const cursor = new Cursor(record)
  let sequence = cursor.take(12).readUIntLE(0, 6)
  while (!cursor.isDone) {
    const isPut = cursor.byte() === 1
    yield { key: cursor.field(), sequence: sequence++, value: isPut ? cursor.field() : undefined }
  }
}

/** The files that count. Others are left over from a compaction, and may be half written. */
export interface Manifest {
  firstLog: number
  readonly tables: Set<number>
}

/** Applies one record of the manifest. A table that moves to another level is removed first, and then added. */
export function applyEdit(manifest: Manifest, record: Buffer): void {
  const cursor = new Cursor(record)
  while (!cursor.isDone) {
    const tag = cursor.varint()
    if (tag === tags.comparator) {
      cursor.field()
      continue
    }
    // Each other field begins with a number, which is a level where tables are concerned.
    const number = cursor.varint()
    if (tag === tags.log) manifest.firstLog = number
    else if (tag === tags.compactedUpTo) cursor.field()
    else if (tag === tags.removed) manifest.tables.delete(cursor.varint())
    else if (tag === tags.added) {
      manifest.tables.add(cursor.varint())
      // Its size follows, and its least and greatest key.
      cursor.varint()
      cursor.field()
      cursor.field()
    }
  }
}

const tags = { comparator: 1, log: 2, compactedUpTo: 5, removed: 6, added: 7 }
