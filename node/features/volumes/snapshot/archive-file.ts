/** Writes an archive and computes its digest. An entry can be taken back once it turns out to be unchanged. */
import { createHash, type Hash } from 'node:crypto'
import type { FileHandle } from 'node:fs/promises'
import type { Archive } from './manifest.ts'

const bufferBytes = 2 ** 20

export class ArchiveFile {
  readonly #file: FileHandle
  readonly #buffer: Buffer = Buffer.alloc(bufferBytes)
  #hash: Hash = createHash('sha256')
  #flushed = 0
  #length = 0

  constructor(file: FileHandle) {
    this.#file = file
  }

  async write(bytes: Buffer): Promise<void> {
    this.#hash.update(bytes)
    for (let done = 0; done < bytes.length;) {
      const copied = bytes.copy(this.#buffer, this.#length - this.#flushed, done)
      done += copied
      this.#length += copied
      if (this.#length - this.#flushed === bufferBytes) await this.#flush()
    }
  }

  /** Returns a function that discards everything that is written from now on. */
  checkpoint(): () => void {
    const hash = this.#hash.copy()
    const length = this.#length
    return () => {
      this.#hash = hash
      this.#length = length
      this.#flushed = Math.min(this.#flushed, length)
    }
  }

  async finish(): Promise<Archive> {
    await this.#flush()
    await this.#file.truncate(this.#length)
    return { sha256: this.#hash.digest('hex'), bytes: this.#length }
  }

  async #flush(): Promise<void> {
    let rest = this.#buffer.subarray(0, this.#length - this.#flushed)
    while (rest.length > 0) {
      const { bytesWritten } = await this.#file.write(rest, 0, rest.length, this.#flushed)
      this.#flushed += bytesWritten
      rest = rest.subarray(bytesWritten)
    }
  }
}
