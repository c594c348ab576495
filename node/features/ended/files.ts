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
  readonly key: string
  readonly path: string
  readonly job: string
  readonly endedAt: number
  readonly bytes: number
}

/** The first two lines of a file. */
type Head = [Ended, EndedUsage]

const keyOf = (id: string): string => hash('sha256', id).slice(0, 32)
const namePattern = /^(\d+)-(\w{32})-(\w{32})\.jsonl\.gz$/
const unfinished = 'unfinished'
/** With many short jobs, only one save in so many has to rank all jobs. */
const evictedAhead = 50

/** Calls of `open`, `save` and `prune` must not overlap. */
export class EndedFiles {
  readonly #directory: string
  readonly #bytesMax: number
  /** By the key of the allocation, the oldest first. */
  readonly #entries = new Map<string, Entry>()
  #bytes = 0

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
    for (const { key } of this.#expired(now)) await this.#remove(key)
    if (this.#entries.size === 0) return
    const surplus = this.#entries.size - endedLimits.instances
    if (surplus > 0) await this.#evict(surplus + evictedAhead, () => 1)
    const excess = Math.max(this.#bytes - this.#bytesMax, -(await this.#spareBytes()))
    if (excess > 0) await this.#evict(excess, (each) => each.bytes)
  }

  /** The newest first. A file that a power loss has damaged is left out. */
  async list(job: string, until: number): Promise<Ended[]> {
    const found: Ended[] = []
    for (const { path } of this.#newest(job, 0, until)) {
      const [ended] = await headOf(path, 1).catch(() => [])
      if (ended !== undefined) found.push(ended)
    }
    return found
  }

  /** Of the newest instances that ended since then. */
  async usageSince(job: string, since: number): Promise<Head[]> {
    const found: Head[] = []
    for (const { path } of this.#newest(job, since, Infinity)) {
      const [ended, usage] = await headOf(path, 2).catch(() => [])
      if (ended !== undefined && usage !== undefined) found.push([ended, usage])
    }
    return found
  }

  /** It is undefined if the file was deleted or is damaged. */
  async usage(allocation: string): Promise<EndedUsage | undefined> {
    return (await headOf(this.#entries.get(keyOf(allocation))!.path, 2).catch(() => []))[1]
  }

  log(allocation: string): AsyncIterable<Line[]> {
    return valuesFrom(this.#entries.get(keyOf(allocation))!.path, 2)
  }

  #expired(now: number): Entry[] {
    return [...this.#entries.values()].filter(({ endedAt }) => endedAt < now - endedLimits.keptMs)
  }

  #newest(job: string, since: number, until: number): Entry[] {
    const key = keyOf(jobOfRun(job))
    return [...this.#entries.values()]
      .filter((each) => each.job === key && each.endedAt >= since && each.endedAt <= until)
      .sort((a, b) => b.endedAt - a.endedAt)
      .slice(0, endedLimits.listed)
  }

  async #index(name: string): Promise<void> {
    const [, endedAt, job, allocation] = namePattern.exec(name) ?? []
    if (job === undefined || allocation === undefined) return
    const path = join(this.#directory, name)
    const { size: bytes } = await stat(path)
    this.#bytes += bytes - (this.#entries.get(allocation)?.bytes ?? 0)
    this.#entries.set(allocation, { key: allocation, path, job, endedAt: Number(endedAt), bytes })
  }

  async #spareBytes(): Promise<number> {
    const { bavail, bsize } = await statfs(join(this.#directory, '..'))
    return bavail * bsize - endedLimits.freeBytes
  }

  /** Removes at least this much weight. */
  async #evict(amount: number, weigh: (entry: Entry) => number): Promise<void> {
    const jobs = [...Map.groupBy(this.#entries.values(), ({ job }) => job).values()].map(
      (entries) => ({ entries, weight: entries.reduce((sum, each) => sum + weigh(each), 0) }),
    )
    for (let left = amount; left > 0;) {
      const heaviest = jobs.reduce((a, b) => (b.weight > a.weight ? b : a))
      const oldest = heaviest.entries.shift()
      if (oldest === undefined) return
      await this.#remove(oldest.key)
      heaviest.weight -= weigh(oldest)
      left -= weigh(oldest)
    }
  }

  async #remove(key: string): Promise<void> {
    const { path, bytes } = this.#entries.get(key)!
    await rm(path, { force: true })
    this.#bytes -= bytes
    this.#entries.delete(key)
  }
}

async function headOf(path: string, count: number): Promise<Partial<Head>> {
  const values: unknown[] = []
  for await (const value of valuesFrom(path, 0)) if (values.push(value) === count) break
  return values as Partial<Head>
}

async function* valuesFrom<T>(path: string, first: number): AsyncGenerator<T> {
  const unzipped = createGunzip()
  // The loop below gets the error.
  pipeline(createReadStream(path), unzipped).catch(() => undefined)
  let index = 0
  for await (const lines of piecesOf(unzipped, '\n'))
    for (const line of lines) if (index++ >= first) yield JSON.parse(line)
}
