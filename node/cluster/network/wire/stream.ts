/**
 * Wraps a libp2p stream as a Duplex of Node.js, so that HTTP runs over it as over a socket: with back-pressure both
 * ways, half-closed connections, and an error if the other side vanishes.
 *
 * It works around three things. When a connection is cut, its streams end as if everything had been read; so a stream
 * counts as ended only if the other side has closed it properly. And `onDrain()` of the stream resolves at once
 * from its second use on; so the event is used instead. And `resume()` first gives us what has come meanwhile, and then
 * asks for more, even if we have paused the stream again in between. So we pause it after that, or the stream would be
 * reset as soon as more has come than it may hold.
 */
import { Duplex } from 'node:stream'
import type { Stream, StreamCloseEvent, StreamMessageEvent } from '@libp2p/interface'
import { noteStreamed } from '../../../base/garbage.ts'
import { timing } from './timing.ts'

type Callback = (error?: Error | null) => void

export function toDuplex(stream: Stream): Duplex {
  return new StreamDuplex(stream)
}

class StreamDuplex extends Duplex {
  readonly #stream: Stream
  /** The other side has closed its half of the stream. */
  #ended = false
  #afterDrain: Callback | undefined
  /** Whether the reader wants more than it was given last. */
  #wantsMore = true
  #isResuming = false

  constructor(stream: Stream) {
    super({ allowHalfOpen: true })
    this.#stream = stream
    stream.addEventListener('drain', () => this.#onDrain())
    stream.addEventListener('remoteCloseWrite', () => {
      this.#ended = true
    })
    stream.addEventListener('end', () => this.#onEnd())
    stream.addEventListener('close', (event) => this.#onClose(event))
    stream.addEventListener('message', (event) => this.#onData(event))
  }

  override _read(): void {
    if (this.#stream.readStatus !== 'paused') return
    this.#wantsMore = true
    this.#isResuming = true
    this.#stream.resume()
    this.#isResuming = false
    this.#pauseIfFull()
  }

  #pauseIfFull(): void {
    if (this.#wantsMore || this.#isResuming) return
    if (this.#stream.readStatus === 'readable') this.#stream.pause()
  }

  override _write(chunk: Uint8Array, _encoding: BufferEncoding, callback: Callback): void {
    noteStreamed(chunk.byteLength)
    try {
      if (this.#stream.send(chunk)) callback()
      else this.#afterDrain = callback
    } catch (error) {
      callback(asError(error))
    }
  }

  override _writev(chunks: { chunk: Uint8Array }[], callback: Callback): void {
    this._write(Buffer.concat(chunks.map(({ chunk }) => chunk)), 'utf8', callback)
  }

  override _final(callback: Callback): void {
    // There is no time limit, as a slow reader must get everything. The wait ends with the connection at the latest.
    this.#stream.close().then(
      () => callback(),
      (error) => callback(asError(error)),
    )
  }

  override _destroy(error: Error | null, callback: Callback): void {
    const { status } = this.#stream
    if (status === 'open' || status === 'closing') {
      this.#stream.abort(error ?? new Error('given up by its reader'))
    }
    this.#settleWrite(error ?? new Error('given up'))
    callback(error)
  }

  #onData(event: StreamMessageEvent): void {
    if (this.destroyed) return
    noteStreamed(event.data.byteLength)
    const chunks = event.data instanceof Uint8Array ? [event.data] : event.data
    for (const chunk of chunks) this.#wantsMore = this.push(chunk)
    this.#pauseIfFull()
  }

  #onDrain(): void {
    this.#settleWrite(null)
  }

  #settleWrite(error: Error | null): void {
    const callback = this.#afterDrain
    this.#afterDrain = undefined
    callback?.(error)
  }

  #onEnd(): void {
    if (this.#ended && !this.destroyed) this.push(null)
  }

  #onClose(event: StreamCloseEvent): void {
    const cut = event.error !== undefined || !this.#ended
    if (cut) this.destroy(event.error ?? new Error('the connection closed'))
  }
}

function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error))
}

/** Adds to the caller's signal the time limit for reaching a member and opening a stream. */
export function openLimit(signal?: AbortSignal): AbortSignal {
  const limit = AbortSignal.timeout(timing.dialMs + timing.proofMs)
  return signal === undefined ? limit : AbortSignal.any([limit, signal])
}
