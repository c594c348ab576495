/** Decoders of files: those of the journal's LevelDB, and archives. */
import type { Writable } from 'node:stream'
import { finished } from 'node:stream/promises'
import { crc32, deflateRawSync } from 'node:zlib'
import { fromBufferPromise } from 'yauzl'
import { parseEntries, type Visit } from '../../node/base/archive/entries.ts'
import { zipEntries } from '../../node/base/archive/extract.ts'
import { checksumOf, unsnappy } from '../../node/cluster/storage/leveldb/bytes.ts'
import { applyEdit, batchVersions, logRecords } from '../../node/cluster/storage/leveldb/log.ts'
import { blockVersions, tableBlocks } from '../../node/cluster/storage/leveldb/table.ts'
import { halvesOf, type Target } from './target.ts'

const joined = (...parts: (string | Buffer)[]) =>
  Buffer.concat(
    parts.map((part) => (typeof part === 'string' ? Buffer.from(part, 'latin1') : part)),
  )

function littleEndian(bytes: number, ...values: number[]): Buffer {
  const written = Buffer.alloc(bytes * values.length)
  for (const [i, value] of values.entries()) written.writeUIntLE(value, bytes * i, bytes)
  return written
}

const batch = joined(littleEndian(4, 7, 0, 2), '\x01\x03key\x05value', '\0\x04gone')
const edit = joined(
  '\x01\x04byte',
  '\x02\x09',
  '\x05\0\x01k',
  '\x06\0\x04',
  '\x07\x01\x05\x7f\x01a\x01z',
)

function logRecord(type: number, content: Buffer): Buffer {
  const typed = joined(Buffer.of(type), content)
  return joined(littleEndian(4, checksumOf(typed)), littleEndian(2, content.length), typed)
}

const logs = [
  joined(logRecord(1, batch), logRecord(1, edit)),
  joined(logRecord(2, batch.subarray(0, 9)), logRecord(4, batch.subarray(9)), logRecord(1, batch)),
]

/** A block ends with its one restart point, their number, and a byte that says that it is not packed. */
const blockOf = (...pairs: string[]) => joined(...pairs, littleEndian(4, 0, 1), '\0')
const block = blockOf('\0\x0b\x02key\x01\x07\0\0\0\0\0\0ab', '\x02\x09\0z\0\x08\0\0\0\0\0\0')
const packedBlock = joined(
  Buffer.of(block.length - 1, 4 * (block.length - 2)),
  block.subarray(0, -1),
  '\x01',
)
const index = blockOf(`\0\x01\x02z\0${String.fromCharCode(block.length - 1)}`)

const sealed = (part: Buffer) => joined(part, littleEndian(4, checksumOf(part)))
const [data, filters] = [sealed(block), sealed(blockOf())]
const tableHead = joined(data, filters)
const magic = Buffer.from('57fb808b247547db', 'hex')

/** Any index gets a checksum that fits. A changed byte of a whole table would not get past that. */
function tableOf(index: Buffer): Buffer {
  const size = Math.max(0, index.length - 1)
  const places = Buffer.alloc(40)
  places.set([data.length, filters.length - 5, tableHead.length, 0x80 | size, size >> 7])
  return joined(tableHead, sealed(index), places, magic)
}

const firstSound = <T>(parts: Iterable<T | undefined>) => [...parts].find(Boolean)

function readEdit(record: Buffer): unknown {
  const manifest = { firstLog: -1, tables: new Set<number>() }
  applyEdit(manifest, record)
  return manifest
}

/** An archive of one file. */
function tarOf(name: string, type: string, content: string): Buffer {
  const header = Buffer.alloc(512)
  header.write(name)
  header.write('0000644', 100)
  header.write(content.length.toString(8).padStart(11, '0'), 124)
  header.write(`${' '.repeat(8)}${type}`, 148)
  header.write('ustar\x0000', 257)
  header.write(
    `${header
      .reduce((sum, byte) => sum + byte, 0)
      .toString(8)
      .padStart(6, '0')}\0`,
    148,
  )
  return Buffer.concat([header, Buffer.from(content.padEnd(512, '\0'))])
}

type Zipped = readonly [name: string, mode: number, content: string]

/** Only a file with the name `a` is packed. */
function zipOf(...entries: Zipped[]): Buffer {
  const [files, directory]: [Buffer[], Buffer[]] = [[], []]
  for (const [name, mode, content] of entries) {
    const packed = name === 'a' ? deflateRawSync(content) : Buffer.from(content)
    const common = joined(
      littleEndian(2, 20, 0, name === 'a' ? 8 : 0, 0, 0x5d21),
      littleEndian(4, crc32(content), packed.length, content.length),
      littleEndian(2, name.length, 0),
    )
    const place = littleEndian(4, joined(...files).length)
    directory.push(
      joined('PK\x01\x02\x14\x03', common, littleEndian(2, 0, 0, 0, 0, mode), place, name),
    )
    files.push(joined('PK\x03\x04', common, name, packed))
  }
  const [body, listing] = [joined(...files), joined(...directory)]
  const counts = littleEndian(2, 0, 0, entries.length, entries.length)
  return joined(
    body,
    listing,
    'PK\x05\x06',
    counts,
    littleEndian(4, listing.length, body.length),
    '\0\0',
  )
}

const zips = () => [
  zipOf(['a', 0o100644, 'text text text']),
  zipOf(['b/', 0o40755, ''], ['b/c', 0o644, 't']),
  zipOf(['d', 0o120777, 'a']),
  zipOf(['e', 0, 't']),
]

const skip: Visit = async (_, content) => void content.resume()
const drain: Visit = async ({ type }, content) => {
  if (type === 'file') await content.toArray()
}

async function readTar(bytes: Buffer): Promise<unknown> {
  const feed = (parser: Writable) => {
    const ended = finished(parser)
    for (const half of halvesOf(bytes)) parser.write(half)
    parser.end()
    return ended
  }
  await parseEntries(feed, skip)
  return true
}

async function readZip(bytes: Buffer): Promise<unknown> {
  await zipEntries(() => fromBufferPromise(bytes), import.meta.dirname)(drain)
  return true
}

const ofLevel = { isRefusal: (error: unknown) => error instanceof RangeError }
/** Callers take each failure of the stream for a damaged archive. */
const ofArchive = { isAsync: true, isRefusal: () => true }

export const fileTargets: readonly Target[] = [
  {
    name: 'leveldb-log',
    samples: () => logs,
    read: (bytes) => firstSound(logRecords(bytes)),
    ...ofLevel,
  },
  {
    name: 'leveldb-batch',
    samples: () => [batch],
    read: (bytes) => firstSound(batchVersions(bytes)),
    ...ofLevel,
  },
  { name: 'leveldb-manifest', samples: () => [edit], read: readEdit, ...ofLevel },
  {
    name: 'leveldb-table',
    samples: () => [tableOf(index)],
    read: (bytes) => firstSound(tableBlocks(bytes)),
    ...ofLevel,
  },
  {
    name: 'leveldb-index',
    samples: () => [index],
    read: (bytes) => firstSound(tableBlocks(tableOf(bytes))),
    ...ofLevel,
  },
  {
    name: 'leveldb-block',
    samples: () => [block, packedBlock],
    read: (bytes) => firstSound(blockVersions(bytes)),
    ...ofLevel,
  },
  { name: 'snappy', samples: () => ['\x0e\x0cabcd\x01\x04\x16\x08\0'], read: unsnappy, ...ofLevel },
  {
    name: 'tar',
    samples: () => [
      tarOf('a', '0', 'text'),
      Buffer.concat([tarOf('p', 'x', '12 path=b/c\n'), tarOf('a', '0', 'text')]),
    ],
    read: readTar,
    ...ofArchive,
  },
  { name: 'zip', samples: zips, read: readZip, ...ofArchive },
]
