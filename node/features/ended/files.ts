/**
 * One gzip file of JSON lines for each ended instance: its description, its usage, and then batches of its log. The
 * name has the time of the end and hashes of the job and the allocation, so the directory is the index.
 */
import { hash } from 'node:crypto'
import { createReadStream, createWriteStream } from 'node:fs'
import { mkdir, readdir, rename, rm, stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGunzip, createGzip } from 'node:zlib'
import { jobOfRun } from '../../../protocol/records/job/job-id.ts'
import type { Line } from '../../api/lines/line.ts'
import { piecesOf } from '../../client/streams.ts'
import { type Ended, type EndedUsage, endedLimits } from './shapes.ts'

interface Entry {
  readonly path: string
  readonly job: string
  readonly endedAt: number
  readonly bytes: number
}

const keyOf = (id: string): string => hash('sha256', id).slice(0, 32)
const namePattern = /^(\d+)-(\w{32})-(\w{32})\.jsonl\.gz$/
const unfinished = 'unfinished'

/** Calls of `open`, `save` and `prune` must not overlap. */
export class EndedFiles {
  readonly #directory: string
  readonly #bytesMax: number
  /** By the key of the allocation, the oldest first. */
  readonly #entries = new Map<string, Entry>()

  constructor(directory: string, bytesMax: number) {
    this.#directory = directory
    this.#bytesMax = bytesMax
  }

  async open(): Promise<void> {
    const names = await readdir(this.#directory).catch((error) => {
      if (error.code !== 'ENOENT') throw error
      return []
    })
    await rm(join(this.#directory, unfinished), { force: true })
    for (const name of names.sort()) await this.#index(name)
  }

  has(job: string, allocation: string): boolean {
    return this.#entries.get(keyOf(allocation))?.job === keyOf(jobOfRun(job))
  }

  async save(ended: Ended, usage: EndedUsage, log: AsyncIterable<readonly Line[]>): Promise<void> {
    await mkdir(this.#directory, { recursive: true, mode: 0o700 })
    if ((await this.#spareBytes()) <= 0) return
    async function* content(): AsyncGenerator<string> {
      yield `${JSON.stringify(ended)}\n${JSON.stringify(usage)}\n`
      for await (const lines of log) yield `${JSON.stringify(lines)}\n`
    }
    const draft = join(this.#directory, unfinished)
    const name = `${ended.endedAt}-${keyOf(jobOfRun(ended.job))}-${keyOf(ended.allocation)}.jsonl.gz`
    await pipeline(content, createGzip({ level: 3 }), createWriteStream(draft, { mode: 0o600 }))
    await rename(draft, join(this.#directory, name))
    await this.#index(name)
  }

  /** Over a limit, the job that takes the most loses its oldest instance. So a noisy job displaces only its own. */
  async prune(now: number): Promise<void> {
    for (const [key, { endedAt }] of this.#entries)
      if (endedAt < now - endedLimits.keptMs) await this.#remove(key)
    if (this.#entries.size === 0) return
    while (this.#entries.size > endedLimits.instances) await this.#evict(() => 1)
    const bytes = [...this.#entries.values()].reduce((sum, each) => sum + each.bytes, 0)
    let excess = Math.max(bytes - this.#bytesMax, -(await this.#spareBytes()))
    while (excess > 0 && this.#entries.size > 0) excess -= await this.#evict((each) => each.bytes)
  }

  /** The newest first. A file that a power loss has damaged is left out. */
  async list(job: string, until: number): Promise<Ended[]> {
    const key = keyOf(jobOfRun(job))
    const entries = [...this.#entries.values()]
      .filter((each) => each.job === key && each.endedAt <= until)
      .sort((a, b) => b.endedAt - a.endedAt)
    const found: Ended[] = []
    for (const { path } of entries.slice(0, endedLimits.listed)) {
      const ended = await valueAt<Ended>(path, 0).catch(() => undefined)
      if (ended !== undefined) found.push(ended)
    }
    return found
  }

  usage(allocation: string): Promise<EndedUsage | undefined> {
    return valueAt(this.#entries.get(keyOf(allocation))!.path, 1)
  }

  log(allocation: string): AsyncIterable<Line[]> {
    return valuesFrom(this.#entries.get(keyOf(allocation))!.path, 2)
  }

  async #index(name: string): Promise<void> {
    const [, endedAt, job, allocation] = namePattern.exec(name) ?? []
    if (job === undefined || allocation === undefined) return
    const path = join(this.#directory, name)
    const { size: bytes } = await stat(path)
    this.#entries.set(allocation, { path, job, endedAt: Number(endedAt), bytes })
  }

  async #spareBytes(): Promise<number> {
    const { bavail, bsize } = await statfs(join(this.#directory, '..'))
    return bavail * bsize - endedLimits.freeBytes
  }

  /** Resolves with the bytes that it has freed. */
  async #evict(weigh: (entry: Entry) => number): Promise<number> {
    const weights = new Map<string, number>()
    for (const entry of this.#entries.values())
      weights.set(entry.job, (weights.get(entry.job) ?? 0) + weigh(entry))
    const most = Math.max(...weights.values())
    const [key, { bytes }] = [...this.#entries].find(([, { job }]) => weights.get(job) === most)!
    await this.#remove(key)
    return bytes
  }

  async #remove(key: string): Promise<void> {
    await rm(this.#entries.get(key)!.path, { force: true })
    this.#entries.delete(key)
  }
}

async function valueAt<T>(path: string, index: number): Promise<T | undefined> {
  for await (const value of valuesFrom<T>(path, index)) return value
  return undefined
}

async function* valuesFrom<T>(path: string, first: number): AsyncGenerator<T> {
  const unzipped = createGunzip()
  // The loop below gets the error.
  pipeline(createReadStream(path), unzipped).catch(() => undefined)
  let index = 0
  for await (const lines of piecesOf(unzipped, '\n'))
    for (const line of lines) if (index++ >= first) yield JSON.parse(line)
}
