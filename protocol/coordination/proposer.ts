/**
 * One quorum read or write: the proposer of CASPaxos (Rystsov 2018). A quorum of the voters promises a ballot and
 * returns what it has of the scope. The command is decided by that, and a quorum accepts its records. Only then do they
 * enter a replica, from which they spread like all others.
 *
 * A batch that an earlier proposer has left at a voter may have been chosen, so it is completed first.
 *
 * A promise holds for all later batches of the scope, as in Multi-Paxos. So the write after a chosen one may begin with
 * the accept phase. If another proposer has come between them, no quorum accepts it, and it runs a prepare.
 */

import { hashText } from '../base/hash.ts'
import type { MemberId, Millis } from '../base/id.ts'
import { majorityOf } from '../base/majority.ts'
import type {
  Accepted,
  Ballot,
  Batch,
  Post,
  QuorumRequest,
  QuorumResponse,
} from '../contract/coordination.ts'
import { isQuorum, type VoterList } from '../placement/strict/voters.ts'
import { isByQuorum } from '../records/by-quorum.ts'
import type { Replica } from '../replication/replica.ts'
import { isSameDot, type ReplicaRecord } from '../replication/store/record.ts'
import { type Acceptor, compareBallots } from './acceptor.ts'
import { type Base, type Bases, isSameBase, type Scope } from './base.ts'

const repeatMs = 250
const backOffMs = 20
/** A write with a mandate asks the last quorum, and the other voters only after this time. */
const othersAfterMs = 20
/** A read lets a write in progress end by itself for this long. */
const patienceMs = 100

export interface ProposerContext {
  readonly replica: Replica
  readonly bases: Bases
  readonly acceptor: Acceptor
  readonly post: Post
  nextId(): number
  nextBallot(generation: number, above: number): Ballot
  /** Returns the records that each request carries: the voter list, and the note that quorums are in use. */
  preamble(list: VoterList): ReplicaRecord[]
}

export type Progress =
  | 'waiting'
  /** Records have entered the replica, and the other modules have to hear of them first. */
  | 'learned'
  /** The replica has the newest state of the scope. A write calls `propose` now, or ends. */
  | 'current'
  | 'chosen'
  /** The scope has changed so often that it cannot be told whether the own batch was chosen. */
  | 'unknown'

/** A quorum has promised the ballot, and has chosen the batch that led to `base`. It is good for one more batch. */
export interface Mandate {
  readonly ballot: Ballot
  readonly base: Base
  readonly quorum: readonly MemberId[]
}

interface Round {
  readonly list: VoterList
  readonly request: QuorumRequest
  readonly answers: Map<MemberId, QuorumResponse>
  /** The voters that are known to have the base. */
  readonly informed: ReadonlySet<MemberId>
}

export class Proposer {
  /** A voter whose vote was provisional because of an old disk. */
  rolledBack: MemberId | undefined
  readonly #context: ProposerContext
  readonly #scope: Scope
  readonly #related: readonly string[]
  #phase: 'read' | 'prepare'
  #round: Round | undefined
  /** The own batch, from the moment when a voter may have accepted it. */
  #own: Batch | undefined
  /** A read waits until this base is superseded. */
  #awaited: Base | undefined
  /** The first records of the batches that voters have refused as obsolete. */
  readonly #obsolete: ReplicaRecord[] = []
  #mandate: Mandate | undefined
  #highestRound = 0
  #wakeAt: Millis = 0

  /** `keys` are those of the scope, and those that the command writes together with them. */
  constructor(
    context: ProposerContext,
    scope: Scope,
    keys: readonly string[],
    phase: 'read' | 'prepare',
  ) {
    this.#context = context
    this.#scope = scope
    this.#related = keys.filter((key) => !scope.keys.includes(key))
    this.#phase = phase
  }

  get deadline(): Millis {
    return this.#wakeAt
  }

  /** Whether its write may still take effect. */
  get hasProposed(): boolean {
    return this.#own !== undefined
  }

  /** It is set if this proposer's own round has chosen its batch. */
  get mandate(): Mandate | undefined {
    return this.#mandate
  }

  /** Returns true if the response belongs to its round. */
  onResponse(from: MemberId, response: QuorumResponse): boolean {
    const round = this.#round
    if (round?.request.id !== response.id || !round.list.members.includes(from)) return false
    round.answers.set(from, response)
    if (response.provisional === 'rolled-back') this.rolledBack = from
    this.#highestRound = Math.max(this.#highestRound, response.round)
    return true
  }

  advance(list: VoterList, now: Millis): Progress {
    const { bases } = this.#context
    if (this.#own && bases.hasSeenAnyOf(this.#own.records)) return this.#learn(this.#own, now)
    if (this.#awaited && bases.isSuperseded(this.#awaited)) return 'current'
    if (this.#round?.list.generation !== list.generation && this.#round) this.#retry(now)
    const round = this.#round
    if (round === undefined) return now < this.#wakeAt ? 'waiting' : this.#begin(list, now)
    const { members } = round.list
    const yes = [...round.answers.values()].filter(({ isYes, provisional }) => isYes || provisional)
    const noes = round.answers.size - yes.length
    if (isQuorum(yes, members.length)) return this.#onQuorum(round, yes, now)
    if (members.length - noes < majorityOf(members.length)) this.#onRefused(round, now)
    else if (now >= this.#wakeAt && noes > 0) this.#onRefused(round, now)
    else if (now >= this.#wakeAt) this.#send(round, now)
    return 'waiting'
  }

  /** Must follow at once when `advance` has returned `current`. */
  propose(records: readonly ReplicaRecord[], now: Millis): void {
    this.#own = { base: [...this.#context.bases.of(this.#scope.keys)], records: [...records] }
    this.#accept(this.#round!, this.#own, now)
  }

  /** Takes the place of the first `advance` and of `propose`. The replica must still have the mandate's base. */
  proposeBy(
    mandate: Mandate,
    list: VoterList,
    records: readonly ReplicaRecord[],
    now: Millis,
  ): void {
    const { nextId, preamble, post } = this.#context
    this.#own = { base: [...mandate.base], records: [...records] }
    const request: QuorumRequest = {
      type: 'quorum-request',
      scope: this.#scope.name,
      id: nextId(),
      phase: 'accept',
      ballot: mandate.ballot,
      base: this.#own.base,
      batch: this.#own.records,
      skipsPrepare: true,
      records: preamble(list),
    }
    this.#round = { list, request, answers: new Map(), informed: new Set() }
    // The last quorum has stored the preamble already, and has accepted the batch that has written the base.
    const short = { ...request, records: [] }
    for (const member of mandate.quorum) post(member, short)
    this.#wakeAt = now + othersAfterMs
  }

  #begin(list: VoterList, now: Millis): Progress {
    const { bases, nextId, nextBallot, preamble } = this.#context
    const request: QuorumRequest = {
      type: 'quorum-request',
      scope: this.#scope.name,
      id: nextId(),
      phase: this.#phase,
      ballot: nextBallot(list.generation, this.#highestRound),
      base: [...bases.of(this.#scope.keys)],
      ...(this.#related.length > 0 && { related: [...bases.of(this.#related)] }),
      records: preamble(list),
    }
    this.#awaited = undefined
    this.#round = { list, request, answers: new Map(), informed: new Set() }
    this.#send(this.#round, now)
    // This node may be the only voter.
    return this.advance(list, now)
  }

  #onQuorum(round: Round, yes: readonly QuorumResponse[], now: Millis): Progress {
    const { bases } = this.#context
    const { phase } = round.request
    if (phase === 'accept') return this.#onAccepted(round, now)
    const needed = yes
      .flatMap(({ records }) => records)
      .filter(({ key }) => !this.#related.includes(key))
    if (bases.lacksAnyOf(needed)) return this.#retry(now)
    // Another voter may know that such a value was deleted. It can tell only when a base names the value.
    const learned = bases.newerThan(round.request.base)
    if (learned.some((each) => each.body !== null && bases.areOld([each]))) return this.#retry(now)
    const accepted = this.#acceptedIn(round, yes)
    const partial = accepted.find(
      ({ batch: { records } }) => bases.hasSeenAnyOf(records) && bases.lacksAnyOf(records),
    )
    if (partial !== undefined) return this.#learn(partial.batch, now)
    const open = accepted.findLast(({ batch }) => !bases.isSuperseded(batch.base))?.batch
    if (phase === 'read') return open === undefined ? 'current' : this.#waitFor(open, now)
    if (this.#own !== undefined && bases.isSuperseded(this.#own.base)) {
      // Gossip may have skipped the own batch. Only a prepare that began after the base was replaced must find it.
      if (isSameBase(round.request.base, this.#own.base)) return this.#retry(now)
      if (!this.#hasLost(this.#own)) return 'unknown'
      this.#own = undefined
    }
    const next = open ?? this.#own
    if (next === undefined) return 'current'
    this.#accept(round, next, now)
    return 'waiting'
  }

  /** Every quorum has a voter that knew a later deletion. So an obsolete batch cannot be chosen again. */
  #onRefused({ request: { base, batch: records }, answers }: Round, now: Millis): void {
    if (records !== undefined && [...answers.values()].some(({ isObsolete }) => isObsolete)) {
      this.#obsolete.push(records[0]!)
      this.#context.acceptor.discard(this.#scope.name, { base, records })
    }
    this.#retry(now)
  }

  #onAccepted({ request: { ballot, base, batch }, answers }: Round, now: Millis): Progress {
    const { bases } = this.#context
    const isLatest = !bases.isSuperseded(base)
    const progress = this.#learn({ base, records: batch! }, now)
    // Two batches must never have the same ballot and base, so the replica must have taken this one.
    if (progress === 'chosen' && isLatest && !bases.lacksAnyOf(batch!)) {
      const quorum = [...answers.keys()].filter((member) => answers.get(member)!.isYes)
      this.#mandate = { ballot, base: bases.of(this.#scope.keys), quorum }
    }
    return progress
  }

  /** Returns them by rising ballots. This node's own counts also if it is not among those that have answered. */
  #acceptedIn({ request }: Round, yes: readonly QuorumResponse[]): Accepted[] {
    const own = this.#context.acceptor.acceptedFor(this.#scope.name)
    const all = yes.flatMap(({ accepted }) => accepted ?? [])
    if (own !== undefined && compareBallots(own.ballot, request.ballot) < 0) all.push(own)
    return all
      .filter(({ batch }) => !this.#obsolete.some((first) => isSameDot(first, batch.records[0]!)))
      .sort((a, b) => compareBallots(a.ballot, b.ballot))
  }

  /** A chosen batch would have been found by now, unless a later one has replaced its records. */
  #hasLost({ base, records }: Batch): boolean {
    const { replica, bases } = this.#context
    return records.some((own) => {
      const version = base.find(({ key }) => key === own.key)
      if (version === undefined) return false
      if (!bases.isSuperseded([version])) return true
      return replica
        .versions(own.key)
        .filter(({ body }) => body === null || isByQuorum(body))
        .some(({ replaces, stamp }) =>
          replaces === null || own.replaces === null
            ? replaces === own.replaces && stamp > (version.newest?.stamp ?? 0)
            : isSameDot(replaces, own.replaces),
        )
    })
  }

  #waitFor({ base }: Batch, now: Millis): Progress {
    this.#awaited = base
    this.#phase = 'prepare'
    this.#round = undefined
    this.#wakeAt = now + patienceMs
    return 'waiting'
  }

  #accept(prepared: Round, { base, records }: Batch, now: Millis): void {
    const { bases, nextId } = this.#context
    const isCurrent = !bases.isSuperseded(prepared.request.base)
    const { related: _, ...request } = prepared.request
    const informed = [...prepared.answers].filter(([, { hasBase }]) => isCurrent && hasBase)
    this.#round = {
      list: prepared.list,
      request: { ...request, id: nextId(), phase: 'accept', base, batch: records },
      answers: new Map(),
      informed: new Set(informed.map(([member]) => member)),
    }
    this.#send(this.#round, now)
  }

  #learn({ records }: Batch, now: Millis): Progress {
    const isNews = this.#context.replica.takeChosen(records, now)
    if (this.#own !== undefined && isSameDot(records[0]!, this.#own.records[0]!)) return 'chosen'
    if (!isNews) return this.#retry(now)
    this.#round = undefined
    this.#wakeAt = now
    return 'learned'
  }

  #retry(now: Millis): Progress {
    const { replica } = this.#context
    const spread = hashText(`${replica.self} ${this.#round?.request.id}`) % backOffMs
    this.#round = undefined
    this.#wakeAt = now + 1 + spread
    return 'waiting'
  }

  #send({ list, request, answers, informed }: Round, now: Millis): void {
    const { bases, post } = this.#context
    const ofBase = request.batch === undefined ? [] : bases.recordsOf(request.base)
    const withBase = { ...request, records: [...request.records, ...ofBase] }
    this.#wakeAt = now + repeatMs
    for (const member of list.members)
      if (!answers.has(member) || answers.get(member)!.provisional)
        post(member, informed.has(member) ? request : withBase)
  }
}
