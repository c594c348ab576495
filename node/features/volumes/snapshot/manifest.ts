/**
 * The manifest of a volume's newest snapshot: its archives, and the hash of each file in it. It is stored as lines of
 * JSON in gzip, whose checksum reveals a damaged file.
 */
import { createReadStream, createWriteStream } from 'node:fs'
import { pipeline } from 'node:stream/promises'
import { createGunzip, createGzip } from 'node:zlib'
import type { Infer } from '../../../../protocol/base/schema.ts'
import { anyNumber, having, many, readJson, unlimitedText } from '../../../base/json/shapes.ts'
import { splitAt } from './split.ts'

const filesPerLine = 1000

export type Archive = Infer<typeof chainSchema>[number]

export interface SavedFile {
  /** Covers the metadata and the content. */
  readonly hash: string
  /** While the file has this fingerprint, it need not be read again. */
  readonly fingerprint: string | undefined
}

/** Maps the path of each directory to its files, by name. */
export type Tree = Map<string, Map<string, SavedFile>>

export interface Manifest {
  readonly chain: readonly Archive[]
  /** It is empty if the next snapshot has to be a full one. */
  readonly tree: Tree
}

type Line = [directory: string, files: [name: string, file: SavedFile][]]

export const chainSchema = many(having({ sha256: unlimitedText, bytes: anyNumber }))

export async function writeManifest(path: string, { chain, tree }: Manifest): Promise<void> {
  function* lines(): Generator<string> {
    yield `${JSON.stringify(chain)}\n`
    for (const [directory, files] of tree) {
      const all = [...files]
      for (let i = 0; i === 0 || i < all.length; i += filesPerLine)
        yield `${JSON.stringify([directory, all.slice(i, i + filesPerLine)] satisfies Line)}\n`
    }
  }
  await pipeline(lines, createGzip({ level: 1 }), createWriteStream(path, { mode: 0o600 }))
}

/** Resolves with undefined if the manifest is missing or damaged. */
export async function readManifest(path: string): Promise<Manifest | undefined> {
  return await pipeline(createReadStream(path), createGunzip(), parse).catch(() => undefined)
}

async function parse(content: AsyncIterable<Buffer>): Promise<Manifest | undefined> {
  const lines = splitAt('\n', content)
  const chain = readJson(String((await lines.next()).value), chainSchema)
  const tree: Tree = new Map()
  for await (const line of lines) {
    const [directory, some] = JSON.parse(line.toString()) as Line
    const files = tree.get(directory) ?? new Map<string, SavedFile>()
    for (const [name, file] of some) files.set(name, file)
    tree.set(directory, files)
  }
  return chain && { chain, tree }
}
