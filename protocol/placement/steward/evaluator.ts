/**
 * Evaluates one job: finds out what it needs now, stops the allocations that have to stop, and asks members to take its
 * slots.
 */

import { type Deadlines, earliest } from '../../base/deadline.ts'
import { type JobId, type MemberId, type Millis, millisOf } from '../../base/id.ts'
import { invariant } from '../../base/invariant.ts'
import { isPresent } from '../../base/member-state.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { Value } from '../../base/value.ts'
import type { EffectSink } from '../../contract/effect.ts'
import type { WhyView } from '../../contract/view.ts'
import { reasonFields } from '../../records/cause.ts'
import { keysOfJob, kinds } from '../../records/kinds.ts'
import type { WriteClass } from '../../records/write-class.ts'
import { Autoscaler } from '../autoscale/autoscaler.ts'
import { requirementsOf } from '../fit/feasibility.ts'
import { triesOf } from '../job/batch.ts'
import { endIsNotedAt, endOfBatch, keptUntil } from '../job/batch-end.ts'
import { type AwaitedJob, awaitedJob, type OtherJobs, skippedBecause } from '../job/dependencies.ts'
import { outcomesOf, withOutcome } from '../job/deployment.ts'
import { missingDocument } from '../job/documents.ts'
import { isExclusive, isUnderWay } from '../job/earlier-run.ts'
import { awaitedRuns, followedBy } from '../job/followed-runs.ts'
import type { Job } from '../job/job.ts'
import { openHandoffOf } from '../job/open-handoff.ts'
import { fallbackOf, provenBody, releaseOf } from '../job/proven-version.ts'
import { securityViolation } from '../job/security-level.ts'
import { settingsSetSince } from '../job/settings.ts'
import { neighbourhoodOf } from '../neighbours/neighbourhood.ts'
import { limitPlan, reviewMs } from '../quarantine/gate.ts'
import { blockingOf, clear, reasonOf } from '../quarantine/rules.ts'
import type { IsolationWait } from '../state/isolation.ts'
import { type Absences, type MemberStatus, statusesFor } from '../state/member-status.ts'
import { otherJobs } from '../state/other-jobs.ts'
import type { Placed } from '../state/placed.ts'
import { restoreHold } from '../volumes/restore.ts'
import type { BlockedJobs } from './blocked-jobs.ts'
import type { EndedBatches } from './ended-batches.ts'
import type { EvaluationQueue } from './evaluation-queue.ts'
import type { JobPlan } from './job-plan.ts'
import { OpenPlans } from './open-plans.ts'
import type { Finding } from './outcome.ts'
import type { PendingPlacements } from './pending-placements.ts'
import { reconcile } from './reconcile.ts'
import { Schedules } from './schedules.ts'
import type { Evaluation, SlotPlacer } from './slot-placer.ts'
import type { StewardInit } from './steward-init.ts'
import type { Stewardship } from './stewardship.ts'
import { StopRequests } from './stop-requests.ts'
import { WaitingNotifications } from './unplaced.ts'
import { describeWait } from './wait-reasons.ts'
import { explainJob, explainSystemJob, type FallbackFacts, type WhyFacts } from './why.ts'

/**
 * A job of 10,000 slots takes 2 ms to reconcile. With this pace that happens every 156 ms at most, however fast answers
 * come in.
 */
const slotsPerMs = 64
/** To go on with an open plan costs a fraction of that. */
const openSlotsPerMs = 512

/** A node that cannot take a slot of a rebalance is looked at again after this time. */
const moveRetryMs = 2000

/** An ended batch is looked at again after this time if no quorum has confirmed that it is due for deletion. */
const askTimeAgainMs = 60_000

/** What the steward shares with its evaluator. */
export interface EvaluatorInit {
  readonly steward: StewardInit
  readonly stewardship: Stewardship
  readonly pending: PendingPlacements
  readonly blocked: BlockedJobs
  readonly slotPlacer: SlotPlacer
  readonly absences: Absences
  readonly queue: EvaluationQueue
  readonly endedBatches: EndedBatches
  /** `job <id>`: when the job is evaluated again. */
  readonly deadlines: Deadlines
}

export class Evaluator {
  readonly stops: StopRequests
  readonly autoscaler: Autoscaler
  readonly openPlans = new OpenPlans()
  readonly #init: EvaluatorInit
  readonly #schedules: Schedules
  readonly #reasons = new WaitingNotifications()
  readonly #pacedUntil = new SparseMap<JobId, Millis>()

  constructor(init: EvaluatorInit) {
    this.#init = init
    this.stops = new StopRequests(init.steward)
    this.autoscaler = new Autoscaler(init.steward, init.stewardship)
    this.#schedules = new Schedules(init.steward)
  }

  deadline(): Millis | undefined {
    return earliest(this.stops.deadline(), this.autoscaler.deadline())
  }

  /** Returns the jobs that have to be evaluated again. */
  onDeadlines(now: Millis, out: EffectSink): Iterable<JobId> {
    this.autoscaler.onDeadlines(now, out)
    return this.stops.takeDue(now)
  }

  /** The job was evaluated just now. Returns when that may be done again, or undefined for at once. */
  pacedUntil(id: JobId): Millis | undefined {
    return this.#pacedUntil.get(id)
  }

  /** Does what can be done now. Returns how many candidates were looked at. */
  evaluate(job: Job, budget: number, now: Millis, out: EffectSink): number {
    const { id } = job
    invariant(
      job.spec.type !== 'system',
      'a steward evaluated a system job, which each node places itself',
    )
    this.autoscaler.follow(job, now)
    if (job.schedule !== undefined) return this.#reviewSchedule(job, now)
    const statusOf = this.statuses(job, now)
    const wantedSlot = (other: Job) => this.#wantedSlot(other, now)
    const evaluation = { job, statusOf, wantedSlot, budget, now, out }
    const rest = this.#restOfPlan(job, now)
    if (rest === undefined) return this.#planAnew(evaluation)
    this.#pacedUntil.set(id, now + Math.floor(job.count / openSlotsPerMs))
    if (rest.place.length > 0) return this.#place(rest, evaluation)
    this.#wakeAt(id, rest.wakeAt)
    return 0
  }

  #restOfPlan(job: Job, now: Millis): JobPlan | undefined {
    const rest = this.openPlans.restOf(job.id, this.#allocationsOf(job), now)
    if (rest === undefined || this.#init.blocked.has(job.id)) return undefined
    return this.#init.steward.quarantines.standingOf(job.id, now).type === 'clear'
      ? rest
      : undefined
  }

  #planAnew(evaluation: Omit<Evaluation, 'ring'>): number {
    const { job, statusOf, now, out } = evaluation
    const { id } = job
    const wanted = this.#withoutHaste(this.#reconcile(job, statusOf, now), now)
    const plan = this.#move(this.#withinRoom(wanted, now), evaluation)
    this.openPlans.drop(id)
    if (job.count >= slotsPerMs) {
      this.#pacedUntil.set(id, now + Math.floor(job.count / slotsPerMs))
      this.openPlans.keep(job, plan, this.#allocationsOf(job), now)
    }
    for (const stop of plan.stop) this.stops.send(stop, now, out)
    if (plan.proof !== undefined) this.#noteProof(job, plan.proof, out)
    if (plan.outcome !== undefined) this.#note(job, plan.outcome, out)
    const skipped = job.spec.after && skippedBecause(this.awaitedJob(job, now))
    const isOver = plan.isOver || skipped !== undefined
    this.#wakeAt(id, isOver ? this.#end(job, skipped, now) : plan.wakeAt)
    // Another job has run again, and this one may begin after all.
    if (!isOver && job.skipped !== undefined) {
      const { context } = this.#init.steward
      context.write(kinds.end.key(id), null)
    }
    if (plan.place.length > 0 || plan.replace.length > 0) return this.#place(plan, evaluation)
    this.#unblock(id)
    const awaiting = plan.wait.find(({ reason }) => reason === plan.missing)
    if (awaiting !== undefined)
      this.#reasons.tell(id, { slot: awaiting.slot, because: describeWait(awaiting) }, out)
    else if (this.#init.pending.slotsOf(id).size === 0) this.#settle(id)
    return 0
  }

  /** An isolated member does not give up a version for want of progress. It may go well on the other side. */
  #withoutHaste(plan: JobPlan, now: Millis): JobPlan {
    const { isolation } = this.#init.steward
    const wait = plan.outcome?.isOverdue ? isolation.ofAnyHarm(now) : undefined
    if (wait === undefined) return plan
    return { ...plan, outcome: undefined, wakeAt: wait.reviewAt }
  }

  /** Returns when to try again, if the replicated state has no room for such a write. */
  #postponedTo(kind: WriteClass, now: Millis): Millis | undefined {
    const { context, config } = this.#init.steward
    return context.lacksRoomFor?.(kind) ? now + config.waitingRetryMs : undefined
  }

  /** Leaves out the findings for which there is no room. A later evaluation finds them again. */
  #withinRoom(plan: JobPlan, now: Millis): JobPlan {
    const retryAt = (plan.proof ?? plan.outcome) && this.#postponedTo('finding', now)
    if (retryAt === undefined) return plan
    // Instances of a failed version may be down until the rollback.
    const rollsBack =
      plan.outcome?.state === 'failed' && this.#postponedTo('replacement', now) === undefined
    const outcome = rollsBack ? plan.outcome : undefined
    return { ...plan, proof: undefined, outcome, wakeAt: earliest(plan.wakeAt, retryAt) }
  }

  #reviewSchedule(job: Job, now: Millis): number {
    const planOf = (run: Job) => this.#reconcile(run, this.statuses(run, now), now)
    const dispatched = isExclusive(job)
      ? this.runsUnderWay(job.id, now).filter(({ scheduled }) => scheduled === undefined)
      : []
    const followed = followedBy(job, this.#otherJobs(now), this.#init.steward.inventory)
    const isHeld = this.#init.steward.quarantines.blocking(job.id, now) !== undefined
    const wakeAt =
      this.#postponedTo('finding', now) ??
      this.#schedules.review(job, { planOf, dispatched, followed, isHeld }, now)
    this.#wakeAt(job.id, earliest(wakeAt, isHeld ? now + reviewMs : undefined))
    return 0
  }

  /** The runs of the job that go on, whoever let them begin. */
  runsUnderWay(id: JobId, now: Millis): readonly Job[] {
    const others = this.#otherJobs(now)
    return others.runsOf(id).filter((run) => isUnderWay(run, others))
  }

  #noteProof(job: Job, proof: 'full' | 'partial', out: EffectSink): void {
    const { id, version } = job
    this.#init.steward.context.write(kinds.proven.key(id), provenBody(job, proof), true)
    if (proof === 'partial') return
    const notification = {
      type: 'deployment-changed',
      job: id,
      version,
      state: 'successful',
      reason: null,
    } as const
    out.push({ type: 'notify', notification })
  }

  /** Once this is in the records, every member sees what the job is to run now. */
  #note(job: Job, { state, reason }: Finding, out: EffectSink): void {
    const finding = { state, ...reasonFields(reason) }
    const { context } = this.#init.steward
    const { id, version } = job
    const outcomes = withOutcome(outcomesOf(id, context), { version: releaseOf(job), ...finding })
    context.write(kinds.outcomes.key(id), { outcomes } as unknown as Value)
    const told = reason === null ? { reason } : { reason: reason.message, cause: reason }
    const notification = { type: 'deployment-changed', job: id, version, state, ...told } as const
    out.push({ type: 'notify', notification })
  }

  /**
   * Notes when the batch has ended, and deletes it once it has been kept for long enough. Returns when that will be.
   */
  #end(job: Job, skipped: string | undefined, now: Millis): Millis | undefined {
    // The steward of its schedule notes that.
    if (job.scheduled !== undefined) return undefined
    const { id, version, count, endedAt } = job
    const { context, inventory } = this.#init.steward
    const last = Math.max(0, ...inventory.allocationsOf(id).map(({ stamp }) => stamp))
    if (endedAt === undefined || last > endedAt || job.skipped !== skipped) {
      const noteAt = context.toNow(endIsNotedAt(job, last))
      // The jobs after it wait for the news that it is skipped.
      if (skipped === undefined && now < noteAt) return noteAt
      const retryAt = this.#postponedTo('finding', now)
      if (retryAt !== undefined) return retryAt
      context.write(kinds.end.key(id), {
        ...{ version, count },
        ...(skipped !== undefined && { skipped }),
      })
      return undefined
    }
    const keptTo = keptUntil(job, endedAt)
    const until = context.toNow(keptTo)
    const isKept = !context.hasSurelyPassed(until, keptTo - millisOf(endedAt))
    if (isKept && !this.#init.endedBatches.isCrowdedOut(id))
      return now < until ? until : now + askTimeAgainMs
    const retryAt = this.#postponedTo('deletion', now)
    if (retryAt === undefined) context.expire(keysOfJob(id), endedAt)
    return retryAt
  }

  /** Begins the moves of a rebalance. Returns what is left of the plan. */
  #move(plan: JobPlan, evaluation: Omit<Evaluation, 'ring'>): JobPlan {
    if (plan.move.length === 0) return plan
    const { slotPlacer, stewardship, pending } = this.#init
    const stop = slotPlacer.move(plan.move, { ...evaluation, ring: stewardship.ring })
    const asked = pending.slotsOf(evaluation.job.id)
    const place = plan.place.filter(({ slot }) => !asked.has(slot))
    const wakeAt = earliest(plan.wakeAt, evaluation.now + moveRetryMs)
    return { ...plan, place, stop: [...plan.stop, ...stop], wakeAt }
  }

  #place(plan: JobPlan, evaluation: Omit<Evaluation, 'ring'>): number {
    const { job, now, out } = evaluation
    const result = this.#init.slotPlacer.place(plan, {
      ...evaluation,
      ring: this.#init.stewardship.ring,
    })
    for (const stop of result.stop) this.stops.send(stop, now, out)
    if (result.isUnfinished) this.#init.queue.add(job.id)
    this.#wakeAt(job.id, earliest(plan.wakeAt, result.retryAt))
    const { waiting } = result
    if (waiting === undefined) {
      if (!result.isUnfinished) this.#unblock(job.id)
      return result.seen
    }
    // A roll-out does not wait for a slot that fits nowhere, so it may be complete now.
    if (!this.#init.blocked.has(job.id) && fallbackOf(job) !== undefined)
      this.#init.queue.add(job.id)
    this.#init.blocked.block(
      result.job,
      result.requirements,
      result.isRefused ? waiting.because : undefined,
    )
    this.#reasons.tell(job.id, waiting, out)
    return result.seen
  }

  /** Nothing of the job is being placed. If it has to wait again, that is told again. */
  #settle(id: JobId): void {
    this.#init.pending.forgive(id)
    this.#reasons.forget(id)
  }

  /** The job no longer waits for room, so another one that does may be tried. */
  #unblock(id: JobId): void {
    const next = this.#init.blocked.unblock(id)
    if (next !== undefined && this.#init.stewardship.isMine(next)) this.#init.queue.add(next)
  }

  #wakeAt(id: JobId, at: Millis | undefined): void {
    if (at === undefined) this.#init.deadlines.clear(`job ${id}`)
    else this.#init.deadlines.set(`job ${id}`, at)
  }

  forget(id: JobId): void {
    this.#unblock(id)
    this.#reasons.forget(id)
    this.autoscaler.forget(id)
    this.#pacedUntil.delete(id)
    this.openPlans.drop(id)
    this.#init.deadlines.clear(`job ${id}`)
  }

  /** With `only` no other slot has candidates. */
  why(id: JobId, now: Millis, only?: number): WhyView | undefined {
    const job = this.#init.steward.inventory.job(id)
    if (job === undefined) return undefined
    const facts = this.factsOf(job, now)
    if (job.spec.type === 'system') return explainSystemJob(facts)
    return explainJob({ ...facts, fallback: this.#fallbackFacts(facts, now) }, only)
  }

  #fallbackFacts({ job: current, plan, ring }: WhyFacts, now: Millis): FallbackFacts | undefined {
    const job = fallbackOf(current)
    const wanted = [...plan.place, ...plan.replace].filter(({ isFallback }) => isFallback)
    if (job === undefined || wanted.length === 0) return undefined
    const { slotPlacer } = this.#init
    const slotSearch = slotPlacer.searchFor({
      job,
      ring,
      statusOf: this.statuses(current, now),
      now,
    })
    const contest = slotPlacer.contestFor(slotSearch, { job, ring, now })
    return { slotSearch, contest, slots: new Set(wanted.map(({ slot }) => slot)) }
  }

  /** The job need not be as it is in the inventory. With `isDryRun` all its secrets count as set. */
  factsOf(job: Job, now: Millis, isDryRun = false): WhyFacts {
    const { inventory, config, context } = this.#init.steward
    const { id } = job
    const ring = this.#init.stewardship.ring
    const statusOf = this.statuses(job, now)
    const isSystem = job.spec.type === 'system'
    const followed = followedBy(job, this.#otherJobs(now), inventory)
    const plan = this.#reconcile(job, statusOf, now, isDryRun)
    const quarantine = isDryRun ? undefined : this.#init.steward.quarantines.of(id, now)
    const slotSearch = this.#init.slotPlacer.searchFor({ job, ring, statusOf, now })
    const contest = this.#init.slotPlacer.contestFor(slotSearch, { job, ring, now })
    const wantedSlot = (other: Job) => this.#wantedSlot(other, now)
    return {
      job,
      steward: isSystem ? undefined : this.#init.stewardship.stewardOf(id),
      allocations: inventory
        .allocationsOf(id)
        .filter((each) => statusOf(each.member).type !== 'lost'),
      plan,
      moves: inventory.rebalance.movesOf(id),
      handoff: openHandoffOf(job, inventory, (member) => statusOf(member).type === 'lost'),
      awaitedRuns: followed && awaitedRuns(job, followed, this.#otherJobs(now)),
      quarantine: quarantine && reasonOf(quarantine),
      isolated: isDryRun ? undefined : this.#isolatedBecause(job, plan, now),
      ring,
      slotSearch,
      contest,
      keptFrom: (slot) =>
        this.#init.slotPlacer.whyKept(slot, { job, slotSearch, contest, wantedSlot }),
      config,
      settingsSince: (since) => settingsSetSince(job.spec, since, context),
      asked: (slot) => this.#init.pending.slotsOf(id).get(slot)?.member,
      declined: (slot, member) => this.#init.pending.avoided(id, slot, member, now)?.reason,
    }
  }

  /** Says so if the job has something to be done that waits because this member is isolated. */
  #isolatedBecause(job: Job, plan: JobPlan, now: Millis): IsolationWait | undefined {
    const { isolation } = this.#init.steward
    if (job.schedule !== undefined) return isolation.ofJob(job, now)
    if (job.spec.type === 'system' || plan.place.length + plan.replace.length === 0)
      return undefined
    const mayPreempt = this.#init.slotPlacer.mayStopOthers(job)
    return isolation.ofJob(job, now) ?? (mayPreempt ? isolation.ofAnyHarm(now) : undefined)
  }

  #wantedSlot(job: Job, now: Millis): number | undefined {
    return this.#reconcile(job, this.statuses(job, now), now).place[0]?.slot
  }

  #reconcile(
    job: Job,
    statusOf: (member: MemberId) => MemberStatus,
    now: Millis,
    isDryRun = false,
  ): JobPlan {
    const { inventory, reconnected, context, quarantines } = this.#init.steward
    const allocations = this.#allocationsOf(job)
    const missingOf = (version: Job | undefined) =>
      isDryRun || version === undefined
        ? undefined
        : (restoreHold(inventory.volumes, job.id) ??
          securityViolation(version, context) ??
          missingDocument(version, context))
    const awaited = isDryRun ? undefined : this.awaitedJob(job, now)
    const standing = isDryRun ? clear : quarantines.standingOf(job.id, now)
    const quarantine = blockingOf(standing, now)
    const plan = reconcile({
      job,
      allocations,
      statusOf,
      records: inventory,
      moves: inventory.rebalance.movesOf(job.id),
      asked: this.#init.pending.slotsOf(job.id),
      stopping: this.stops,
      missing: missingOf(job) ?? awaited ?? (quarantine && reasonOf(quarantine)),
      fallbackMissing: missingOf(fallbackOf(job)),
      unseen: context.shards?.().missingInstances(job.id),
      end: endOfBatch(job, (time) => now >= context.toNow(time)),
      hasUsedVolumes: inventory.volumes.areUsed(job.id),
      isWaiting: this.#init.blocked.has(job.id),
      isFallbackHopeless: this.#init.blocked.isFallbackHopeless(job, (version) => ({
        ...requirementsOf(version.spec),
        network: inventory.networking.needsOf(version.spec),
        neighbours: neighbourhoodOf({ job: version, inventory, context, now }),
      })),
      isFallbackBarred: (slot) =>
        this.#init.slotPlacer.isFallbackBarred(slot, {
          job,
          ring: this.#init.stewardship.ring,
          statusOf,
          now,
        }),
      unconfirmedUntil: (placed) => reconnected?.unconfirmedUntil(placed, now),
      doubtedUntil: (placed) => reconnected?.doubtedUntil(placed, now),
      now,
    })
    return limitPlan(plan, { job, standing, hasTrial: () => quarantines.hasTrial(job.id), now })
  }

  /** For which other job this one waits before it begins. */
  awaitedJob(job: Job, now: Millis): AwaitedJob | undefined {
    return awaitedJob(job, this.#allocationsOf(job), this.#otherJobs(now))
  }

  #otherJobs(now: Millis): OtherJobs {
    return otherJobs(this.#init.steward, (job) => this.statuses(job, now), now)
  }

  /**
   * Without those of a scheduled run that are on dead members and have begun nothing. A witness would have told if they
   * had (witness/witness.ts).
   */
  #allocationsOf({ id, scheduled }: Job): readonly Placed[] {
    const { context, inventory } = this.#init.steward
    const placed = inventory.allocationsOf(id)
    if (scheduled === undefined) return placed
    return placed.filter(
      ({ member, body }) => triesOf(body) > 0 || isPresent(context.stateOf(member)),
    )
  }

  /** Tells for each member what becomes of the job's allocations on it. */
  statuses(job: Job, now: Millis): (member: MemberId) => MemberStatus {
    const { context, inventory, config } = this.#init.steward
    return statusesFor(job.spec, { context, inventory, config, absences: this.#init.absences, now })
  }
}
