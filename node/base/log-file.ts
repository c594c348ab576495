/**
 * A file of lines that does not grow without end. When it is full it becomes `NAME.1`, and the one before is gone.
 * Nobody waits for the disk, so one that hangs does not stop the agent.
 */
import { type FileHandle, open, rename, stat } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'

/** Characters that wait for the disk. That is a second of 20,000 requests with 200 each. */
const waitingMax = 4 * 2 ** 20

/** The first line is written at once. Those that follow within this time share a write. */
const gatherMs = 50

/** The file stays open for further lines this long. Then it is looked up again, in case somebody has moved it. */
const openMs = 100

interface OpenFile {
  readonly handle: FileHandle
  bytes: number
}

export class LogFile {
  readonly #file: string
  readonly #bytesMax: number
  readonly #onError: (error: unknown) => void
  #waiting: string[] = []
  #waitingLength = 0
  #added = 0
  #written = 0
  #writing: Promise<void> | undefined
  #open: OpenFile | undefined
  #isFailing = false
  #isTorn = false

  /** `onError` is told when the disk begins to refuse lines, or is too slow for them. They are lost then. */
  constructor(file: string, bytesMax: number, onError: (error: unknown) => void) {
    this.#file = file
    this.#bytesMax = bytesMax
    this.#onError = onError
  }

  /** Each line ends with a line feed. */
  add(lines: string): void {
    if (this.#waitingLength > waitingMax) return this.#fail(new Error('the disk is too slow'))
    this.#waiting.push(lines)
    this.#added++
    this.#waitingLength += lines.length
    this.#writing ??= this.#writeAll()
  }

  /** Resolves when the lines so far are written, even if more keep coming. The next line looks the file up again. */
  async flushed(): Promise<void> {
    const wanted = this.#added
    while (this.#written < wanted) await sleep(gatherMs)
    this.#open = undefined
  }

  async #writeAll(): Promise<void> {
    while (this.#waiting.length > 0) {
      // A write that has failed may have left half a line.
      const lines = `${this.#isTorn ? '\n' : ''}${this.#waiting.join('')}`
      const upTo = this.#added
      this.#waiting = []
      this.#waitingLength = 0
      try {
        await this.#append(lines)
        this.#isTorn = this.#isFailing = false
      } catch (error) {
        this.#isTorn = true
        this.#fail(error)
      }
      this.#written = upTo
      await sleep(gatherMs)
    }
    this.#writing = undefined
  }

  #fail(error: unknown): void {
    if (!this.#isFailing) this.#onError(error)
    this.#isFailing = true
  }

  async #append(lines: string): Promise<void> {
    const file = this.#open && this.#open.bytes < this.#bytesMax ? this.#open : await this.#reopen()
    file.bytes += Buffer.byteLength(lines)
    await file.handle.appendFile(lines)
  }

  async #reopen(): Promise<OpenFile> {
    const bytes = (await stat(this.#file).catch(() => undefined))?.size ?? 0
    const isFull = bytes >= this.#bytesMax
    if (isFull) await rename(this.#file, `${this.#file}.1`)
    const file = { handle: await open(this.#file, 'a', 0o600), bytes: isFull ? 0 : bytes }
    this.#open = file
    setTimeout(() => {
      if (this.#open === file) this.#open = undefined
      // It waits for a write that is under way.
      file.handle.close().catch((error) => this.#fail(error))
    }, openMs).unref()
    return file
  }
}
