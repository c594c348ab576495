/**
 * A voter's side of quorum writes: the acceptor of CASPaxos (Rystsov 2018), once for each scope.
 *
 * The value of a scope is its records in the replica. So an acceptor keeps only the batch that it has accepted and not
 * yet seen there. That batch is on the disk before the vote leaves, and is deleted together with the write of the
 * records that follow its base. Promises are in memory, and the disk has only a round that is above all of them.
 */
import { hashText } from '../base/hash.ts'
import { compareText, type EffectId, type MemberId, type Millis } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { check } from '../base/schema.ts'
import { SparseMap, SparseSet } from '../base/sparse.ts'
import type { Value } from '../base/value.ts'
import {
  type Accepted,
  acceptedSchema,
  type Ballot,
  type Batch,
  type Post,
  type QuorumRequest,
  type QuorumResponse,
} from '../contract/coordination.ts'
import type { EffectSink, StoreWrite } from '../contract/effect.ts'
import type { OldDisk } from '../placement/strict/old-disk.ts'
import type { Voters } from '../placement/strict/voters.ts'
import type { Replica } from '../replication/replica.ts'
import { isSameDot, type ReplicaRecord } from '../replication/store/record.ts'
import { type Bases, fitInOneMessage } from './base.ts'

const roundKey = 'quorum-round'
const acceptedPrefix = 'quorum-accepted/'
/** Rounds follow the time in milliseconds, so the round on the disk is raised about every ten seconds. */
const roundsAhead = 10_000
const sweepMs = 1000
/** A promise is kept for longer than an attempt takes. Afterwards one floor stands for all that were dropped. */
const promiseMs = 10_000

interface Slot {
  promised: Ballot
  accepted: Accepted | undefined
  changedAt: Millis
}

type Floor = Pick<Ballot, 'round' | 'generation'>

type Vote = readonly [to: MemberId, response: QuorumResponse]

/** What follows when a write is on the disk. */
interface Writing {
  /** The votes for this node's own proposers. */
  readonly own: readonly QuorumResponse[]
  readonly floor: Floor | undefined
}

export interface AcceptorInit {
  readonly replica: Replica
  readonly bases: Bases
  readonly voters: Voters
  readonly oldDisk: Pick<OldDisk, 'doubt'>
  readonly post: Post
  readonly journal: readonly StoreWrite[]
}

export class Acceptor {
  readonly #init: AcceptorInit
  readonly #slots = new SparseMap<string, Slot>()
  /** Rounds up to this one may have been promised in an earlier life. */
  readonly #restartFloor: number = 0
  /** The same for scopes whose promises were dropped. */
  #droppedFloor = 0
  #highestRound = 0
  /** The disk has a round at least as high, and a voter list at least as new. */
  #durable: Floor = { round: 0, generation: 0 }
  /** What this step has to persist, and the votes that wait for it. */
  readonly #unwritten = new SparseSet<string>()
  /** The generation of the vote for which this step raises the round. */
  #raisesFor: number | undefined
  #votes: Vote[] = []
  readonly #writing = new SparseMap<EffectId, Writing>()
  #pausedUntil = 0
  #sweepAt: Millis = 0

  constructor(init: AcceptorInit) {
    this.#init = init
    for (const { key, value } of init.journal) {
      if (key === roundKey && typeof value === 'number') this.#restartFloor = value
      const stored = key.startsWith(acceptedPrefix) ? check(acceptedSchema, value) : undefined
      if (!stored?.ok) continue
      const slot = { promised: stored.value.ballot, accepted: stored.value, changedAt: 0 }
      this.#slots.set(key.slice(acceptedPrefix.length), slot)
    }
    this.#highestRound = this.#restartFloor
  }

  /** A proposer on this node begins above it. */
  get highestRound(): number {
    return this.#highestRound
  }

  get deadline(): Millis | undefined {
    return this.#slots.size > 0 ? this.#sweepAt : undefined
  }

  acceptedFor(scope: string): Accepted | undefined {
    return this.#slots.get(scope)?.accepted
  }

  /** Drops the batch, which another voter has called obsolete. */
  discard(scope: string, { records }: Batch): void {
    const slot = this.#slots.get(scope)
    if (!slot?.accepted || !isSameDot(slot.accepted.batch.records[0]!, records[0]!)) return
    slot.accepted = undefined
    this.#unwritten.add(scope)
  }

  /** Promises nothing until then, so that the writes in progress end and the voters can compare their records. */
  pauseUntil(until: Millis): void {
    this.#pausedUntil = until
  }

  /** Whether a batch is accepted here that is not known to be decided. */
  hasUndecided(now: Millis): boolean {
    for (const scope of this.#slots.keys()) this.#dropDecided(scope, now)
    return [...this.#slots.values()].some(({ accepted }) => accepted !== undefined)
  }

  onRequest(from: MemberId, request: QuorumRequest, now: Millis): void {
    const { replica, bases, voters, post } = this.#init
    const { id, scope, phase, ballot, base, related, batch } = request
    const list = voters.current()
    if (request.skipsPrepare && this.#acceptAhead(from, request, now)) return
    if (request.skipsPrepare) this.#learnBase(from, request, now)
    this.#dropDecided(scope, now)
    const isObsolete = batch !== undefined && bases.isObsolete({ base, records: batch })
    const isBaseDeleted = bases.reportDeleted(from, base, now)
    const isYes =
      list?.generation === ballot.generation &&
      !isObsolete &&
      !isBaseDeleted &&
      this.#vote(from, request, now)
    const accepted = phase === 'accept' ? undefined : this.acceptedFor(scope)
    const hasNewerList = list !== undefined && list.generation > ballot.generation
    const needed = [
      ...bases.newerThan(base),
      ...(hasNewerList ? [list.record as ReplicaRecord] : []),
    ]
    const provisional = isYes ? this.#init.oldDisk.doubt : undefined
    const response: QuorumResponse = {
      type: 'quorum-response',
      id,
      isYes: isYes && !provisional,
      ...(provisional && { provisional }),
      round: this.#highestRound,
      hasBase: !bases.lacks(base),
      ...(accepted && { accepted }),
      ...(isObsolete && { isObsolete }),
      records: related ? withRelated(needed, bases.newerThan(related), accepted) : needed,
    }
    if (isYes && phase !== 'read' && !this.#isDurable(ballot)) {
      this.#raisesFor = ballot.generation
      // After a crash, only the list keeps this voter from taking a higher round of an earlier list.
      replica.secure([list.record as ReplicaRecord])
    } else if (!isYes || phase !== 'accept') return post(from, response)
    this.#votes.push([from, response])
  }

  /** Returns the scopes whose accepted batch has been undecided for a while. Their proposer may have failed. */
  onDeadline(now: Millis): string[] {
    this.#sweepAt = now + sweepMs
    const stalled: string[] = []
    for (const [scope, slot] of [...this.#slots]) {
      this.#dropDecided(scope, now)
      // The voters wait for different times, so that they rarely compete.
      const waitMs = sweepMs + (hashText(this.#init.replica.self) % (2 * sweepMs))
      if (slot.accepted !== undefined && now >= slot.changedAt + waitMs) stalled.push(scope)
      if (slot.accepted !== undefined || now < slot.changedAt + promiseMs) continue
      this.#droppedFloor = Math.max(this.#droppedFloor, slot.promised.round)
      this.#slots.delete(scope)
    }
    return stalled
  }

  /** Whether a vote waits for what this step persists. The deletion of a decided batch is not urgent. */
  get hasVotes(): boolean {
    return this.#votes.length > 0
  }

  /** Returns what this step has to persist. `onWriting` must follow if that is anything. */
  takeWrites(): StoreWrite[] {
    if (this.#unwritten.size === 0 && this.#raisesFor === undefined) return []
    const writes = [...this.#unwritten].map((scope) => ({
      key: acceptedPrefix + scope,
      value: (this.acceptedFor(scope) ?? null) as unknown as Value,
    }))
    if (this.#raisesFor !== undefined)
      writes.push({ key: roundKey, value: this.#highestRound + roundsAhead })
    this.#unwritten.clear()
    return writes
  }

  /** The votes for other nodes join the effects of this step, which wait for its write. */
  onWriting(id: EffectId, out: EffectSink): void {
    const generation = this.#raisesFor
    const round = this.#highestRound + roundsAhead
    const floor = generation === undefined ? undefined : { round, generation }
    const own: QuorumResponse[] = []
    for (const [to, message] of this.#votes)
      if (to === this.#init.replica.self) own.push(message)
      else out.push({ type: 'send', to, message })
    if (own.length > 0 || floor !== undefined) this.#writing.set(id, { own, floor })
    this.#votes = []
    this.#raisesFor = undefined
  }

  /** Delivers the own votes that have waited for the write, unless it has failed. Returns true if there were any. */
  onWritten(id: EffectId, isDurable: boolean): boolean {
    const written = this.#writing.get(id)
    if (written === undefined) return false
    this.#writing.delete(id)
    if (!isDurable) return false
    this.#durable = written.floor ?? this.#durable
    for (const response of written.own) this.#init.post(this.#init.replica.self, response)
    return written.own.length > 0
  }

  /**
   * Accepts a batch whose base is the accepted batch, which was therefore chosen. Both go to the disk in this step, and
   * the vote does not wait for the replica to apply the chosen one. Returns false if the request needs more than that.
   */
  #acceptAhead(from: MemberId, request: QuorumRequest, now: Millis): boolean {
    const { replica, bases, voters } = this.#init
    const { id, scope, ballot, base, batch: records } = request
    const slot = this.#slots.get(scope)
    if (slot?.accepted === undefined || records === undefined) return false
    const chosen = slot.accepted.batch
    const isNext =
      this.#init.oldDisk.doubt === undefined &&
      compareBallots(ballot, slot.promised) === 0 &&
      this.#isDurable(ballot) &&
      voters.current()?.generation === ballot.generation &&
      bases.wouldLeadTo(chosen.records, base)
    if (!isNext || !this.#mayVote(request, now) || bases.areOld(records)) return false
    if (!replica.wouldTake(from, [...chosen.records, ...records], now)) return false
    replica.storeAhead(chosen.records)
    this.#promise(request, this.#accept(request, records), now)
    const round = this.#highestRound
    this.#votes.push([
      from,
      { type: 'quorum-response', id, isYes: true, round, hasBase: true, records: [] },
    ])
    return true
  }

  #isDurable({ round, generation }: Ballot): boolean {
    return round <= this.#durable.round && generation <= this.#durable.generation
  }

  /** A base names only records that were chosen. The request need not carry those that were accepted here. */
  #learnBase(from: MemberId, { scope, base }: QuorumRequest, now: Millis): void {
    const accepted = this.acceptedFor(scope)?.batch.records ?? []
    const named = accepted.filter((record) =>
      base.some(({ newest }) => newest !== undefined && isSameDot(newest, record)),
    )
    this.#init.replica.joinRecords(from, named, now, from)
  }

  #vote(from: MemberId, request: QuorumRequest, now: Millis): boolean {
    const { replica, bases } = this.#init
    const { scope, phase, base, batch: records } = request
    if (phase === 'read') return true
    if (!this.#mayVote(request, now)) return false
    let accepted = this.acceptedFor(scope)
    if (phase === 'accept') {
      if (records === undefined || bases.isSuperseded(base) || bases.lacks(base)) return false
      if (!replica.wouldTake(from, records, now)) return false
      accepted = this.#accept(request, records)
    }
    this.#promise(request, accepted, now)
    return true
  }

  #mayVote({ scope, phase, ballot, skipsPrepare }: QuorumRequest, now: Millis): boolean {
    if (this.#init.replica.storageFailed || !this.#allows(scope, ballot)) return false
    const beginsWrite = phase === 'prepare' || skipsPrepare
    return !beginsWrite || now >= this.#pausedUntil
  }

  #accept(request: QuorumRequest, records: Batch['records']): Accepted {
    const { replica, bases } = this.#init
    const { scope, ballot, base } = request
    // The batch takes the place of the one that has written its base.
    replica.secure([...bases.recordsOf(base), ...request.records])
    this.#unwritten.add(scope)
    return { ballot, batch: { base, records } }
  }

  #promise({ scope, ballot }: QuorumRequest, accepted: Accepted | undefined, now: Millis): void {
    if (this.#slots.size === 0) this.#sweepAt = now + sweepMs
    this.#slots.set(scope, { promised: ballot, accepted, changedAt: now })
    this.#highestRound = Math.max(this.#highestRound, ballot.round)
  }

  #allows(scope: string, ballot: Ballot): boolean {
    if (ballot.round <= this.#restartFloor) return false
    const slot = this.#slots.get(scope)
    if (slot !== undefined) return compareBallots(ballot, slot.promised) >= 0
    return ballot.round > this.#droppedFloor && this.#slots.size < limits.quorumScopes
  }

  #dropDecided(scope: string, now: Millis): void {
    const { replica, bases } = this.#init
    const slot = this.#slots.get(scope)
    if (slot?.accepted === undefined || replica.storageFailed) return
    const { base, records } = slot.accepted.batch
    // Gossip may bring only a part of a batch.
    if (bases.hasSeenAnyOf(records)) replica.takeChosen(records, now)
    if (!bases.isSuperseded(base) && !bases.isObsolete(slot.accepted.batch)) return
    replica.secure(bases.recordsOf(base))
    slot.accepted = undefined
    this.#unwritten.add(scope)
  }
}

/** Safety does not depend on the related records, so they are left out if the response would be too large. */
function withRelated(
  needed: ReplicaRecord[],
  related: readonly ReplicaRecord[],
  accepted: Accepted | undefined,
): ReplicaRecord[] {
  const all = [...needed, ...related]
  const fits =
    all.length <= limits.recordsPerMessage &&
    fitInOneMessage([...all, ...(accepted?.batch.records ?? [])])
  return fits ? all : needed
}

/** A later voter list comes first, because the quorums of lists that are two changes apart need not overlap. */
export function compareBallots(a: Ballot, b: Ballot): number {
  return (
    a.generation - b.generation || a.round - b.round || compareText(a.by, b.by) || a.life - b.life
  )
}
