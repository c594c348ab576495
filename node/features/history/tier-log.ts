/**
 * The events of one tier, as JSON lines in segment files. A segment is named after the time at which it began. The
 * oldest is deleted when it expires or the tier is full. Nothing is synced, and nobody waits for a write.
 */
import { appendFile, mkdir, readdir, readFile, rm, stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { historyLimits } from './limits.ts'
import { byTime } from './merge.ts'
import { type Entry, entryIn, type Tier } from './shapes.ts'

interface Segment {
  readonly from: number
  bytes: number
  /** The time of its newest event. It is unknown until a segment of an earlier run has been read. */
  newest: number | undefined
}

const segmentsPerTier = 32
const segmentMs = 24 * 3_600_000

export class TierLog {
  /** Events up to this time may have been dropped for lack of room. */
  droppedUntil = 0
  readonly #directory: string
  readonly #tier: Tier
  readonly #bytesMax: number
  readonly #segments: Segment[] = []
  readonly #pending: { readonly entry: Entry; readonly line: string }[] = []
  #pendingBytes = 0

  constructor(directory: string, tier: Tier, bytesMax: number = historyLimits.tierBytes) {
    this.#directory = directory
    this.#tier = tier
    this.#bytesMax = bytesMax
  }

  async open(): Promise<void> {
    for (const name of await readdir(this.#directory).catch(() => [])) {
      const [, tier, from] = /^([a-z]+)\.([0-9]{1,15})\.jsonl$/.exec(name) ?? []
      if (tier !== this.#tier) continue
      const found = await stat(join(this.#directory, name)).catch(() => undefined)
      if (found) this.#segments.push({ from: Number(from), bytes: found.size, newest: undefined })
    }
    this.#segments.sort((a, b) => a.from - b.from)
  }

  add(entry: Entry): void {
    const line = lineOf(entry)
    const bytes = Buffer.byteLength(line)
    if (
      bytes > historyLimits.eventBytes ||
      this.#pendingBytes + bytes > historyLimits.pendingBytes
    ) {
      this.droppedUntil = Math.max(this.droppedUntil, entry.event.at)
      return
    }
    this.#pending.push({ entry, line })
    this.#pendingBytes += bytes
  }

  /** If it rejects, the events stay in memory for the next call. Calls must not overlap. */
  async flush(now: number): Promise<void> {
    await this.#trim(now)
    const entries = this.#pending.map(({ entry }) => entry)
    if (entries.length === 0) return
    const text = this.#pending.map(({ line }) => line).join('')
    const bytes = this.#pendingBytes
    await prepareDirectory(this.#directory)
    const segment = this.#segmentFor(now)
    const file = this.#fileOf(segment)
    await appendFile(file, text, { mode: 0o600 })
    segment.bytes = (await stat(file)).size
    if (segment.newest !== undefined) segment.newest = Math.max(segment.newest, newestOf(entries))
    this.#pending.splice(0, entries.length)
    this.#pendingBytes -= bytes
    await this.#trim(now)
  }

  /** Resolves with the newest `count` wanted entries, the oldest first. One segment is in memory at a time. */
  async read(since: number, count: number, isWanted: (entry: Entry) => boolean): Promise<Entry[]> {
    let found: Entry[] = []
    const take = (entries: readonly Entry[]): void => {
      const wanted = entries.filter((entry) => entry.event.at >= since && isWanted(entry))
      // A write that is repeated, or is under way, shows an entry twice.
      const byId = new Map([...wanted, ...found].map((entry) => [entry.event.id, entry]))
      found = [...byId.values()].sort(byTime).slice(-count)
    }
    take(this.#pending.map(({ entry }) => entry))
    for (const segment of this.#segments.toReversed()) {
      const from = found.length < count ? since : found[0]!.event.at
      if ((segment.newest ?? Infinity) >= from) take(await this.#load(segment))
    }
    return found
  }

  async #load(segment: Segment): Promise<Entry[]> {
    const isClosed = segment !== this.#segments.at(-1)
    const text = await readFile(this.#fileOf(segment), 'utf8').catch(() => undefined)
    if (text === undefined) return []
    const entries = text.split('\n').flatMap((line) => entryIn(line) ?? [])
    if (isClosed) segment.newest = newestOf(entries)
    return entries
  }

  #segmentFor(now: number): Segment {
    const last = this.#segments.at(-1)
    if (last && last.bytes < this.#bytesMax / segmentsPerTier && now < last.from + segmentMs)
      return last
    const segment = { from: Math.max(Math.floor(now), (last?.from ?? 0) + 1), bytes: 0, newest: 0 }
    this.#segments.push(segment)
    return segment
  }

  async #trim(now: number): Promise<void> {
    while (this.#segments.length > 0) {
      const oldest = this.#segments[0]!
      const end = Math.min(oldest.from + segmentMs, this.#segments[1]?.from ?? now)
      const isFull = this.#segments.reduce((sum, { bytes }) => sum + bytes, 0) > this.#bytesMax
      if (!isFull && end >= now - historyLimits.keptMs) return
      await rm(this.#fileOf(oldest), { force: true })
      this.#segments.shift()
      this.droppedUntil = Math.max(this.droppedUntil, Math.floor(end))
    }
  }

  #fileOf({ from }: Segment): string {
    return join(this.#directory, `${this.#tier}.${from}.jsonl`)
  }
}

/** Rejects if the data directory is gone, or if the journal needs the space that is left. */
export async function prepareDirectory(directory: string): Promise<void> {
  await mkdir(directory, { mode: 0o700 }).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EEXIST') throw error
  })
  const { bavail, bsize } = await statfs(directory)
  if (bavail * bsize < historyLimits.freeBytes) throw new Error('the disk is nearly full')
}

/** The line feed comes first, so that a torn line does not spoil the next one. */
function lineOf(entry: Entry): string {
  return `\n${JSON.stringify(entry)}`
}

function newestOf(entries: readonly Entry[]): number {
  return entries.reduce((newest, { event }) => Math.max(newest, event.at), 0)
}
