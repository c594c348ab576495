/**
 * Sends events to the clients that follow them. The last events are kept in a ring. A client that comes back names
 * the last event that it has had, gets all that came after it, and is told if some of them are no longer kept. A
 * client that reads too slowly is disconnected, and comes back in the same way.
 *
 * The id of an event is `<life>.<number>`. Numbers begin with 1 at each start of the agent, and the life, drawn at
 * random at the start, shows whether a client's number is from before a restart.
 */

import { randomBytes } from 'node:crypto'
import type { ServerResponse } from 'node:http'
import { Fifo } from '../../base/fifo.ts'
import { httpLimits } from '../../base/limits.ts'
import { EventClients, push } from '../../http/event-stream.ts'
import type { AgentEvent } from '../backend.ts'

/** An event as clients see it. */
export interface PublicEvent {
  readonly id: string
  readonly at: number
  readonly type: string
  readonly [field: string]: unknown
}

export interface Follower {
  readonly response: ServerResponse
  readonly wants: (event: PublicEvent) => boolean
}

export class EventFeed {
  readonly #life: string
  readonly #present: (event: AgentEvent) => { type: string; [field: string]: unknown }
  readonly #followers: EventClients<Follower>
  /** Frames are made when they are sent, because most events are never read. */
  readonly #ring = new Fifo<PublicEvent>()

  constructor(
    present: (event: AgentEvent) => { type: string; [field: string]: unknown },
    keepAliveMs: number,
    life: string = randomBytes(4).toString('hex'),
  ) {
    this.#life = life
    this.#present = present
    this.#followers = new EventClients({ keepAliveMs })
  }

  get isFull(): boolean {
    return this.#followers.isFull
  }

  publish(event: AgentEvent): void {
    const { type, ...fields } = this.#present(event)
    const shown = { id: `${this.#life}.${event.id}`, at: event.at, type, ...fields }
    this.#ring.push(shown)
    if (this.#ring.length > httpLimits.eventsKept) this.#ring.shift()
    const following = this.#followers.all.filter((follower) => follower.wants(shown))
    if (following.length === 0) return
    const frame = frameOf(shown.id, type, shown)
    for (const { response } of following) push(response, frame)
  }

  /** Sends the events that came after `lastId`, or the last `tail` ones where there is no `lastId`. */
  replay(follower: Follower, lastId: string | undefined, tail: number): void {
    const kept = [...this.#ring]
    const wanted = (events: readonly PublicEvent[]) =>
      events.filter(follower.wants).map((event) => frameOf(event.id, event.type, event))
    if (lastId === undefined) {
      const frames = tail === 0 ? [] : wanted(kept).slice(-tail)
      return push(follower.response, frames.join(''))
    }
    const seen = kept.findIndex(({ id }) => id === lastId)
    const missed = seen < 0 && !this.#isJustBefore(lastId, kept[0])
    const gap = missed ? frameOf(undefined, 'gap', { type: 'gap', after: lastId }) : ''
    push(follower.response, gap + wanted(kept.slice(seen + 1)).join(''))
  }

  follow(follower: Follower): void {
    this.#followers.add(follower)
  }

  close(): void {
    this.#followers.stop()
    for (const { response } of this.#followers.all) response.end()
  }

  #isJustBefore(lastId: string, first: PublicEvent | undefined): boolean {
    const [life, number] = lastId.split('.')
    if (life !== this.#life) return false
    return first === undefined || first.id === `${life}.${Number(number) + 1}`
  }
}

function frameOf(id: string | undefined, type: string, data: unknown): string {
  const named = id === undefined ? '' : `id: ${id}\n`
  return `${named}event: ${type}\ndata: ${JSON.stringify(data)}\n\n`
}
