/**
 * Keeps the voter list up to date. One member at a time is added or removed, as in Raft (Ongaro 2014, section 4.1), and
 * each change is a vote of the current list (proposer.ts). A voter that shuts down asks for its own removal first.
 * Other changes are up to the first voter that is present, and the others take their turn if it fails.
 */
import type { Config } from '../../base/config.ts'
import { compareText, type MemberId, type Millis } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { isPresent } from '../../base/member-state.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { EffectSink } from '../../contract/effect.ts'
import type { PlacementContext } from '../state/context.ts'
import { isGoneForGood } from '../state/forgotten.ts'
import type { Acceptor } from './acceptor.ts'
import type { Founders } from './founders.ts'
import type { VotersResponse } from './message.ts'
import { type Change, Proposal } from './proposer.ts'
import { majorityOf, type VoterList, type Voters, votersKey } from './voters.ts'

/** An attempt is given up after this time. It doubles with each attempt, up to `retryMaxMs`. */
const retryMs = 250
const retryMaxMs = 8000
/** Each voter waits so much longer than the one before it. */
const turnMs = 2000
/** A voter that shuts down waits this long, in case all others are being shut down too, and one more step by rank. */
const resignMs = 100
const resignStepMs = 40
/** A former voter that is back votes again after this time. Until then, one crash more can cost the quorum. */
const returnMs = 1000
/** Among so few voters, one that shuts down first looks for a member that takes its place. */
const fewVoters = 3
/** So many attempts at the first list wait for all members that are present. */
const attemptsForAll = 2

export interface VoterKeeperInit {
  readonly config: Pick<Config, 'leaseMs' | 'handoverMs' | 'memberRetentionMs'>
  readonly context: PlacementContext
  readonly voters: Voters
  readonly founders: Founders
  readonly acceptor: Acceptor
}

export class VoterKeeper {
  readonly #init: VoterKeeperInit
  /** Since when members are here that do not vote yet. */
  readonly #newcomers = new SparseMap<MemberId, Millis>()
  /** Members that this one does not know, and when another has last said that they are down, in steady time. */
  readonly #toldAbsent = new SparseMap<MemberId, Millis>()
  #proposal: Proposal | undefined
  #attempts = 0
  /** The highest ballot of which an acceptor has told. */
  #highest = { generation: 0, round: 0 }
  /** When it is this member's turn to make the change that is due. */
  #turnAt: Millis | undefined
  #lookAt: Millis | undefined
  /** Until when a shutdown waits for the removal of this member. */
  #resignsUntil: Millis | undefined

  constructor(init: VoterKeeperInit) {
    this.#init = init
  }

  get deadline(): Millis | undefined {
    return this.#lookAt
  }

  /** True while a shutdown has to wait. */
  get isResigning(): boolean {
    return this.#resignsUntil !== undefined
  }

  /** A member has come or gone, or the first job with strict slots has. */
  onChanged(now: Millis): void {
    if (this.#proposal === undefined) this.#lookAt = now
  }

  /** Gives up the attempt that is under way, and decides again. */
  onListChanged(now: Millis): void {
    this.#proposal = undefined
    this.#attempts = 0
    this.#turnAt = undefined
    this.#lookAt = now
  }

  resign(now: Millis): void {
    const { config, context, voters, acceptor } = this.#init
    acceptor.isLeaving = true
    if (!voters.recorded()?.includes(context.self)) return
    this.#resignsUntil = now + config.handoverMs
    this.onListChanged(now)
  }

  onDeadline(now: Millis, out: EffectSink): void {
    if (this.#lookAt === undefined || now < this.#lookAt) return
    const last = this.#proposal
    const newcomer = last?.change.newcomer
    // It may be the one that did not answer, so others come first.
    if (newcomer !== undefined && this.#attempts > 2)
      this.#newcomers.set(newcomer, now + this.#init.config.handoverMs)
    this.#proposal = undefined
    this.#lookAt = undefined
    if (now >= (this.#resignsUntil ?? now)) this.#resignsUntil = undefined
    const change = this.#wanted(now)
    if (change === undefined) {
      this.#turnAt = undefined
      this.#resignsUntil = undefined
      return
    }
    this.#turnAt ??= now + this.#waitMs(change)
    if (now < this.#turnAt) this.#lookAt = this.#turnAt
    else this.#propose(change, last, now, out)
  }

  onResponse(from: MemberId, response: VotersResponse, now: Millis, out: EffectSink): void {
    const { highest } = response
    const known = this.#highest
    if ((highest.generation - known.generation || highest.round - known.round) > 0)
      this.#highest = highest
    const proposal = this.#proposal
    if (from === proposal?.change.newcomer && response.isLeaving) {
      this.#newcomers.set(from, now + this.#init.config.handoverMs)
      return this.onListChanged(now)
    }
    if (proposal !== undefined && this.#noteAbsent(response, now)) return this.onListChanged(now)
    const progress = proposal?.onResponse(from, response)
    if (progress === 'ask') this.#ask(proposal!, now, out)
    else if (progress === 'all-leave') this.#resignsUntil = undefined
    else if (progress === 'chosen') {
      const { generation, members } = proposal!
      this.#init.context.write(votersKey, { generation, members: [...members] })
      this.onListChanged(now)
    }
  }

  #waitMs({ present }: Change): Millis {
    const rank = present.indexOf(this.#init.context.self)
    return this.isResigning ? resignMs + rank * resignStepMs : rank * turnMs
  }

  #propose(change: Change, last: Proposal | undefined, now: Millis, out: EffectSink): void {
    const { context, voters, acceptor } = this.#init
    const backOffMs = Math.min(retryMaxMs, retryMs * 2 ** Math.min(this.#attempts, 8))
    this.#attempts += 1
    const retryAt = now + (this.isResigning ? retryMs + this.#waitMs(change) : backOffMs)
    this.#lookAt = Math.min(retryAt, this.#resignsUntil ?? retryAt)
    if (!context.canPersist()) return
    const highest = this.#highest
    // Lists of an earlier release may have pushed out all that had a generation. The ballots still know the last one.
    const isUnnumbered = change.base?.generation === 0
    const generation = Math.max(voters.nextGeneration(), isUnnumbered ? highest.generation : 0)
    const told = highest.generation === generation ? highest.round : 0
    const round = Math.max(told, acceptor.roundOf(generation)) + 1
    const goesOn = last?.generation === generation && last.continuesAs(change)
    this.#proposal = goesOn ? last : new Proposal(change, generation, round)
    this.#ask(this.#proposal, now, out)
  }

  /** The own acceptor is asked in any case. So the round is on the disk before it is sent, and is never used again. */
  #ask({ request, recipients }: Proposal, now: Millis, out: EffectSink): void {
    const { context, acceptor } = this.#init
    for (const to of recipients)
      if (to !== context.self) out.push({ type: 'send', to, message: request })
    const own = acceptor.answer(context.self, request, context.steadyTime(now))
    this.onResponse(context.self, own, now, out)
  }

  /** Returns the change that this member should try. If one will be due later, it sets the time to look again. */
  #wanted(now: Millis): Change | undefined {
    const { context, voters, acceptor } = this.#init
    const base = voters.current()
    if (acceptor.isLeaving && !this.isResigning) return undefined
    if (base === undefined || base.members.length === 0) return this.#firstList(base, now)
    const electorate = base.members
    const present = this.#present(electorate)
    if (!present.includes(context.self) || present.length < majorityOf(electorate.length))
      return undefined
    const to = (members: readonly MemberId[]): Change => ({ base, electorate, present, members })
    const without = (gone: MemberId): Change => to(electorate.filter((each) => each !== gone))
    if (base.hasForgotten) return to(electorate)
    const left = electorate.find((member) => context.stateOf(member) === 'left')
    if (left !== undefined) return without(left)
    const newcomer = this.#newcomer(electorate, now)
    if (newcomer !== undefined)
      return { ...to([...electorate, newcomer].sort(compareText)), newcomer }
    return this.isResigning && electorate.length > 1 ? without(context.self) : undefined
  }

  #firstList(base: VoterList | undefined, now: Millis): Change | undefined {
    const { config, context, founders } = this.#init
    if (founders.awaitsCluster) return undefined
    for (const [member, at] of this.#toldAbsent)
      if (context.steadyTime(now) >= at + config.memberRetentionMs) this.#toldAbsent.delete(member)
    const told = [...this.#toldAbsent.keys()].filter((member) => !isGoneForGood(context, member))
    const electorate = [...new Set([...founders.candidates(), ...told])]
      .sort(compareText)
      .slice(0, 2 * limits.voters)
    const present = this.#present(electorate)
    if (!present.includes(context.self)) return undefined
    return {
      base,
      electorate,
      present,
      members: present.slice(0, limits.voters),
      absent: electorate.filter(
        (member) =>
          !present.includes(member) &&
          (context.stateOf(member) === 'down' || told.includes(member)),
      ),
      waitsForAll: this.#attempts < attemptsForAll,
    }
  }

  /** Returns true if the answer names a member that this one has not known. */
  #noteAbsent({ absent = [] }: VotersResponse, now: Millis): boolean {
    const { context } = this.#init
    const unknown = absent.filter((member) => context.stateOf(member) === undefined)
    const isNews = unknown.some((member) => !this.#toldAbsent.has(member))
    for (const member of unknown) this.#toldAbsent.set(member, context.steadyTime(now))
    return isNews
  }

  /** A member votes once it has stayed for a while, or at once if it takes the place of this one. */
  #newcomer(electorate: readonly MemberId[], now: Millis): MemberId | undefined {
    const { config, context, voters } = this.#init
    if (electorate.length >= limits.voters) return undefined
    const others = context
      .present()
      .filter((member) => !electorate.includes(member))
      .slice(0, limits.voters)
    for (const member of this.#newcomers.keys())
      if (!others.includes(member)) this.#newcomers.delete(member)
    for (const member of others) if (!this.#newcomers.has(member)) this.#newcomers.set(member, now)
    const waiting = [...this.#newcomers].map(([member, since]) => {
      const stayMs = voters.hasVoted(member) ? returnMs : config.leaseMs
      return { member, dueAt: this.isResigning ? since : since + stayMs }
    })
    const [first] = waiting.sort((a, b) => a.dueAt - b.dueAt)
    if (first === undefined || (this.isResigning && electorate.length > fewVoters)) return undefined
    if (now >= first.dueAt) return first.member
    if (!this.isResigning) this.#lookAt = first.dueAt
    return undefined
  }

  #present(members: readonly MemberId[]): MemberId[] {
    return members.filter((member) => isPresent(this.#init.context.stateOf(member)))
  }
}
