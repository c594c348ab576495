/**
 * The side of placement that decides. A steward looks after the jobs that the placement ring gives to this member. When
 * a record, a member or somebody's free capacity changes, the jobs concerned are put on the evaluation queue. To
 * evaluate a job is to compute what it needs, to ask members for its slots, and to wait for what cannot be done now. A
 * steward keeps nothing that its successor would miss, since all that counts is in the records of the allocations.
 *
 * Safety does not depend on the steward. Two stewards of one job, or one with an old view, cost messages. At worst they
 * start a slot twice, and all members agree which of the two stays. No member ever admits more than its node has.
 */

import { Deadlines, earliest } from '../../base/deadline.ts'
import {
  type AllocationId,
  type JobId,
  type MemberId,
  type Millis,
  millisOf,
} from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { isPresent } from '../../base/member-state.ts'
import { SparseSet } from '../../base/sparse.ts'
import type { EffectSink } from '../../contract/effect.ts'
import type { PastUpdate } from '../../membership/member.ts'
import { isLive } from '../../records/allocation.ts'
import { readReason } from '../../records/cause.ts'
import { jobOfRun } from '../../records/job/job-id.ts'
import type { Reason } from '../../records/reasons.ts'
import { Scarcity } from '../contention/scarcity.ts'
import type { SlotRequirements } from '../fit/feasibility.ts'
import { bornAt, type Job } from '../job/job.ts'
import { awaitsNeighbours } from '../neighbours/turn.ts'
import { workOn } from '../state/blame.ts'
import type { InventoryChange } from '../state/inventory.ts'
import { Absences } from '../state/member-status.ts'
import type { PlaceResponse } from '../state/message.ts'
import { dependentsOf } from '../state/other-jobs.ts'
import { type RingWeight, RingWeights } from '../state/ring-weights.ts'
import { BlockedJobs, byUrgency } from './blocked-jobs.ts'
import { EndedBatches } from './ended-batches.ts'
import { EvaluationQueue } from './evaluation-queue.ts'
import { Evaluator } from './evaluator.ts'
import { FollowedMembers } from './followed-members.ts'
import { HoldOff } from './hold-off.ts'
import { type AvoidReason, type PendingPlacement, PendingPlacements } from './pending-placements.ts'
import { SlotPlacer } from './slot-placer.ts'
import { StartWindow } from './start-window.ts'
import type { StewardInit } from './steward-init.ts'
import { Stewardship } from './stewardship.ts'

const noReason: Reason = { code: 'unknown', message: 'no reason given' }

/** A steward whose start window is full looks again after this time. */
const pacedRetryMs = 100
/** A steward that lacks records of a job looks again after this time, or when one arrives. */
const incompleteRetryMs = 1000
const neighboursRetryMs = 200

export class Steward {
  readonly #init: StewardInit
  readonly stewardship: Stewardship
  readonly evaluator: Evaluator
  readonly pending: PendingPlacements
  readonly scarcity: Scarcity
  readonly #blocked = new BlockedJobs()
  readonly #slotPlacer: SlotPlacer
  readonly #holdOff: HoldOff
  readonly #absences = new Absences()
  readonly #queue = new EvaluationQueue()
  readonly #endedBatches = new EndedBatches()
  readonly #startWindow = new StartWindow()
  readonly #deadlines = new Deadlines()
  /** Members that may have more room than when slots were last refused. */
  readonly #freed = new SparseSet<MemberId>()
  readonly #members: FollowedMembers
  readonly #ringWeights: RingWeights

  constructor(init: StewardInit) {
    const { config, context, random } = init
    this.#init = init
    this.stewardship = new Stewardship(context.self, init.maps)
    this.#members = new FollowedMembers(context, init.inventory)
    this.#ringWeights = new RingWeights(init)
    this.pending = new PendingPlacements(config, random)
    this.scarcity = new Scarcity(init)
    this.#slotPlacer = new SlotPlacer(init, this.pending, this.#blocked, this.scarcity)
    this.evaluator = new Evaluator({
      steward: init,
      stewardship: this.stewardship,
      pending: this.pending,
      blocked: this.#blocked,
      slotPlacer: this.#slotPlacer,
      absences: this.#absences,
      queue: this.#queue,
      endedBatches: this.#endedBatches,
      deadlines: this.#deadlines,
    })
    this.#holdOff = new HoldOff(config)
  }

  /** Takes over what another steward knows of members and jobs, but nothing of what it is doing about them. */
  adopt(other: Steward): void {
    this.#members.adopt(other.#members)
    this.#holdOff.adopt(other.#holdOff)
    this.scarcity.rules.adopt(other.scarcity.rules)
    this.#endedBatches.adopt(other.#endedBatches)
    for (const job of this.stewardship.adopt(other.stewardship)) this.#queue.add(job)
  }

  onMembersChanged(changed: readonly MemberId[], now: Millis): void {
    this.#followMembers(now)
    this.#slotPlacer.note(changed)
    for (const member of changed) {
      const state = this.#init.context.stateOf(member)
      this.#absences.note(member, state, now)
      this.#enqueueJobsOn(member)
      this.#freed.add(member)
      if (state === 'down' || state === 'left') this.#giveUpOn(member, now)
    }
    this.#scheduleWork(now)
  }

  /** Notes deaths of members on which none of this steward's jobs ran (quiet/postponed-deaths.ts). */
  noteUnrelatedDeaths(deaths: readonly PastUpdate[]): void {
    for (const { update, at } of deaths) {
      this.#absences.note(update.member, update.state, at)
      this.#init.reconnected?.note(update.member, update.state, at)
      this.#init.quarantines.onMemberChanged(update.member, at)
      this.#slotPlacer.noteDeparture(update.member, at)
    }
    const members = deaths.map(({ update }) => update.member)
    this.#slotPlacer.note(members)
    this.stewardship.removeUnrelated(members)
    this.#members.skip()
  }

  /** True if nothing has to be placed and nothing waits for room. */
  get isIdle(): boolean {
    return this.#blocked.isEmpty && this.#queue.isEmpty && this.pending.isEmpty
  }

  onInventoryChanged(change: InventoryChange, now: Millis): void {
    this.#followMembers(now)
    this.#slotPlacer.note([...change.members, ...change.recounted])
    this.scarcity.note(change)
    this.#onNodesChanged(change.members, now)
    for (const id of change.jobs) this.#onJobChanged(id, change.before.jobs.get(id), now)
    for (const id of this.#endedBatches.crowdOut()) this.#enqueue(id)
    for (const id of change.allocations)
      this.#onAllocationChanged(id, change.before.allocations.get(id) === undefined, now)
    for (const id of change.placedJobs) this.#enqueue(id)
    for (const id of [...change.jobs, ...change.placedJobs])
      for (const dependent of dependentsOf(id, this.#init.inventory)) this.#enqueue(dependent)
    for (const member of change.freed) this.#freed.add(member)
    this.#scheduleWork(now)
  }

  /** Returns true if any job waits for room. */
  onAvailabilityChanged(member: MemberId, now: Millis): boolean {
    this.#followMembers(now)
    this.#slotPlacer.note([member])
    if (this.#blocked.isEmpty) return false
    this.#freed.add(member)
    this.#scheduleWork(now)
    return true
  }

  onPlaceResponse(from: MemberId, response: PlaceResponse, now: Millis): void {
    this.#followMembers(now)
    this.pending.noteAnswer(response.requested, now)
    const placement = this.pending.get(response.requested)
    if (placement === undefined || placement.member !== from) return
    if (this.pending.isAccepted(placement) && placement.victims === undefined) return
    const { allocation } = response
    const reason = readReason('placement', response) ?? noReason
    if (allocation === null) this.#onDeclined(placement, { reason, isSilent: false }, now)
    else if (this.#init.inventory.allocation(allocation) !== undefined)
      this.pending.close(placement)
    else this.pending.accept(placement, now)
    this.#enqueue(placement.job)
    this.#scheduleWork(now)
  }

  /** Evaluates the job again. Without one, all that are blocked are tried. */
  retry(now: Millis, job?: JobId): void {
    for (const id of job === undefined ? this.#blocked.retryAll() : [job]) this.#enqueue(id)
    this.#scheduleWork(now)
  }

  /** Whether this member is the steward of the job, and knows enough to act. */
  decides(job: Job, now: Millis): boolean {
    return this.stewardship.isMine(job.id) && this.#heldUntil(job, now) === undefined
  }

  /** Whether more records of the job may be on their way. */
  isCatchingUp(job: Job, now: Millis): boolean {
    return this.#holdOff.until(job, now) !== undefined
  }

  #heldUntil(job: Job, now: Millis): Millis | undefined {
    if (this.#lacksRecords(job, now)) return now + incompleteRetryMs
    if (awaitsNeighbours(job, this.#init, now)) return now + neighboursRetryMs
    return this.#holdOff.until(job, now) ?? this.#init.isolation.ofJob(job, now)?.reviewAt
  }

  /** A host that is present will send its records. For an absent one, its list has to do (unseen.ts). */
  #lacksRecords(job: Job, now: Millis): boolean {
    const hosts = this.#init.context.shards?.().missingHosts(job.id) ?? []
    if (hosts.length === 0) return false
    const statusOf = this.evaluator.statuses(job, now)
    return hosts.some((host) => ['here', 'suspect'].includes(statusOf(host).type))
  }

  onScheduleTimeMoved(now: Millis): void {
    for (const id of this.#init.inventory.jobIds()) this.#enqueue(id)
    this.#scheduleWork(now)
  }

  postponeAsks(byMs: Millis): void {
    this.pending.postpone(byMs)
  }

  deadline(): Millis | undefined {
    const next = earliest(this.#deadlines.next(), this.#ringWeights.deadline())
    return earliest(next, this.pending.deadline(), this.evaluator.deadline())
  }

  onDeadlines(now: Millis, out: EffectSink): void {
    this.#followMembers(now)
    for (const key of this.#deadlines.due(now)) this.#onDue(key)
    this.#setMembers(this.#ringWeights.takeSilent(now), now)
    for (const job of this.evaluator.onDeadlines(now, out)) this.#enqueue(job)
    const overdue = (): PendingPlacement | undefined => this.pending.takeDue(now)
    for (let placement = overdue(); placement !== undefined; placement = overdue()) {
      const reason: Reason = { code: 'no-answer', message: `no answer from ${placement.member}` }
      if (this.pending.isAccepted(placement)) this.pending.close(placement)
      else this.#onDeclined(placement, { reason, isSilent: true }, now)
      this.#enqueue(placement.job)
    }
    this.#work(now, out)
    this.#scheduleWork(now)
  }

  /** Takes in what has changed in the membership since the last call. */
  #followMembers(now: Millis): void {
    const followed = this.#members.look()
    if (followed === undefined) return
    if (followed.hasCome) this.#holdOff.come(now)
    const changes = new Map<MemberId, RingWeight>()
    for (const member of followed.came)
      if (!this.stewardship.has(member)) changes.set(member, this.#ringWeights.of(member, now))
    for (const member of followed.gone) {
      changes.set(member, undefined)
      this.#absences.note(member, this.#init.context.stateOf(member), now)
    }
    this.#setMembers(changes, now)
  }

  #setMembers(changes: ReadonlyMap<MemberId, RingWeight>, now: Millis): void {
    const { gained, lost } = this.stewardship.setMembers(changes)
    for (const job of gained) this.#queue.add(job)
    for (const job of lost) this.#forget(job)
    if (this.#init.context.shards?.().isInUse) for (const job of gained) this.#awaitShard(job, now)
  }

  /** Hosts list their latest records late, but send them to a new steward at once. A holder has them already. */
  #awaitShard(id: JobId, now: Millis): void {
    const { inventory } = this.#init
    const job = inventory.job(id)
    const live = inventory.allocationsOf(id).filter(({ body }) => isLive(body.state))
    const slots = new Set(live.map(({ body }) => body.slot))
    if (job?.spec.type === 'service' && slots.size < job.count) this.#holdOff.hold(id, now)
  }

  #onNodesChanged(members: readonly MemberId[], now: Millis): void {
    if (members.length === 0) return
    const { inventory, context } = this.#init
    const changes = new Map<MemberId, RingWeight>()
    for (const member of members) {
      if (isPresent(context.stateOf(member))) changes.set(member, this.#ringWeights.of(member, now))
      if (inventory.isDraining(member)) this.#slotPlacer.noteDeparture(member, now)
      this.#enqueueJobsOn(member)
      this.#freed.add(member)
    }
    this.#setMembers(changes, now)
  }

  #onJobChanged(id: JobId, before: Job | undefined, now: Millis): void {
    const job = this.#init.inventory.job(id)
    this.#endedBatches.note(id, job)
    this.evaluator.openPlans.drop(id)
    if (job === undefined || job.spec.type === 'system' || job.scheduled?.end !== undefined) {
      this.stewardship.removeJob(id)
      this.#forget(id)
      return
    }
    if (!this.stewardship.hasJob(id)) this.#noteNews(id, bornAt(job), now)
    const isMine = this.stewardship.addJob(id)
    if (isMine) this.#queue.add(id)
    const added = job.count - (before?.count ?? 0)
    if (added > 0 && !this.#init.context.shards?.().isSharded(job))
      this.#startWindow.noteSlots(added, isMine, now)
  }

  #onAllocationChanged(id: AllocationId, isNew: boolean, now: Millis): void {
    const placed = this.#init.inventory.allocation(id)
    if (placed === undefined) return this.evaluator.stops.close(id)
    this.evaluator.stops.onChanged(placed.body)
    const placement = this.pending.get(id)
    const isUnplanned = !isLive(placed.body.state) || (isNew && placement === undefined)
    if (isUnplanned) this.evaluator.openPlans.drop(placed.body.job)
    if (placement !== undefined) this.pending.close(placement)
    if (isNew && !placed.isSharded) this.#startWindow.note(placement !== undefined, now)
    this.#noteNews(placed.body.job, millisOf(placed.stamp), now)
  }

  #noteNews(job: JobId, writtenAt: Millis, now: Millis): void {
    if (!this.#members.isAlone()) this.#holdOff.note(job, writtenAt, now)
  }

  #giveUpOn(member: MemberId, now: Millis): void {
    this.#slotPlacer.noteDeparture(member, now)
    const lost = this.#init.inventory.allocationsOn(member)
    if (lost.some(({ body }) => this.stewardship.isMine(body.job)))
      this.#startWindow.noteFailure(now)
    for (const placement of this.pending.awaitedFrom(member)) {
      const reason: Reason = { code: 'no-answer', message: `${member} is gone` }
      this.#onDeclined(placement, { reason, isSilent: true }, now)
      this.#enqueue(placement.job)
    }
  }

  /** The reservation for the request ends, so other slots may fit on the member now. */
  #onDeclined(placement: PendingPlacement, reason: AvoidReason, now: Millis): void {
    this.pending.avoid(placement, reason, now)
    this.pending.close(placement)
    this.#freed.add(placement.member)
  }

  /** The steward of a scheduled job has to see what becomes of its runs. */
  #enqueue(job: JobId): void {
    if (this.stewardship.isMine(job)) this.#queue.add(job)
    const schedule = jobOfRun(job)
    if (schedule !== job && this.stewardship.isMine(schedule)) this.#queue.add(schedule)
  }

  #enqueueJobsOn(member: MemberId): void {
    for (const { body } of this.#init.inventory.allocationsOn(member)) {
      this.evaluator.openPlans.drop(body.job)
      this.#enqueue(body.job)
    }
  }

  #onDue(key: string): void {
    const [kind, id = ''] = key.split(' ')
    if (kind === 'job') this.#enqueue(id)
    if (kind === 'sweep') for (const job of this.#blocked.retryAll()) this.#enqueue(job)
  }

  /** Sets a deadline for now if there is something to do, so the work is done in the next step. */
  #scheduleWork(now: Millis): void {
    if (this.#blocked.isEmpty) this.#freed.clear()
    if (!this.#queue.isEmpty) this.#sizeWindow(now)
    const canAct = !this.#queue.isEmpty && !this.pending.isFull
    if (canAct || this.#freed.size > 0) this.#deadlines.set('work', now)
    else if (!this.#queue.isEmpty && this.#startWindow.isDraining)
      this.#deadlines.setEarliest('work', now + pacedRetryMs)
    if (this.#blocked.isEmpty) this.#deadlines.clear('sweep')
    else if (!this.#deadlines.has('sweep'))
      this.#deadlines.set('sweep', now + this.#init.config.waitingRetryMs)
  }

  #sizeWindow(now: Millis): void {
    // Any node may be a busy steward, because jobs that were just submitted are not known here yet.
    const stewards = Math.max(1, this.#init.inventory.nodeCount)
    const places = this.#startWindow.placesAt(stewards, now)
    const hasShards = this.#init.context.shards?.().isOn
    this.pending.unrecordedMax = hasShards ? Math.min(places, limits.shardedPlacements) : places
  }

  #work(now: Millis, out: EffectSink): void {
    const { inventory } = this.#init
    const inOrder = (ids: JobId[]) => byUrgency(ids.flatMap((id) => inventory.job(id) ?? []))
    let budget = limits.candidatesPerStep - this.#tryFreed(now)
    this.#sizeWindow(now)
    for (let jobs = 0; jobs < limits.jobsPerStep && budget > 0 && !this.pending.isFull; jobs++) {
      const id = this.#queue.take(inOrder)
      if (id === undefined) return
      budget -= workOn(id, () => this.#evaluate(id, budget, now, out))
    }
  }

  /** Lets blocked jobs try members that have more room now. Returns how many comparisons that took. */
  #tryFreed(now: Millis): number {
    let checks = 0
    const fits = (requirements: SlotRequirements, member: MemberId): boolean => {
      checks += 1
      return this.#slotPlacer.isWorthTrying(requirements, member, now)
    }
    for (const member of this.#freed) {
      if (checks >= limits.candidatesPerStep) break
      this.#freed.delete(member)
      for (const job of this.#blocked.onFreed(member, fits)) this.#enqueue(job)
    }
    return checks
  }

  /** Returns how many candidates were looked at. */
  #evaluate(id: JobId, budget: number, now: Millis, out: EffectSink): number {
    const job = this.#init.inventory.job(id)
    if (job === undefined || !this.stewardship.isMine(id)) return 0
    this.#init.context.shards?.().collect(id, now)
    const notBefore = this.#heldUntil(job, now) ?? this.evaluator.pacedUntil(id) ?? now
    if (now >= notBefore) return this.evaluator.evaluate(job, budget, now, out)
    this.#deadlines.set(`job ${id}`, notBefore)
    return 0
  }

  #forget(id: JobId): void {
    for (const placement of this.pending.forget(id)) this.#freed.add(placement.member)
    this.evaluator.forget(id)
  }
}
