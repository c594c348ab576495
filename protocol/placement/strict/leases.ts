/**
 * The leases of this member's strict slots. A quorum of the voters has to promise that it lets nobody else
 * begin in the slot, and has to go on answering. A task starts only with a lease. If the lease ends, the tasks get
 * their stop signal, and another lease later a guard beside them kills whatever is left: also if this agent is frozen.
 *
 * The answers are those to the probes that membership has anyway. Only voters that it does not probe often enough,
 * since the cluster is large, are asked from here. All times are those of the driver's monotonic clock.
 */

import type { Config } from '../../base/config.ts'
import type { AllocationId, MemberId, Millis } from '../../base/id.ts'
import { majorityOf } from '../../base/majority.ts'
import { SparseMap, SparseSet } from '../../base/sparse.ts'
import type { EffectSink } from '../../contract/effect.ts'
import type { AllocationBody } from '../../records/allocation.ts'
import { kinds } from '../../records/kinds.ts'
import type { LeaseVoters } from '../../records/voters.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Inventory } from '../state/inventory.ts'
import { joiningAdvice } from '../state/joining.ts'
import type { BeginResponse } from '../state/message.ts'
import type { Answers } from './answers.ts'
import {
  forgetHint,
  isOvertaken,
  lastPlainVersion,
  mayRuleOut,
  membersToAsk,
  outlivedVersion,
  owesConversion,
  predatesConversion,
  waitsForMember,
} from './conversion.ts'
import type { OldDisk } from './old-disk.ts'
import type { Promises } from './promises.ts'
import type { VoterList, Voters } from './voters.ts'

export interface LeasesInit {
  readonly config: Pick<Config, 'leaseMs' | 'writeRetryMs'>
  readonly context: PlacementContext
  readonly inventory: Pick<Inventory, 'node' | 'nodeIds' | 'job' | 'allocationsOf'>
  readonly voters: Voters
  readonly oldDisk: Pick<OldDisk, 'doubt'>
  readonly answers: Answers
  readonly promises: Promises
  /** Returns the replica's record of a key, to send to another member. */
  readonly recordOf: (key: string) => unknown
}

export type Lease =
  /** The guard kills the tasks at this time, unless it is told of a later one. */
  | { readonly type: 'held'; readonly guardedUntil: Millis }
  /** No task may start. `because` is null for a moment after the voters were asked. */
  | { readonly type: 'waiting'; readonly because: string | null; readonly hasRival: boolean }
  /** Tasks that run have to end. */
  | { readonly type: 'over'; readonly because: string }

export interface Conversion {
  readonly convertedFrom?: AllocationBody['convertedFrom']
  readonly rulesOut?: AllocationBody['rulesOut']
}

interface Asked {
  readonly since: Millis
  /** When a voter was last asked for its promise, and when one was asked that has given it. */
  readonly askedAt: SparseMap<MemberId, Millis>
  readonly promisedAt: SparseMap<MemberId, Millis>
  /** The lease was over by then. An agent that was frozen has not read yet who has answered it meanwhile. */
  lastCallAt?: Millis | undefined
  /** The latest agreement that its guard may have been told of. */
  grantedAt: Millis
  /** The members besides the voters whose promise is missing (conversion.ts). Undefined once that is over. */
  others: readonly MemberId[] | undefined
  /** The version that the record rules out, and the members that have agreed since then. */
  ruledOut?: { version: string; since: Millis; agreed: SparseSet<MemberId> } | undefined
  /** The last reason that a member has given for refusing its promise. It holds until that member answers again. */
  refusal?: { readonly by: MemberId; readonly reason: string } | undefined
}

/** Whoever answers at all has answered by then. */
const lastCallMs = 1000
/** While it waits for longer than this, the voters are asked more rarely. */
const eagerMs = 10_000
const patientRetryMs = 3000
/** So many members besides the voters are asked in one step. */
const othersAtOnce = 64

export class Leases {
  readonly #init: LeasesInit
  readonly #asked = new SparseMap<AllocationId, Asked>()

  constructor(init: LeasesInit) {
    this.#init = init
  }

  timeAt(now: Millis): Millis {
    return this.#init.context.steadyTime(now)
  }

  forget(id: AllocationId): void {
    this.#asked.delete(id)
  }

  onResponse(from: MemberId, { allocation, mayBegin, refusal }: BeginResponse, now: Millis): void {
    const asked = this.#asked.get(allocation)
    const askedAt = asked?.askedAt.get(from)
    if (asked === undefined || askedAt === undefined) return
    if (refusal !== null && !mayBegin) asked.refusal = { by: from, reason: refusal }
    else if (asked.refusal?.by === from) asked.refusal = undefined
    if (!mayBegin) return
    this.#init.answers.note(from, askedAt, now)
    asked.promisedAt.set(from, askedAt)
    const { ruledOut } = asked
    if (ruledOut && askedAt >= ruledOut.since && refusal === null) ruledOut.agreed.add(from)
  }

  /** The allocations that have a lease or wait for one. */
  allocations(): AllocationId[] {
    return [...this.#asked.keys()]
  }

  /** Whether an allocation of a version that is not strict needs a lease all the same. */
  isRequired(body: AllocationBody): boolean {
    return body.state === 'pending' && isOvertaken(body, this.#init)
  }

  /** Whether the lease covers only the tasks that run already. */
  forbidsStarts(body: AllocationBody): boolean {
    return body.state !== 'pending' && predatesConversion(body, this.#init)
  }

  /** What the allocation's record has to say about the voters, so that they can fence its lease (acceptor.ts). */
  votersOf(body: AllocationBody, now: Millis): LeaseVoters | undefined {
    const list = this.#listFor(body)
    if (list === undefined) return body.voters
    const { generation, members } = list
    const hasMovedOn = this.restsOnlyOn(members, body, now)
    const oldest = hasMovedOn ? generation : Math.min(generation, body.voters?.oldest ?? 0)
    const isSame = body.voters?.generation === generation && body.voters.oldest >= oldest
    return isSame ? body.voters : { generation, oldest }
  }

  /** Whether a quorum of these voters has agreed to all the time that the allocation's guard has left. */
  restsOnlyOn(voters: readonly MemberId[], body: AllocationBody, now: Millis): boolean {
    const asked = this.#askedFor(body, now)
    const agreed = this.#agreedAt(body, asked, voters, now) ?? Number.NEGATIVE_INFINITY
    return agreed >= asked.grantedAt || now >= asked.grantedAt + 2 * this.#init.config.leaseMs
  }

  /** What the allocation's record has to say about the conversion of its job. */
  conversionOf(body: AllocationBody, now: Millis): Conversion {
    const asked = this.#askedFor(body, now)
    const outlived = outlivedVersion(body, this.#init)
    if (outlived !== undefined) return this.#ruleOut(outlived, body, asked, now)
    asked.ruledOut = undefined
    const isSettled =
      this.#owedOthers(body, asked)?.length === 0 && !this.#init.promises.rivalOf(body, now)
    if (asked.others === undefined && !isSettled) return body
    return { convertedFrom: lastPlainVersion(body.job, this.#init)?.version ?? null }
  }

  #ruleOut(version: string, body: AllocationBody, asked: Asked, now: Millis): Conversion {
    if (body.runningSince === null || !mayRuleOut(body, this.#init)) {
      asked.ruledOut = undefined
      return { convertedFrom: body.convertedFrom === version ? null : body.convertedFrom }
    }
    if (asked.ruledOut?.version !== version)
      asked.ruledOut = { version, since: now, agreed: new SparseSet() }
    const isSettled = this.#owedOthers(body, asked)!.length === 0
    return { convertedFrom: isSettled ? version : body.convertedFrom, rulesOut: version }
  }

  /** The promises that a running instance collects afterwards. Its lease does not depend on them. */
  #owedOthers(body: AllocationBody, asked: Asked): MemberId[] | undefined {
    const { ruledOut } = asked
    if (ruledOut !== undefined)
      return this.#membersToAsk(body).filter((member) => !ruledOut.agreed.has(member))
    return owesConversion(body, this.#init) ? this.#unpromised(body, asked) : undefined
  }

  #unpromised(body: AllocationBody, { promisedAt }: Asked): MemberId[] {
    return this.#membersToAsk(body).filter((member) => !promisedAt.has(member))
  }

  #membersToAsk(body: AllocationBody): MemberId[] {
    return membersToAsk(body, this.#listFor(body)?.members ?? [], this.#init)
  }

  /** What the allocation may do now. With `cannotWait` its tasks may run already, or it is stopping. */
  review(body: AllocationBody, cannotWait: boolean, now: Millis): Lease {
    const { leaseMs } = this.#init.config
    const asked = this.#askedFor(body, now)
    const voters = this.#listFor(body)?.members ?? []
    const agreed = this.#agreedAt(body, asked, voters, now)
    const hasQuorum = agreed !== undefined && now < agreed + leaseMs
    if (asked.others !== undefined) asked.others = this.#unpromised(body, asked)
    if (hasQuorum && !asked.others?.length) {
      asked.others = undefined
      asked.lastCallAt = undefined
      asked.grantedAt = Math.max(asked.grantedAt, agreed)
      return { type: 'held', guardedUntil: agreed + 2 * leaseMs }
    }
    const because =
      this.#refusalOf(asked) ??
      (hasQuorum ? this.#missingOthers(asked.others!) : this.#missing(body, asked, voters, now))
    // The tasks of an earlier agent have a guard, so there is time to ask for their lease again.
    const isOver =
      cannotWait && now >= Math.max(agreed ?? 0, asked.grantedAt, asked.since) + leaseMs
    if (isOver) asked.lastCallAt ??= now
    if (now >= (asked.lastCallAt ?? now) + lastCallMs) return { type: 'over', because }
    const hasRival = this.#init.promises.rivalOf(body, now) !== undefined
    return { type: 'waiting', because: now < asked.since + lastCallMs ? null : because, hasRival }
  }

  /**
   * Asks the voters for what is missing. The record of the allocation has to be there. Returns in how many
   * milliseconds to look again.
   */
  ask(body: AllocationBody, lease: Lease, now: Millis, out: EffectSink): Millis {
    const { config, context, answers } = this.#init
    const asked = this.#askedFor(body, now)
    const isHeld = lease.type === 'held'
    const isMoving = body.voters !== undefined && body.voters.oldest < body.voters.generation
    const isEager = isMoving || (!isHeld && now < asked.since + eagerMs)
    const retryMs = isEager ? config.writeRetryMs : patientRetryMs
    const refreshMs = asked.lastCallAt === undefined ? (2 * config.leaseMs) / 3 : lastCallMs
    const voters = this.#listFor(body)?.members ?? []
    for (const member of voters) {
      if (member === context.self) continue
      const answeredAt = answers.askedAt(member) ?? 0
      if (!this.#hasPromised(member, asked) || (isMoving && answeredAt < asked.grantedAt))
        this.#askFor(body, asked, member, retryMs, now, out)
      else if (now >= answeredAt + refreshMs) context.probe(member, out)
    }
    const others = voters.length === 0 ? [] : (asked.others ?? this.#owedOthers(body, asked) ?? [])
    const reachable = others.filter((member) => context.stateOf(member) === 'alive')
    for (const member of reachable.slice(0, othersAtOnce))
      this.#askFor(body, asked, member, retryMs, now, out)
    if (!isHeld || isMoving) return retryMs
    return Math.max(1, Math.min(config.leaseMs / 5, lease.guardedUntil - config.leaseMs - now))
  }

  /** A crash can lose the newest list, and keep a record that names it. Then no older list may be used. */
  #listFor({ voters }: AllocationBody): VoterList | undefined {
    const list = this.#init.voters.current()
    if (list === undefined || list.generation === 0) return list
    return list.generation >= (voters?.generation ?? 0) ? list : undefined
  }

  #askFor(
    { id, job, slot }: AllocationBody,
    asked: Asked,
    to: MemberId,
    retryMs: Millis,
    now: Millis,
    out: EffectSink,
  ): void {
    const { context, recordOf } = this.#init
    const isDue = now >= (asked.askedAt.get(to) ?? Number.NEGATIVE_INFINITY) + retryMs
    if (!isDue || context.stateOf(to) !== 'alive') return
    asked.askedAt.set(to, now)
    const records = [recordOf(kinds.allocation.key(context.self, id))]
    const question = { job, slot, allocation: id, tries: 0 }
    out.push({ type: 'send', to, message: { type: 'begin-request', ...question, records } })
  }

  /** The latest time at which a quorum of the voters was with us. */
  #agreedAt(
    body: AllocationBody,
    asked: Asked,
    voters: readonly MemberId[],
    now: Millis,
  ): Millis | undefined {
    const { context, oldDisk } = this.#init
    // The own promise is provisional like any other, so it counts only together with those of all voters.
    const isProvisional = oldDisk.doubt !== undefined && voters.length > majorityOf(voters.length)
    const counted = isProvisional ? voters.filter((member) => member !== context.self) : voters
    const times = counted.flatMap((member) => this.#withUsAt(member, body, asked, now) ?? [])
    return times.sort((a, b) => b - a)[majorityOf(voters.length) - 1]
  }

  #withUsAt(member: MemberId, body: AllocationBody, asked: Asked, now: Millis): Millis | undefined {
    const { context, answers, promises } = this.#init
    if (member === context.self) return promises.rivalOf(body, now) === undefined ? now : undefined
    return this.#hasPromised(member, asked) ? answers.askedAt(member) : undefined
  }

  #hasPromised(member: MemberId, { promisedAt }: Asked): boolean {
    const at = promisedAt.get(member)
    return at !== undefined && this.#init.answers.holds(member, at)
  }

  #refusalOf({ refusal }: Asked): string | undefined {
    const isHere = refusal !== undefined && this.#init.context.stateOf(refusal.by) === 'alive'
    return isHere ? refusal.reason : undefined
  }

  #missing(body: AllocationBody, asked: Asked, voters: readonly MemberId[], now: Millis): string {
    const { config, context, inventory, answers, promises } = this.#init
    const rival = promises.rivalOf(body, now)?.member
    if (rival !== undefined)
      return `${inventory.node(rival)?.name ?? rival} may still be running the instance`
    if (voters.length === 0 && context.joining?.isActive) return joiningAdvice
    if (voters.length === 0) return `waiting for the first election of voters; ${forgetHint}`
    const own = voters.includes(context.self) ? 1 : 0
    const others = answers.count(voters, now - config.leaseMs)
    if (own + others >= majorityOf(voters.length) && asked.promisedAt.size + own < voters.length)
      return promises.whyNoVote() ?? 'waiting for the other nodes to grant the lease'
    return needsMajority(voters.length, own + others)
  }

  #missingOthers(others: readonly MemberId[]): string {
    const absent = others.find((member) => this.#init.context.stateOf(member) !== 'alive')
    return waitsForMember(absent ?? others[0]!, this.#init)
  }

  #askedFor({ id, state }: AllocationBody, now: Millis): Asked {
    const held = this.#asked.get(id)
    if (held !== undefined) return held
    // Otherwise an earlier agent has had its lease, until this one started at the latest.
    const isNew = state === 'pending'
    const asked: Asked = {
      since: now,
      askedAt: new SparseMap(),
      promisedAt: new SparseMap(),
      grantedAt: isNew ? Number.NEGATIVE_INFINITY : now,
      others: isNew ? [] : undefined,
    }
    this.#asked.set(id, asked)
    return asked
  }
}

export function needsMajority(voters: number, answering: number): string {
  const verb = answering === 1 ? 'answers' : 'answer'
  return `waiting for a quorum, ${majorityOf(voters)} of ${voters} voters; ${answering} ${verb}`
}
