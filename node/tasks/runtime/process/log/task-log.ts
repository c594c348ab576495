/**
 * The output of a task: two files that the task writes, and the moments at which it did. While the task runs the agent
 * watches the files. What was written without an agent is noticed by the next one, and has the time of the last write
 * to its file.
 *
 * The files are never moved or emptied, since the task would go on in the old one, or lines would be lost. Instead,
 * the disk space of their beginnings is given back, and their sizes go on growing. Where a file system cannot do that,
 * a log that is full is emptied.
 *
 * A task would go on writing into a file that somebody has deleted, where nobody can read it or limit it. So each file
 * has a second name while the task runs, by which it is emptied and gets its first one back.
 */
import { execFile } from 'node:child_process'
import {
  closeSync,
  linkSync,
  openSync,
  readSync,
  type Stats,
  statSync,
  truncateSync,
} from 'node:fs'
import { rm, truncate } from 'node:fs/promises'
import { promisify } from 'node:util'
import { attempt } from '../../../../base/attempt.ts'
import { nextLine } from './find-lines.ts'
import { interleave, withUnreportedWrite } from './interleave.ts'
import { type Moment, Moments, type Stream } from './moments.ts'
import { endOf } from './trim.ts'
import { WriteWatch } from './watch.ts'

export interface LogPaths {
  readonly stdout: string
  readonly stderr: string
  readonly times: string
}

type Found = { readonly [stream in Stream]: Stats | undefined }

/** A burst that goes on for longer is put in order in several parts. */
const burstMaxMs = 10
const burstPasses = 4
/** What is read to put a burst in order. More than that is written by few programs in 10 ms. */
const burstBytesMax = 64 * 1024
/** 24 bytes each: 10 MiB, which is enough for a log of lines of 80 bytes. */
const momentsMax = 400_000
/** How much of a full log stays. */
export const keptShare = 0.75
const newline = 10

export class TaskLog {
  readonly paths: LogPaths
  readonly moments: Moments
  readonly #bytesMax: number
  readonly #watch: WriteWatch
  #turns: Stream[] = []
  /** Counts what the watch has told. */
  #heard = 0
  #catchingUp: Promise<void> | undefined
  #isTrimming = false
  #isWatched = false

  constructor(paths: LogPaths, bytesMax: number) {
    this.paths = paths
    this.moments = new Moments(paths.times)
    this.#bytesMax = bytesMax
    this.#watch = new WriteWatch({
      paths,
      onWrite: (stream) => this.#hear(stream),
      look: () => this.look(),
    })
  }

  /** Follows what the task writes until `close`. */
  watch(): void {
    this.#isWatched = true
    for (const path of this.#files) attempt(() => linkSync(path, secondName(path)))
    this.look()
    this.#watch.start()
  }

  async close(): Promise<void> {
    await this.catchUp()
    this.#watch.close()
    this.#isWatched = false
    for (const path of this.#files) await rm(secondName(path)).catch(() => undefined)
    await this.moments.flush()
    // If the disk is full, the next agent tries again.
    await this.trimIfFull().catch(() => undefined)
  }

  get #files(): string[] {
    return [this.paths.stdout, this.paths.stderr]
  }

  #hear(stream: Stream): void {
    if (this.#turns.at(-1) !== stream) this.#turns.push(stream)
    this.#heard++
    void this.catchUp()
  }

  /** Resolves when all that was written before is noted in its order. */
  catchUp(): Promise<void> {
    this.#catchingUp ??= this.#settle().finally(() => {
      this.#catchingUp = undefined
    })
    return this.#catchingUp
  }

  /**
   * The order of the writes and the sizes of the files fit together if nothing is heard after the files were looked at.
   * On a busy machine much time can pass between two moments of this process, so time alone does not end a burst.
   */
  async #settle(): Promise<void> {
    const since = performance.now()
    for (let passes = 1; ; passes++) {
      const heard = this.#heard
      const found = this.#stats()
      await hearNews()
      if (this.#heard === heard) return void this.#note(found)
      if (passes >= burstPasses && performance.now() - since > burstMaxMs) return void this.look()
    }
  }

  /** Notes what was written since the last look. Returns whether that was anything. */
  look(): boolean {
    return this.#note(this.#stats())
  }

  /** Undefined while the agent may not look at them, or their disk fails. */
  #stats(): Found | undefined {
    const find = (path: string) => stats(path) ?? (this.#isWatched ? restore(path) : undefined)
    return attempt(() => ({ stdout: find(this.paths.stdout), stderr: find(this.paths.stderr) }))
  }

  #note(found: Found | undefined): boolean {
    if (found === undefined) return false
    const { stdout, stderr } = found
    const turns = this.#turns
    this.#turns = []
    const before = this.moments.last
    const grown = { stdout: stdout?.size ?? 0, stderr: stderr?.size ?? 0 }
    // Somebody has emptied a file.
    if (grown.stdout < before.stdout || grown.stderr < before.stderr) {
      const first = { time: Date.now(), stdout: 0, stderr: 0 }
      this.moments.restart([first, { ...first, ...grown }])
      return true
    }
    const times = { stdout: stdout?.mtimeMs ?? 0, stderr: stderr?.mtimeMs ?? 0 }
    const moments = this.#order(before, grown, times, turns)
    this.moments.add(moments)
    return moments.length > 0
  }

  #order(
    before: Moment,
    sizes: { readonly [stream in Stream]: number },
    times: { readonly [stream in Stream]: number },
    turns: readonly Stream[],
  ): Moment[] {
    const written = (['stdout', 'stderr'] as const).filter((each) => sizes[each] > before[each])
    const time = Math.max(...written.map((stream) => times[stream]))
    const after = { ...sizes, time }
    if (written.length < 2) return written.map(() => after)
    const ends = turns.length > 0 && this.#lineEnds(before, after)
    if (ends) return interleave(withUnreportedWrite({ before, after, turns, ends }, times))
    const first = times.stderr < times.stdout ? 'stderr' : 'stdout'
    return [{ ...before, time: times[first], [first]: sizes[first] }, after]
  }

  /** Undefined if it is too much to be read at once, or the files cannot be opened. */
  #lineEnds(before: Moment, after: Moment): { [stream in Stream]: number[] } | undefined {
    const isLong = (stream: Stream): boolean => after[stream] - before[stream] > burstBytesMax
    if (isLong('stdout') || isLong('stderr')) return undefined
    return attempt(() => ({
      stdout: lineEnds(this.paths.stdout, before.stdout, after.stdout),
      stderr: lineEnds(this.paths.stderr, before.stderr, after.stderr),
    }))
  }

  /** Gives disk space back once the log is full. */
  async trimIfFull(): Promise<void> {
    const { first, last, count } = this.moments
    const bytes = last.stdout - first.stdout + last.stderr - first.stderr
    if (this.#isTrimming || (bytes <= this.#bytesMax && count <= momentsMax)) return
    this.#isTrimming = true
    try {
      const kept = { bytes: keptShare * this.#bytesMax, moments: keptShare * momentsMax }
      await this.moments.trim(async (moments) => {
        const [begin, ...rest] = endOf(moments, kept)
        return [await this.#withWholeLines(begin!), ...rest]
      })
      await Promise.all((['stdout', 'stderr'] as const).map((stream) => this.#free(stream)))
    } finally {
      this.#isTrimming = false
    }
  }

  /** The log begins with a line, and not with what is left of one. */
  async #withWholeLines(begin: Moment): Promise<Moment> {
    const [stdout, stderr] = await Promise.all([
      nextLine(this.paths.stdout, begin.stdout),
      nextLine(this.paths.stderr, begin.stderr),
    ])
    return { ...begin, stdout, stderr }
  }

  async #free(stream: Stream): Promise<void> {
    const path = this.paths[stream]
    const length = this.moments.first[stream]
    if (length === 0) return
    const range = ['--punch-hole', '--offset', '0', '--length', String(length)]
    await promisify(execFile)('fallocate', [...range, path]).catch(() => truncate(path))
  }
}

/** Resolves after the system was asked for news. Only the second callback comes after that. */
function hearNews(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(() => setImmediate(resolve))
  })
}

function stats(path: string): Stats | undefined {
  return statSync(path, { throwIfNoEntry: false })
}

function secondName(path: string): string {
  return path.replace(/(\.log)?$/, '-link')
}

function restore(path: string): Stats | undefined {
  attempt(() => {
    truncateSync(secondName(path))
    linkSync(secondName(path), path)
  })
  return stats(path)
}

/** Reads without waiting, as what was written just now is still in memory. */
function lineEnds(path: string, from: number, to: number): number[] {
  const bytes = Buffer.allocUnsafe(to - from)
  const file = openSync(path, 'r')
  try {
    readSync(file, bytes, 0, bytes.length, from)
  } finally {
    closeSync(file)
  }
  const ends: number[] = []
  for (let at = bytes.indexOf(newline); at >= 0; at = bytes.indexOf(newline, at + 1))
    ends.push(from + at + 1)
  if (ends.at(-1) !== to) ends.push(to)
  return ends
}
