/**
 * The times of a task's output. A task writes its two log files itself, so that it goes on without the agent, and the
 * lines in them have no times. So the agent notes, each time that they have grown, when that was and how long both are
 * now. By these moments the lines of both files come into one order again.
 *
 * A moment takes 24 bytes. The first one is where the kept output begins. Each stands for all before it, so one that
 * could not be written makes the times coarser, and nothing is lost.
 */
import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs'
import { open, rename, truncate, writeFile } from 'node:fs/promises'
import PQueue from 'p-queue'
import { attempt } from '../../../../base/attempt.ts'

export type Stream = 'stdout' | 'stderr'

export interface Moment {
  /** Unix time in milliseconds. */
  readonly time: number
  /** Bytes that had been written by then. */
  readonly stdout: number
  readonly stderr: number
}

/** A place in the file. */
export interface Cursor {
  /** Changes when moments are removed from the beginning. Then reading begins there again. */
  readonly generation: number
  /** Changes when somebody has emptied the output. */
  readonly life: number
  readonly index: number
}

const momentBytes = 24
/** How many are read at once, if there are so many. Each reader of a log holds them: 30 KiB. */
export const momentsRead = 512
/** If the agent is killed, the lines of the last second have only about the right time. */
const flushAfterMs = 1000
const beforeAll: Moment = { time: 0, stdout: 0, stderr: 0 }
/** No later time can be written as a date. */
const latestTime = 8.64e15

export class Moments {
  readonly #path: string
  #first: Moment
  #last: Moment
  /** Moments that are in the file. */
  #count: number
  #generation = 0
  #life = 0
  #pending: Moment[] = []
  #timer: NodeJS.Timeout | undefined
  /** Reads and writes take turns. */
  readonly #queue = new PQueue({ concurrency: 1 })

  constructor(path: string) {
    this.#path = path
    const found = readEnds(path)
    this.#count = found?.count ?? 0
    this.#first = found?.first ?? beforeAll
    this.#last = found?.last ?? this.#first
    if (found === undefined) this.#pending.push(this.#first)
  }

  /** Where the kept output begins. */
  get first(): Moment {
    return this.#first
  }

  get last(): Moment {
    return this.#last
  }

  /** The number of moments, with those that are not written yet. */
  get count(): number {
    return this.#count + this.#pending.length
  }

  get start(): Cursor {
    return { generation: this.#generation, life: this.#life, index: 0 }
  }

  add(moments: readonly Moment[]): void {
    this.#pending.push(...moments)
    this.#last = moments.at(-1) ?? this.#last
    if (this.#pending.length > 0)
      this.#timer ??= setTimeout(() => void this.flush(), flushAfterMs).unref()
  }

  flush(): Promise<void> {
    clearTimeout(this.#timer)
    this.#timer = undefined
    return this.#queue.add(() => this.#write())
  }

  async #write(): Promise<void> {
    const moments = this.#pending
    if (moments.length === 0) return
    this.#pending = []
    try {
      const file = await open(this.#path, constants.O_RDWR | constants.O_CREAT, 0o600)
      try {
        // After a write that failed half way, the next one begins at the same place.
        await file.write(encode(moments), 0, undefined, this.#count * momentBytes)
      } finally {
        await file.close()
      }
      this.#count += moments.length
    } catch {
      // The disk is full, or the task's directory was removed.
      this.#generation++
      const begin = this.#count === 0 && moments.length > 1 ? [this.#first] : []
      this.#pending.unshift(...begin, moments.at(-1)!)
    }
  }

  /** Some of the moments from a place on; none at the end. */
  read(from: Cursor): Promise<{ moments: Moment[]; next: Cursor }> {
    return this.#queue.add(async () => {
      const generation = this.#generation
      const index = from.generation === generation ? from.index : 0
      const waiting = index - this.#count
      const moments =
        waiting >= 0
          ? this.#pending.slice(waiting, waiting + momentsRead)
          : await this.#readFrom(index, Math.min(momentsRead, -waiting))
      return { moments, next: { generation, life: this.#life, index: index + moments.length } }
    })
  }

  async #readFrom(index: number, count: number): Promise<Moment[]> {
    const file = await open(this.#path, 'r')
    try {
      const buffer = Buffer.alloc(count * momentBytes)
      const { bytesRead } = await file.read(buffer, 0, buffer.length, index * momentBytes)
      return decodeMoments(buffer.subarray(0, bytesRead))
    } finally {
      await file.close()
    }
  }

  /** Removes moments from the beginning. `choose` gets all, and returns those that stay. */
  trim(choose: (moments: readonly Moment[]) => Promise<readonly Moment[]>): Promise<void> {
    return this.#queue.add(async () => {
      await this.#write()
      if (this.#count === 0) return
      const moments = await choose(await this.#readFrom(0, this.#count))
      await writeFile(`${this.#path}.new`, encode(moments), { mode: 0o600 })
      await rename(`${this.#path}.new`, this.#path)
      this.#generation++
      this.#count = moments.length
      this.#first = moments[0]!
    })
  }

  /** Begins anew, because somebody has emptied the files of the output. */
  restart(moments: readonly [Moment, ...Moment[]]): void {
    this.#first = moments[0]
    this.#last = moments.at(-1)!
    this.#pending = []
    void this.#queue.add(async () => {
      await truncate(this.#path).catch(() => undefined)
      this.#generation++
      this.#life++
      this.#count = 0
      this.#pending.unshift(...moments)
    })
  }
}

function encode(moments: readonly Moment[]): Buffer {
  const bytes = Buffer.allocUnsafe(moments.length * momentBytes)
  for (const [i, { time, stdout, stderr }] of moments.entries()) {
    const at = i * momentBytes
    bytes.writeDoubleLE(time, at)
    bytes.writeDoubleLE(stdout, at + 8)
    bytes.writeDoubleLE(stderr, at + 16)
  }
  return bytes
}

/** A damaged moment is read as one at which nothing had been written, so the next one stands for it. */
export function decodeMoments(bytes: Buffer): Moment[] {
  const moments: Moment[] = []
  for (let at = 0; at + momentBytes <= bytes.length; at += momentBytes) {
    const moment = {
      time: bytes.readDoubleLE(at),
      stdout: bytes.readDoubleLE(at + 8),
      stderr: bytes.readDoubleLE(at + 16),
    }
    moments.push(isSound(moment) ? moment : beforeAll)
  }
  return moments
}

function isSound({ time, stdout, stderr }: Moment): boolean {
  return time >= 0 && time <= latestTime && isSize(stdout) && isSize(stderr)
}

function isSize(bytes: number): boolean {
  return Number.isSafeInteger(bytes) && bytes >= 0
}

/** Undefined if there is no file, or nothing whole in it. */
function readEnds(path: string): { first: Moment; last: Moment; count: number } | undefined {
  const file = attempt(() => openSync(path, 'r'))
  if (file === undefined) return undefined
  try {
    const count = Math.floor(fstatSync(file).size / momentBytes)
    const bytes = Buffer.alloc(2 * momentBytes)
    if (count === 0) return undefined
    readSync(file, bytes, 0, momentBytes, 0)
    readSync(file, bytes, momentBytes, momentBytes, (count - 1) * momentBytes)
    const [first, last] = decodeMoments(bytes)
    return { first: first!, last: last!, count }
  } finally {
    closeSync(file)
  }
}
