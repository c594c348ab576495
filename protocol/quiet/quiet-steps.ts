/**
 * The steps that a quiet member makes with its row alone: it probes, answers its neighbours, postpones deaths that do
 * not concern it, skips old news of members, and notes that a write is durable which nobody waits for. Each method
 * either does what the full step would do, or changes nothing and returns false.
 */
import { hashName, hashWords } from '../base/hash.ts'
import { type EffectId, type MemberId, type Millis, stampsPerMs } from '../base/id.ts'
import { hasOnlyUpdates, isRejection } from '../broadcaster.ts'
import type { Effect, EffectSink } from '../contract/effect.ts'
import type { Event } from '../contract/event.ts'
import type { Broadcast, Message } from '../contract/message.ts'
import type { Ack, Join, Probe } from '../membership/message.ts'
import type { Parts } from '../parts.ts'
import type { PostponedDeaths } from './postponed-deaths.ts'
import { isQuietExchange, quietExchange, quietJoin } from './quiet-messages.ts'
import type { QuietRow } from './quiet-row.ts'
import { column, none, type QuietContent } from './quiet-rows.ts'

export class QuietSteps {
  readonly #parts: Parts
  readonly #row: QuietRow
  readonly #deaths: PostponedDeaths

  constructor(parts: Parts, row: QuietRow, deaths: PostponedDeaths) {
    this.#parts = parts
    this.#row = row
    this.#deaths = deaths
  }

  /** Returns false if the full core has to make the step. */
  step(event: Event, now: Millis, sink: EffectSink): boolean {
    switch (event.type) {
      case 'tick':
        return this.#probe(now, sink)
      case 'message-received':
        return this.#onMessage(event.from, event.message, now, sink)
      case 'broadcast-received':
        return (
          this.#isOldNews(event.broadcast, now) || this.#deaths.postpone(event.broadcast, now, sink)
        )
      case 'persisted':
        return this.#onPersisted(event.id, now, sink)
      default:
        return false
    }
  }

  /** The announcement of a return changes nothing if a neighbour or another broadcast has told of it. */
  #isOldNews(broadcast: Broadcast, now: Millis): boolean {
    if (!hasOnlyUpdates(broadcast) || now >= this.#row.deadline || !this.#deaths.isEmpty)
      return false
    const { membership, broadcaster } = this.#parts
    for (const { member, state, incarnation } of broadcast.updates) {
      const held = state === 'alive' ? membership.census.get(member) : undefined
      if (held?.state !== 'alive' || held.incarnation < incarnation) return false
    }
    return !isRejection(broadcaster.open(broadcast))
  }

  #onPersisted(id: EffectId, now: Millis, sink: EffectSink): boolean {
    const { replica } = this.#parts
    if (now >= this.#row.deadline || replica.isAwaited(id)) return false
    replica.onPersisted(id, now, sink)
    return true
  }

  #probe(now: Millis, sink: EffectSink): boolean {
    const { rows, row } = this.#row
    const neighbour = rows.probeNext(row, now)
    if (neighbour === none) return false
    const sequence = this.#row.get(column.sequence)
    sink.push(this.#exchange('probe', this.#row.memberAt(neighbour), sequence, now))
    if (rows.comparedWith !== none) sink.push(this.#join(this.#row.memberAt(rows.comparedWith)))
    return true
  }

  #onMessage(from: MemberId, message: Message, now: Millis, sink: EffectSink): boolean {
    if (message.type === 'join') return this.#onJoin(from, message, now)
    if (!isQuietExchange(message)) return false
    const { rows, row, root } = this.#row
    const neighbour = this.#row.neighbourOf(from)
    if (neighbour === none || message.exchange.root !== root) return false
    if (!this.#parts.timekeeper.isNear(message.exchange.clock, now)) return false
    const content = this.#contentOf(message)
    if (message.type === 'ack') return rows.onAck(row, neighbour, content, now)
    if (!rows.onProbe(row, neighbour, content, now)) return false
    sink.push(this.#exchange('ack', from, message.sequence, now))
    return true
  }

  /** The message has the same root as the row. */
  #contentOf({ sequence, incarnation }: Probe | Ack): QuietContent {
    const [high, low] = [this.#row.get(column.rootHigh), this.#row.get(column.rootLow)]
    return { sequence, incarnation, high, low }
  }

  #onJoin(from: MemberId, { incarnation, digest, isNew }: Join, now: Millis): boolean {
    const { rows, row } = this.#row
    const neighbour = this.#row.neighbourOf(from)
    if (neighbour === none || isNew) return false
    return rows.onJoin(row, neighbour, { sequence: 0, incarnation, ...hashWords(digest) }, now)
  }

  #join(to: MemberId): Effect {
    const digest = hashName(this.#row.get(column.digestHigh), this.#row.get(column.digestLow))
    return { type: 'send', to, message: quietJoin(this.#row.get(column.incarnation), digest) }
  }

  #exchange(type: 'probe' | 'ack', to: MemberId, sequence: number, now: Millis): Effect {
    const { root } = this.#row
    const incarnation = this.#row.get(column.incarnation)
    const clock = now * stampsPerMs
    return {
      type: 'send',
      to,
      message: quietExchange({ type, sequence, incarnation, root, clock }),
    }
  }
}
