/**
 * A file in memory to which HAProxy writes its access log. Through a pipe each line would wake the reader, and HAProxy
 * would drop lines whenever that is late.
 */
import { execFile } from 'node:child_process'
import { fstatSync, ftruncateSync, openSync, readSync } from 'node:fs'

const lookMs = 100
/** This is room for 100,000 requests a second. If more has come since the last look, it waits for the next one. */
const readBytes = 2 * 2 ** 20
/** What has been read is freed when it is this much. */
const freedBytes = 8 * 2 ** 20
/** HAProxy also logs what becomes of its servers. */
const notOfRequest = /^[^{\n].*\n/gm

export class Spool {
  /** It is open for appending, so an old and a new HAProxy can share it. */
  readonly descriptor: number
  readonly #path: string
  readonly #onLines: (lines: string) => void
  readonly #buffer = Buffer.allocUnsafe(readBytes)
  #read = 0
  #freed = 0

  constructor(path: string, onLines: (lines: string) => void) {
    this.descriptor = openSync(path, 'a+', 0o600)
    this.#path = path
    this.#onLines = onLines
    setInterval(() => this.look(), lookMs).unref()
  }

  look(): void {
    const length = readSync(this.descriptor, this.#buffer, 0, readBytes, this.#read)
    const end = this.#buffer.subarray(0, length).lastIndexOf('\n') + 1
    if (end > 0) this.#onLines(this.#buffer.toString('utf8', 0, end).replace(notOfRequest, ''))
    this.#read += end
    const isBehind = fstatSync(this.descriptor).size - this.#read > 4 * freedBytes
    if (isBehind) this.#empty()
    else if (this.#read - this.#freed >= freedBytes) this.#free()
  }

  /** A hole loses nothing that is written meanwhile, and Node.js has no call that makes one. */
  #free(): void {
    this.#freed = this.#read
    const words = ['--punch-hole', '--offset', '0', '--length', `${this.#read}`, this.#path]
    execFile('fallocate', words, (error) => error && this.#empty())
  }

  #empty(): void {
    ftruncateSync(this.descriptor)
    this.#read = 0
    this.#freed = 0
  }
}
