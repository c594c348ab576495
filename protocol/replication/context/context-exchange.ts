/**
 * Copies the causal context between replicas, so that proof reaches new nodes and outlives its witnesses.
 *
 * A replica takes ranges only from a peer with the same root hash. It then holds whatever superseded those writes.
 */
import type { ClusterTime } from '../../base/cluster-time.ts'
import type { Config } from '../../base/config.ts'
import { type MemberId, type Millis, stampAt } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { EffectSink } from '../../contract/effect.ts'
import type { ContextAnswer, ContextAsk } from '../message.ts'
import type { RecordStorage } from '../record-storage.ts'
import type { RecordMap } from '../store/record-map.ts'
import { type CausalContext, secondOf } from './causal-context.ts'
import { comparePositions, type Position, packRanges, unpackRanges } from './range.ts'
import { readsContext } from './support.ts'

const firstWaitMs: Millis = 250
const longestWaitMs: Millis = 60_000

export interface ContextExchangeInit {
  readonly config: Config
  readonly time: ClusterTime
  readonly map: RecordMap
  readonly context: CausalContext
  readonly storage: RecordStorage
  readonly peers: () => readonly MemberId[]
}

type Pull = Pick<ContextAsk, 'isReply' | 'start'>

export class ContextExchange {
  readonly #init: ContextExchangeInit
  /** The peers to ask, in turn. */
  readonly #pulls = new SparseMap<MemberId, Pull>()
  #dueAt: Millis | undefined
  #waitMs = firstWaitMs
  #turn = 0

  constructor(init: ContextExchangeInit) {
    this.#init = init
  }

  deadline(): Millis | undefined {
    return this.#dueAt
  }

  /** A replica with nothing to offer or to look for waits until it is asked. */
  compareWith(member: MemberId, now: Millis): void {
    const { context } = this.#init
    if (!context.isEmpty || context.hasGap) this.#queue(member, { isReply: false }, now)
  }

  /** Compares with the preferred member if that is a peer, and otherwise with the next peer in turn. */
  compareWithAny(now: Millis, preferred?: MemberId): void {
    const peers = this.#capablePeers()
    if (preferred !== undefined && peers.includes(preferred)) this.compareWith(preferred, now)
    else if (peers.length > 0 && this.#pulls.size === 0)
      this.compareWith(peers[this.#turn++ % peers.length]!, now)
  }

  onDeadline(now: Millis, out: EffectSink): void {
    const { map, context } = this.#init
    const peers = this.#capablePeers()
    this.#dueAt = undefined
    for (const [to, pull] of [...this.#pulls]) {
      this.#pulls.delete(to)
      if (!peers.includes(to)) continue
      this.#pulls.set(to, pull)
      const { digest, unprovenUpTo } = context
      const root = map.tree.root()
      const message: ContextAsk = { type: 'context-ask', root, digest, unprovenUpTo, ...pull }
      out.push({ type: 'send', to, message })
      this.#waitMs = Math.min(2 * this.#waitMs, longestWaitMs)
      this.#dueAt = now + this.#waitMs
      return
    }
    this.#waitMs = firstWaitMs
  }

  onAsk(from: MemberId, ask: ContextAsk, now: Millis, out: EffectSink): void {
    const { map, context } = this.#init
    const { digest, unprovenUpTo } = context
    const mayLack = ask.digest !== digest || ask.unprovenUpTo > unprovenUpTo
    if (mayLack && !ask.isReply) this.#queue(from, { isReply: true }, now)
    if (ask.root !== map.tree.root()) return
    const ranges = context.slice(ask.start, ask.digest === digest ? 0 : limits.rangesPerMessage + 1)
    const [next] = ranges.splice(limits.rangesPerMessage)
    const message: ContextAnswer = {
      type: 'context-answer',
      root: ask.root,
      unprovenUpTo,
      ranges: packRanges(ranges),
      ...(next && { next: { author: next.author, from: next.from } }),
    }
    out.push({ type: 'send', to: from, message })
  }

  onAnswer(from: MemberId, answer: ContextAnswer, now: Millis): void {
    const { config, time, map, context, storage } = this.#init
    const pull = this.#pulls.get(from)
    if (pull === undefined || answer.root !== map.tree.root()) return
    const ranges = unpackRanges(answer.ranges)
    if (ranges === undefined || ranges.length > limits.rangesPerMessage) return
    const latest = stampAt(Math.floor(time.at(now)) + config.maxClockDriftMs)
    for (const range of ranges)
      context.addRange({ ...range, until: Math.min(range.until, secondOf(latest)) })
    context.markUnproven(Math.min(answer.unprovenUpTo, latest))
    if (answer.next === undefined) {
      this.#pulls.delete(from)
      context.setGap(false)
    } else if (isAfter(answer.next, pull.start))
      this.#pulls.set(from, { isReply: true, start: answer.next })
    storage.putContext()
    this.#waitMs = firstWaitMs
    this.#dueAt = now
  }

  #queue(member: MemberId, pull: Pull, now: Millis): void {
    if (this.#pulls.has(member)) return
    this.#pulls.set(member, pull)
    this.#dueAt = Math.min(this.#dueAt ?? Infinity, now + firstWaitMs)
  }

  #capablePeers(): MemberId[] {
    return this.#init.peers().filter((member) => readsContext(this.#init.map, member))
  }
}

function isAfter(next: Position, start: Position | undefined): boolean {
  return start === undefined || comparePositions(next, start) > 0
}
