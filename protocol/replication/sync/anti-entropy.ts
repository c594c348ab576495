/**
 * Repairs what gossip has missed. Neighbours on the probe rings tell each other their root hashes all the time. A
 * root that differs for longer than new records need to arrive starts a comparison (session.ts): first of what either
 * side learned since the two last had the same root, then of the Merkle trees. (Demers et al., PODC 1987, section
 * 1.3; the tree is Dynamo's, SOSP 2007, section 4.7.)
 *
 * Of two neighbours the one with the smaller id leads, and the other gives it time, so they rarely both start. A
 * member leads few comparisons at a time and answers few, so a new member is not sent the same records by everyone.
 * While writes go on all the time, roots hardly ever match; a comparison that found only what gossip was about to
 * bring anyway holds off all others for an interval. In a large cluster they are rarer still (storm-pace.ts).
 */

import type { ClusterTime } from '../../base/cluster-time.ts'
import type { Config } from '../../base/config.ts'
import { Deadlines } from '../../base/deadline.ts'
import { compareText, type MemberId, type Millis, millisOf } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import type { Random } from '../../base/random.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { EffectSink } from '../../contract/effect.ts'
import { kinds } from '../../records/kinds.ts'
import type { SyncAnswer, SyncAsk, SyncRoot } from '../message.ts'
import type { RecordApplier } from '../record-applier.ts'
import { packNames, unpackNames } from '../store/packed-hashes.ts'
import type { ReplicaRecord } from '../store/record.ts'
import type { RecordMap } from '../store/record-map.ts'
import { answerTo, withMore } from './answer.ts'
import { CatchUp } from './catch-up.ts'
import { describeEntries } from './comparison.ts'
import type { DeltaLog } from './delta-log.ts'
import { Failures } from './failures.ts'
import { PeerTable } from './peer-table.ts'
import { Session } from './session.ts'
import { StormPace } from './storm-pace.ts'

/** How often a question is asked in all before the other side is given up. */
const attemptsMax = 3

export interface AntiEntropyInit {
  readonly config: Config
  readonly self: MemberId
  readonly random: Random
  readonly time: ClusterTime
  readonly map: RecordMap
  readonly log: DeltaLog
  readonly applier: RecordApplier
  readonly peers: () => readonly MemberId[]
  readonly presentCount: () => number
  readonly isPresent: (member: MemberId) => boolean
  readonly isNeighbour: (member: MemberId) => boolean
  /** See `GossipQueue.isStorm`. */
  readonly isStorm: (now: Millis) => boolean
  readonly isJoining: () => boolean
  /** Is called whenever `hasCompared` is confirmed. */
  readonly onCompared: (now: Millis) => void
}

export class AntiEntropy {
  readonly failures = new Failures()
  readonly catchUp: CatchUp
  /** In this life it has held the same as a neighbour, or has completed a comparison with one. */
  hasCompared = false
  /** The same with an established node, while this one was joining (placement/state/joining.ts). */
  hasJoined = false
  readonly #init: AntiEntropyInit
  readonly #map: RecordMap
  readonly #config: Config
  readonly #peers: PeerTable
  /** Comparisons that this member leads. */
  readonly #sessions = new SparseMap<MemberId, Session>()
  readonly #deadlines = new Deadlines()
  readonly #pace: StormPace
  /** No comparison is begun before this. */
  #quietUntil: Millis = 0
  #lastId = 0
  #isPaused = false

  constructor(init: AntiEntropyInit) {
    this.#init = init
    this.#map = init.map
    this.#config = init.config
    this.#peers = new PeerTable(init)
    this.catchUp = new CatchUp(this.#peers, init.peers)
    this.#pace = new StormPace(init.config.antiEntropyIntervalMs)
  }

  /** A member has told its root, with a probe or an ack, or else in a `sync-…` message. */
  onPeerRoot(from: MemberId, root: string, now: Millis, isSync = false): void {
    const peer = this.#peers.get(from)
    peer.root = root
    peer.heardAt = now
    if (root === this.#map.tree.root()) this.#noteEqual(from, now)
    else if (peer.differsSince === undefined) {
      if (!isSync && this.#expectsDifferences(now) && !this.#pace.takeTurn(now)) return
      peer.differsSince = now
      this.#schedule(from, now + this.#patience(from))
    }
  }

  onLinkOpened(member: MemberId, now: Millis, out: EffectSink): void {
    if (!this.#leads(member) || this.#isPaused) return
    if (this.#expectsDifferences(now) && !this.#init.isNeighbour(member)) return
    this.#sendRoot(member, { isReply: false }, out)
  }

  /** Whether a root that differs says nothing, because new records are always under way. */
  #expectsDifferences(now: Millis): boolean {
    return this.hasCompared && !this.#init.isJoining() && this.#init.isStorm(now)
  }

  /** Compares nothing while the time is in doubt, because the root hash depends on it. */
  pause(): void {
    this.#isPaused = true
  }

  /**
   * The time has become known, or has changed. What was refused until now, here or there, may be taken now, so all is
   * compared again.
   */
  compareAnew(now: Millis, out: EffectSink): void {
    this.#isPaused = false
    this.#quietUntil = now
    for (const member of this.#init.peers()) {
      this.#putOff(member, now)
      this.#sendRoot(member, { isReply: false }, out)
    }
  }

  onMembersChanged(members: readonly MemberId[]): void {
    for (const member of members) {
      if (this.#peers.find(member) === undefined || this.#init.isPresent(member)) continue
      this.#peers.forget(member)
      this.#endSession(member)
      this.#deadlines.clear(`start/${member}`)
    }
  }

  onRoot(from: MemberId, message: SyncRoot, now: Millis, out: EffectSink): void {
    if (this.#isPaused) return
    if (!message.onlyOutages) this.#echoOutages(from, message, out)
    this.onPeerRoot(from, nameOf(message.root), now, true)
    if (message.onlyOutages) return
    if (!message.isReply) this.#sendRoot(from, { isReply: true }, out)
    else if (this.#peers.get(from).differsSince !== undefined) this.#start(from, now, out)
  }

  onAsk(from: MemberId, ask: SyncAsk, now: Millis, out: EffectSink): void {
    const isBusy = this.#isPaused || this.#isBusyFor(from, now)
    this.#echoOutages(from, ask, out)
    const { handBack } = this.#init.applier.receive(from, ask.records ?? [], now)
    const root = packNames([this.#map.tree.root()])
    if (isBusy) {
      const busy = { type: 'sync-answer', id: ask.id, root, busy: true } as const
      out.push({ type: 'send', to: from, message: busy })
      return
    }
    this.#peers.get(from).askedAt = now
    this.#endSession(from)
    this.onPeerRoot(from, nameOf(ask.root), now)
    const answer = answerTo(this.#map, ask, root, this.#peers.learnedSinceEqual(from))
    out.push({ type: 'send', to: from, message: withMore(answer, handBack) })
  }

  onAnswer(from: MemberId, answer: SyncAnswer, now: Millis, out: EffectSink): void {
    const session = this.#sessions.get(from)
    const { applier } = this.#init
    const { joined, handBack, isComplete } = applier.receive(from, answer.records ?? [], now)
    if (session !== undefined && !isComplete) session.endsJoining = false
    if (session?.ask?.id !== answer.id) return this.failures.noteLateAnswer()
    session.handOverToo(handBack)
    this.#noteUse(session, joined, now)
    if (session.isUseful) this.catchUp.noteUnfinished(from, now)
    this.#peers.get(from).root = nameOf(answer.root)
    if (answer.busy === true) return this.#putOff(from, now + this.#config.antiEntropySettleMs)
    session.take(answer)
    if (this.#peers.isEqual(from)) this.#finish(from, session, now)
    else this.#ask(from, session, now, out)
  }

  /** See `PeerTable.apartMs`. */
  apartMs(now: Millis): Millis {
    return this.#peers.apartMs(this.#init.peers(), now)
  }

  /** Whether no comparison is under way or awaited. */
  get isAtRest(): boolean {
    return this.#sessions.size === 0 && this.#deadlines.next() === undefined
  }

  agreesWith(member: MemberId): boolean {
    return this.#peers.isEqual(member)
  }

  /** See `PeerTable.noteEqualAt`. */
  noteAgreed(
    member: MemberId,
    at: Millis,
    held: { readonly root: string; readonly position: number },
  ): void {
    this.#peers.noteEqualAt(member, at, held)
  }

  deadline(): Millis | undefined {
    return this.#deadlines.next()
  }

  onDeadlines(now: Millis, out: EffectSink): void {
    for (const key of this.#deadlines.due(now)) {
      const member = key.slice(key.indexOf('/') + 1)
      if (key.startsWith('start/')) this.#startIfDue(member, now, out)
      else this.#askAgain(member, now, out)
    }
  }

  #leads(member: MemberId): boolean {
    return compareText(this.#init.self, member) < 0
  }

  /** For how long a root may differ before we start. Whoever does not lead waits twice as long. */
  #patience(member: MemberId): Millis {
    const settleMs = this.#config.antiEntropySettleMs
    const spread = this.#init.random.below(Math.floor(settleMs / 2) + 1)
    return (this.#leads(member) ? settleMs : 2 * settleMs) + spread
  }

  #quietUntilFor(member: MemberId): Millis {
    return Math.max(this.#quietUntil, this.#peers.get(member).quietUntil)
  }

  #schedule(member: MemberId, at: Millis): void {
    this.#deadlines.set(`start/${member}`, Math.max(at, this.#quietUntilFor(member)))
  }

  #startIfDue(member: MemberId, now: Millis, out: EffectSink): void {
    const quietUntil = this.#quietUntilFor(member)
    if (!this.#init.peers().includes(member)) this.#peers.get(member).differsSince = undefined
    else if (this.#peers.isEqual(member)) this.#noteEqual(member, now)
    else if (now < quietUntil) this.#schedule(member, quietUntil)
    else this.#start(member, now, out)
  }

  #start(member: MemberId, now: Millis, out: EffectSink): void {
    if (this.#sessions.has(member)) return
    const mustWait = this.#isPaused || this.#peers.isAsking(member, now)
    if (mustWait || this.#sessions.size >= limits.syncSessions)
      return this.#schedule(member, now + this.#config.antiEntropySettleMs)
    const keys = this.#peers.learnedSinceEqual(member)
    const recent = keys && describeEntries(this.#map, keys)
    const session = new Session(this.#map, recent)
    session.endsJoining = this.#canEndJoining(member)
    this.#sessions.set(member, session)
    this.#deadlines.clear(`start/${member}`)
    this.#ask(member, session, now, out)
  }

  #ask(member: MemberId, session: Session, now: Millis, out: EffectSink): void {
    const ask = session.next(++this.#lastId)
    if (ask === undefined) return this.#finish(member, session, now)
    this.#noteUse(session, ask.records ?? [], now)
    this.#send(member, ask, now, out)
  }

  #send(to: MemberId, ask: SyncAsk, now: Millis, out: EffectSink): void {
    out.push({ type: 'send', to, message: ask })
    const timeoutMs = this.#config.antiEntropyTimeoutMs * this.failures.slowdown
    this.#deadlines.set(`ask/${to}`, now + timeoutMs)
  }

  #askAgain(member: MemberId, now: Millis, out: EffectSink): void {
    const session = this.#sessions.get(member)
    if (session?.ask === undefined) return
    session.attempts += 1
    this.catchUp.noteUnfinished(member, now)
    if (session.attempts < attemptsMax) return this.#send(member, session.ask, now, out)
    this.#putOff(member, now + this.#config.antiEntropySettleMs)
    this.failures.add(now)
  }

  #finish(member: MemberId, session: Session, now: Millis): void {
    this.#noteCompared(member, now)
    this.hasJoined ||= session.endsJoining
    const isEqual = this.#peers.isEqual(member)
    if (session.isUseful) this.#pace.onRepaired(now)
    if (!isEqual && !session.isUseful) this.#quietUntil = now + this.#config.antiEntropyIntervalMs
    this.#putOff(member, isEqual ? now : now + this.#config.antiEntropyIntervalMs)
    if (isEqual) this.#noteEqual(member, now)
  }

  /** Leaves the member alone until then. Its next root that differs counts as the first. */
  #putOff(member: MemberId, until: Millis): void {
    const peer = this.#peers.get(member)
    this.#endSession(member)
    peer.differsSince = undefined
    peer.quietUntil = until
  }

  #endSession(member: MemberId): void {
    this.#sessions.delete(member)
    this.#deadlines.clear(`ask/${member}`)
  }

  #noteEqual(member: MemberId, now: Millis): void {
    this.#noteCompared(member, now)
    this.hasJoined ||= this.#canEndJoining(member)
    this.#peers.noteEqual(member, now)
    this.#deadlines.clear(`start/${member}`)
  }

  #canEndJoining(member: MemberId): boolean {
    if (!this.#init.isJoining()) return false
    const node = kinds.node.read(this.#map.get(kinds.node.key(member))?.versions[0]?.body ?? null)
    return node !== undefined && !node.isJoining
  }

  #noteCompared(member: MemberId, now: Millis): void {
    this.failures.clear()
    this.hasCompared = true
    this.#init.onCompared(now)
    this.catchUp.noteCompared(member, now)
  }

  /** When two members ask each other at once, the question of the one with the smaller id stands. */
  #isBusyFor(member: MemberId, now: Millis): boolean {
    if (this.#sessions.has(member) && this.#leads(member)) return true
    if (this.#peers.isAsking(member, now)) return false
    return this.#peers.countAsking(now) >= limits.syncSessions
  }

  /** A session is useful if it has moved a record that is so old that gossip should have brought it. */
  #noteUse(session: Session, moved: readonly ReplicaRecord[], now: Millis): void {
    const settledAt = this.#init.time.at(now) - this.#config.antiEntropySettleMs
    if (moved.some((record) => millisOf(record.stamp) < settledAt)) session.isUseful = true
  }

  #sendRoot(to: MemberId, said: Omit<SyncRoot, 'type' | 'root'>, out: EffectSink): void {
    const root = packNames([this.#map.tree.root()])
    out.push({ type: 'send', to, message: { type: 'sync-root', root, ...said } })
  }

  /**
   * After a long outage, an earlier release does not vote until a peer has reported its outages. If those equal its
   * own, it drops no records.
   */
  #echoOutages(to: MemberId, { outages }: Pick<SyncRoot, 'outages'>, out: EffectSink): void {
    if (outages?.off !== undefined)
      this.#sendRoot(to, { isReply: true, onlyOutages: true, outages }, out)
  }
}

function nameOf(root: Uint8Array): string {
  return unpackNames(root)[0] ?? ''
}
