/**
 * One attempt to change the voter list: the proposer of single-decree Paxos. A quorum of the current list promises a
 * round, and then accepts the next list. So each generation has one list, whoever proposes and whoever fails.
 */
import type { MemberId } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { compareRounds } from './acceptor.ts'
import type { RecoveryTerms, VotersRequest, VotersResponse } from './message.ts'
import { isQuorum, type VoterList } from './voters.ts'

export interface Change {
  /** Undefined for the first list. */
  readonly base: VoterList | undefined
  /** Who votes on it. */
  readonly electorate: readonly MemberId[]
  /** Those of them that are present, and so are asked. */
  readonly present: readonly MemberId[]
  readonly members: readonly MemberId[]
  /** Only for the first list: those of the electorate that are down. */
  readonly absent?: readonly MemberId[]
  /** A quorum is not enough for the first phase, because one that has not answered may know of more members. */
  readonly waitsForAll?: boolean
  /** The member that it adds. It has to answer, or the new list could be without a quorum from the start. */
  readonly newcomer?: MemberId | undefined
  /** The list stays the same, and the proposer gets its vote back (old-disk.ts). */
  readonly renews?: boolean
  /** The whole electorate has to agree (recovery.ts). */
  readonly recovery?: RecoveryTerms
}

/** What the proposer has to do next. */
export type Progress = 'wait' | 'ask' | 'chosen' | 'all-leave'

export class Proposal {
  change: Change
  /** It completes the list of an earlier proposer, which may have been chosen long ago. */
  hasAdopted = false
  readonly generation: number
  readonly #round: number
  readonly #answers = new Map<MemberId, VotersResponse>()
  readonly #abstainers = new Set<MemberId>()
  /** What is put to the vote in the second phase. */
  #members: readonly MemberId[] | undefined

  constructor(change: Change, generation: number, round: number) {
    this.change = change
    this.generation = generation
    this.#round = round
  }

  /** The list that is chosen, once `onResponse` has said so. It may be that of an earlier proposer. */
  get members(): readonly MemberId[] {
    return this.#members ?? this.change.members
  }

  get request(): VotersRequest {
    const { base, absent, recovery } = this.change
    return {
      type: 'voters-request',
      base: base?.generation ?? null,
      generation: this.generation,
      round: this.#round,
      ...(this.#members !== undefined && { members: [...this.#members] }),
      ...(absent !== undefined && { absent: [...absent] }),
      ...(recovery !== undefined && { recovery }),
      records: base === undefined ? [] : [base.record],
    }
  }

  get recipients(): readonly MemberId[] {
    const { present, newcomer } = this.change
    return this.#members === undefined && newcomer ? [...present, newcomer] : present
  }

  get unanswered(): MemberId[] {
    return this.recipients.filter((member) => !this.#answers.has(member))
  }

  /**
   * Takes the change for its own if that is the same first list, and nobody has refused. So the answers of slow members
   * still count. The first quorum write of a cluster waits for this vote.
   */
  continuesAs(change: Change): boolean {
    const isFirst = this.change.base === undefined && change.base === undefined
    const isSame =
      change.electorate.join() === this.change.electorate.join() &&
      change.present.join() === this.change.present.join()
    const isRefused =
      this.#abstainers.size > 0 || [...this.#answers.values()].some(({ vote }) => vote !== 'yes')
    if (!isFirst || !isSame || isRefused) return false
    this.change = change
    return true
  }

  onResponse(from: MemberId, response: VotersResponse): Progress {
    const phase = this.#members === undefined ? 'prepare' : 'accept'
    const isOurs = response.generation === this.generation && response.round === this.#round
    if (!isOurs || response.phase !== phase) return 'wait'
    this.#answers.set(from, response)
    if (this.change.recovery !== undefined) return this.#progressOfRecovery()
    if (response.vote === 'abstain' && phase === 'prepare') this.#abstainers.add(from)
    const voting = this.change.electorate
      .filter((member) => !this.#abstainers.has(member))
      .slice(0, limits.voters)
    const answers = voting.flatMap((member) => this.#answers.get(member) ?? [])
    const agreed = answers.filter(isAgreement)
    if (!isQuorum(agreed, voting.length)) return 'wait'
    if (phase === 'accept') return 'chosen'
    const { present, newcomer, waitsForAll } = this.change
    const haveAllAnswered = present.every((member) => this.#answers.has(member))
    // When the whole cluster shuts down, the list stays as it is. Then any quorum of it can start again.
    if (newcomer === undefined && answers.every(({ isLeaving }) => isLeaving))
      return haveAllAnswered ? 'all-leave' : 'wait'
    if (waitsForAll && !haveAllAnswered) return 'wait'
    if (!holdTheSameWrites(agreed, voting.length)) return 'wait'
    return this.#propose(agreed)
  }

  /** It does not compare quorum writes, because only the new list can finish those that are undecided. */
  #progressOfRecovery(): Progress {
    const { electorate } = this.change
    if (this.#answers.size < electorate.length) return 'wait'
    const agreed = electorate.flatMap((each) => this.#answers.get(each) ?? []).filter(isAgreement)
    if (agreed.length < electorate.length) return 'wait'
    return this.#members === undefined ? this.#propose(agreed) : 'chosen'
  }

  #propose(promises: readonly VotersResponse[]): Progress {
    const { newcomer, members } = this.change
    const accepted = promises.flatMap((promise) => promise.accepted ?? []).sort(compareRounds)
    const earlier = accepted.at(-1)?.members
    if (earlier === undefined && newcomer && !this.#answers.has(newcomer)) return 'wait'
    this.hasAdopted = earlier !== undefined
    this.#members = earlier ?? members
    this.#answers.clear()
    return 'ask'
  }
}

export function isAgreement({ vote, provisional }: VotersResponse): boolean {
  return vote === 'yes' || provisional !== undefined
}

/** See `Acceptor.quorumDigest`. */
function holdTheSameWrites(promises: readonly VotersResponse[], members: number): boolean {
  return promises.some(({ quorumDigest }) => {
    const same = promises.filter((other) => other.quorumDigest === quorumDigest)
    return quorumDigest !== null && isQuorum(same, members)
  })
}
