/**
 * Runs the commands that need other nodes before they are decided. docs/internals/replication.md has the reasoning.
 *
 * A conditional write takes the lock of its scope, and is then an ordinary write. A quorum write takes the lock too, so
 * that the two kinds exclude each other and proposers rarely compete. Its safety does not depend on the lock.
 *
 * The lock of a conditional write can expire while the agent is frozen. So a late answer takes the lock again, which
 * brings what others have written meanwhile.
 */

import type { Config } from '../base/config.ts'
import { earlier, isDue } from '../base/deadline.ts'
import {
  compareText,
  type EffectId,
  type MemberId,
  type Millis,
  type RequestId,
  type Stamp,
  stampAt,
} from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { majorityOf } from '../base/majority.ts'
import { isPresent } from '../base/member-state.ts'
import { SparseMap } from '../base/sparse.ts'
import type { Value } from '../base/value.ts'
import type { Write } from '../commands/command.ts'
import type { AnswerBy, LateWrite, Requests, Writing } from '../commands/requests.ts'
import { keysOf } from '../commands/rules.ts'
import type { Ballot, CoordinationMessage, LockResponse } from '../contract/coordination.ts'
import type { Effect, EffectSink, StoreWrite } from '../contract/effect.ts'
import type { Command, Problem } from '../contract/request.ts'
import { keyOfJob } from '../placement/state/placement-ring.ts'
import type { VoterList } from '../placement/strict/voters.ts'
import type { ReplicaRecord } from '../replication/store/record.ts'
import { Acceptor } from './acceptor.ts'
import { Agenda } from './agenda.ts'
import { Arbiter } from './arbiter.ts'
import { Bases, fitInOneMessage, type Scope } from './base.ts'
import { Electorate, type ElectorateInit } from './electorate.ts'
import { type Guard, guardOf, lockedKeys } from './guard.ts'
import { idsPerLock, Lock } from './lock.ts'
import { type Mandate, Proposer, type ProposerContext } from './proposer.ts'
import { Reconnection } from './reconnection.ts'
import { Rounds } from './rounds.ts'
import { type Tenure, Tenures } from './tenure.ts'
import { withWriteBatches } from './write-batches.ts'

const arbiters = 2
/** So many nodes of the ring are looked at for them. */
const candidatesMax = 8
const lockWaitMs = 10_000
/** A long queue takes no further write if its first one has waited for this long. */
const queueWaitMs = 3000
const quorumWaitMs = 4000
/** It is longer than the time after which a change of the voters is tried again. */
const pauseMs = 700
/** After a longer stall, other nodes may have closed their connections to this one. */
const stallMs = 3000

export interface CoordinatorInit extends ElectorateInit {
  readonly config: Config
  readonly requests: Requests
  readonly journal: readonly StoreWrite[]
  /** Counts the starts of this agent. */
  readonly life: number
  readonly time: () => Millis
}

interface Operation {
  readonly id: number
  /** The recovery of a stalled batch has none. */
  readonly client: { readonly request: RequestId; readonly command: Command } | undefined
  readonly scope: Scope
  readonly lock: Lock | undefined
  readonly proposer: Proposer | undefined
  /** It has acquired its lock, or needs none. */
  hasBegun: boolean
  /** From the tenure that it has taken over, until its first attempt. */
  mandate: Mandate | undefined
  /** What the proposer has put to the vote. */
  proposed: { readonly writing: Writing; readonly records: readonly ReplicaRecord[] } | undefined
  endsAt: Millis | undefined
  /** A conditional write that is answered later than this may have lost its lock. */
  answerBy: AnswerBy | undefined
  /** Set if the operation only checks a write whose answer is late. */
  readonly late: LateWrite | undefined
}

interface QueuedWrite {
  readonly client: Operation['client']
  readonly guard: Guard
  readonly since: Millis
}

interface LateAnswer {
  readonly client: Operation['client']
  readonly scope: Scope
  readonly write: LateWrite
}

export class Coordinator {
  readonly acceptor: Acceptor
  readonly #init: CoordinatorInit
  readonly #bases: Bases
  readonly #arbiter: Arbiter
  readonly #electorate: Electorate
  readonly #context: ProposerContext
  readonly #operations = new SparseMap<number, Operation>()
  readonly #tenures = new Tenures()
  /** The quorum operations that have begun. */
  readonly #proposers = new SparseMap<number, Proposer>()
  readonly #agenda = new Agenda()
  readonly #rounds = new Rounds<QueuedWrite>((id) => this.#agenda.wake(id))
  #outbox: Effect[] = []
  /** This node's own vote waits for the next step. Otherwise the requests to others would wait for its disk. */
  #ownRequests: CoordinationMessage[] = []
  /** These are checked in the next step. */
  readonly #lateAnswers: LateAnswer[] = []
  #lastId: number
  #lastRound = 0
  /** The replica's position and the voters' generation when all proposers were last woken. */
  #seenByProposers = ''
  #reconnection: Reconnection | undefined
  #hasSent = false

  constructor(init: CoordinatorInit) {
    const { replica, placement, stateOf, journal } = init
    const post = (to: MemberId, message: CoordinationMessage): void => this.#post(to, message)
    const bases = new Bases(replica, () => this.#halfTombstoneLifeAgo())
    this.#init = init
    this.#bases = bases
    this.#lastId = init.life * 2 ** 32
    this.#electorate = new Electorate(init)
    this.#arbiter = new Arbiter(bases, post, (member) => stateOf(member) !== 'down')
    this.acceptor = new Acceptor({
      replica,
      bases,
      post,
      journal,
      voters: placement.strictSlots.voters,
      oldDisk: placement.strictSlots.oldDisk,
    })
    this.#context = {
      replica,
      bases,
      post,
      acceptor: this.acceptor,
      nextId: () => ++this.#lastId,
      nextBallot: (generation, above) => this.#nextBallot(generation, above),
      preamble: (list) => this.#electorate.preamble(list),
    }
    placement.strictSlots.acceptor.quorumDigest = () => this.#digestForVote()
  }

  deadline(): Millis | undefined {
    if (this.#ownRequests.length > 0 || this.#lateAnswers.length > 0) return this.#init.now()
    const at = earlier(
      earlier(this.#arbiter.deadline, this.acceptor.deadline),
      earlier(this.#tenures.deadline, this.#reconnection?.deadline),
    )
    if (this.#operations.size + this.#rounds.queued.length === 0) return at
    return earlier(at, earlier(this.#agenda.deadline, this.#rounds.deadline))
  }

  onRequest(request: RequestId, command: Command, now: Millis, out: EffectSink): void {
    const { requests } = this.#init
    const guard = guardOf(command, () => keysOf(command))
    if (guard === undefined) return requests.onRequest(request, command, now, out)
    if (this.#isOverloaded(now)) return requests.refuse(request, busy, out)
    this.#rounds.add({ client: { request, command }, guard, since: now })
  }

  onMessage(from: MemberId, message: CoordinationMessage, now: Millis): void {
    switch (message.type) {
      case 'lock-request':
        return this.#arbiter.onRequest(from, message, now)
      case 'lock-release':
        return this.#arbiter.onRelease(from, message)
      case 'lock-response':
        return this.#onLockResponse(from, message, now)
      case 'quorum-request':
        return this.acceptor.onRequest(from, message, now)
      case 'quorum-response':
        for (const [id, proposer] of this.#proposers)
          if (proposer.onResponse(from, message)) this.#agenda.wake(id)
    }
  }

  /** Returns true if somebody has waited for the write. */
  onWritten(id: EffectId, isDurable: boolean): boolean {
    this.#agenda.onWritten()
    return this.acceptor.onWritten(id, isDurable)
  }

  /** An arbiter may have to be skipped. */
  onMembersChanged(): void {
    for (const id of this.#operations.keys()) this.#agenda.wake(id)
  }

  onLoopDelayed(delayMs: Millis, pausedUntil: Millis): void {
    if (delayMs > stallMs) this.#reconnection = new Reconnection(this.#init.present(), pausedUntil)
  }

  /** The machine may have been suspended. `now` does not show that, but every lock may have expired. */
  onClockSet(now: Millis): void {
    this.#reconnection = new Reconnection(this.#init.present(), now)
    this.#tenures.endExpired(Number.POSITIVE_INFINITY)
    for (const operation of this.#operations.values()) {
      operation.lock?.forgetGrants(now)
      operation.answerBy &&= { ...operation.answerBy, time: 0 }
    }
    this.#init.requests.expireAnswers()
  }

  onDeadlines(now: Millis): void {
    this.#reconnection?.onDeadline(now)
    this.#tenures.endExpired(now)
    const own = this.#ownRequests
    this.#ownRequests = []
    for (const message of own) this.onMessage(this.#init.replica.self, message, now)
    for (const { client, scope, write } of this.#lateAnswers.splice(0))
      this.#start(client, { scope, quorum: undefined }, now, write)
    if (isDue(this.#arbiter.deadline, now)) this.#arbiter.onDeadline(now)
    this.#agenda.onDeadline(now)
    this.#rounds.onDeadline(now)
    if (isDue(this.acceptor.deadline, now))
      for (const scope of this.acceptor.onDeadline(now)) this.#recover(scope, now)
  }

  /** Returns true if records have changed. It must be called again once the other modules have heard of them. */
  settle(now: Millis, out: EffectSink): boolean {
    if (this.#operations.size + this.#rounds.queued.length + this.#outbox.length === 0) return false
    const { replica } = this.#init
    const position = replica.position
    this.#wakeProposersOnChange()
    while (replica.position === position) {
      this.#rounds.startNext(now, ({ client, guard }) => this.#start(client, guard, now))
      const id = this.#agenda.take()
      if (id === undefined) break
      this.#visit(this.#operations.get(id)!, now, out)
    }
    for (const effect of this.#outbox) out.push(effect)
    this.#hasSent ||= this.#outbox.length > 0
    this.#outbox = []
    return replica.position !== position
  }

  /** Is called with all effects at the end of a step. */
  batched(effects: readonly Effect[]): readonly Effect[] {
    if (!this.#hasSent) return effects
    this.#hasSent = false
    const { inventory } = this.#init.placement
    return withWriteBatches(effects, (member) => inventory.node(member)?.batchesWrites === true)
  }

  #wakeProposersOnChange(): void {
    if (this.#proposers.size === 0) return
    const state = `${this.#init.replica.position} ${this.#electorate.list()?.generation}`
    if (state === this.#seenByProposers) return
    this.#seenByProposers = state
    for (const id of this.#proposers.keys()) this.#agenda.wake(id)
  }

  #isOverloaded(now: Millis): boolean {
    const { queued } = this.#rounds
    if (this.#operations.size + queued.length >= limits.guardedWrites) return true
    return queued.length >= limits.unansweredLocks && now >= queued[0]!.since + queueWaitMs
  }

  /** A claim whose lock has ended is left to expire. A second release could overtake the one that has the records. */
  #onLockResponse(from: MemberId, response: LockResponse, now: Millis): void {
    const { scope, id } = response
    const kept = this.#tenures.lockOf(scope)
    kept?.onResponse(from, response)
    for (let first = id; first > id - idsPerLock; first--)
      if (this.#operations.get(first)?.lock?.onResponse(from, response)) this.#agenda.wake(first)
    if (kept?.isUncontended(now) === false) this.#tenures.end(scope)
  }

  #start(
    client: Operation['client'],
    { scope, quorum }: Guard,
    now: Millis,
    late?: LateWrite,
  ): number {
    const isRead = client === undefined || client.command.type === 'read-latest'
    const isUnsupported = quorum === 'if-supported' && this.#electorate.olderNodes().length > 0
    const hasQuorum = quorum !== undefined && !isUnsupported
    const phase = client !== undefined && isRead ? 'read' : 'prepare'
    const keys = client === undefined ? scope.keys : lockedKeys(scope, keysOf(client.command))
    const claim = hasQuorum && isRead ? undefined : this.#claim({ name: scope.name, keys }, now)
    const id = claim?.lock.id ?? ++this.#lastId
    this.#operations.set(id, {
      id,
      client,
      scope,
      lock: claim?.lock,
      proposer: hasQuorum ? new Proposer(this.#context, scope, keys, phase) : undefined,
      hasBegun: false,
      mandate: claim?.mandate,
      proposed: undefined,
      endsAt: now + lockWaitMs,
      answerBy: undefined,
      late,
    })
    this.#agenda.wake(id)
    return id
  }

  /** Takes over the tenure of the scope, or makes a new lock. */
  #claim(scope: Scope, now: Millis): Pick<Tenure, 'lock'> & Partial<Tenure> {
    const { replica, placement, stateOf } = this.#init
    const isAwaited = (member: MemberId): boolean =>
      this.#reconnection?.awaits(member, this.#init.now()) ?? false
    const isAlive = (member: MemberId): boolean =>
      member === replica.self || stateOf(member) === 'alive' || isAwaited(member)
    const chosen: MemberId[] = []
    let seen = 0
    for (const member of placement.steward.stewardship.ring.walk(keyOfJob(scope.name))) {
      if (isAlive(member) && placement.inventory.node(member)?.coordinates) chosen.push(member)
      if (chosen.length === arbiters || ++seen === candidatesMax) break
    }
    chosen.sort(compareText)
    this.#tenures.endExpired(now)
    const tenure = this.#tenures.take(scope.name)
    if (tenure?.lock.hasArbiters(chosen) && tenure.lock.covers(scope.keys)) return tenure
    tenure?.lock.release()
    const { bases, post } = this.#context
    const id = this.#lastId + 1
    this.#lastId += idsPerLock
    return { lock: new Lock({ id, scope, arbiters: chosen, bases, post, isAlive, isAwaited }) }
  }

  #recover(name: string, now: Millis): void {
    const keys = this.acceptor.acceptedFor(name)!.batch.base.map(({ key }) => key)
    const isBusy = [...this.#operations.values()].some(({ scope }) => scope.name === name)
    if (isBusy || this.#operations.size >= limits.guardedWrites) return
    this.#start(undefined, { scope: { name, keys }, quorum: 'required' }, now)
  }

  #visit(operation: Operation, now: Millis, out: EffectSink): void {
    const { id, lock } = operation
    lock?.onDeadline(now)
    this.#advance(operation, now, out)
    if (!this.#operations.has(id)) return
    const proposer = this.#proposers.get(id)
    const retryAt = proposer && this.#electorate.list() ? proposer.deadline : undefined
    this.#agenda.wakeAt(id, earlier(earlier(operation.endsAt, lock?.deadline), retryAt))
  }

  #advance(operation: Operation, now: Millis, out: EffectSink): void {
    const { id, lock, proposer, late } = operation
    if (late !== undefined) return this.#answerLate(operation, late, now, out)
    const problem = proposer && this.#electorate.knownProblem()
    if (problem !== undefined) return this.#fail(operation, problem, out)
    if (!operation.hasBegun) {
      if (isDue(operation.endsAt, now)) return this.#fail(operation, busy, out)
      if (!this.#mayBegin(operation, now)) return
      operation.hasBegun = true
      operation.endsAt = proposer && now + quorumWaitMs
      if (proposer === undefined) {
        const { client, scope } = operation
        operation.answerBy = {
          time: lock!.safeUntil,
          onLate: (write) => void this.#lateAnswers.push({ client, scope, write }),
        }
        this.#init.requests.onRequest(client!.request, client!.command, now, out)
      } else this.#proposers.set(id, proposer)
    }
    if (proposer !== undefined) return this.#advanceQuorum(operation, proposer, now, out)
    const { request, command } = operation.client!
    this.#init.requests.limitAnswer(request, operation.answerBy!)
    // The lock is held until the write is visible, so that the release can bring it to the arbiters.
    if (this.#init.requests.isUnwritten(command)) this.#agenda.wakeAfterWrite(id)
    else this.#end(operation)
  }

  #mayBegin({ id, client, lock, proposer }: Operation, now: Millis): boolean {
    if (lock !== undefined && !lock.acquire(now)) {
      if (lock.isContended) this.#rounds.remove(id)
      return false
    }
    if (proposer !== undefined) {
      this.#rounds.remove(id)
      return true
    }
    this.#rounds.onAnswered(id)
    if (this.#rounds.holds(id)) return false
    const isBehind = this.#init.requests.isUnwritten(client!.command)
    if (isBehind) this.#agenda.wakeAfterWrite(id)
    return !isBehind
  }

  #answerLate(operation: Operation, late: LateWrite, now: Millis, out: EffectSink): void {
    const isLocked = operation.lock!.acquire(now)
    if (!isLocked && !isDue(operation.endsAt, now)) return
    if (isLocked && late.written.every((each) => this.#bases.isInHistory(each)))
      late.acknowledge(out)
    else this.#init.requests.refuse(operation.client!.request, lockExpired, out)
    this.#end(operation)
  }

  #advanceQuorum(operation: Operation, proposer: Proposer, now: Millis, out: EffectSink): void {
    if (this.#electorate.noteUse(now)) return
    const list = this.#electorate.list()
    if (list !== undefined && this.#skipPrepare(operation, list, now, out)) return
    const progress = list === undefined ? 'waiting' : proposer.advance(list, now)
    if (progress === 'current') return this.#decide(operation, proposer, now, out)
    if (progress === 'chosen') {
      const { writing, records } = operation.proposed!
      const { request, command } = operation.client!
      const holders = majorityOf(list!.members.length)
      this.#init.requests.acknowledge({ request, command, writing, records, holders }, now, out)
      const { id, scope, lock } = operation
      const { mandate } = proposer
      if (mandate === undefined || !lock?.isUncontended(now)) return this.#end(operation)
      this.#remove(id)
      return this.#tenures.keep(scope.name, { lock, mandate }, now)
    }
    if (progress === 'unknown' || isDue(operation.endsAt, now))
      this.#fail(operation, this.#electorate.timeoutProblem(proposer.rolledBack), out)
  }

  /** Returns false if it cannot. A command that writes nothing is a read, which only a prepare makes linearizable. */
  #skipPrepare(operation: Operation, list: VoterList, now: Millis, out: EffectSink): boolean {
    const { client, mandate, proposer } = operation
    operation.mandate = undefined
    if (mandate?.ballot.generation !== list.generation) return false
    if (this.#bases.isSuperseded(mandate.base)) return false
    const writing = this.#init.requests.writingOf(client!.command, now)
    if (writing === undefined) return false
    const records = this.#draft(operation, writing, now)
    if ('code' in records) this.#fail(operation, records, out)
    else proposer!.proposeBy(mandate, list, records, now)
    return true
  }

  #decide(operation: Operation, proposer: Proposer, now: Millis, out: EffectSink): void {
    const { requests } = this.#init
    const { client } = operation
    if (client === undefined) return this.#end(operation)
    const writing = requests.decideWithoutWriting(client.request, client.command, now, out)
    if (writing === undefined) return this.#end(operation)
    const records = this.#draft(operation, writing, now)
    if ('code' in records) this.#fail(operation, records, out)
    else proposer.propose(records, now)
  }

  #draft(operation: Operation, writing: Writing, now: Millis): readonly ReplicaRecord[] | Problem {
    const { replica, requests } = this.#init
    const { scope } = operation
    const writes = writing.writes.map((write) =>
      scope.keys.includes(write.key) ? marked(write) : write,
    )
    const drafted = replica.draft(writes, now)
    if ('refused' in drafted) return requests.problemOf(drafted.refused)
    const { records } = drafted
    if (!fitInOneMessage([...records, ...this.#bases.recordsOf(this.#bases.of(scope.keys))]))
      return tooLarge
    if (!records.some(({ key }) => scope.keys.includes(key))) return outsideScope
    operation.proposed = { writing, records }
    return records
  }

  #fail(operation: Operation, problem: Problem, out: EffectSink): void {
    const { client, proposer } = operation
    const answer = proposer?.hasProposed ? outcomeUnknown : problem
    if (client !== undefined) this.#init.requests.refuse(client.request, answer, out)
    this.#end(operation)
  }

  #end({ id, lock }: Operation): void {
    this.#remove(id)
    lock?.release()
  }

  #remove(id: number): void {
    this.#operations.delete(id)
    this.#proposers.delete(id)
    this.#rounds.remove(id)
    this.#agenda.remove(id)
  }

  #post(to: MemberId, message: CoordinationMessage): void {
    const { replica, now } = this.#init
    if (to !== replica.self) this.#send(to, message)
    else if (message.type === 'quorum-request' && message.phase === 'accept')
      this.#ownRequests.push(message)
    else this.onMessage(to, message, now())
  }

  #send(to: MemberId, message: CoordinationMessage): void {
    if (message.type === 'quorum-request' && !isPresent(this.#init.stateOf(to))) return
    this.#outbox.push({ type: 'send', to, message })
  }

  #nextBallot(generation: number, above: number): Ballot {
    const { replica, life, time } = this.#init
    const highest = Math.max(this.#lastRound, this.acceptor.highestRound, above)
    this.#lastRound = Math.max(highest + 1, Math.floor(time()))
    return { generation, round: this.#lastRound, by: replica.self, life }
  }

  /** See `Acceptor.quorumDigest` in placement/strict/. */
  #digestForVote(): string | null | undefined {
    if (!this.#electorate.isInUse) return undefined
    const now = this.#init.now()
    this.acceptor.pauseUntil(now + pauseMs)
    if (this.#init.replica.storageFailed || this.acceptor.hasUndecided(now)) return null
    return this.#electorate.digest()
  }

  #halfTombstoneLifeAgo(): Stamp {
    const { config, time } = this.#init
    return stampAt(Math.max(0, Math.floor(time() - config.tombstoneTtlMs / 2)))
  }
}

/** Every kind of record keeps unknown fields, so agents of earlier releases read a marked body as before. */
function marked(write: Write): Write {
  if (write.body === null) return write
  return { key: write.key, body: { ...(write.body as { [field: string]: Value }), byQuorum: true } }
}

const busy: Problem = {
  code: 'overloaded',
  detail: 'too many conditional writes are waiting; nothing was changed, try again soon',
}

const tooLarge: Problem = {
  code: 'invalid',
  detail: 'the change is too large for a quorum write; nothing was changed',
}

const outsideScope: Problem = {
  code: 'invalid',
  detail: 'this change cannot be a quorum write; nothing was changed',
}

const lockExpired: Problem = {
  code: 'outcome-unknown',
  detail:
    'this agent was too slow, and another write may have replaced this one: read the object to find out',
}

export const outcomeUnknown: Problem = {
  code: 'outcome-unknown',
  detail:
    'a quorum did not confirm the write, but it may still take effect: read it with a quorum to find out',
}
