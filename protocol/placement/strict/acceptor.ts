/**
 * A voter's side of a change of the voter list: the acceptor of single-decree Paxos, once for each generation. Its
 * ballot is in the journal before any answer leaves.
 *
 * Quorums of two consecutive generations overlap, and those of generations further apart need not. So the acceptor
 * also fences leases. It accepts a new list only when every lease that it may support rests on the current one, and it
 * supports no host that uses a list older than the one before the last that it has accepted.
 */
import { compareText, type MemberId, type Millis } from '../../base/id.ts'
import { check, type Infer, natural, object, optional, text } from '../../base/schema.ts'
import type { Value } from '../../base/value.ts'
import type { StoreWrite } from '../../contract/effect.ts'
import type { Founders } from './founders.ts'
import { acceptedSchema, type VotersRequest, type VotersResponse } from './message.ts'
import type { OldDisk } from './old-disk.ts'
import type { Recovery } from './recovery.ts'
import type { Voters } from './voters.ts'

const ballotKey = 'voter-ballot'
const ballotSchema = object(
  {
    generation: natural,
    round: natural,
    by: text({ max: 256 }),
    accepted: optional(acceptedSchema),
  },
  { keepUnknown: true },
)

type Ballot = Infer<typeof ballotSchema>

export interface Round {
  readonly round: number
  readonly by: MemberId
}

export interface AcceptorInit {
  readonly voters: Voters
  readonly oldDisk: Pick<OldDisk, 'doubt'>
  readonly founders: Founders
  readonly recovery: Pick<Recovery, 'agreesTo'>
  /** Whether a lease that this member may support still rests on a list before that generation. */
  readonly hasLeaseBefore: (generation: number, now: Millis) => boolean
}

export class Acceptor {
  /** Its agent is shutting down. */
  isLeaving = false
  /**
   * Returns a hash of what quorum writes have decided, null while one is undecided, and undefined if none was made.
   * A list is replaced only when a quorum of it has the same hash. That quorum then has all that earlier lists have
   * decided, and overlaps every quorum of the next list.
   */
  quorumDigest: () => string | null | undefined = () => undefined
  readonly #init: AcceptorInit
  #ballot: Ballot = { generation: 0, round: 0, by: '' }
  #isUnwritten = false

  constructor(init: AcceptorInit) {
    this.#init = init
  }

  restore(journal: Iterable<StoreWrite>): void {
    for (const { key, value } of journal) {
      const stored = key === ballotKey ? check(ballotSchema, value) : undefined
      if (stored?.ok) this.#ballot = stored.value
    }
  }

  /** What this step has to persist. */
  takeWrite(): StoreWrite | undefined {
    if (!this.#isUnwritten) return undefined
    this.#isUnwritten = false
    return { key: ballotKey, value: this.#ballot as unknown as Value }
  }

  /** The highest round of that generation that this member has seen. */
  roundOf(generation: number): number {
    return this.#ballot.generation === generation ? this.#ballot.round : 0
  }

  hasAccepted(generation: number): boolean {
    return this.#ballot.generation === generation && this.#ballot.accepted !== undefined
  }

  /** Whether this member may support a host that counts its quorum in that generation. */
  supports(generation: number): boolean {
    if (this.#init.voters.current()?.generation === 0) return true
    const { generation: next, accepted } = this.#ballot
    const lastAccepted = accepted === undefined ? next - 1 : next
    return generation >= lastAccepted - 1
  }

  answer(from: MemberId, request: VotersRequest, now: Millis): VotersResponse {
    const vote = this.#vote(from, request, now)
    const { generation, round, members, base } = request
    const list = this.#init.voters.current()
    const { accepted } = this.#ballot
    const isPromise = vote === 'yes' && members === undefined && base !== null
    const quorumDigest = isPromise && !request.recovery ? this.quorumDigest() : undefined
    const provisional = vote === 'yes' ? this.#init.oldDisk.doubt : undefined
    return {
      type: 'voters-response',
      generation,
      round,
      phase: members === undefined ? 'prepare' : 'accept',
      vote: provisional ? 'no' : vote,
      ...(provisional && { provisional }),
      isLeaving: this.isLeaving,
      highest: { generation: this.#ballot.generation, round: this.#ballot.round },
      ...(vote === 'yes' && accepted !== undefined && { accepted }),
      ...(quorumDigest !== undefined && { quorumDigest }),
      ...(request.absent !== undefined && { absent: this.#init.founders.absent() }),
      records: list !== undefined && list.generation !== base ? [list.record] : [],
    }
  }

  #vote(by: MemberId, request: VotersRequest, now: Millis): VotersResponse['vote'] {
    const { voters, founders, recovery, hasLeaseBefore } = this.#init
    const { generation, round, members, base } = request
    const list = voters.current()
    const held = this.#ballot
    if ((list?.generation ?? null) !== base || generation < held.generation) return 'no'
    if (request.absent !== undefined && founders.abstains(request.absent)) return 'abstain'
    if (request.recovery && !recovery.agreesTo(request.recovery, list, now)) return 'no'
    const isSameGeneration = generation === held.generation
    if (isSameGeneration && compareRounds({ round, by }, held) < 0) return 'no'
    if (members !== undefined && hasLeaseBefore(base ?? 0, now)) return 'no'
    const earlier = isSameGeneration ? held.accepted : undefined
    const accepted = members === undefined ? earlier : { round, by, members }
    this.#ballot = { generation, round, by, ...(accepted !== undefined && { accepted }) }
    // It is written also if nothing has changed, because the last write may have failed or still be under way.
    this.#isUnwritten = true
    return 'yes'
  }
}

export function compareRounds(a: Round, b: Round): number {
  return a.round - b.round || compareText(a.by, b.by)
}
