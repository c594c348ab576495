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
  for (let at = 0; at + headerBytes <= file.length; ) {
    const room = blockBytes - (at % blockBytes)
    if (room < headerBytes) {
      at += room
      continue
    }
    const end = at + headerBytes + file.readUInt16LE(at + 4)
    const type = file[at + 6]!
    const fits = end <= file.length && end - at <= room && type >= whole && type <= last
    if (!fits || checksumOf(file.subarray(at + 6, end)) !== file.readUInt32LE(at)) {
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

/** A crash leaves a record that is cut off, or zeros in place of the last sectors. Nobody was told of that write. */
function isTorn(file: Buffer, at: number, end: number): boolean {
  // The record is whole if its checksum fits a part of it. Then its length is what is damaged.
  const written = file.readUInt32LE(at)
  if (prefixLength(file.subarray(at + 6, end), (checksum) => checksum === written)) return false
  if (end > file.length) return true
  const lastSector = Math.floor((end - 1) / sectorBytes) * sectorBytes
  return file.subarray(Math.max(at, lastSector)).every((byte) => byte === 0)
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
