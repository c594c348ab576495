/**
 * Keeps the number of broadcasts bounded in a large and busy cluster. A broadcast costs every member milliseconds,
 * whatever it carries. So a member sends its signed batch of records to an aggregator, which broadcasts the batches of
 * many members as the parts of one message.
 *
 * Nothing depends on an aggregator. It cannot change a part, and a member that does not hear its batch in time
 * broadcasts it itself. Members need not agree on the aggregators, because each member aggregates what it is sent.
 */
import { largeClusterMembers } from '../base/config.ts'
import { earlier, isDue } from '../base/deadline.ts'
import { hashText } from '../base/hash.ts'
import type { MemberId, Millis } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { WindowCount } from '../base/window-count.ts'
import type { Broadcaster } from '../broadcaster.ts'
import type { EffectSink } from '../contract/effect.ts'
import type { Broadcast } from '../contract/message.ts'
import { Aggregator, isSmall } from './aggregator.ts'

export interface AggregationInit {
  readonly self: MemberId
  readonly broadcaster: Broadcaster
  presentCount(): number
  /** Whether an agent is present that cannot read a broadcast with parts. */
  hasOlderAgent(): boolean
  /** The member that has this name on the placement ring. */
  ownerOf(name: string): MemberId | undefined
}

interface Sent {
  readonly part: Broadcast
  readonly dueAt: Millis
}

/** Up to so many batches a second are broadcast directly, which saves them a hop and a wait. */
const directPerSecond = 10
/** A link that was opened for a message stays for this long. */
const linkMs = 60_000
/** The interval of a single aggregator. Several take longer ones, so that together they broadcast as often. */
const intervalMs = 100
const intervalMaxMs = 500
/** This covers a dial, the longest interval and the way through gossip. */
const echoMs = 1500
/** After a batch was not heard. An aggregator that has died is off the ring by then. */
const bypassMs = 5000

export class Aggregation {
  readonly #init: AggregationInit
  readonly #perSecond = new WindowCount(1000)
  readonly #perLinkTime = new WindowCount(linkMs)
  /** Only few members ever need one. */
  #aggregator: Aggregator | undefined
  /** The own batches that have not been heard yet, the oldest first. */
  #sent: readonly Sent[] = []
  #bypassUntil: Millis = 0
  #deadline: Millis | undefined

  constructor(init: AggregationInit) {
    this.#init = init
  }

  get deadline(): Millis | undefined {
    return this.#deadline
  }

  /** So many batches of records were heard or sent, each alone or as parts. */
  noteBatches(count: number, now: Millis): void {
    this.#perSecond.add(count, now)
    this.#perLinkTime.add(count, now)
  }

  /** Broadcasts a batch of this member, or has it broadcast. */
  publish(part: Broadcast, now: Millis, out: EffectSink): void {
    const to = this.#aggregatorFor(part, now)
    if (to === this.#init.self) return this.add(part, now, out)
    if (to === undefined) {
      this.noteBatches(1, now)
      out.push({ type: 'publish', broadcast: part })
      return
    }
    out.push({ type: 'send', to, message: { type: 'aggregate', part } })
    this.#sent = [...this.#sent, { part, dueAt: now + echoMs }]
    this.#setDeadline()
  }

  /** Takes a batch into this member's next broadcast. */
  add(part: Broadcast, now: Millis, out: EffectSink): void {
    if (part.records.length === 0 || !isSmall(part)) return
    this.#aggregator ??= new Aggregator()
    if (!this.#aggregator.hasRoomFor(part)) this.#flush(this.#aggregator, now, out)
    this.#aggregator.add(part)
    this.#setDeadline()
  }

  /** A batch of this member has come back as a part of a broadcast. */
  onEcho({ sequence }: Broadcast): void {
    this.#sent = this.#sent.filter(({ part }) => part.sequence !== sequence)
    this.#setDeadline()
  }

  /** Broadcasts what is due. */
  settle(now: Millis, out: EffectSink): void {
    if (!isDue(this.#deadline, now)) return
    const aggregator = this.#aggregator
    if (aggregator && isDue(aggregator.deadline, now)) this.#flush(aggregator, now, out)
    if (isDue(this.#sent[0]?.dueAt, now)) {
      for (const { part } of this.#sent) out.push({ type: 'publish', broadcast: part })
      this.#sent = []
      this.#bypassUntil = now + bypassMs
    }
    this.#setDeadline()
  }

  #flush(aggregator: Aggregator, now: Millis, out: EffectSink): void {
    const waitMs = Math.min(intervalMaxMs, intervalMs * this.#aggregatorCount(now))
    const parts = aggregator.take(now + waitMs)
    this.noteBatches(parts.length, now)
    out.push({ type: 'publish', broadcast: this.#init.broadcaster.aggregateOf(parts) })
  }

  /** Undefined if the batch is to be broadcast directly. */
  #aggregatorFor(part: Broadcast, now: Millis): MemberId | undefined {
    const init = this.#init
    if (init.presentCount() < largeClusterMembers || this.#perSecond.at(now) <= directPerSecond)
      return
    if (now < this.#bypassUntil || this.#sent.length >= limits.batchesAtAggregators) return
    if (!isSmall(part) || init.hasOlderAgent()) return
    return init.ownerOf(`aggregator/${(hashText(init.self) >>> 0) % this.#aggregatorCount(now)}`)
  }

  /** Each writer needs a link to its aggregator. The count doubles, so that few writers change theirs. */
  #aggregatorCount(now: Millis): number {
    const writers = Math.min(this.#init.presentCount(), this.#perLinkTime.at(now))
    let count = 1
    while (count * limits.writersPerAggregator < writers) count *= 2
    return count
  }

  #setDeadline(): void {
    this.#deadline = earlier(this.#aggregator?.deadline, this.#sent[0]?.dueAt)
  }
}
