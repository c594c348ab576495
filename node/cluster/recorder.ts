/**
 * The flight recorder. It always keeps the last steps in memory, and writes them to the data directory when a bug
 * ends the agent. With `--record FILE` it also writes every step and its effects to a file, from the start up to a
 * maximum size. `starling replay FILE` runs a record again.
 */
import { closeSync, mkdirSync, openSync, writeFileSync, writeSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Millis } from '../../protocol/base/id.ts'
import { limits } from '../../protocol/base/limits.ts'
import type { Seal } from '../../protocol/base/seal.ts'
import type { Effect, StoreWrite } from '../../protocol/contract/effect.ts'
import type { Event } from '../../protocol/contract/event.ts'
import {
  encodeSafely,
  type Frame,
  framesOfStart,
  type InitFrame,
  type SealNotes,
  stepFrame,
  watchedSeal,
} from '../../protocol/contract/flight-record.ts'
import { Fifo } from '../base/fifo.ts'
import { agentLimits } from '../base/limits.ts'

interface Recorded {
  readonly now: Millis
  readonly event: Event
  readonly bytes: number
  notes: SealNotes
}

const noNotes: SealNotes = { signatures: [], forged: [] }

/** What the core was created with. */
type Start = Omit<InitFrame, 'type' | 'version' | 'complete'>

/** Estimated size of an event of this machine. Messages count with their weight. */
const ownEventBytes = 256

export interface RecorderOptions {
  /** @default limits.recordFileBytes */
  readonly fileBytesMax?: number
}

/** Where a record is written after a crash at this time. */
export function recordFile(data: string): string {
  const time = new Date().toISOString().replaceAll(':', '-')
  return join(data, 'flight', `${time}.record`)
}

export class Recorder {
  readonly #steps = new Fifo<Recorded>()
  readonly #fileBytesMax: number
  #stepsBytes = 0
  #current: Recorded | undefined
  #start: Start | undefined
  /** The journal at the start. Undefined once the first step is forgotten, as it is of no use without that. */
  #journal: readonly StoreWrite[] | undefined
  #file: RecordFile | undefined

  constructor({ fileBytesMax = limits.recordFileBytes }: RecorderOptions = {}) {
    this.#fileBytesMax = fileBytesMax
  }

  /** Returns a seal that records each signature with its step, because a replay does not have the key. */
  watch(seal: Seal): Seal {
    return watchedSeal(seal, () => this.#current?.notes)
  }

  begin(start: Start, journal: readonly StoreWrite[], file?: string): void {
    this.#start = start
    this.#journal = journal.length <= agentLimits.recordedJournal ? journal : undefined
    if (file === undefined) return
    this.#file = new RecordFile(file, this.#fileBytesMax)
    for (const frame of framesOfStart(start, journal)) this.#file.write(frame, 0)
  }

  /** Must be called before the step, so that an event that causes a crash is recorded. */
  onEvent(event: Event, now: Millis, bytes: number): void {
    const notes = { signatures: [], forged: [] }
    this.#current = { now, event, bytes: bytes || ownEventBytes, notes }
    this.#steps.push(this.#current)
    this.#stepsBytes += this.#current.bytes
    while (
      this.#steps.length > agentLimits.recordedSteps ||
      this.#stepsBytes > agentLimits.recordedBytes
    ) {
      this.#stepsBytes -= this.#steps.shift()!.bytes
      this.#journal = undefined
    }
  }

  onStepped(effects: readonly Effect[]): void {
    this.#write(effects)
  }

  /** Writes the last steps to a new file. It is synchronous because the process may be about to end. */
  dump(file: string): void {
    mkdirSync(dirname(file), { recursive: true })
    const start = this.#start === undefined ? [] : framesOfStart(this.#start, this.#journal)
    const steps = [...this.#steps].map((step) => stepFrame(step, null))
    const frames = [...start, ...steps].map(encodeSafely)
    writeFileSync(file, Buffer.concat(frames), { mode: 0o600 })
  }

  /** Writes a step that has begun and did not end, and closes the file. */
  close(): void {
    this.#write(null)
    this.#file?.close()
    this.#file = undefined
  }

  #write(effects: readonly Effect[] | null): void {
    const current = this.#current
    this.#current = undefined
    if (current === undefined) return
    this.#file?.write(stepFrame(current, effects), current.now)
    // Thousands of steps are kept, and most of them have nothing to note.
    const { signatures, forged } = current.notes
    if (signatures.length + forged.length === 0) current.notes = noNotes
  }
}

const bufferBytes = 64 * 1024
/** Steps are written to the file at least this often, so that a `kill -9` loses only the last of them. */
const bufferMs = 1000

class RecordFile {
  readonly #descriptor: number
  #chunks: Uint8Array[] = []
  #bytes = 0
  #flushedAt: Millis = 0
  #bytesLeft: number

  constructor(file: string, bytesMax: number) {
    mkdirSync(dirname(file), { recursive: true })
    this.#descriptor = openSync(file, 'w', 0o600)
    this.#bytesLeft = bytesMax
  }

  write(frame: Frame, now: Millis): void {
    if (this.#bytesLeft <= 0) return
    this.#push(encodeSafely(frame))
    if (this.#bytesLeft <= 0) this.#push(encodeSafely({ type: 'full' }))
    const isDue = now - this.#flushedAt >= bufferMs || this.#bytesLeft <= 0
    if (this.#bytes < bufferBytes && !isDue) return
    this.#flush()
    this.#flushedAt = now
  }

  close(): void {
    this.#flush()
    closeSync(this.#descriptor)
  }

  #push(bytes: Uint8Array): void {
    this.#chunks.push(bytes)
    this.#bytes += bytes.length
    this.#bytesLeft -= bytes.length
  }

  #flush(): void {
    if (this.#bytes > 0) writeSync(this.#descriptor, Buffer.concat(this.#chunks))
    this.#chunks = []
    this.#bytes = 0
  }
}
