/**
 * Whether an allocation of this member keeps its slot. The facts are gathered here, and `stopReason` in self-stop.ts
 * judges them. Some facts change with time alone, so a time is given at which to judge again.
 */

import type { Config } from '../../base/config.ts'
import type { AllocationId, MemberId, Millis } from '../../base/id.ts'
import { SparseMap } from '../../base/sparse.ts'
import { type AllocationBody, isProven } from '../../records/allocation.ts'
import type { JobSpec } from '../../records/job/job.ts'
import type { Reason } from '../../records/reasons.ts'
import { deadlineOf, endOfBatch } from '../job/batch-end.ts'
import { isHeld } from '../job/held-instances.ts'
import { isCurrent, type Job } from '../job/job.ts'
import { refusalToRestart, reviewMs } from '../quarantine/gate.ts'
import type { Quarantines } from '../quarantine/quarantines.ts'
import { needsProof } from '../state/duplicate.ts'
import { portOfOtherJob } from '../state/numbered-ports.ts'
import type { Placed } from '../state/placed.ts'
import type { AllocationRunner } from './allocation-runner.ts'
import {
  awaitsAddresses,
  begunElsewhere,
  canBeTakenOver,
  drainEndsAt,
  isSystemTurn,
  type RivalSources,
  winnerOfSlot,
} from './rivals.ts'
import { stopReason } from './self-stop.ts'
import { StopWaves } from './stop-waves.ts'
import { type Judgement, UnknownJobs } from './unknown-jobs.ts'

export interface SlotClaimsInit extends RivalSources {
  readonly config: Pick<Config, 'placementSettleMs' | 'unknownJobGraceMs' | 'stopWaveInstances'>
  readonly quarantines: Quarantines
  readonly hooks: {
    /** Returns why a system job may not run on this node, or undefined when it may. */
    ineligible(spec: JobSpec, now: Millis): Reason | undefined
    /** Whether the node would have room for this version once the allocation has ended. */
    fitsInstead(spec: JobSpec, body: AllocationBody): boolean
    /** By when all tasks have to stop, because the agent is about to end. Undefined while it stays. */
    leavesAt(): Millis | undefined
  }
}

interface Claimant extends Pick<AllocationRunner, 'body' | 'mayRun'> {
  readonly isHandingOff: boolean
}

export class SlotClaims {
  readonly #init: SlotClaimsInit
  /**
   * For each of our allocations, others of its slot that a steward says have ended, and until when that is believed.
   */
  readonly #saidEnded = new SparseMap<
    AllocationId,
    { ids: readonly AllocationId[]; until: Millis }
  >()
  /** For each allocation that has won against a rival: when it gives way, or null while it still wins. */
  readonly #givesWayAt = new SparseMap<AllocationId, Millis | null>()
  readonly #deferredUntil = new SparseMap<AllocationId, Millis>()
  readonly #unknownJobs: UnknownJobs
  readonly waves: StopWaves

  constructor(init: SlotClaimsInit) {
    this.#init = init
    this.#unknownJobs = new UnknownJobs(init)
    this.waves = new StopWaves(init)
  }

  /**
   * A steward says that these allocations of the same slot have ended. Their records may still say otherwise, so they
   * are ignored until news of their end, or of the deaths of their members, had the time to arrive.
   */
  ignore(ids: readonly AllocationId[], id: AllocationId, now: Millis): void {
    if (ids.length === 0) return
    this.#saidEnded.set(id, { ids, until: now + this.#init.config.placementSettleMs })
  }

  /**
   * Whether a steward's request to stop the allocation for `winner` waits for news, as in `#settled`. A later request
   * is obeyed, because this host may not have ranked the two again.
   */
  defersStop(body: AllocationBody, winner: AllocationId | undefined, now: Millis): boolean {
    if (winner === undefined || !this.#givesWayAt.has(body.id) || !isProven(body)) return false
    const kept = this.#init.inventory.allocation(winner)
    if (kept === undefined || kept.body.createdStamp >= body.createdStamp) return false
    const until = this.#deferredUntil.get(body.id) ?? now + this.#init.config.placementSettleMs
    this.#deferredUntil.set(body.id, until)
    return now < until
  }

  forget(id: AllocationId): void {
    this.#saidEnded.delete(id)
    this.waves.forget(id)
    this.#deferredUntil.delete(id)
    this.#givesWayAt.delete(id)
  }

  /**
   * Returns why the allocation has to stop, or undefined when it goes on. `ours` are all of this member in its slot.
   */
  stopReason(
    { body, mayRun, isHandingOff }: Claimant,
    ours: readonly AllocationBody[],
    judgement: Judgement,
  ): Reason | undefined {
    const { inventory, context, quarantines } = this.#init
    const { now } = judgement
    const job = inventory.job(body.job)
    const isSystem = job?.spec.type === 'system'
    const hasEnded = this.#hasEnded(body.id, judgement)
    // A system job has the same slot on each node, so a thousand others would be compared for nothing.
    const hasRivals = job !== undefined && !isSystem
    const hasOldAddresses =
      isSystem && awaitsAddresses(job, { member: context.self, body }, inventory)
    // Its turn also depends on the records of other nodes, which do not touch this allocation.
    if (hasOldAddresses) judgement.judgeAgainAt(now + reviewMs)
    const winner = hasRivals ? winnerOfSlot(job, body, ours, hasEnded, this.#init) : undefined
    const drainedFrom = this.#drainedFrom(judgement)
    const reason = stopReason(body, {
      job,
      isHandingOff,
      isJobGone: this.#unknownJobs.isGone(body.job, judgement),
      ineligible: isSystem ? this.#ineligible(job, body, judgement) : undefined,
      winner: this.#settled(winner, body, judgement),
      hasOldAddresses,
      isTurn:
        isSystem &&
        (hasOldAddresses || !(isCurrent(job, body) || isHeld(job, body))) &&
        this.#isTurn(job, body, judgement),
      noRestart: job && !mayRun ? refusalToRestart(job, body, quarantines, now) : undefined,
      begunElsewhere: job && begunElsewhere(job, body, this.#init),
      drainedFrom,
      batchEnd: job && this.#batchEnd(job, judgement),
      nameOf: (member) => this.#nameOf(member),
      needsProof: job !== undefined && needsProof(job, { member: context.self, body }, inventory),
      endsWithAgent: this.#endsWithAgent(job, body, judgement),
    })
    const stop = this.waves.paced(body, reason, job?.count ?? 0, now)
    if (stop === undefined || now >= stop.at || drainedFrom !== undefined) return stop?.reason
    judgement.judgeAgainAt(stop.at)
    return undefined
  }

  /**
   * An older allocation is stopped as soon as its successor is proven. If a record that arrives just then lets it win
   * again, both would stop. So a proven allocation that has won waits for such news before it gives way.
   */
  #settled(
    winner: Placed | undefined,
    body: AllocationBody,
    { now, judgeAgainAt }: Judgement,
  ): Placed | undefined {
    const { id, createdStamp } = body
    if (winner === undefined) this.#givesWayAt.delete(id)
    else if (winner.body.id === id) this.#givesWayAt.set(id, null)
    const due = this.#givesWayAt.get(id)
    const isOlder = winner !== undefined && winner.body.createdStamp < createdStamp
    const doubtedUntil =
      isOlder && body.healthy && this.#init.reconnected?.unconfirmedUntil(winner, now)
    if (doubtedUntil) {
      judgeAgainAt(doubtedUntil)
      return undefined
    }
    if (due === undefined || !isOlder || !isProven(body)) return winner
    const at = due ?? now + this.#init.config.placementSettleMs
    this.#givesWayAt.set(id, at)
    if (now >= at) return winner
    judgeAgainAt(at)
    return undefined
  }

  /** A node that is too small for an update keeps the old version until the new one is proven on another node. */
  #ineligible(
    job: Job,
    body: AllocationBody,
    { now, judgeAgainAt }: Judgement,
  ): Reason | undefined {
    const { hooks, inventory } = this.#init
    const reason = hooks.ineligible(job.spec, now)
    if (reason?.code !== 'insufficient-resources' || isCurrent(job, body)) return reason
    const others = inventory.allocationsOf(job.id)
    if (others.some((each) => isProven(each.body) && isCurrent(job, each.body))) return reason
    judgeAgainAt(now + reviewMs)
    return undefined
  }

  /** A node keeps its old instance of a system job while the new version is quarantined. */
  #isTurn(job: Job, body: AllocationBody, { now, judgeAgainAt }: Judgement): boolean {
    const { hooks, quarantines, inventory, context } = this.#init
    const lacksPort =
      body.healthy && portOfOtherJob(job.spec, context.self, inventory) !== undefined
    if (lacksPort || !hooks.fitsInstead(job.spec, body)) {
      judgeAgainAt(now + reviewMs)
      return false
    }
    if (inventory.networking.needsOf(job.spec)?.refusalOf(context.self)) return false
    const { type } = quarantines.standingOf(job.id, now)
    if (type === 'clear') return isSystemTurn(job, this.#init)
    judgeAgainAt(now + reviewMs)
    if (type === 'quarantined') return quarantines.refusalOfHost(job, now) === undefined
    return !quarantines.hasTrial(job.id) && isSystemTurn(job, this.#init, 1)
  }

  /** The instances of a service that is up go on until others have taken over, if that is possible and in time. */
  #endsWithAgent(
    job: Job | undefined,
    body: AllocationBody,
    { now, judgeAgainAt }: Judgement,
  ): boolean {
    const leavesAt = this.#init.hooks.leavesAt()
    if (leavesAt === undefined) return false
    if (now >= leavesAt || !canBeTakenOver(job, body, this.#init)) return true
    judgeAgainAt(leavesAt)
    return false
  }

  #nameOf(member: MemberId): string {
    return this.#init.inventory.node(member)?.name ?? member
  }

  /** A drain can have a deadline. Whatever still runs here at that time has to stop. */
  #drainedFrom({ now, judgeAgainAt }: Judgement): string | undefined {
    const { context } = this.#init
    const endsAt = drainEndsAt(context)
    if (endsAt === undefined) return undefined
    if (now >= endsAt) return this.#nameOf(context.self)
    judgeAgainAt(endsAt)
    return undefined
  }

  #batchEnd(job: Job, { now, judgeAgainAt }: Judgement): Reason | undefined {
    const { context } = this.#init
    const end = endOfBatch(job, (time) => now >= context.toNow(time))
    const deadline = deadlineOf(job)
    if (end === undefined && deadline !== undefined) judgeAgainAt(context.toNow(deadline))
    return end?.reason
  }

  /** Tells of another allocation whether it has ended, or may have, although its record does not say so. */
  #hasEnded(id: AllocationId, { now, judgeAgainAt }: Judgement): (other: Placed) => boolean {
    const said = this.#saidEnded.get(id)
    if (said !== undefined && now >= said.until) this.#saidEnded.delete(id)
    return (other) => {
      const isSaid = said !== undefined && now < said.until && said.ids.includes(other.body.id)
      const until = isSaid ? said.until : this.#init.reconnected?.doubtedUntil(other, now)
      if (until !== undefined) judgeAgainAt(until)
      return until !== undefined
    }
  }
}
