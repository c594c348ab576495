/**
 * Clients that follow a service. Each gets it as it is now, and again after each change. All of it is sent each time,
 * so a client that comes back has missed nothing.
 */
import type { ServerResponse } from 'node:http'
import type { FastifyReply } from 'fastify'
import { beginEvents, EventClients, push } from '../../http/event-stream.ts'
import { RequestProblem } from '../../http/problem.ts'
import type { Backend } from '../backend.ts'

interface Watch {
  readonly name: string
  readonly response: ServerResponse
  /** What the client has got last. */
  sent: string
}

/** Changes come in groups. */
const gatherMs = 100

export class ServiceWatches {
  readonly #backend: Pick<Backend, 'subscribe' | 'resolver'>
  readonly #read: () => (name: string) => object | undefined
  readonly #watches = new EventClients<Watch>({ start: () => this.#follow() })

  /** `read` returns a function that shows services as they are now, or returns undefined for an unknown one. */
  constructor(
    backend: Pick<Backend, 'subscribe' | 'resolver'>,
    read: () => (name: string) => object | undefined,
  ) {
    this.#backend = backend
    this.#read = read
  }

  add(name: string, reply: FastifyReply): FastifyReply {
    if (this.#watches.isFull)
      throw new RequestProblem('overloaded', 'too many clients are already watching services')
    const watch = { name, response: reply.raw, sent: '' }
    this.#watches.add(watch)
    beginEvents(reply)
    this.#tell([watch])
    return reply
  }

  /** Returns a function that ends it. */
  #follow(): () => void {
    let timer: NodeJS.Timeout | undefined
    const look = () => {
      timer = undefined
      this.#tell(this.#watches.all)
    }
    const lookSoon = (): void => {
      timer ??= setTimeout(look, gatherMs)
    }
    const ends = [this.#backend.subscribe(lookSoon), this.#backend.resolver?.listen(lookSoon)]
    return () => {
      for (const end of ends) end?.()
      clearTimeout(timer)
    }
  }

  #tell(watches: readonly Watch[]): void {
    const show = this.#read()
    for (const watch of watches) {
      const { name, response, sent } = watch
      const text = JSON.stringify(show(name))
      if (text === undefined || text === sent) continue
      watch.sent = text
      push(response, `event: service\ndata: ${text}\n\n`)
    }
  }
}
