/**
 * The allocations of this member that have not ended, each with its runner. An event only marks the allocations that it
 * concerns. Each step then processes a bounded number of those that are marked: whether the allocation still has to run
 * is decided anew, its runner asks for what it lacks, and its record is written once if it has changed.
 */

import type { Config } from '../../base/config.ts'
import { Deadlines, earliest } from '../../base/deadline.ts'
import {
  type AllocationId,
  type EffectId,
  type JobId,
  type MemberId,
  type Millis,
  millisOf,
} from '../../base/id.ts'
import { invariant } from '../../base/invariant.ts'
import { SparseMap, SparseSet } from '../../base/sparse.ts'
import type { EffectSink } from '../../contract/effect.ts'
import type { Event, TasksObserved } from '../../contract/event.ts'
import type { AllocationBody } from '../../records/allocation.ts'
import { type Resources, shortage, subtract } from '../../records/job/resources.ts'
import type { TaskSpec } from '../../records/job/task.ts'
import type { Reason } from '../../records/reasons.ts'
import {
  settingsOfAllocation,
  versionOfAllocation,
  withLastImages,
} from '../job/allocation-spec.ts'
import { isLastTry } from '../job/batch.ts'
import { missingDocument } from '../job/documents.ts'
import { isCurrent } from '../job/job.ts'
import { versionOf } from '../job/proven-version.ts'
import { scheduleOfRun } from '../job/scheduled-run.ts'
import { countsNodeLoss, reasonToHold, reviewMs } from '../quarantine/gate.ts'
import { isAlone } from '../state/context.ts'
import type { Isolation } from '../state/isolation.ts'
import type { BeginResponse } from '../state/message.ts'
import { stablePorts } from '../state/numbered-ports.ts'
import type { Placed } from '../state/placed.ts'
import type { Leases } from '../strict/leases.ts'
import type { RunStep } from '../tasks/step.ts'
import { notDurableRetryMs } from '../tasks/task-answers.ts'
import { OwnVolumes } from '../volumes/own-volumes.ts'
import { BeginRequests, type BeginRequestsInit, bodyBefore } from '../witness/begin-requests.ts'
import { type NewSlot, newAllocation } from './admission.ts'
import { AllocationRunner } from './allocation-runner.ts'
import { EarlierEnds } from './earlier-ends.ts'
import { byAllocation, nothingFound } from './found-tasks.ts'
import { Handoffs } from './handoffs.ts'
import { renewLease, reviewLease } from './leased-tasks.ts'
import { OwnAddresses } from './mesh-addresses.ts'
import { OwnRecords } from './own-records.ts'
import { PinnedSpecs } from './pinned-specs.ts'
import { needsConfirming, revivalStamp } from './rivals.ts'
import { Roster } from './roster.ts'
import { SlotClaims, type SlotClaimsInit } from './slot-claims.ts'

export interface OwnAllocationsInit
  extends SlotClaimsInit,
    Pick<BeginRequestsInit, 'witnessOf' | 'judge' | 'recordOf'> {
  readonly config: Config
  readonly leases: Leases
  readonly isolation: Isolation
  readonly hooks: SlotClaimsInit['hooks'] & {
    /** What the node has. */
    capacity(): Resources
    /** The allocation has ended, and its record says so. */
    ended(body: AllocationBody, now: Millis): void
  }
}

/** A start waits at most this long for the records of peers that are up, and checks at this interval. */
const catchUpMs = 30_000
const catchUpCheckMs = 100

export class OwnAllocations {
  readonly roster = new Roster()
  readonly pinned = new PinnedSpecs()
  readonly records: OwnRecords
  readonly volumes: OwnVolumes
  readonly addresses: OwnAddresses
  readonly handoffs: Handoffs
  readonly #init: OwnAllocationsInit
  readonly claims: SlotClaims
  readonly #earlierEnds: EarlierEnds
  readonly #beginRequests: BeginRequests
  /** The allocation that issued each effect without an answer. */
  readonly #issuers = new SparseMap<EffectId, AllocationId>()
  readonly #touched = new SparseSet<AllocationId>()
  /** By allocation: when it is processed again. */
  readonly #deadlines = new Deadlines()
  #isObserved = false
  /** In steady time, because `now` leaps when the first peer corrects a clock that was behind. */
  #catchUpUntil: Millis = 0

  constructor(init: OwnAllocationsInit) {
    this.#init = init
    this.claims = new SlotClaims(init)
    this.#earlierEnds = new EarlierEnds(init)
    this.records = new OwnRecords(init.context)
    this.volumes = new OwnVolumes(
      init.context,
      init.inventory.volumes,
      this.roster,
      init.config.tombstoneTtlMs,
    )
    this.handoffs = new Handoffs(init, this.volumes)
    this.addresses = new OwnAddresses(init.context.self, init.inventory, this.roster)
    this.#beginRequests = new BeginRequests({ ...init, self: init.context.self })
  }

  restoreVolumes(now: Millis): void {
    this.volumes.restore(now)
    if (!this.volumes.isEmpty) this.#catchUpUntil = this.#init.context.steadyTime(now) + catchUpMs
  }

  /** Takes up an allocation that the journal has. Which of its tasks run is not known yet. */
  restore({ body, stamp }: Placed, now: Millis): void {
    const { context, config } = this.#init
    const found = versionOfAllocation(body, this.#init)
    const pinned = this.pinned.of(body.id)
    const known = { ...found, spec: found.spec ?? (pinned && withLastImages(pinned, body.tasks)) }
    const before = scheduleOfRun(body.job) === undefined ? undefined : bodyBefore(body)
    if (before !== undefined) this.#beginRequests.add(body.id, now + config.unknownMemberMs)
    const runner = new AllocationRunner(
      before ?? body,
      known,
      context,
      now,
      context.toNow(millisOf(stamp)),
    )
    this.roster.add(runner)
    this.records.restore(body)
    this.#catchUpUntil = context.steadyTime(now) + catchUpMs
    // Another member may have taken over. There has to be time to hear of it before a task is started again.
    if (known.spec?.type !== 'system' && !isAlone(context))
      runner.hold(now + config.unknownMemberMs)
    this.touch(body.id)
  }

  /** Begins the allocation of a slot that was admitted just now. Its record is written before this returns. */
  admit(wanted: NewSlot, now: Millis, out: EffectSink): void {
    const { context, config, inventory, hooks } = this.#init
    const job = versionOf(inventory.job(wanted.job), wanted.specHash)
    invariant(job !== undefined, 'a slot was admitted although its job is not known')
    const { spec, images } = job
    const instances = inventory.allocationsOf(job.id)
    const ports = stablePorts(spec, wanted.slot, instances, this.volumes.portsOf(spec, wanted))
    const volumes = this.volumes.take(wanted.allocation, spec, wanted, now)
    const free = subtract(hooks.capacity(), this.roster.committed)
    const plain = newAllocation(wanted, spec, context.stamp(now), { ports, volumes, free })
    const own = { ...plain, ...(images && { images }), ...this.addresses.take(spec) }
    const body = this.roster.reservations.given(own, spec)
    const short = shortage(body.resources, free)
    invariant(short === undefined, `a slot was admitted although the node has too little ${short}`)
    const given = settingsOfAllocation(body, this.#init)
    const runner = new AllocationRunner(body, { spec, given }, context, now)
    this.roster.add(runner)
    if (job.scheduled !== undefined) this.#beginRequests.add(body.id, now)
    else if (isLastTry(spec, body) && !isAlone(context)) runner.hold(now + config.placementSettleMs)
    this.claims.ignore(wanted.ended, body.id, now)
    this.#process(body.id, now, out)
  }

  /**
   * The runtimes have told which tasks run. Those go on as they are, and the others are started or ended as their
   * records say. A runtime that answers later is heard only about the allocations that have waited for it since the
   * start.
   */
  reattach(
    { tasks, unanswered = [] }: TasksObserved,
    isFirst: boolean,
    now: Millis,
    out: EffectSink,
  ): void {
    const { context, config, quarantines } = this.#init
    this.#isObserved = true
    const found = byAllocation(tasks)
    for (const runner of this.roster.runners()) {
      const { id } = runner.body
      if (!isFirst && !runner.isUnobserved) continue
      const own = found.get(id) ?? nothingFound
      this.#earlierEnds.onFound(runner, own, now)
      runner.reattach(own, unanswered, this.#step(id, now, out))
      runner.noteReturn()
      if (!runner.noteNodeLoss(own, () => context.stamp(now))) continue
      quarantines.onOwnLoss(id, now)
      // Other nodes may have been lost with the same version. There has to be time to hear of that.
      if (!isAlone(context)) runner.hold(now + config.unknownMemberMs)
    }
    this.touchAll()
  }

  touch(id: AllocationId): void {
    this.#touched.add(id)
  }

  touchSlot(job: JobId, slot: number): void {
    for (const runner of this.roster.ofSlot(job, slot)) this.touch(runner.body.id)
  }

  touchJob(job: JobId): void {
    if (!this.roster.hasJob(job)) return
    for (const runner of this.roster.ofJob(job)) this.touch(runner.body.id)
  }

  touchAll(): void {
    for (const id of this.roster.ids()) this.touch(id)
  }

  /** The driver drops effects while the disk refuses writes. Requests that have no answer are made again. */
  repeatWatches(): void {
    for (const runner of this.roster.runners()) runner.repeatWatches()
    this.touchAll()
  }

  onBeginResponse(from: MemberId, response: BeginResponse, now: Millis): void {
    const { allocation, mayBegin, refusal: reason } = response
    this.#init.leases.onResponse(from, response, this.#init.context.steadyTime(now))
    this.touch(allocation)
    if (mayBegin) return this.#letBegin(allocation, now)
    if (reason !== null && this.#beginRequests.isWaiting(allocation))
      this.#refuse(allocation, reason, now)
  }

  #refuse(id: AllocationId, message: string, now: Millis): void {
    const reason: Reason = { code: 'run-refused', message }
    this.#beginRequests.forget(id)
    this.#tell(id, (runner) => runner.stop({ state: 'failed', reason }, now))
  }

  /** Returns true if the event was about one of these allocations, or answers an effect that one of them issued. */
  onEvent(event: Event, now: Millis): boolean {
    switch (event.type) {
      case 'ports-reserved':
        return this.#answer(event.id, (runner) => runner.onPortsReserved(event.id, event.ports))
      case 'task-started':
        return this.#answer(event.id, (runner) => runner.onTaskStarted(event.id, event, now))
      case 'task-stopped':
        return this.#answer(event.id, (runner) =>
          runner.onTaskStopped(event.id, event.exitCode, now),
        )
      case 'effect-failed':
        return this.#answer(event.id, (runner) => {
          const result = { id: event.id, exitCode: null, output: event.detail }
          if (!this.handoffs.onResult(runner, result, now)) runner.onEffectFailed(event, now)
        })
      case 'handoff-ended':
        return this.#answer(event.id, (runner) => this.handoffs.onResult(runner, event, now))
      case 'task-exited':
        return this.#tell(event.allocation, (runner) => runner.onTaskExited(event.task, event, now))
      case 'check-reported': {
        const { allocation, task, check } = event
        return this.#tell(allocation, (runner) => runner.onCheckReported(task, check, event))
      }
      case 'task-examined':
        return this.#tell(event.allocation, (runner) => runner.onTaskExamined(event))
      case 'eviction-requested':
        return this.#tell(event.allocation, (runner) => {
          runner.stop({ state: 'failed', reason: event.reason }, now)
          runner.kill()
        })
      case 'volume-measured': {
        const reason = this.volumes.noteSize(event)
        const user = this.volumes.userOf(event.volume)
        if (reason === undefined || user === undefined) return false
        return this.#tell(user, (runner) => runner.stop({ state: 'failed', reason }, now))
      }
      case 'volume-restored':
        this.volumes.noteRestore(event.volume, event.owner)
        return false
      default:
        return false
    }
  }

  /** Processes up to `budget` of the allocations that were touched. Returns what is left of the budget. */
  work(budget: number, now: Millis, out: EffectSink): number {
    let left = budget
    for (const id of this.#touched) {
      if (left === 0) break
      left -= 1
      this.#touched.delete(id)
      this.#process(id, now, out)
    }
    return left
  }

  get hasWork(): boolean {
    return this.#touched.size > 0
  }

  deadline(): Millis | undefined {
    return earliest(this.#deadlines.next(), this.records.deadline())
  }

  onDeadlines(now: Millis): void {
    for (const id of this.#deadlines.due(now)) this.touch(id)
  }

  #answer(id: EffectId, tell: (runner: AllocationRunner) => void): boolean {
    const issuer = this.#issuers.get(id)
    if (issuer === undefined) return false
    this.#issuers.delete(id)
    this.#tell(issuer, tell)
    return true
  }

  #tell(id: AllocationId, tell: (runner: AllocationRunner) => void): boolean {
    const runner = this.roster.get(id)
    if (runner === undefined) return false
    tell(runner)
    this.touch(id)
    return true
  }

  #step(id: AllocationId, now: Millis, out: EffectSink): RunStep {
    const issue = (): EffectId => {
      const effect = this.#init.context.nextEffectId()
      this.#issuers.set(effect, id)
      return effect
    }
    const missing = (task: TaskSpec) =>
      missingDocument({ spec: { tasks: [task] } }, this.#init.context)
    return { now, out, issue, missingDocument: missing, volumes: this.volumes }
  }

  #process(id: AllocationId, now: Millis, out: EffectSink): void {
    const runner = this.roster.get(id)
    if (runner === undefined) return
    invariant(this.#isObserved, 'an allocation was driven before it was known which tasks run')
    this.#deadlines.clear(id)
    const old = this.records.oldOf(id)
    const earlier = old && this.#earlierEnds.of(runner, old, now)
    if (typeof earlier === 'number') return this.#deadlines.set(id, earlier)
    if (earlier !== undefined) {
      runner.endAs(earlier, out)
      if (earlier === this.#init.inventory.allocation(id)?.body) this.records.restore(earlier)
      else this.records.write(earlier, out)
      return this.#remove(runner, now, out)
    }
    if (this.records.isOld(id) && !runner.isChangingImage) runner.noteReturn()
    if (!runner.isStopping) this.#judge(runner, now)
    if (this.#earlierEnds.mayHaveUsedLastTry(runner)) runner.loseTry(now)
    const isWaiting = this.#beginRequests.isWaiting(id)
    if (isWaiting) runner.hold(now + 1)
    const isIsolated = this.#holdIfIsolated(runner, now)
    const lease = reviewLease(this.#init.leases, runner, now)
    this.#holdWhileCatchingUp(runner, now)
    this.#holdIfQuarantined(runner, now)
    this.#holdIfNotDurable(runner, now)
    const step = { ...this.#step(id, now, out), lease }
    runner.advance(step)
    if (runner.mayRun) this.#earlierEnds.forget(id)
    const handoffAt = this.handoffs.review(runner, step)
    runner.noteRevival(() => revivalStamp(this.#init, now))
    if (this.records.isHealthNews(runner.body)) this.#onHealthChanged(runner)
    this.records.write(this.#beginRequests.toldOf(runner.body), out, runner.hasService)
    this.volumes.noteUse(runner.body)
    this.pinned.review(runner, this.#init.inventory.job(runner.body.job)?.version)
    if (runner.spec && !runner.isStopping)
      this.volumes.supersedeRivals(runner.body, runner.spec, now)
    const isMissing = !runner.isUnobserved && this.records.isMissing(id)
    if (isMissing || needsConfirming(runner, this.records.isOld(id), this.#init, now))
      this.records.writeAgain(runner.body)
    if (isWaiting && !runner.isStopping && !isIsolated) this.#askWitness(runner, now, out)
    const lookAt = lease && renewLease(this.#init.leases, runner, lease, now, out)
    const deadline = earliest(runner.deadline(now), lookAt, handoffAt)
    if (deadline !== undefined) this.#deadlines.setEarliest(id, deadline)
    if (runner.hasEnded) this.#remove(runner, now, out)
  }

  /** The other side may do the same work of a batch, or may have done it days ago. */
  #holdIfIsolated(runner: AllocationRunner, now: Millis): boolean {
    const { inventory, isolation } = this.#init
    if (runner.spec?.type !== 'batch' || runner.mayRun) return false
    if (!isolation.isStale && runner.body.state !== 'pending') return false
    const job = inventory.job(runner.body.job)
    const wait = job && isolation.ofJob(job, now)
    if (wait !== undefined) runner.holdAtLeast(wait.reviewAt, wait.reason)
    return wait !== undefined
  }

  /** The instance may have been replaced, and its volumes may be older than the peers know. */
  #holdWhileCatchingUp(runner: AllocationRunner, now: Millis): void {
    const { context } = this.#init
    if (context.steadyTime(now) >= this.#catchUpUntil || runner.mayRun) return
    if ((context.disk?.().disk ?? 'current') === 'current') return
    if (isAlone(context) || (!runner.isReviving && runner.body.volumes === undefined)) return
    runner.holdAtLeast(now + catchUpCheckMs, {
      code: 'waiting-for-nodes',
      message: 'the node restarted, and is syncing with the cluster',
    })
  }

  #holdIfQuarantined(runner: AllocationRunner, now: Millis): void {
    const { inventory, quarantines } = this.#init
    const job = runner.mayRun ? undefined : inventory.job(runner.body.job)
    const reason = job && reasonToHold(job, runner.body, quarantines, now)
    if (reason !== undefined) runner.holdAtLeast(now + reviewMs, reason)
    if (job !== undefined && runner.body.state === 'pending' && countsNodeLoss(job, runner.body))
      runner.noteEarlierLoss(quarantines.lastLossOf(job, now))
  }

  /**
   * Once the disk has refused a write, steps have no persist that their effects wait for. A power failure would then
   * lose the fact that a batch has used an attempt, that a volume has data, or that a new version ran on this node.
   */
  #holdIfNotDurable(runner: AllocationRunner, now: Millis): void {
    if (runner.mayRun || this.#init.context.canPersist()) return
    const { volumes, runningSince } = runner.body
    const job = this.#init.inventory.job(runner.body.job)
    const isTrial = !runner.hasProved && job !== undefined && countsNodeLoss(job, runner.body)
    const hasNewVolume = volumes !== undefined && runningSince === null
    if (runner.spec?.type === 'batch' || hasNewVolume || isTrial)
      runner.holdAtLeast(now + notDurableRetryMs, {
        code: 'storage-failed',
        message: 'the node cannot write to its disk',
      })
  }

  /** To be called once the record says that the work has begun. */
  #askWitness(runner: AllocationRunner, now: Millis, out: EffectSink): void {
    const { id } = runner.body
    const asked = this.#beginRequests.ask(runner.body, now, out)
    if (asked === 'begin') return this.#letBegin(id, now)
    if ('refusal' in asked) return this.#refuse(id, asked.refusal, now)
    runner.hold(asked.askAgainAt)
    this.#deadlines.setEarliest(id, asked.askAgainAt)
  }

  #letBegin(id: AllocationId, now: Millis): void {
    if (!this.#beginRequests.isWaiting(id)) return
    this.#beginRequests.letBegin(id)
    this.#tell(id, (runner) => runner.hold(now))
  }

  #remove(runner: AllocationRunner, now: Millis, out: EffectSink): void {
    const { body } = runner
    this.volumes.giveBack(body, runner.spec, out)
    this.#deadlines.clear(body.id)
    this.#beginRequests.forget(body.id)
    this.#earlierEnds.forget(body.id)
    this.#init.leases.forget(body.id)
    this.claims.forget(body.id)
    this.handoffs.forget(body.id)
    this.pinned.drop(body.id)
    for (const other of this.roster.remove(runner)) this.touch(other.body.id)
    this.#init.hooks.ended(body, now)
  }

  /** Takes over edits of the job, and stops the allocation if it has lost its slot. */
  #judge(runner: AllocationRunner, now: Millis): void {
    const { body } = runner
    const job = this.#init.inventory.job(body.job)
    if (job !== undefined) runner.useSpec(job.spec, isCurrent(job, body))
    const ours = this.roster.ofSlot(body.job, body.slot).map((other) => other.body)
    const judgeAgainAt = (at: Millis): void => this.#deadlines.setEarliest(body.id, at)
    const lost = this.roster.review(runner) ?? this.volumes.stopReason(body)
    const own = { body, mayRun: runner.mayRun, isHandingOff: this.handoffs.delaysRemoval(runner) }
    const planned = this.claims.stopReason(own, ours, { now, judgeAgainAt })
    const reason = planned && !this.handoffs.delaysSelfStop(runner, planned, now) ? planned : lost
    if (reason !== undefined) runner.stop({ state: 'complete', reason }, now)
  }

  /** Another allocation of the slot on this node may give way now. */
  #onHealthChanged({ body: { id, job, slot } }: AllocationRunner): void {
    for (const other of this.roster.ofSlot(job, slot))
      if (other.body.id !== id) this.touch(other.body.id)
  }
}
