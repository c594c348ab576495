/** A file of lines that does not grow without end. When it is full it becomes `NAME.1`, and the one before is gone. */
import { appendFileSync, renameSync, statSync } from 'node:fs'

export class LogFile {
  readonly #file: string
  readonly #bytesMax: number
  readonly #onError: (error: unknown) => void
  #bytes: number | undefined
  #isFailing = false

  /** `onError` is told when the disk begins to refuse lines. They are lost then. */
  constructor(file: string, bytesMax: number, onError: (error: unknown) => void) {
    this.#file = file
    this.#bytesMax = bytesMax
    this.#onError = onError
  }

  /** Each line ends with a line feed. */
  add(lines: string): void {
    try {
      // A write that has failed may have left half a line.
      this.#append(this.#isFailing ? `\n${lines}` : lines)
      this.#isFailing = false
    } catch (error) {
      if (!this.#isFailing) this.#onError(error)
      this.#isFailing = true
      this.#bytes = undefined
    }
  }

  #append(lines: string): void {
    this.#bytes ??= statSync(this.#file, { throwIfNoEntry: false })?.size ?? 0
    if (this.#bytes >= this.#bytesMax) {
      renameSync(this.#file, `${this.#file}.1`)
      this.#bytes = 0
    }
    appendFileSync(this.#file, lines, { mode: 0o600 })
    this.#bytes += Buffer.byteLength(lines)
  }
}
