/**
 * Gathers the lines of all tasks into batches, sends them, and notes in a file how far each task has come at the
 * receiver. What that cannot take yet stays in the logs of the tasks, which never wait for a reader.
 */
import { dictionary } from '../../../../protocol/base/schema.ts'
import { Fifo } from '../../../base/fifo.ts'
import { readNote, writeNote } from '../../../base/json/note-file.ts'
import { taskKey } from '../../../tasks/runtime/runtime.ts'
import { outletLimits } from '../send/limits.ts'
import { pause, sendBatch, type Tally } from '../send/tally.ts'
import { type Cursor, cursorSchema } from './cursor.ts'
import type { Piece } from './read-task.ts'
import type { Origin, Sink } from './sinks.ts'

interface Queued extends Piece {
  readonly origin: Origin
  /** Lets the reader of the task go on. */
  release(): void
}

const { batchBytes, batchPauseMs } = outletLimits
/** A batch that is not full waits so long for more lines. */
const gatherMs = 1000
export const noteSchema = dictionary(cursorSchema, 1_000_000)

export class Outbox {
  /** The keys are those of `taskKey`. */
  readonly cursors: Map<string, Cursor>
  /** This counts the lines that were read, and that the receiver does not have yet. */
  lines = 0
  /** With this, no batch waits for more lines. */
  isHurried = false
  readonly #queue = new Fifo<Queued>()
  readonly #file: string
  readonly #sink: Sink
  readonly #tally: Tally
  #bytes = 0

  constructor(file: string, sink: Sink, tally: Tally) {
    this.cursors = new Map(Object.entries(readNote(file, noteSchema) ?? {}))
    this.#file = file
    this.#sink = sink
    this.#tally = tally
  }

  /** Resolves when there is room for more. Tasks take turns then, so a loud one does not keep the others out. */
  put(origin: Origin, piece: Piece): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#queue.push({ ...piece, origin, release: resolve })
    this.#bytes += piece.bytes
    this.lines += piece.entries.length
    if (this.#bytes < batchBytes) resolve()
    return promise
  }

  async run(stop: AbortSignal): Promise<void> {
    for (let sentAt = 0; !stop.aborted;) {
      const next = pause(batchPauseMs, stop)
      const isDue =
        this.#bytes >= batchBytes || this.isHurried || performance.now() - sentAt >= gatherMs
      if (isDue && this.#queue.length > 0) {
        sentAt = performance.now()
        await this.#send(this.#takeBatch(), stop)
      }
      await next
    }
    this.#sink.close?.()
  }

  #takeBatch(): Queued[] {
    const pieces: Queued[] = []
    for (let bytes = 0; bytes < batchBytes && this.#queue.length > 0;) {
      const piece = this.#queue.shift()!
      pieces.push(piece)
      bytes += piece.bytes
      this.#bytes -= piece.bytes
      piece.release()
    }
    return pieces
  }

  async #send(pieces: readonly Queued[], stop: AbortSignal): Promise<void> {
    const withLines = pieces.filter(({ entries }) => entries.length > 0)
    const batch = [...Map.groupBy(withLines, ({ origin }) => origin)].map(([origin, all]) => ({
      origin,
      entries: all.flatMap(({ entries }) => entries),
    }))
    const count = batch.reduce((sum, { entries }) => sum + entries.length, 0)
    const bytes = this.#sink.encode(batch)
    // Escapes can make lines several times as long, and many receivers refuse more than 1 MiB.
    if (bytes.length > 1.5 * batchBytes && pieces.length > 1) {
      const half = pieces.length >> 1
      await this.#send(pieces.slice(0, half), stop)
      return stop.aborted ? undefined : await this.#send(pieces.slice(half), stop)
    }
    const attempt = () => this.#sink.send(bytes, stop)
    if (count > 0 && !(await sendBatch(this.#tally, count, attempt, stop))) return
    this.lines -= count
    for (const { origin, cursor } of pieces) this.cursors.set(taskKey(origin), cursor)
    try {
      writeNote(this.#file, Object.fromEntries(this.cursors))
    } catch (error) {
      this.#tally.warn('disk', `will send lines again after a restart: ${(error as Error).message}`)
    }
  }
}
