/**
 * Restores a snapshot. Its archives are merged into one that has only the final files, and `tar` unpacks that into an
 * empty directory. So nothing is renamed, replaced or deleted on the disk.
 */
import { createHash, type Hash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { unpackInto } from './archive.ts'
import { withoutListing } from './snapshot/listing.ts'
import { applyArchive, type MergedTree, type Source } from './snapshot/merge.ts'
import {
  archiveEnd,
  emptyHeader,
  encodeHeader,
  entriesOf,
  invalid,
  renamed,
  types,
} from './snapshot/pax.ts'

const chunkBytes = 2 ** 18

export interface StoredArchive {
  readonly sha256: string
  readonly path: string
}

/** Rejects with a RuntimeFailure if an archive is damaged. */
export async function restoreSnapshot(
  directory: string,
  chain: readonly StoredArchive[],
): Promise<void> {
  // A single archive needs no merge, and may come from another tar than GNU's.
  if (chain.length === 1)
    return requireDigest(chain[0]!, await unpackInto(directory, createReadStream(chain[0]!.path)))
  const files: FileHandle[] = []
  try {
    for (const { path } of chain) files.push(await open(path))
    const readers = files.map((file) => new BufferedReader(file))
    let tree: MergedTree = new Map()
    for (const [i, file] of files.entries()) {
      const hash = createHash('sha256')
      tree = await applyArchive(
        tree,
        i,
        entriesOf(readers[i]!.read(0, (await file.stat()).size, hash)),
      )
      requireDigest(chain[i]!, hash.digest('hex'))
    }
    await unpackInto(directory, batched(archiveOf(tree, readers)))
  } finally {
    for (const file of files) await file.close()
  }
}

function requireDigest({ sha256 }: StoredArchive, found: string): void {
  if (found !== sha256) throw invalid(`${sha256.slice(0, 12)} is damaged on this node`)
}

async function* archiveOf(
  tree: MergedTree,
  readers: readonly BufferedReader[],
): AsyncGenerator<Buffer> {
  const firstPaths = new Map<Source, string>()
  for (const [path, source] of depthFirst(tree)) {
    const target = firstPaths.get(source)
    if (source.isLinked && target === undefined) firstPaths.set(source, path)
    for await (const entry of entriesOf(readers[source.archive]!.read(source.start, source.end))) {
      if (target === undefined) {
        yield encodeHeader(renamed(withoutListing(entry), path))
        yield* entry.body()
      } else yield encodeHeader(emptyHeader(entry, types.hardLink, path, target))
      break
    }
  }
  yield archiveEnd
}

/** tar sets the mode and time of a directory when it leaves it. */
function* depthFirst(tree: MergedTree): Generator<[path: string, source: Source]> {
  for (const key of Array.from(tree.keys(), (path) => path.replaceAll('/', '\0')).sort()) {
    const path = key.replaceAll('\0', '/')
    const { source, files } = tree.get(path)!
    yield [`${path}/`, source]
    for (const [name, file] of files) yield [`${path}/${name}`, file]
  }
}

/** Otherwise each small file would take several writes. */
async function* batched(content: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const parts: Buffer[] = []
  let bytes = 0
  for await (const part of content) {
    parts.push(part)
    bytes += part.length
    if (bytes < chunkBytes) continue
    yield Buffer.concat(parts.splice(0))
    bytes = 0
  }
  yield Buffer.concat(parts)
}

/** It reads ahead, because most entries are requested in the order of their archive. */
class BufferedReader {
  readonly #file: FileHandle
  #chunk: Buffer = Buffer.alloc(0)
  #chunkAt = 0

  constructor(file: FileHandle) {
    this.#file = file
  }

  async *read(start: number, end: number, hash?: Hash): AsyncGenerator<Buffer> {
    for (let position = start; position < end;) {
      if (position < this.#chunkAt || position >= this.#chunkAt + this.#chunk.length)
        await this.#load(position)
      const part = this.#chunk.subarray(position - this.#chunkAt, end - this.#chunkAt)
      if (part.length === 0) return
      position += part.length
      hash?.update(part)
      yield part
    }
  }

  async #load(position: number): Promise<void> {
    const { buffer, bytesRead } = await this.#file.read(Buffer.allocUnsafe(chunkBytes), {
      position,
    })
    this.#chunk = buffer.subarray(0, bytesRead)
    this.#chunkAt = position
  }
}
