/** One of the two files of a task's output, read from the front and cut into lines. */
import { open } from 'node:fs/promises'
import type { LogLine } from '../../runtime.ts'
import type { Moment, Stream } from './moments.ts'
import type { TaskLog } from './task-log.ts'

const chunkBytes = 16_384
/**
 * A longer line is cut. Each reader holds one at most for each stream. Binary data is cut after each chunk, because it
 * is six times as long in JSON.
 */
const lineBytesMax = 1024 * 1024
/** Enough for 9 PB, so that offsets are in order as text. */
const offsetDigits = 16
const newline = 10
const empty = Buffer.alloc(0)

export class StreamText {
  readonly #log: TaskLog
  readonly #stream: Stream
  /** Up to here everything was read. */
  #at: number
  /** Used again and again, as memory that comes and goes this fast is not given back to the system. */
  readonly #buffer = Buffer.allocUnsafeSlow(chunkBytes)
  /** A part of the file, and where it begins. */
  #chunk: Buffer = empty
  #chunkAt = 0
  /** The beginning of a line whose end has not come yet. */
  #rest: Buffer[] = []
  #restBytes = 0
  #time = 0

  constructor(log: TaskLog, stream: Stream, at: number) {
    this.#log = log
    this.#stream = stream
    this.#at = at
  }

  /** Begins anew, because somebody has emptied the file. */
  restart(): void {
    this.#at = 0
    this.#forget()
  }

  #forget(): void {
    this.#chunk = empty
    this.#rest = []
    this.#restBytes = 0
  }

  hasReached(moment: Moment): boolean {
    return this.#at >= moment[this.#stream]
  }

  /** Adds the lines up to the moment, or some of them if there are many. */
  async readTo(moment: Moment, lines: LogLine[]): Promise<void> {
    this.#time = moment.time
    if (this.#at >= this.#chunkAt + this.#chunk.length || this.#at < this.#chunkAt)
      await this.#load()
    // After it was read, because the beginning may be given back at any time.
    const missing = this.#log.moments.first[this.#stream] - this.#at
    if (missing > 0) return this.#miss(missing, lines)
    const from = this.#at - this.#chunkAt
    const bytes = this.#chunk.subarray(from, from + moment[this.#stream] - this.#at)
    this.#cut(bytes, lines)
    // The file was emptied, so nothing can be read up to this moment any more.
    if (bytes.length === 0) this.#at = moment[this.#stream]
  }

  async #load(): Promise<void> {
    this.#chunkAt = this.#at
    this.#chunk = empty
    const file = await open(this.#log.paths[this.#stream], 'r').catch(() => undefined)
    if (file === undefined) return
    try {
      const { bytesRead } = await file.read(this.#buffer, 0, chunkBytes, this.#at)
      this.#chunk = this.#buffer.subarray(0, bytesRead)
    } finally {
      await file.close()
    }
  }

  #miss(bytes: number, lines: LogLine[]): void {
    this.#at += bytes
    this.#forget()
    const what = `${bytes} bytes of ${this.#stream} are missing here`
    const text = `${what}: they were not read in time, and are not kept any more`
    lines.push({ time: this.#time, stream: 'notice', position: '', text })
  }

  #cut(bytes: Buffer, lines: LogLine[]): void {
    let from = 0
    for (let at = bytes.indexOf(newline); at >= 0; at = bytes.indexOf(newline, from)) {
      if (this.#restBytes > 0) this.#hold(bytes.subarray(from, at))
      else this.#at += at - from
      // The newline.
      this.#at++
      // A part of a buffer is an object of its own, and those of short lines would keep the garbage collector busy.
      this.#push(lines, this.#restBytes > 0 ? this.#takeRest() : bytes.toString('utf8', from, at))
      from = at + 1
    }
    if (from < bytes.length) this.#hold(Buffer.from(bytes.subarray(from)))
    const isBinary = this.#restBytes >= chunkBytes && bytes.includes(0, from)
    if (isBinary || this.#restBytes > lineBytesMax) this.#push(lines, this.#takeRest())
  }

  #hold(bytes: Buffer): void {
    this.#rest.push(bytes)
    this.#restBytes += bytes.length
    this.#at += bytes.length
  }

  #push(lines: LogLine[], text: string): void {
    const position = String(this.#at).padStart(offsetDigits, '0')
    lines.push({ time: this.#time, stream: this.#stream, position, text })
  }

  #takeRest(): string {
    const text = Buffer.concat(this.#rest).toString()
    this.#rest = []
    this.#restBytes = 0
    return text
  }

  /** The last line, if it has no end. */
  rest(): LogLine[] {
    const lines: LogLine[] = []
    if (this.#restBytes > 0) this.#push(lines, this.#takeRest())
    return lines
  }
}
