/** The body of a request. A short one is kept, so that a second instance can get it after the first has failed. */
import { Readable } from 'node:stream'
import { ingressLimits } from '../table/limits.ts'

export class RequestBody {
  readonly #source: Readable
  readonly #mayGoOn: (bytes: number) => boolean
  #kept: Buffer[] | undefined = []
  #bytes = 0
  #isRead = false
  #reader: Readable | undefined

  /** `mayGoOn` is asked for each piece, with the bytes that have come so far. */
  constructor(source: Readable, mayGoOn: (bytes: number) => boolean) {
    this.#source = source
    this.#mayGoOn = mayGoOn
  }

  /** Whether all that has come is still there. */
  get isWhole(): boolean {
    return this.#kept !== undefined
  }

  /** Returns the body from its beginning. Nothing is taken from the client until somebody reads it. */
  open(): Readable {
    const reader: Readable = new Readable({ read: () => this.#reader === reader && this.#read() })
    reader.on('error', () => undefined)
    for (const chunk of this.#kept ?? []) reader.push(chunk)
    if (this.#source.readableEnded) reader.push(null)
    this.#reader = reader
    return reader
  }

  /** The last reader gets no more. */
  hold(): void {
    this.#reader = undefined
    this.#source.pause()
  }

  /** The rest goes nowhere. Else the client could not finish its request. */
  discard(): void {
    this.#reader = undefined
    this.#source.removeAllListeners('data').resume()
  }

  #read(): void {
    if (!this.#isRead) {
      this.#source.on('data', (chunk: Buffer) => this.#take(chunk))
      this.#source.on('end', () => this.#reader?.push(null))
    }
    this.#isRead = true
    this.#source.resume()
  }

  #take(chunk: Buffer): void {
    this.#bytes += chunk.length
    if (!this.#mayGoOn(this.#bytes)) return
    if (this.#bytes > ingressLimits.replayBytes) this.#kept = undefined
    this.#kept?.push(chunk)
    if (!this.#reader?.push(chunk)) this.#source.pause()
  }
}
