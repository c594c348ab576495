/**
 * Reads and writes the entries of GNU tar's pax archives. Unlike a tar library, it passes on what it does
 * not interpret, such as sparse maps and binary attributes. Strings are Latin-1, so a name keeps its exact bytes.
 */
import { RuntimeFailure } from '../../../tasks/runtime/runtime.ts'

/** The code of failures about what is in an archive or in a volume. */
export const unreadable = 'volume-unreadable'
const blockBytes = 512
/** The records of a directory may list all its names. */
const recordBytesMax = 2 ** 28
const fields = {
  name: [0, 100],
  mode: [100, 108],
  size: [124, 136],
  checksum: [148, 156],
  type: [156, 157],
  link: [157, 257],
  prefix: [345, 500],
} as const

export const types = { hardLink: '1', directory: '5', records: 'x' } as const
export const archiveEnd: Buffer = Buffer.alloc(2 * blockBytes)

export interface Header {
  readonly block: Buffer
  readonly records: ReadonlyMap<string, string>
}

export interface Entry extends Header {
  /** `.` or `./a/b`, without a final slash. */
  readonly path: string
  readonly type: string
  readonly linkTarget: string
  /** The offsets of the entry in the archive, with its header and padding. */
  readonly start: number
  readonly end: number
  /** The content with its padding. It can be read until the next entry is requested. */
  body(): AsyncIterable<Buffer>
}

class Reader {
  position = 0
  readonly #chunks: AsyncIterator<Buffer>
  #rest: Buffer = Buffer.alloc(0)

  constructor(chunks: AsyncIterator<Buffer>) {
    this.#chunks = chunks
  }

  async *until(end: number): AsyncGenerator<Buffer> {
    while (this.position < end) yield await this.#next(end)
  }

  async take(bytes: number): Promise<Buffer> {
    const end = this.position + bytes
    const parts: Buffer[] = []
    while (this.position < end) parts.push(await this.#next(end))
    return Buffer.concat(parts)
  }

  async skipTo(end: number): Promise<void> {
    while (this.position < end) await this.#next(end)
  }

  async #next(end: number): Promise<Buffer> {
    if (this.#rest.length === 0) {
      const { done, value } = await this.#chunks.next()
      if (done) throw invalid('is incomplete')
      this.#rest = value
    }
    const part = this.#rest.subarray(0, end - this.position)
    this.#rest = this.#rest.subarray(part.length)
    this.position += part.length
    return part
  }
}

/** Reads the source to its end. Throws a RuntimeFailure if it is not a whole archive. */
export async function* entriesOf(archive: AsyncIterable<Buffer>): AsyncGenerator<Entry> {
  const chunks = archive[Symbol.asyncIterator]()
  const reader = new Reader(chunks)
  try {
    for (let entry = await readEntry(reader); entry; entry = await readEntry(reader)) {
      yield entry
      await reader.skipTo(entry.end)
    }
    while (!(await chunks.next()).done);
  } finally {
    await chunks.return?.()
  }
}

async function readEntry(reader: Reader): Promise<Entry | undefined> {
  const start = reader.position
  let block = await reader.take(blockBytes)
  if (block.every((byte) => byte === 0)) return undefined
  let records = new Map<string, string>()
  if (fieldOf(block, 'type') === types.records) {
    const size = sizeOf(block, records)
    if (size > recordBytesMax) throw invalid('has a header that is too large')
    records = parseRecords((await reader.take(padded(size))).subarray(0, size))
    block = await reader.take(blockBytes)
  }
  const end = reader.position + padded(sizeOf(block, records))
  const path = records.get('GNU.sparse.name') ?? records.get('path') ?? fieldOf(block, 'name')
  return {
    block,
    records,
    path: path.endsWith('/') ? path.slice(0, -1) : path,
    type: fieldOf(block, 'type'),
    linkTarget: records.get('linkpath') ?? fieldOf(block, 'link'),
    start,
    end,
    body: () => reader.until(end),
  }
}

/** Each record is `LENGTH KEY=VALUE\n`. */
function parseRecords(bytes: Buffer): Map<string, string> {
  const records = new Map<string, string>()
  for (let at = 0; at < bytes.length;) {
    const space = bytes.indexOf(' ', at)
    const equals = bytes.indexOf('=', at)
    const end = at + Number(bytes.toString('latin1', at, space))
    if (!(at < space && space < equals && equals < end && bytes[end - 1] === 0x0a))
      throw invalid('has an invalid header')
    const key = bytes.toString('latin1', space + 1, equals)
    records.set(key, bytes.toString('latin1', equals + 1, end - 1))
    at = end
  }
  return records
}

function sizeOf(block: Buffer, records: Header['records']): number {
  const size = Number(records.get('size') ?? Number.parseInt(fieldOf(block, 'size'), 8))
  if (!Number.isSafeInteger(size) || size < 0) throw invalid('has an invalid header')
  return size
}

export function encodeHeader({ block, records }: Header): Buffer {
  if (records.size === 0) return block
  const text = [...records].map(([key, value]) => withLength(` ${key}=${value}\n`)).join('')
  const content = Buffer.alloc(padded(text.length))
  content.write(text, 'latin1')
  const first = withFields(block, {
    name: 'PaxHeader',
    type: types.records,
    size: text.length.toString(8).padStart(11, '0'),
    link: '',
  })
  return Buffer.concat([first, content, block])
}

/** The length counts its own digits. */
function withLength(record: string): string {
  const estimate = record.length + String(record.length).length
  return `${record.length + String(estimate).length}${record}`
}

/** Returns the header under another path. */
export function renamed({ block, records }: Header, path: string): Header {
  const key = records.has('GNU.sparse.name') ? 'GNU.sparse.name' : 'path'
  return { block, records: new Map(records).set(key, path) }
}

/** Returns a header without content, which has the owner and time of `like`. */
export function emptyHeader(like: Header, type: string, path: string, linkTarget?: string): Header {
  const records = new Map([['path', path]])
  if (linkTarget !== undefined) records.set('linkpath', linkTarget)
  return { block: withFields(like.block, { type, size: '00000000000', link: '' }), records }
}

/** The metadata of an entry, without what differs between two reads of an unchanged file. */
export function metadataOf({ block, records }: Header): Buffer {
  const lasting = [...records].filter(([key]) => key !== 'atime' && key !== 'path')
  return Buffer.concat([
    block.subarray(fields.mode[0], fields.checksum[0]),
    block.subarray(fields.type[0], fields.prefix[0]),
    Buffer.from(JSON.stringify(lasting)),
  ])
}

export function splitPath(path: string): [parent: string, name: string] {
  const slash = path.lastIndexOf('/')
  return [path.slice(0, Math.max(slash, 0)), path.slice(slash + 1)]
}

function fieldOf(block: Buffer, name: keyof typeof fields): string {
  const [start, end] = fields[name]
  const zero = block.indexOf(0, start)
  return block.toString('latin1', start, zero < 0 ? end : Math.min(zero, end))
}

function withFields(block: Buffer, values: { [name in keyof typeof fields]?: string }): Buffer {
  const changed = Buffer.from(block)
  for (const [name, value] of Object.entries(values)) {
    const [start, end] = fields[name as keyof typeof fields]
    changed.fill(0, start, end).write(value, start, 'latin1')
  }
  changed.fill(' ', ...fields.checksum)
  const sum = changed.reduce((total, byte) => total + byte, 0)
  changed.write(`${sum.toString(8).padStart(6, '0')}\0`, fields.checksum[0], 'latin1')
  return changed
}

function padded(bytes: number): number {
  return Math.ceil(bytes / blockBytes) * blockBytes
}

export function invalid(fault: string): RuntimeFailure {
  return new RuntimeFailure(unreadable, `the archive ${fault}`, true)
}
