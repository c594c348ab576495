/**
 * The files that this node keeps, by their SHA-256:
 * ```
 * <data>/artifacts/
 *   files/<sha256>         a file
 *   trees/<sha256>/        what is in an archive, unpacked once for all tasks
 *   trees/<sha256>.json    its size and its large files, written once it is complete
 *   incoming/              what is not complete yet, by its SHA-256. It is emptied at the start
 * ```
 * Tasks share the large files with this directory (files/share.ts). One that runs as root could write into them, so a
 * file that has changed since is not used again. That shows in its time: every kept file has the same one.
 */

import { randomBytes } from 'node:crypto'
import {
  chmod,
  lstat,
  mkdir,
  open,
  readdir,
  readFile,
  rename,
  rm,
  statfs,
  utimes,
  writeFile,
} from 'node:fs/promises'
import { join } from 'node:path'
import { isUnchanged, summarize, type TreeSummary } from '../../base/archive/share.ts'
import { anyNumber, having, many, readJson, unlimitedText } from '../../base/json/shapes.ts'
import { Arrival, type Places, type Supply, type Underway } from './arrival.ts'
import { ArtifactFailure } from './sources/failure.ts'
import { Unpacker } from './unpacker.ts'

/** So long somebody may go on with a file that has come in part. */
const partKeptMs = 10 * 60_000

/** The last change of every kept file, in seconds. The time of its last use is that of the last access. */
const keptSince = Date.UTC(2000, 0) / 1000

export interface KeptFile {
  readonly sha256: string
  readonly path: string
  /** This includes what was unpacked from it. */
  readonly bytes: number
  /** Unix time in milliseconds. */
  readonly usedAt: number
}

export class ArtifactStore {
  readonly directory: string
  #opened: Promise<void> | undefined
  readonly #unpacker = new Unpacker()
  readonly #unpacking = new Map<string, Promise<string>>()
  /** Removes what has come of a file whose senders have all broken off. */
  readonly #forgetting = new Map<string, NodeJS.Timeout>()

  constructor(dataDirectory: string) {
    this.directory = join(dataDirectory, 'artifacts')
  }

  /** Makes the directories when they are first needed. */
  #open(): Promise<void> {
    this.#opened ??= this.#makeDirectories()
    return this.#opened
  }

  async #makeDirectories(): Promise<void> {
    await rm(this.#place('incoming'), { recursive: true, force: true })
    for (const each of ['files', 'trees', 'incoming'])
      await mkdir(this.#place(each), { recursive: true, mode: 0o700 })
  }

  /** Where the file is, or undefined. Whoever asks is going to use it. */
  async find(sha256: string): Promise<{ path: string; size: number } | undefined> {
    const path = this.#place('files', sha256)
    const found = await lstat(path).catch(() => undefined)
    if (found === undefined) return undefined
    if (found.mtimeMs !== keptSince * 1000) {
      await this.remove(sha256)
      return undefined
    }
    await utimes(path, Date.now() / 1000, keptSince)
    return { path, size: found.size }
  }

  /** How many bytes have come of a file whose sender has broken off. */
  async partOf(sha256: string): Promise<number> {
    if (!this.#forgetting.has(sha256)) return 0
    const part = await lstat(this.#place('incoming', sha256)).catch(() => undefined)
    return part?.size ?? 0
  }

  async receive(sha256: string, supply: Supply): Promise<Underway> {
    await this.#open()
    clearTimeout(this.#forgetting.get(sha256))
    this.#forgetting.delete(sha256)
    const incoming = this.#place('incoming', sha256)
    const places = { incoming, kept: this.#place('files', sha256) }
    const underway = await Arrival.begin(sha256, supply, places, keep)
    underway.kept.catch(() => this.#forgetLater(sha256))
    return underway
  }

  #forgetLater(sha256: string): void {
    const forget = () => {
      this.#forgetting.delete(sha256)
      void rm(this.#place('incoming', sha256), { force: true })
    }
    this.#forgetting.set(sha256, setTimeout(forget, partKeptMs).unref())
  }

  /** Where the content of an archive is. It is unpacked if it was not before. */
  async tree(sha256: string): Promise<string> {
    const underWay = this.#unpacking.get(sha256)
    if (underWay !== undefined) return await underWay
    const tree = this.#findTree(sha256).finally(() => this.#unpacking.delete(sha256))
    this.#unpacking.set(sha256, tree)
    return await tree
  }

  async #findTree(sha256: string): Promise<string> {
    const tree = this.#place('trees', sha256)
    const summary = await this.#summaryOf(sha256)
    if (summary !== undefined && (await isUnchanged(tree, summary))) return tree
    await removeTree(tree)
    await this.#open()
    const file = await this.find(sha256)
    if (file === undefined) throw new ArtifactFailure('artifact-missing', `${sha256} is not here`)
    const incoming = this.#place('incoming', randomBytes(8).toString('hex'))
    await mkdir(incoming, { mode: 0o755 })
    try {
      await this.#unpacker.unpack(file.path, incoming)
      await rename(incoming, tree)
      await writeFile(`${tree}.json`, JSON.stringify(await summarize(tree)))
      return tree
    } catch (error) {
      await rm(incoming, { recursive: true, force: true })
      throw error
    }
  }

  async list(): Promise<KeptFile[]> {
    await this.#open()
    const names = await readdir(this.#place('files'))
    return await Promise.all(names.map((sha256) => this.describe(sha256)))
  }

  /** The bytes of its disk. */
  async room(): Promise<{ free: number; total: number }> {
    const { bavail, bsize, blocks } = await statfs(this.directory)
    return { free: bavail * bsize, total: blocks * bsize }
  }

  async describe(sha256: string): Promise<KeptFile> {
    const path = this.#place('files', sha256)
    const { size, atimeMs } = await lstat(path)
    const unpacked = await this.#summaryOf(sha256)
    return { sha256, path, bytes: size + (unpacked?.bytes ?? 0), usedAt: atimeMs }
  }

  /** Returns undefined if the file is no archive or was not unpacked, or if a power cut has torn its list. */
  async #summaryOf(sha256: string): Promise<TreeSummary | undefined> {
    const text = await readFile(`${this.#place('trees', sha256)}.json`, 'utf8').catch(() => '')
    return readJson(text, summarySchema)
  }

  /** Tasks that run keep what they have of it. */
  async remove(sha256: string): Promise<void> {
    await rm(this.#place('files', sha256), { force: true })
    await removeTree(this.#place('trees', sha256))
  }

  #place(...names: string[]): string {
    return join(this.directory, ...names)
  }
}

async function keep({ incoming, kept }: Places): Promise<void> {
  await chmod(incoming, (await isProgram(incoming)) ? 0o555 : 0o444)
  await utimes(incoming, Date.now() / 1000, keptSince)
  await rename(incoming, kept)
}

export const summarySchema = having({
  bytes: anyNumber,
  shared: many(having({ path: unlimitedText, size: anyNumber, changedAt: anyNumber })),
})

/** The list goes first, since it says that the tree is complete. */
async function removeTree(tree: string): Promise<void> {
  await rm(`${tree}.json`, { force: true })
  await rm(tree, { recursive: true, force: true })
}

/** A server does not say that a file is a program, but the file does. */
async function isProgram(path: string): Promise<boolean> {
  const file = await open(path)
  try {
    const { buffer } = await file.read(Buffer.alloc(4), 0, 4, 0)
    return buffer.toString('latin1') === '\x7fELF' || buffer.toString('latin1', 0, 2) === '#!'
  } finally {
    await file.close()
  }
}
