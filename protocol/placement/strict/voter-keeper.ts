/**
 * Keeps the voter list up to date. One member at a time is added or removed, as in Raft (Ongaro 2014, section 4.1), and
 * each change is a vote of the current list (proposer.ts). A voter that shuts down asks for its own removal first.
 * Other changes are up to the first voter that is present, and the others take their turn if it fails.
 *
 * The first list is chosen soon after two members have met, or at once when something needs it. A node that is alone
 * waits for that need, because it may be a new machine that its cluster has not found yet.
 */

import type { Config } from '../../base/config.ts'
import { earlier } from '../../base/deadline.ts'
import { compareText, type MemberId, type Millis } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { majorityOf } from '../../base/majority.ts'
import { isPresent } from '../../base/member-state.ts'
import { SparseMap, SparseSet } from '../../base/sparse.ts'
import type { EffectSink } from '../../contract/effect.ts'
import type { PlacementContext } from '../state/context.ts'
import { hasLeft, isGoneForGood } from '../state/forgotten.ts'
import type { Acceptor } from './acceptor.ts'
import type { Founders } from './founders.ts'
import type { VotersResponse } from './message.ts'
import type { OldDisk } from './old-disk.ts'
import { type Change, isAgreement, Proposal } from './proposer.ts'
import type { Recovery } from './recovery.ts'
import { type Due, fewVoters, Seats } from './seats.ts'
import { type VoterList, type Voters, votersKey } from './voters.ts'

/** An attempt is given up after this time. It doubles with each attempt, up to `retryMaxMs`. */
const retryMs = 250
const retryMaxMs = 8000
/** Each voter waits so much longer than the one before it. */
const turnMs = 2000
/** A voter that shuts down waits this long, in case all others are being shut down too, and one more step by rank. */
const resignMs = 100
const resignStepMs = 40
/** A first election that nothing waits for is tried ever more rarely, up to so many leases apart. */
const idleRetryLeases = 12
/** So many attempts at the first list wait for all members that are present. */
const attemptsForAll = 2

export interface VoterKeeperInit {
  readonly config: Pick<Config, 'leaseMs' | 'handoverMs'>
  readonly context: PlacementContext
  readonly voters: Voters
  readonly founders: Founders
  readonly oldDisk: OldDisk
  readonly acceptor: Acceptor
  readonly recovery: Recovery
  /** Whether there is a list, or a singleton or a quorum request waits for one. */
  readonly isNeeded: () => boolean
  /** Whether a lease that this member may support still rests on a list before that generation. */
  readonly hasLeaseBefore: (generation: number, now: Millis) => boolean
}

export class VoterKeeper {
  readonly #init: VoterKeeperInit
  readonly #seats: Seats
  /** By the member that has named them in the first election: those that are down, and unknown to this one. */
  readonly #toldAbsent = new SparseMap<MemberId, readonly MemberId[]>()
  /** When the first list is chosen if nothing needs it earlier. */
  #electsAt: Millis | undefined
  #proposal: Proposal | undefined
  #attempts = 0
  /** Who has missed an attempt, perhaps because of a full disk, and has not agreed to one since. */
  readonly #unanswered = new SparseSet<MemberId>()
  /** Whose votes on the current list have come from an old disk. */
  readonly #oldDisks = new SparseSet<MemberId>()
  /** A quorum had accepted no list of this generation when the renewal was due. So any such list is new enough. */
  #renewsIn: number | undefined
  /** The highest ballot of which an acceptor has told. */
  #highest = { generation: 0, round: 0 }
  /** When it is this member's turn to make the change that is due. */
  #turnAt: Millis | undefined
  #lookAt: Millis | undefined
  /** Until when a shutdown waits for the removal of this member. */
  #resignsUntil: Millis | undefined

  constructor(init: VoterKeeperInit) {
    this.#init = init
    this.#seats = new Seats(init)
  }

  get deadline(): Millis | undefined {
    return this.#lookAt
  }

  /** The nodes that hold up a recovery: they are absent, or do not answer. Undefined if none is needed. */
  awaitedByRecovery(): readonly MemberId[] | undefined {
    const { context, voters, recovery } = this.#init
    const list = voters.current()
    const silent = context.canPersist()
      ? this.#present([...this.#unanswered].filter((member) => member !== context.self))
      : [context.self]
    if (!this.#needsRecovery(list)) return this.#needsRecovery(list, silent) ? silent : undefined
    const absent = recovery.absent(list)
    return absent.length > 0 ? absent : silent
  }

  /** A vote from an old disk counts only if all voters agree, and a forgotten one never will. */
  #needsRecovery(list: VoterList | undefined, without: readonly MemberId[] = []): boolean {
    const { context, oldDisk, recovery } = this.#init
    const own = oldDisk.doubt === 'rolled-back' ? [context.self] : []
    return recovery.isNeeded(list, [...own, ...this.#oldDisks, ...without])
  }

  /** True while a shutdown has to wait. */
  get isResigning(): boolean {
    return this.#resignsUntil !== undefined
  }

  onMembersChanged(members: readonly MemberId[], now: Millis): void {
    if (!this.#isConcernedBy(members)) return
    this.#lookAt = this.#proposal === undefined ? now : earlier(this.#lookAt, now + retryMaxMs)
  }

  /** Except in a recovery, only voters have anything to do, and the death of another member changes nothing. */
  #isConcernedBy(members: readonly MemberId[]): boolean {
    const { context, voters, oldDisk, isNeeded } = this.#init
    const base = voters.current()
    const list = base?.members ?? []
    if (list.length === 0 ? isNeeded() : this.#needsRecovery(base)) return true
    if (list.length > 0 && !list.includes(context.self) && oldDisk.doubt !== 'rolled-back')
      return false
    return members.some((member) => list.includes(member) || context.stateOf(member) !== 'down')
  }

  /** Gives up the attempt that is under way, and decides again. */
  onListChanged(now: Millis): void {
    this.#proposal = undefined
    this.#attempts = 0
    this.#unanswered.clear()
    this.#oldDisks.clear()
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
    for (const member of last?.unanswered ?? []) this.#unanswered.add(member)
    const newcomer = last?.change.newcomer
    // It may be the one that did not answer, so others come first.
    if (newcomer !== undefined && this.#attempts > 2)
      this.#seats.postpone(newcomer, now + this.#init.config.handoverMs)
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
    else if (this.#isFenced(change, now)) this.#lookAt = now + retryMs
    else this.#propose(change, last, now, out)
  }

  onResponse(from: MemberId, response: VotersResponse, now: Millis, out: EffectSink): void {
    const { highest } = response
    const known = this.#highest
    if ((highest.generation - known.generation || highest.round - known.round) > 0)
      this.#highest = highest
    const proposal = this.#proposal
    const { config, acceptor, oldDisk } = this.#init
    const isUnfit = response.isLeaving || response.provisional === 'rolled-back'
    if (from === proposal?.change.newcomer && isUnfit) {
      this.#seats.postpone(from, now + (response.isLeaving ? config.handoverMs : config.leaseMs))
      return this.onListChanged(now)
    }
    if (isAgreement(response)) this.#unanswered.delete(from)
    if (response.generation === proposal?.generation && response.provisional === 'rolled-back')
      this.#oldDisks.add(from)
    if (proposal !== undefined && this.#noteAbsent(from, response)) return this.onListChanged(now)
    const progress = proposal?.onResponse(from, response)
    if (progress === 'ask') {
      const { generation, change, hasAdopted } = proposal!
      if (change.renews && !hasAdopted) this.#renewsIn = generation
      this.#ask(proposal!, now, out)
    } else if (progress === 'all-leave') this.#resignsUntil = undefined
    else if (progress === 'chosen') {
      const { generation, members } = proposal!
      if (this.#renewsIn === generation && acceptor.hasAccepted(generation)) oldDisk.onRenewed()
      this.#init.context.write(votersKey, { generation, members: [...members] })
      this.onListChanged(now)
    }
  }

  /** The vote would fail, and each attempt pauses quorum writes. */
  #isFenced({ base }: Change, now: Millis): boolean {
    const { context, hasLeaseBefore } = this.#init
    return !this.isResigning && hasLeaseBefore(base?.generation ?? 0, context.steadyTime(now))
  }

  #waitMs({ present }: Change): Millis {
    const rank = present.indexOf(this.#init.context.self)
    return this.isResigning ? resignMs + rank * resignStepMs : rank * turnMs
  }

  #propose(change: Change, last: Proposal | undefined, now: Millis, out: EffectSink): void {
    const { config, context, voters, acceptor, isNeeded } = this.#init
    const mostMs = isNeeded() ? retryMaxMs : idleRetryLeases * config.leaseMs
    const backOffMs = Math.min(mostMs, retryMs * 2 ** Math.min(this.#attempts, 12))
    this.#attempts += 1
    const retryAt = now + (this.isResigning ? retryMs + this.#waitMs(change) : backOffMs)
    this.#lookAt = Math.min(retryAt, this.#resignsUntil ?? retryAt)
    if (!context.canPersist()) return
    const highest = this.#highest
    // Lists of an earlier release may have pushed out all that had a generation. The ballots still know the last one.
    const isUnnumbered = change.base?.generation === 0
    const generation = Math.max(voters.nextGeneration(), isUnnumbered ? highest.generation : 0)
    const told = highest.generation === generation ? highest.round : 0
    // An old disk does not know which rounds this member has used.
    const used = this.#init.oldDisk.doubt === 'rolled-back' ? Math.floor(now) : 0
    const round = Math.max(told, used, acceptor.roundOf(generation)) + 1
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
    const { context, voters, acceptor, oldDisk } = this.#init
    const base = voters.current()
    if (acceptor.isLeaving && !this.isResigning) return undefined
    if (base === undefined || base.members.length === 0) return this.#firstList(base, now)
    const electorate = base.members
    const present = this.#present(electorate)
    const recovered = this.#needsRecovery(base) ? this.#recovery(base, now) : undefined
    if (present.length < majorityOf(electorate.length)) {
      this.#seats.onNoQuorum()
      return recovered
    }
    if (recovered !== undefined) return recovered
    const to = (members: readonly MemberId[]): Change => ({ base, electorate, present, members })
    const without = (gone: MemberId): Change => to(electorate.filter((each) => each !== gone))
    const dueAt = oldDisk.renewsAt(now)
    if (dueAt !== undefined && !this.isResigning)
      return this.#ifDue({ member: context.self, dueAt }, now)
        ? { ...to(electorate), renews: true }
        : undefined
    if (!present.includes(context.self)) return undefined
    const left = electorate.find((each) => hasLeft(context, each) || isGoneForGood(context, each))
    if (left !== undefined) return without(left)
    const dead = this.#ifDue(this.#seats.nextToRemove(electorate, now), now)
    if (dead !== undefined && !this.isResigning) return without(dead)
    const next = this.#seats.nextToAdd(electorate, this.isResigning, now)
    const newcomer =
      this.isResigning && electorate.length > fewVoters ? undefined : this.#ifDue(next, now)
    if (newcomer !== undefined)
      return { ...to([...electorate, newcomer].sort(compareText)), newcomer }
    return this.isResigning && electorate.length > 1 ? without(context.self) : undefined
  }

  #recovery(base: VoterList | undefined, now: Millis): Change | undefined {
    const { context, recovery } = this.#init
    if (this.isResigning) return undefined
    // No event tells that the record of an absent node has come or gone.
    this.#lookAt = now + retryMaxMs
    const change = recovery.change(base)
    // Each attempt asks all nodes, so only a few make one.
    return change?.present.slice(0, limits.voters).includes(context.self) ? change : undefined
  }

  #firstList(base: VoterList | undefined, now: Millis): Change | undefined {
    const { context, founders, isNeeded } = this.#init
    if (!isNeeded() && !this.#isTimeToElect(now)) return undefined
    if (context.joining?.isActive) return undefined
    if (this.#needsRecovery(base)) return this.#recovery(base, now)
    const told = [...this.#toldAbsent.values()]
      .flat()
      .filter((member) => !isGoneForGood(context, member))
    const electorate = [...new Set([...founders.candidates(), ...told])]
      .sort(compareText)
      .slice(0, 2 * limits.voters)
    const present = this.#present(electorate)
    if (!present.includes(context.self)) return undefined
    // Two voters tolerate no failure, but they do with a third as soon as that is back.
    const third = present.length === 2 ? founders.absent().slice(0, 1) : []
    return {
      base,
      electorate,
      present,
      members: [...present.slice(0, limits.voters), ...third].sort(compareText),
      absent: electorate.filter(
        (member) =>
          !present.includes(member) &&
          (context.stateOf(member) === 'down' || told.includes(member)),
      ),
      waitsForAll: this.#attempts < attemptsForAll,
    }
  }

  /** The nodes of a new cluster get some time to join, so that the first list has them all. */
  #isTimeToElect(now: Millis): boolean {
    const { config, context, founders } = this.#init
    if (context.presentCount() <= 1) return false
    this.#electsAt ??= now + config.leaseMs
    if (now >= this.#electsAt && !founders.canAllVote) this.#electsAt = now + config.leaseMs
    if (now < this.#electsAt) this.#lookAt = this.#electsAt
    return now >= this.#electsAt
  }

  /** Returns true if the answer names a member that this one has not known. */
  #noteAbsent(from: MemberId, { absent }: VotersResponse): boolean {
    if (absent === undefined) return false
    const unknown = absent.filter((member) => this.#init.context.stateOf(member) === undefined)
    const told = [...this.#toldAbsent.values()].flat()
    if (unknown.length > 0) this.#toldAbsent.set(from, unknown)
    else this.#toldAbsent.delete(from)
    return unknown.some((member) => !told.includes(member))
  }

  /** Returns the member if its change is due. Otherwise it sets the time to look again. */
  #ifDue(due: Due | undefined, now: Millis): MemberId | undefined {
    if (due === undefined || now >= due.dueAt) return due?.member
    this.#lookAt = earlier(this.#lookAt, due.dueAt)
    return undefined
  }

  #present(members: readonly MemberId[]): MemberId[] {
    return members.filter((member) => isPresent(this.#init.context.stateOf(member)))
  }
}
