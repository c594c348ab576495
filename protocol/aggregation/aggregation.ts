/**
 * Keeps the number of broadcasts bounded in a large and busy cluster. A broadcast costs every member milliseconds,
 * whatever it carries. So a member sends its signed batch of records to an aggregator, which broadcasts the batches of
 * many members as the parts of one message.
 *
 * The links of an aggregator are limited, so many writers need several. These pass their parts on to one of them, the
 * root, which merges them into one broadcast. A part is passed on only once.
 *
 * Nothing depends on an aggregator. It cannot change a part, and a member that does not hear its batch in time
 * broadcasts it itself. Members need not agree on the aggregators, because each member aggregates what it is sent.
 */
import { largeClusterMembers } from '../base/config.ts'
import { earliest, isDue } from '../base/deadline.ts'
import { hashText } from '../base/hash.ts'
import type { MemberId, Millis } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { WindowCount } from '../base/window-count.ts'
import type { Broadcaster } from '../broadcaster.ts'
import type { EffectSink } from '../contract/effect.ts'
import type { Broadcast } from '../contract/message.ts'
import { Aggregator, isSmall } from './aggregator.ts'
import { isBackground } from './background.ts'

export interface AggregationInit {
  readonly self: MemberId
  readonly broadcaster: Broadcaster
  presentCount(): number
  /** Whether an agent is present that cannot read a broadcast with parts. */
  hasOlderAgent(): boolean
  /** Whether the member's agent can be a root. */
  canMerge(member: MemberId): boolean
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
/** The interval of a single aggregator. It is longer where several share the writers. */
const intervalMs = 100
const intervalMaxMs = 500
/** An aggregator passes its parts on at this interval. The root's interval is shorter by as much. */
const passOnMs = 50
/** This covers the dials, the longest interval and the way through gossip. */
const echoMs = 1500
/** After a batch was not heard. An aggregator that has died is off the ring by then. */
const bypassMs = 5000

export class Aggregation {
  readonly #init: AggregationInit
  readonly #perSecond = new WindowCount(1000)
  readonly #perLinkTime = new WindowCount(linkMs)
  /** Only few members ever need one. */
  #aggregator: Aggregator | undefined
  /** The parts that wait to be passed on to the root. */
  #forRoot: Aggregator | undefined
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
    if (to === undefined) {
      this.noteBatches(1, now)
      out.push({ type: 'publish', broadcast: part })
      return
    }
    this.#sent = [...this.#sent, { part, dueAt: now + echoMs }]
    if (to === this.#init.self) this.add(part, now, out)
    else out.push({ type: 'send', to, message: { type: 'aggregate', part } })
    this.#setDeadline()
  }

  /** Takes the batch of a writer. */
  add(part: Broadcast, now: Millis, out: EffectSink): void {
    if (!isSmall(part) || this.#rootFor(part, now) === undefined) return this.merge(part, now, out)
    this.#forRoot ??= new Aggregator()
    // The root could add nothing to a full broadcast.
    if (!this.#forRoot.hasRoomFor(part))
      this.#broadcast(this.#forRoot.take(now + passOnMs), now, out)
    this.#forRoot.add(part)
    this.#setDeadline()
  }

  /** Takes a batch into this member's next broadcast. */
  merge(part: Broadcast, now: Millis, out: EffectSink): void {
    const isEmpty = part.records.length === 0 && part.availability === undefined
    if (isEmpty || !isSmall(part)) return
    this.#aggregator ??= new Aggregator()
    if (!this.#aggregator.hasRoomFor(part)) this.#flush(this.#aggregator, now, out)
    const mayWait = isBackground(part) && part.availability === undefined
    this.#aggregator.add(part, mayWait ? now + intervalMaxMs - passOnMs : now)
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
    const forRoot = this.#forRoot
    if (forRoot && isDue(forRoot.deadline, now)) this.#passOn(forRoot, now, out)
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
    this.#broadcast(aggregator.take(now + Math.max(intervalMs, waitMs - passOnMs)), now, out)
  }

  #passOn(waiting: Aggregator, now: Millis, out: EffectSink): void {
    const parts = waiting.take(now + passOnMs)
    const to = this.#rootFor(parts[0]!, now)
    if (to === undefined) this.#broadcast(parts, now, out)
    else out.push({ type: 'send', to, message: { type: 'aggregate-merge', parts } })
  }

  #broadcast(parts: readonly Broadcast[], now: Millis, out: EffectSink): void {
    for (const part of parts) if (part.author === this.#init.self) this.onEcho(part)
    this.noteBatches(parts.length, now)
    out.push({ type: 'publish', broadcast: this.#init.broadcaster.aggregateOf(parts) })
  }

  /** Undefined if the batch is to be broadcast directly. */
  #aggregatorFor(part: Broadcast, now: Millis): MemberId | undefined {
    const init = this.#init
    if (init.presentCount() < largeClusterMembers) return
    if (this.#perSecond.at(now) <= directPerSecond && !isBackground(part)) return
    if (now < this.#bypassUntil || this.#sent.length >= limits.batchesAtAggregators) return
    if (!isSmall(part) || init.hasOlderAgent()) return
    return init.ownerOf(`aggregator/${this.#numberFor(part, now)}`)
  }

  /** Undefined if this member is to broadcast the part itself. */
  #rootFor(part: Broadcast, now: Millis): MemberId | undefined {
    const init = this.#init
    const number = this.#numberFor(part, now)
    const root = init.ownerOf(`aggregator/${number - (number % limits.aggregatorsPerRoot)}`)
    return root !== undefined && root !== init.self && init.canMerge(root) ? root : undefined
  }

  /** The number of the aggregator of the part's author. */
  #numberFor({ author }: Broadcast, now: Millis): number {
    return (hashText(author) >>> 0) % this.#aggregatorCount(now)
  }

  /** Each writer may need a link to its aggregator. The count doubles, so that few writers change theirs. */
  #aggregatorCount(now: Millis): number {
    const writers = Math.min(this.#init.presentCount(), this.#perLinkTime.at(now))
    let count = 1
    while (count * limits.writersPerAggregator < writers) count *= 2
    return count
  }

  #setDeadline(): void {
    this.#deadline = earliest(
      this.#aggregator?.deadline,
      this.#forRoot?.deadline,
      this.#sent[0]?.dueAt,
    )
  }
}
