/**
 * Pushes events to clients over responses that stay open. Events cannot wait for a client, so one that reads too slowly
 * is disconnected and has to connect again.
 */
import type { ServerResponse } from 'node:http'
import type { FastifyReply } from 'fastify'
import { httpLimits } from '../base/limits.ts'
import { begin } from './stream.ts'

export function isOpen(response: ServerResponse): boolean {
  return !response.writableEnded && !response.destroyed
}

/** The length of the largest chunk that each client was sent. */
const largestChunks = new WeakMap<ServerResponse, number>()

/**
 * Disconnects the client if more than `unsentMax` bytes already wait for it, besides its largest chunk. One chunk, such
 * as a replay, can be above the limit by itself. A closed response drops the chunk.
 */
export function push(
  response: ServerResponse,
  chunk: string | Uint8Array,
  unsentMax: number = httpLimits.eventClientBytes,
): void {
  if (chunk.length === 0 || !isOpen(response)) return
  const largest = largestChunks.get(response) ?? 0
  if (response.writableLength > unsentMax + largest) return void response.destroy()
  largestChunks.set(response, Math.max(largest, chunk.length))
  response.write(chunk)
}

/** Calls the listener once, whichever side ends the stream, and also if the client has gone already. */
export function onClose(response: ServerResponse, listener: () => void): void {
  if (response.closed) queueMicrotask(listener)
  else response.once('close', listener)
}

/** Sends the headers of a stream of server-sent events. The handler then returns `reply`. */
export function beginEvents(reply: FastifyReply): void {
  begin(reply, 200, { 'content-type': 'text/event-stream; charset=utf-8' })
}

export interface EventClientsOptions {
  /** A comment that keeps proxies from closing an idle connection. */
  readonly keepAliveText?: string
  readonly keepAliveMs?: number
  /** Starts the source of the events when the first client comes. Its result is called when the last has left. */
  readonly start?: () => () => void
}

/** The clients of one stream of server-sent events. Nothing runs while there are none. */
export class EventClients<Client extends { readonly response: ServerResponse }> {
  readonly #options: EventClientsOptions
  readonly #clients = new Set<Client>()
  #stop: (() => void) | undefined

  constructor(options: EventClientsOptions) {
    this.#options = options
  }

  /** Each API refuses further clients in its own words. */
  get isFull(): boolean {
    return this.#clients.size >= httpLimits.eventClients
  }

  get all(): Client[] {
    return [...this.#clients]
  }

  add(client: Client): void {
    this.#stop ??= this.#start()
    this.#clients.add(client)
    onClose(client.response, () => {
      this.#clients.delete(client)
      if (this.#clients.size === 0) this.stop()
    })
  }

  /** Stops the source and the keep-alive comments. The responses stay open. */
  stop(): void {
    this.#stop?.()
    this.#stop = undefined
  }

  #start(): () => void {
    const { start, keepAliveText = ': keep-alive\n\n', keepAliveMs = 15_000 } = this.#options
    const stopSource = start?.()
    const timer = setInterval(() => {
      for (const { response } of this.#clients) push(response, keepAliveText)
    }, keepAliveMs).unref()
    return () => {
      clearInterval(timer)
      stopSource?.()
    }
  }
}
