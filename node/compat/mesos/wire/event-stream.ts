/** The answer to a SUBSCRIBE: events in RecordIO, for as long as both sides stay. */

import type { ServerResponse } from 'node:http'
import type { FastifyReply } from 'fastify'
import { isOpen, onClose, push } from '../../../http/event-stream.ts'
import { begin } from '../../../http/stream.ts'
import type { Codec, MediaType } from './codec.ts'
import { acceptedBy } from './negotiate.ts'
import { recordOf } from './recordio.ts'

/** A client that is this far behind is cut off, and subscribes again. That is 8 of the largest calls of 1 MiB. */
const unsentBytesMax = 8 * 1024 * 1024

export class EventStream<Event> {
  readonly #response: ServerResponse
  readonly #codec: Codec<Event>
  readonly #type: MediaType

  /** Sends the head of the answer, or throws a refusal with 406. The handler then returns `reply`. */
  constructor(reply: FastifyReply, codec: Codec<Event>, headers: { [name: string]: string } = {}) {
    this.#type = acceptedBy(reply.request)
    this.#response = reply.raw
    this.#codec = codec
    begin(reply, 200, { 'Content-Type': this.#type, ...headers })
  }

  get isOpen(): boolean {
    return isOpen(this.#response)
  }

  /** Each event is one chunk of HTTP, since some clients take a chunk for a record. A closed stream drops it. */
  send(event: Event): void {
    if (!this.isOpen) return
    const record = recordOf(this.#codec.encode(event, this.#type))
    // Without this, Node.js merges all writes of one tick into one chunk.
    this.#response.cork()
    push(this.#response, record, unsentBytesMax)
    this.#response.uncork()
  }

  /** Ends the stream behind the events that were sent. */
  end(): void {
    this.#response.end()
  }

  onClose(listener: () => void): void {
    onClose(this.#response, listener)
  }
}
