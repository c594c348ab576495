/**
 * Sees to it that a client's write has enough copies before it is acknowledged. A write that is on the disk here is
 * sent to as many other members as its client asked for copies, less one; they answer once it is on their disks.
 * Members are asked in turn, and one that does not answer is passed over for another.
 *
 * A message costs the same whatever is in it, so writes go out in rounds. While `replicateBatches` rounds are under
 * way further writes gather, and the next round carries all of them, in one message for each member. A single write
 * goes out at once, and 64 clients share a message. (It is group commit, applied to the network.)
 *
 * Where a few messages reach the whole cluster, concurrent writes are copied to all members and are not
 * broadcast. So each record crosses each link once. If a member does not answer, the records are broadcast after all.
 */

import type { Config } from '../base/config.ts'
import { Deadlines } from '../base/deadline.ts'
import type { MemberId, Millis, RequestId } from '../base/id.ts'
import { invariant } from '../base/invariant.ts'
import { limits } from '../base/limits.ts'
import { Patience } from '../base/patience.ts'
import { SparseMap } from '../base/sparse.ts'
import type { EffectSink } from '../contract/effect.ts'
import type { GossipQueue } from './gossip-queue.ts'
import { firstThatFit, MessageRoom } from './store/message-room.ts'
import type { ReplicaRecord } from './store/record.ts'

/** What a client wants to write: all of the records or none. */
export interface Proposal {
  readonly request: RequestId
  readonly records: readonly ReplicaRecord[]
  /** How many members must hold the write, or null for the default. */
  readonly copies: number | null
}

export interface Settled {
  readonly request: RequestId
  readonly outcome: 'written' | 'too-few-copies' | 'storage-failed'
  readonly copies: number
}

interface Write extends Proposal {
  readonly wanted: number
  readonly startedAt: Millis
  readonly asked: Set<MemberId>
  /** Other members that have the write on their disks. */
  readonly holders: Set<MemberId>
  isDurableHere: boolean
  isSettled: boolean
}

/** What one member is sent in a round. It is one message, unless a single write is too large for that. */
interface Batch {
  /** The number of its messages that have no answer yet. */
  unanswered: number
  readonly peer: MemberId
  readonly writes: readonly Write[]
  readonly round: Round
}

interface Round {
  readonly id: number
  readonly writes: readonly Write[]
  readonly sentAt: Millis
  /** The records whose broadcast it replaces. */
  readonly withheld: readonly ReplicaRecord[]
  unanswered: number
  isOver: boolean
}

/** A write with the default copies waits so many times `writeTimeoutMs` while other members are reachable. */
const patience = 5

/** Lock messages go to this many members anyway. */
const directPeersMax = 2

/** The records in one message. Its type and its id take far less than the rest. */
const partBytes = limits.messageBytes - 1024

/** The copies that a write needs. The default is two, or one where there is nobody to hold the second. */
export function copiesWanted(asked: number | null, peers: number): number {
  return asked ?? (peers > 0 ? 2 : 1)
}

export class WriteConcern {
  readonly #config: Config
  readonly #peers: () => readonly MemberId[]
  readonly #isIsolated: () => boolean
  readonly #gossip: GossipQueue
  readonly #answerTime = new Patience()
  /** All writes that are not settled. */
  readonly #writes = new SparseMap<RequestId, Write>()
  /** Those of them that wait for a round. */
  #queue: Write[] = []
  /** By the id of each message that has no answer yet. */
  readonly #batches = new SparseMap<number, Batch>()
  readonly #rounds = new SparseMap<number, Round>()
  readonly #deadlines = new Deadlines()
  #lastId = 0
  /** How many messages were sent, which says whose turn it is. */
  #rotation = 0
  #settled: Settled[] = []

  constructor(
    config: Config,
    peers: () => readonly MemberId[],
    isIsolated: () => boolean,
    gossip: GossipQueue,
  ) {
    this.#gossip = gossip
    this.#isIsolated = isIsolated
    this.#config = config
    this.#peers = peers
  }

  get pending(): number {
    return this.#writes.size
  }

  takeSettled(): Settled[] {
    const settled = this.#settled
    if (settled.length > 0) this.#settled = []
    return settled
  }

  /**
   * Counts copies from now on. Ours is one once it is on the disk; if it is not yet, `onDurableHere` says when it is.
   */
  gatherCopies(proposal: Proposal, now: Millis, isDurableHere = true): void {
    const wanted = copiesWanted(proposal.copies, this.#peers().length)
    const { request } = proposal
    if (wanted <= 1 && isDurableHere) {
      this.#settled.push({ request, outcome: 'written', copies: 1 })
      return
    }
    const write = {
      ...proposal,
      wanted,
      startedAt: now,
      asked: new Set<MemberId>(),
      holders: new Set<MemberId>(),
      isDurableHere,
      isSettled: false,
    }
    this.#writes.set(request, write)
    if (wanted > 1) this.#queue.push(write)
    this.#deadlines.set(`write/${request}`, now + this.#config.writeTimeoutMs)
  }

  onDurableHere(request: RequestId): void {
    const write = this.#writes.get(request)
    if (write === undefined) return
    write.isDurableHere = true
    if (copiesOf(write) >= write.wanted) this.#settle(write)
  }

  /** The disk has refused the proposal. */
  fail(proposal: Proposal): void {
    this.#settled.push({ request: proposal.request, outcome: 'storage-failed', copies: 0 })
  }

  onReplicated(from: MemberId, id: number, now: Millis): void {
    const batch = this.#batches.get(id)
    if (batch?.peer !== from) return
    this.#batches.delete(id)
    this.#deadlines.clear(`late/${id}`)
    batch.unanswered -= 1
    if (batch.unanswered > 0) return
    this.#answerTime.observe(Math.floor(now - batch.round.sentAt))
    for (const write of batch.writes) {
      write.holders.add(from)
      if (copiesOf(write) >= write.wanted) this.#settle(write)
    }
    batch.round.unanswered -= 1
    if (batch.round.unanswered === 0) this.#endRound(batch.round, now)
  }

  /** Members that are gone are not waited for. */
  onMembersChanged(now: Millis): void {
    if (this.#batches.size === 0) return
    const peers = new Set(this.#peers())
    for (const batch of this.#batches.values())
      if (!peers.has(batch.peer)) this.#endRound(batch.round, now)
  }

  deadline(): Millis | undefined {
    return this.#deadlines.next()
  }

  onDeadlines(now: Millis): void {
    for (const key of this.#deadlines.due(now)) {
      const [kind, number] = key.split('/')
      if (kind === 'write') this.#onTimeout(Number(number), now)
      else if (kind === 'late') this.#batches.delete(Number(number))
      else this.#endRound(this.#rounds.get(Number(number)), now)
    }
  }

  /** Sends what has gathered, unless enough rounds are under way. */
  send(now: Millis, out: EffectSink): void {
    if (this.#queue.length === 0) return
    const peers = this.#peers()
    while (peers.length > 0 && this.#rounds.size < this.#roundsMax) {
      const writes = this.#takeForRound(peers.length)
      if (writes.length === 0) return
      this.#sendRound(writes, peers, now, out)
    }
  }

  /** A full round gains nothing by waiting, and would miss the message with its lock releases. */
  get #roundsMax(): number {
    const isFull = this.#queue.length >= limits.writesPerRound
    return isFull ? limits.fullReplicateBatches : limits.replicateBatches
  }

  /**
   * A write that no message can help waits: for another peer where all hold it, or for our own disk where enough others
   * hold it.
   */
  #takeForRound(peers: number): Write[] {
    const open = this.#queue.filter((write) => !write.isSettled)
    const eligible = open.filter(
      ({ holders, wanted }) => holders.size < Math.min(peers, wanted - 1),
    )
    const taken = new Set(firstWrites(eligible))
    this.#queue = open.filter((write) => !taken.has(write))
    return [...taken]
  }

  #sendRound(writes: Write[], peers: readonly MemberId[], now: Millis, out: EffectSink): void {
    const withheld = this.#takeFromGossip(writes, peers.length)
    const byPeer = assign(writes, peers, this.#rotation, withheld.length > 0)
    const round: Round = {
      id: ++this.#lastId,
      writes,
      sentAt: now,
      withheld,
      unanswered: byPeer.size,
      isOver: false,
    }
    invariant(byPeer.size > 0, 'a round of copies was begun without a member to hold any')
    this.#rounds.set(round.id, round)
    this.#rotation += byPeer.size
    this.#deadlines.set(`round/${round.id}`, now + this.#retryMs)
    for (const peer of peers) {
      const share = byPeer.get(peer)
      if (share === undefined) continue
      const parts = partsOf(share.flatMap((write) => write.records))
      const batch = { peer, writes: share, round, unanswered: parts.length }
      for (const records of parts) {
        const id = ++this.#lastId
        this.#batches.set(id, batch)
        this.#deadlines.set(`late/${id}`, now + patience * this.#config.writeTimeoutMs)
        out.push({ type: 'send', to: peer, message: { type: 'replicate', id, records } })
      }
    }
  }

  #takeFromGossip(writes: readonly Write[], peers: number): readonly ReplicaRecord[] {
    const reachesAll = peers <= directPeersMax && peers === this.#gossip.receivers
    if (!reachesAll || this.pending === 1) return []
    return writes.flatMap(({ records }) => records).filter((record) => this.#gossip.remove(record))
  }

  /** Busy members get more time, because a retry would add to their load. */
  get #retryMs(): Millis {
    const { writeRetryMs, writeTimeoutMs } = this.#config
    return Math.max(writeRetryMs, Math.min(this.#answerTime.atLeast(0), writeTimeoutMs / 2))
  }

  /** All members have answered, or had long enough to do so. Writes that still lack copies go into another round. */
  #endRound(round: Round | undefined, now: Millis): void {
    if (round === undefined || round.isOver) return
    round.isOver = true
    if (round.unanswered > 0) for (const record of round.withheld) this.#gossip.add(record, now)
    this.#rounds.delete(round.id)
    this.#deadlines.clear(`round/${round.id}`)
    this.#queue.push(...round.writes.filter((write) => !write.isSettled))
  }

  /** The default succeeds with one copy, so it must not give up on members that are only busy (guarantee S2). */
  #onTimeout(request: RequestId, now: Millis): void {
    const write = this.#writes.get(request)
    if (write === undefined) return
    const { writeTimeoutMs, writeRetryMs } = this.#config
    const mayWait = write.copies === null && now < write.startedAt + patience * writeTimeoutMs
    if (mayWait && this.#peers().length > 0 && !this.#isIsolated())
      this.#deadlines.set(`write/${request}`, now + writeRetryMs)
    else this.#settle(write)
  }

  #settle(write: Write): void {
    if (write.isSettled) return
    write.isSettled = true
    const { request } = write
    this.#writes.delete(request)
    this.#deadlines.clear(`write/${request}`)
    const copies = copiesOf(write)
    // The default asks for a second copy where one can be had, and does not insist on it.
    const isEnough = copies >= (write.copies ?? 1)
    this.#settled.push({ request, outcome: isEnough ? 'written' : 'too-few-copies', copies })
  }
}

function copiesOf(write: Pick<Write, 'holders' | 'isDurableHere'>): number {
  return write.holders.size + (write.isDurableHere ? 1 : 0)
}

/** As many of the writes as one message can carry, and at least one. */
function firstWrites(writes: readonly Write[]): readonly Write[] {
  const room = new MessageRoom(limits.syncBytes)
  const end = writes.findIndex((write) => !room.take(...write.records))
  return end < 0 ? writes : writes.slice(0, end)
}

/** The records of each message. There is at least one message. */
function partsOf(records: readonly ReplicaRecord[]): ReplicaRecord[][] {
  const first = firstThatFit(records, partBytes)
  return first.length === records.length
    ? [first]
    : [first, ...partsOf(records.slice(first.length))]
}

/** Which peers each write goes to: as many as it lacks copies, first those that were not asked for it yet. */
function assign(
  writes: readonly Write[],
  peers: readonly MemberId[],
  rotation: number,
  isForAll: boolean,
): Map<MemberId, Write[]> {
  const start = rotation % peers.length
  const order = [...peers.slice(start), ...peers.slice(0, start)]
  const byPeer = new Map<MemberId, Write[]>()
  for (const write of writes)
    for (const peer of isForAll ? order : chooseHolders(write, order)) {
      write.asked.add(peer)
      const share = byPeer.get(peer)
      if (share === undefined) byPeer.set(peer, [write])
      else share.push(write)
    }
  return byPeer
}

function chooseHolders(
  write: { wanted: number; asked: ReadonlySet<MemberId>; holders: ReadonlySet<MemberId> },
  order: readonly MemberId[],
): MemberId[] {
  const lacking = write.wanted - 1 - write.holders.size
  const fresh = order.filter((peer) => !write.asked.has(peer))
  const silent = order.filter((peer) => write.asked.has(peer) && !write.holders.has(peer))
  return [...fresh, ...silent].slice(0, lacking)
}
