/**
 * Tells for each job whether its version is quarantined. Every member computes that from the records of allocations
 * and from the membership, so it survives a change of steward and reboots.
 *
 * An index has the few allocations that may be evidence. A job without any costs one look-up.
 */

import {
  type AllocationId,
  type JobId,
  type MemberId,
  type Millis,
  millisOf,
  type Stamp,
} from '../../base/id.ts'
import { isMinority } from '../../base/majority.ts'
import { SparseMap, SparseSet } from '../../base/sparse.ts'
import type { EffectSink } from '../../contract/effect.ts'
import type { JobSpec } from '../../records/job/job.ts'
import { jobOfRun } from '../../records/job/job-id.ts'
import type { NodeBody } from '../../records/node.ts'
import type { Job } from '../job/job.ts'
import { fallbackOf } from '../job/proven-version.ts'
import type { PlacementContext } from '../state/context.ts'
import { hasLeft } from '../state/forgotten.ts'
import type { Inventory, InventoryChange } from '../state/inventory.ts'
import type { Placed } from '../state/placed.ts'
import { ofSlot } from '../state/placed-list.ts'
import type { ReconnectedMembers } from '../state/reconnected-members.ts'
import { Bystanders } from './bystanders.ts'
import { DeathTimes } from './death-times.ts'
import { beganAt, firstStartOf, isOnTrial, type Loss, mayHaveBegun } from './losses.ts'
import {
  blockingOf,
  clear,
  hasPassed,
  isGivenUp,
  isOfVersion,
  isTrial,
  isTrusted,
  judge,
  partitionNoticedMs,
  type Quarantine,
  type QuarantineReason,
  reasonOf,
  type Standing,
  slotOf,
  turnMs,
} from './rules.ts'

export interface QuarantinesInit {
  readonly context: PlacementContext
  readonly inventory: Inventory
  readonly reconnected?: ReconnectedMembers
  /** Whether a system job is meant to run on the node. */
  isMeantFor(spec: JobSpec, member: MemberId, node: NodeBody, now: Millis): boolean
}

export class Quarantines {
  readonly bystanders: Bystanders
  readonly #init: QuarantinesInit
  readonly #deathTimes: DeathTimes
  /** By submitted job: its allocations that may be evidence, and when their members went missing. */
  readonly #suspects = new SparseMap<JobId, Map<AllocationId, Millis>>()
  /** The jobs whose evidence has changed since the last `tell`. */
  readonly #changed = new SparseSet<JobId>()
  /** Allocations that were lost with this member's own machine, and whose records do not say so yet. */
  readonly #lostHere = new SparseSet<AllocationId>()
  /** By job: the quarantine that was last reported. */
  readonly #told = new SparseMap<JobId, string>()

  constructor(init: QuarantinesInit) {
    this.#init = init
    this.bystanders = new Bystanders(init.context)
    this.#deathTimes = new DeathTimes(init.context, this.bystanders)
  }

  adopt(other: Quarantines): void {
    for (const [job, suspects] of other.#suspects) this.#suspects.set(job, new Map(suspects))
  }

  onMemberChanged(member: MemberId, now: Millis): void {
    const isAlive = this.#isAlive(member)
    this.bystanders.onMemberChanged(member, now)
    // This member may be the bystander that ends a quarantine.
    if (!isAlive) for (const job of this.#told.keys()) this.#changed.add(job)
    for (const placed of this.#init.inventory.allocationsOn(member)) {
      const job = jobOfRun(placed.body.job)
      if (!isAlive) this.#note(placed, now)
      else if (this.#suspects.has(job)) this.#changed.add(job)
    }
  }

  /** An agent whose clock was behind at its start leaps by `leapMs` now. That must not count as a quarantine's delay. */
  onTimeKnown(leapMs: Millis): void {
    for (const [, suspects] of this.#suspects)
      for (const [id, missingSince] of suspects) suspects.set(id, missingSince + leapMs)
  }

  /** The record may follow some seconds later (host/earlier-ends.ts). */
  onOwnLoss(id: AllocationId, now: Millis): void {
    const placed = this.#init.inventory.allocation(id)
    if (placed === undefined) return
    this.#lostHere.add(id)
    this.#note(placed, now)
  }

  onInventoryChanged({ allocations, before }: InventoryChange, now: Millis): void {
    for (const id of allocations) {
      const placed = this.#init.inventory.allocation(id)
      const earlier = before.allocations.get(id)
      this.#lostHere.delete(id)
      if (placed !== undefined) this.#note(placed, now)
      else if (earlier !== undefined) this.#drop(jobOfRun(earlier.body.job), id)
      if (placed !== undefined && hasPassed(placed)) this.#excuseBy(placed)
    }
  }

  /** For the jobs that `isMine` selects, it reports new quarantines and records when their nodes went down. */
  tell(isMine: (job: JobId) => boolean, now: Millis, out: EffectSink): void {
    if (this.#changed.size === 0) return
    for (const id of this.#changed) {
      const standing = isMine(id) ? this.standingOf(id, now) : clear
      // The next loss may take this steward down. Batches are left out, because every outage hits many of them.
      if (standing.type === 'probation' && this.#init.inventory.job(id)?.spec.type !== 'batch')
        this.#deathTimes.record(id, standing.members.concat(standing.bystander ?? []))
      const quarantine = standing.type === 'quarantined' ? standing : undefined
      if (quarantine === undefined) this.#told.delete(id)
      if (!quarantine?.isCertain || (quarantine.revertAt ?? Number.POSITIVE_INFINITY) <= now)
        continue
      const { job, members, cause: reason } = quarantine
      this.#deathTimes.record(id, members)
      const { version } = job
      if (this.#told.get(id) === `${version} ${reason}`) continue
      this.#told.set(id, `${version} ${reason}`)
      out.push({
        type: 'notify',
        notification: {
          type: 'deployment-changed',
          job: id,
          version,
          state: 'quarantined',
          reason,
        },
      })
    }
    this.#changed.clear()
  }

  /** A run has the standing of the job that it is a run of. */
  standingOf(id: JobId, now: Millis): Standing {
    const { inventory, context } = this.#init
    const suspects = this.#suspects.size === 0 ? undefined : this.#suspects.get(jobOfRun(id))
    const job = suspects && inventory.job(jobOfRun(id))
    if (suspects === undefined || job === undefined) return clear
    if (isTrusted(job) || isGivenUp(job)) return clear
    const losses = [...suspects].flatMap(([allocation, missingSince]) => {
      const placed = inventory.allocation(allocation)
      const counts = placed && isOfVersion(job, placed) && !this.#isExcused(job, placed)
      return counts ? this.#lossesOf(placed, missingSince, now) : []
    })
    return judge({
      job,
      // Whoever submits the job again releases it.
      losses: losses.filter(({ began }) => began > job.stamp),
      allocations: () => this.#allocationsOf(job),
      isBelieved: (placed) =>
        this.#isAlive(placed.member) && this.#absenceOf(placed, now) === undefined,
      bystanderOf: (wave) =>
        this.bystanders.findFor(wave) ??
        this.#deathTimes.bystanderOf(
          job.id,
          wave.map(({ member }) => member),
        ),
      nameOf: (member) => inventory.node(member)?.name ?? member,
      toNow: (time) => context.toNow(time),
      isInMinority: isMinority(context.presentCount(), inventory.nodeCount),
      now,
    })
  }

  of(id: JobId, now: Millis): Quarantine | undefined {
    const standing = this.standingOf(id, now)
    return standing.type === 'quarantined' ? standing : undefined
  }

  /** The instance whose loss has put the job on probation. Batches are left out, because every outage hits many. */
  lastLossOf(job: Job, now: Millis): AllocationId | undefined {
    const standing = job.spec.type === 'batch' ? clear : this.standingOf(job.id, now)
    return standing.type === 'probation' ? standing.lastLoss : undefined
  }

  /** Returns the quarantine unless its delay is over. */
  blocking(id: JobId, now: Millis): Quarantine | undefined {
    return blockingOf(this.standingOf(id, now), now)
  }

  /**
   * Returns why this node may not start the job's current version. After the delay, the nodes try a system job one
   * after the other, beginning with those that it has already taken down.
   */
  refusalOfHost(job: Job, now: Millis): QuarantineReason | undefined {
    const quarantine = this.of(job.id, now)
    if (quarantine === undefined) return undefined
    this.loadEvidence(job, now)
    const { context, inventory, isMeantFor } = this.#init
    const { retryAt, retryAnywhereAt, members } = quarantine
    if (retryAt === undefined || now < retryAt) return reasonOf(quarantine)
    if (now < retryAnywhereAt && !members.includes(context.self)) return reasonOf(quarantine)
    if (job.spec.type !== 'system') return undefined
    const order = [...new Set([...members, ...context.present()])].filter((member) => {
      const node = inventory.node(member)
      if (node === undefined || !this.#isAlive(member) || inventory.isDraining(member)) return false
      return isMeantFor(job.spec, member, node, now)
    })
    const turn = Math.floor((now - retryAt) / turnMs(job)) % Math.max(1, order.length)
    return order[turn] === context.self && !this.hasTrial(job.id) ? undefined : reasonOf(quarantine)
  }

  /** With shards a host knows its own losses, but not the instances elsewhere that excuse them. */
  loadEvidence(job: Job, now: Millis): void {
    const shards = this.#init.context.shards?.()
    if (shards?.isSharded(job)) shards.want([job.id], now)
  }

  /** Whether an unproven instance of the job's version, or of another run of it, is on a node that is not down. */
  hasTrial(id: JobId): boolean {
    const { inventory, context } = this.#init
    const job = inventory.job(jobOfRun(id))
    if (job === undefined) return false
    for (const placed of this.#allocationsOf(job)) {
      const state = context.stateOf(placed.member)
      if ((state === 'alive' || state === 'suspect') && isTrial(job, placed)) return true
    }
    return false
  }

  *#allocationsOf(job: Job): Iterable<Placed> {
    const { inventory } = this.#init
    yield* inventory.allocationsOf(job.id)
    for (const run of inventory.runsOf(job.id)) yield* inventory.allocationsOf(run.id)
  }

  #isAlive(member: MemberId): boolean {
    return member === this.#init.context.self || this.#init.context.stateOf(member) === 'alive'
  }

  #note(placed: Placed, now: Millis): void {
    const { id, nodeLosses, job: ofAllocation } = placed.body
    const job = jobOfRun(ofAllocation)
    const isGone = !this.#isAlive(placed.member) || this.#lostHere.has(id)
    const isMissing = isGone && this.#wasOnTrial(placed, now)
    if (!isMissing && nodeLosses === undefined) return this.#drop(job, id)
    const { context } = this.#init
    if (isMissing && context.stateOf(placed.member) === 'down') {
      const began = nodeLosses?.at(-1) ?? firstStartOf(placed.body)
      this.bystanders.onInstanceOfDead(placed.member, context.toNow(millisOf(began)), now)
    }
    const suspects = this.#suspects.get(job) ?? new Map<AllocationId, Millis>()
    this.#suspects.set(job, suspects.set(id, now))
    this.#changed.add(job)
  }

  #wasOnTrial({ body }: Placed, at: Millis): boolean {
    return mayHaveBegun(body) && isOnTrial(body, at - this.#init.context.toNow(0))
  }

  #drop(job: JobId, id: AllocationId): void {
    const suspects = this.#suspects.get(job)
    if (!suspects?.delete(id)) return
    if (suspects.size === 0) this.#suspects.delete(job)
    this.#changed.add(job)
  }

  /** An instance that has passed in the same slot settles the earlier losses, also once its own record is gone. */
  #excuseBy(passed: Placed): void {
    const { inventory } = this.#init
    const id = jobOfRun(passed.body.job)
    const suspects = this.#suspects.get(id)
    const job = suspects && inventory.job(id)
    if (job === undefined || fallbackOf(job) !== undefined || !isOfVersion(job, passed)) return
    for (const allocation of [...suspects!.keys()]) {
      const lost = inventory.allocation(allocation)
      // It may be of a newer version, whose spec has not arrived yet.
      if (lost?.body.slot !== passed.body.slot || !isOfVersion(job, lost)) continue
      if (beganAt(lost.body) < beganAt(passed.body)) this.#drop(id, allocation)
    }
  }

  /** The same from the records, for a member that has restarted or has not seen that instance pass. */
  #isExcused(job: Job, { body: lost }: Placed): boolean {
    if (job.spec.type !== 'service' || fallbackOf(job) !== undefined) return false
    return ofSlot(this.#init.inventory.allocationsOf(lost.job), lost.slot).some(
      (other) =>
        (hasPassed(other) || other.body.wasProven) &&
        isOfVersion(job, other) &&
        beganAt(lost) < beganAt(other.body),
    )
  }

  #lossesOf(placed: Placed, missingSince: Millis, now: Millis): Loss[] {
    const { member, body } = placed
    // A system job has the same slot on each node.
    const isSystem = this.#init.inventory.job(body.job)?.spec.type === 'system'
    const slot = isSystem ? `${slotOf(placed)} ${member}` : slotOf(placed)
    const { nodeLosses = [] } = body
    const lossOf = (began: Stamp, noticedAt: Millis, evidence: Loss['evidence']): Loss => {
      const replacedAt = isSystem ? noticedAt : this.#replacedAt(placed, began)
      const from = this.#init.context.toNow(millisOf(began))
      const diedAt = this.#deathTimes.between(jobOfRun(body.job), member, from, noticedAt)
      const lostBy = Math.min(noticedAt, replacedAt, diedAt)
      // The steward may have noticed this death a little later, and an earlier one may have been a false alarm.
      const lastDeathAt = this.#deathTimes.between(jobOfRun(body.job), member, from, Infinity)
      return {
        member,
        slot,
        allocation: body.id,
        follows: body.followsLoss,
        began,
        noticedAt,
        lostBy,
        delayFrom: evidence === 'confirmed' ? noticedAt : Math.min(noticedAt, lastDeathAt),
        evidence,
      }
    }
    const losses = nodeLosses.map((stamp, i) => {
      const rebootedAt = this.#init.context.toNow(millisOf(stamp))
      return lossOf(nodeLosses[i - 1] ?? firstStartOf(body), rebootedAt, 'confirmed')
    })
    const evidence =
      this.#wasOnTrial(placed, missingSince) && this.#absenceOf(placed, now, missingSince)
    if (!evidence) return losses
    return [...losses, lossOf(nodeLosses.at(-1) ?? firstStartOf(body), missingSince, evidence)]
  }

  /** When the slot first got an instance on another node after that stamp. Infinite if it has got none. */
  #replacedAt({ member, body }: Placed, after: Stamp): Millis {
    const { inventory, context } = this.#init
    const successors = ofSlot(inventory.allocationsOf(body.job), body.slot).filter(
      (other) => other.member !== member && other.body.createdStamp > after,
    )
    return Math.min(...successors.map((each) => context.toNow(millisOf(each.body.createdStamp))))
  }

  /** A member that has left, or has announced a restart of its agent, has not failed. */
  #absenceOf(placed: Placed, now: Millis, missingSince = now): Loss['evidence'] | undefined {
    const { context, inventory, reconnected } = this.#init
    if (this.#lostHere.has(placed.body.id)) return 'confirmed'
    if (this.#isAlive(placed.member))
      return reconnected?.doubtedUntil(placed, now) === undefined ? undefined : 'suspected'
    const state = context.stateOf(placed.member)
    if (hasLeft(context, placed.member) || now < (inventory.node(placed.member)?.awayUntil ?? 0))
      return undefined
    // The member table lacks a node for a moment after a start, and for good once it has dropped a dead one.
    const isDropped = state === undefined && now >= missingSince + partitionNoticedMs
    return state === 'down' || isDropped ? 'down' : 'suspected'
  }
}
