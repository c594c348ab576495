/**
 * The requests of local clients. Each command is decided by the rule of its resource. A refusal is answered at once;
 * what a command writes is answered when as many nodes hold it durably as the client asked for.
 */

import { type MemberId, type Millis, type RequestId, stampAt } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { isPresent, type MemberState } from '../base/member-state.ts'
import { SparseMap } from '../base/sparse.ts'
import type { EffectSink, Notification } from '../contract/effect.ts'
import type { Command, Problem, Reply } from '../contract/request.ts'
import { meshUse } from '../mesh/use.ts'
import type { Placement } from '../placement/placement.ts'
import { isMissing } from '../placement/state/forgotten.ts'
import { forReceiver } from '../placement/state/message.ts'
import type { Placed } from '../placement/state/placed.ts'
import { reasonFields } from '../records/cause.ts'
import type { Reason } from '../records/reasons.ts'
import type { Replica } from '../replication/replica.ts'
import { type Dot, dotOf, type ReplicaRecord } from '../replication/store/record.ts'
import { reservationsIn } from '../routing/job-claims.ts'
import { type Accepted, type Facts, type Outcome, refusal } from './command.ts'
import { decide, keysOf } from './rules.ts'

/** A command whose writes wait for their copies. */
interface Pending {
  readonly accepted: Accepted
  readonly notifications: readonly Notification[]
  /** How many copies the client asked for; null for the default. */
  readonly asked: number | null
  readonly written?: readonly Written[]
  /** Set for a write that was decided under a lock. */
  answerBy?: AnswerBy
}

/** One record of a client's write. */
export interface Written extends Dot {
  readonly key: string
}

/** A write that has its copies, but whose lock may have expired before the arbiters got it. */
export interface LateWrite {
  readonly written: readonly Written[]
  acknowledge(out: EffectSink): void
}

export interface AnswerBy {
  readonly time: Millis
  /** It answers the client instead. */
  onLate(write: LateWrite): void
}

/** What a command writes, if it is accepted. */
export type Writing = Extract<Outcome, { writes: unknown }>

/** A write that a quorum has chosen, and that is in the replica now. */
export interface Chosen {
  readonly request: RequestId
  readonly command: Command
  readonly writing: Writing
  readonly records: readonly ReplicaRecord[]
  /** At least so many voters have it on their disks. */
  readonly holders: number
}

interface Waiting {
  readonly request: RequestId
  readonly command: Command
}

export class Requests {
  readonly #replica: Replica
  readonly #placement: Placement
  readonly #stateOf: (member: MemberId) => MemberState | undefined
  readonly #scheduleLag: () => Millis
  readonly #pending = new SparseMap<RequestId, Pending>()
  /** Commands that wait for an earlier write of the same keys to become durable, in the order in which they came. */
  #waiting: Waiting[] = []

  constructor(init: {
    replica: Replica
    placement: Placement
    stateOf: (member: MemberId) => MemberState | undefined
    scheduleLag: () => Millis
  }) {
    this.#replica = init.replica
    this.#placement = init.placement
    this.#stateOf = init.stateOf
    this.#scheduleLag = init.scheduleLag
  }

  onRequest(request: RequestId, command: Command, now: Millis, out: EffectSink): void {
    if (!this.isUnwritten(command)) return this.#perform(request, command, now, out)
    if (this.#waiting.length < limits.pendingWrites) this.#waiting.push({ request, command })
    else refuse(request, refusals.overloaded, out)
  }

  /** If the request has written something, that is not acknowledged here after this time. */
  limitAnswer(request: RequestId, answerBy: AnswerBy): void {
    const pending = this.#pending.get(request)
    if (pending !== undefined) pending.answerBy = answerBy
  }

  /** Every answer that has a time limit is late from now on. */
  expireAnswers(): void {
    for (const pending of this.#pending.values())
      pending.answerBy &&= { ...pending.answerBy, time: 0 }
  }

  /** Answers a command that writes nothing. Otherwise it returns the writes, for a quorum to choose. */
  decideWithoutWriting(
    request: RequestId,
    command: Command,
    now: Millis,
    out: EffectSink,
  ): Writing | undefined {
    const outcome = decide(command, this.#facts(now))
    if ('writes' in outcome) return outcome
    this.#carryOut(request, command, outcome, now, out)
    return undefined
  }

  /** Returns the writes of the command, if it has any. It answers nothing. */
  writingOf(command: Command, now: Millis): Writing | undefined {
    const outcome = decide(command, this.#facts(now))
    return 'writes' in outcome ? outcome : undefined
  }

  /** Answers at once if the voters are enough copies. Otherwise more are made first. */
  acknowledge(chosen: Chosen, now: Millis, out: EffectSink): void {
    const { request, command, writing, records, holders } = chosen
    const accepted = writing.accepted(records.map(dotOf))
    const asked = 'copies' in command ? command.copies : null
    const keys = records.map(({ key }) => key)
    for (const notification of writing.notifications ?? [])
      out.push({ type: 'notify', notification })
    const hasCopies = holders >= (asked ?? 2)
    if (hasCopies) reply(request, { ok: true, ...accepted, copies: holders }, out)
    else if (this.#replica.confirm(request, keys, asked, now, out) === undefined)
      this.#pending.set(request, { accepted, notifications: [], asked })
    else refuse(request, tooFewCopies(asked ?? 2, holders), out)
  }

  refuse(request: RequestId, problem: Problem, out: EffectSink): void {
    refuse(request, problem, out)
  }

  problemOf(refused: keyof typeof refusals): Problem {
    return refusals[refused]
  }

  /** What the command would do now. Nothing is written. */
  foresee(command: Command, now: Millis): Outcome {
    return decide(command, { ...this.#facts(now), stamp: () => stampAt(now) })
  }

  /**
   * Takes up the commands that waited for a write that is durable or has failed, and answers those that have their
   * copies.
   */
  settle(now: Millis, out: EffectSink): void {
    const waiting = this.#waiting
    if (waiting.length > 0) this.#waiting = []
    for (const { request, command } of waiting) this.onRequest(request, command, now, out)
    for (const { request, outcome, copies } of this.#replica.takeSettled()) {
      const pending = this.#pending.get(request)
      if (pending === undefined) continue
      this.#pending.delete(request)
      const { accepted, notifications, asked, written, answerBy } = pending
      if (outcome === 'written') {
        const acknowledge = (sink: EffectSink): void => {
          reply(request, { ok: true, ...accepted, copies }, sink)
          for (const notification of notifications) sink.push({ type: 'notify', notification })
        }
        if (written && answerBy && now >= answerBy.time) answerBy.onLate({ written, acknowledge })
        else acknowledge(out)
      } else if (outcome === 'too-few-copies') refuse(request, tooFewCopies(asked, copies), out)
      else refuse(request, failedOnDisk, out)
    }
  }

  /**
   * Whether a write of one of the command's keys is on its way to the disk.
   *
   * Of two edits of one job at one agent at the same time the second is judged by what the first has made of the job.
   * Otherwise both would create it, or both would replace the version that their clients saw.
   */
  isUnwritten(command: Command): boolean {
    return keysOf(command).some((key) => this.#replica.isProposed(key))
  }

  #perform(request: RequestId, command: Command, now: Millis, out: EffectSink): void {
    this.#carryOut(request, command, decide(command, this.#facts(now)), now, out)
  }

  #carryOut(
    request: RequestId,
    command: Command,
    outcome: Outcome,
    now: Millis,
    out: EffectSink,
  ): void {
    if ('problem' in outcome) return refuse(request, outcome.problem, out)
    const asked = 'copies' in command ? command.copies : null
    if ('writes' in outcome) return this.#write(request, outcome, asked, now, out)
    if ('confirm' in outcome) return this.#confirm(request, outcome, asked, now, out)
    if (outcome.stop !== undefined) this.#stop(outcome.stop, outcome.isKill, now, out)
    reply(request, { ok: true, copies: 1, ...outcome.accepted }, out)
  }

  #facts(now: Millis): Facts {
    const [replica, { inventory }] = [this.#replica, this.#placement]
    return {
      self: replica.self,
      job: (id) => inventory.job(id),
      jobIds: (prefix) => inventory.jobIds(prefix),
      index: (kind) => inventory.index(kind),
      allocationsOf: (job) => inventory.allocationsOf(job),
      runsUnderWay: (job) => this.#placement.steward.evaluator.runsUnderWay(job, now),
      isQuarantined: (job) => this.#placement.quarantines.of(job, now) !== undefined,
      allocation: (id) => inventory.allocation(id),
      volumes: inventory.volumes,
      isMember: (id) => this.#stateOf(id) !== undefined,
      isMissing: (id) => isMissing({ read: (key) => replica.get(key), stateOf: this.#stateOf }, id),
      isPresent: (id) => isPresent(this.#stateOf(id)),
      allowsPlacesOf: (spec) => this.#placement.allowsPlacesOf(spec),
      meshUse: () => meshUse(inventory, this.#stateOf, now),
      record: (key) => replica.get(key),
      keys: (prefix) => replica.keys(prefix),
      versions: (key) => replica.versions(key),
      reservations: () => reservationsIn(replica),
      stamp: () => replica.stamp(now),
      scheduleLag: this.#scheduleLag,
    }
  }

  #write(
    request: RequestId,
    { writes, notifications = [], accepted }: Writing,
    asked: number | null,
    now: Millis,
    out: EffectSink,
  ): void {
    const proposed = this.#replica.propose(request, writes, asked, now)
    if ('refused' in proposed) return refuse(request, refusals[proposed.refused], out)
    const { versions } = proposed
    const written = versions.map((dot, i) => ({ ...dot, key: writes[i]!.key }))
    this.#pending.set(request, { accepted: accepted(versions), notifications, asked, written })
  }

  #confirm(
    request: RequestId,
    { confirm, accepted }: Extract<Outcome, { confirm: unknown }>,
    asked: number | null,
    now: Millis,
    out: EffectSink,
  ): void {
    const refused = this.#replica.confirm(request, confirm, asked, now, out)
    if (refused) return refuse(request, refusals[refused], out)
    this.#pending.set(request, { accepted, notifications: [], asked })
  }

  #stop({ member, body }: Placed, isKill: boolean | undefined, now: Millis, out: EffectSink): void {
    const reason: Reason = { code: 'stopped-by-user', message: 'stopped by a user' }
    const message = {
      type: 'stop-request',
      allocation: body.id,
      ...reasonFields(reason),
      ...(isKill && { isKill }),
    } as const
    if (member === this.#replica.self) this.#placement.host.onStopRequest(message, now, out)
    else {
      const receiver = this.#placement.inventory.node(member)
      out.push({ type: 'send', to: member, message: forReceiver(message, receiver) })
    }
  }
}

const refusals = {
  'storage-failed': refusal(
    'storage-failed',
    'the disk of this node refuses writes (is it full or read-only?); nothing was changed',
  ),
  overloaded: refusal(
    'overloaded',
    'too many writes are waiting for replication; nothing was changed, try again soon',
  ),
  'replica-full': refusal(
    'storage-failed',
    'the cluster has as many records as it can hold; ' +
      'nothing was changed. Delete jobs or variables, whose space is freed a day later',
  ),
  'share-full': refusal(
    'storage-failed',
    'this node has written its share of the records that a cluster can hold; nothing was changed. ' +
      'Ask another node, or delete large jobs or variables, whose space is freed an hour later',
  ),
}

/** A failed write may still be on the disk. The agent deletes it once the disk works, unless it restarts first. */
const failedOnDisk: Problem = {
  code: 'storage-failed',
  cause: { code: 'may-be-stored' },
  detail:
    'the disk of this node failed during the write (is it full or read-only?); ' +
    'the write may still take effect if the agent restarts',
}

/** The write stays, so that whoever can be reached later gets it too. */
function tooFewCopies(asked: number | null, copies: number): Problem {
  const reached = copies === 1 ? '1 node has' : `${copies} nodes have`
  const detail = `${reached} the write, not the ${asked ?? 1} requested: no more answered in time`
  return {
    code: 'too-few-copies',
    detail: `${detail}; it is kept, and may still be replicated`,
    copies,
  }
}

function refuse(request: RequestId, problem: Problem, out: EffectSink): void {
  reply(request, { ok: false, problem }, out)
}

function reply(request: RequestId, answer: Reply, out: EffectSink): void {
  out.push({ type: 'reply', request, reply: answer })
}
