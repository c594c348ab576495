/**
 * The tasks of one allocation. Everything that happens to them is first noted in their state. Then `goOn` or `windDown`
 * asks for whatever the state lacks. So answers may come in any order, and nothing is asked for twice.
 */

import type { EffectId, Millis } from '../../base/id.ts'
import type { EffectSink, GivenValues } from '../../contract/effect.ts'
import type { EffectFailed, ObservedTask } from '../../contract/event.ts'
import type { AllocationBody, TaskStatus } from '../../records/allocation.ts'
import type { JobSpec } from '../../records/job/job.ts'
import type { TaskSpec } from '../../records/job/task.ts'
import type { Reason } from '../../records/reasons.ts'
import { mayRepeat, triesOf } from '../job/batch.ts'
import { stopRetryAfterMs } from '../job/restart.ts'
import { type Examined, examined, movedAddress } from './conditions.ts'
import { type EndRule, endRuleOf } from './end-rule.ts'
import type { CheckReport } from './health.ts'
import { changedImage, withImageOf } from './in-place.ts'
import { type PlannedEnd, stoppedFor } from './planned-end.ts'
import { withResult } from './result.ts'
import type { RunStep } from './step.ts'
import {
  type EndFacts,
  onExited,
  onPullFailed,
  onStarted,
  onStartFailed,
  onStopped,
  wasNeverTried,
} from './task-answers.ts'
import {
  failedCheck,
  isDone,
  isHealthy,
  isRunning,
  momentsOf,
  overdueAt,
  standsBy,
} from './task-due.ts'
import { startTask, stopTask, unwatchChecks, watchChecks } from './task-effects.ts'
import { begunAnew, isMain, isQuiet, mayStart, mayStop, nextLast } from './task-order.ts'
import {
  checkReported,
  type Ended,
  ended,
  type Kind,
  owesAfterStart,
  reattached,
  restarted,
  settled,
  stopFailed,
  type TaskRun,
  taskOf,
} from './task-state.ts'
import { triesBegun, triesOfStart } from './tries.ts'

const unknownVersion: Reason = {
  code: 'version-unknown',
  message: 'the job version is no longer known on this node',
}

/** What the tasks have to know of the allocation that they are part of. */
export interface Owner {
  /** Undefined where the version of the job is no longer known. Its tasks can then be stopped, but not started. */
  readonly spec: JobSpec | undefined
  readonly body: AllocationBody
  /** The variables and secrets that belong to that version. */
  readonly given: GivenValues
  /** Set while the allocation is stopping. */
  readonly plannedEnd: PlannedEnd | undefined
  /** It stops in good order, and a service has led to it. */
  readonly mayHaveClients: boolean
  /** How long the task goes on before it gets its stop signal. */
  stopDelayMs(task: TaskSpec | undefined, now: Millis): Millis
}

export class TaskGroup {
  readonly #owner: Owner
  #runs: readonly TaskRun[]
  /** Why a task waits. The allocation is looked at again when the secret is set. */
  #missing: Reason | null = null
  #isKillAsked = false

  constructor(owner: Owner) {
    this.#owner = owner
    this.#runs = owner.body.tasks.map((status) => taskOf(owner.spec, status))
  }

  /** What the record should say of them. It is the same array as in the record where nothing has changed. */
  get statuses(): readonly TaskStatus[] {
    const { tasks } = this.#owner.body
    const isChanged = this.#runs.some((run, i) => run.status !== tasks[i])
    return isChanged ? this.#runs.map((run) => run.status) : tasks
  }

  /** True while a runtime has not said yet which of the tasks run. */
  get isUnobserved(): boolean {
    return this.#runs.some((run) => run.isUnobserved)
  }

  /** Whether the main tasks of a batch have done their work. */
  get isDone(): boolean {
    return this.#runs.filter(isMain).every(isDone)
  }

  get isUp(): boolean {
    return this.#beforeLast.every((run) => isDone(run) || isRunning(run))
  }

  get isHealthy(): boolean {
    return this.#beforeLast.every(isHealthy)
  }

  /** Whether no service leads to it, although it may be healthy. */
  get isStandby(): boolean {
    return this.#runs.some(standsBy)
  }

  get #beforeLast(): readonly TaskRun[] {
    return this.#runs.filter(({ status }) => status.role !== 'last')
  }

  get mayRun(): boolean {
    return this.#runs.some((run) => run.mayRun)
  }

  /** True if it is certain that none of them runs, and none will. */
  get isOver(): boolean {
    return this.#runs.every(isQuiet) && nextLast(this.#runs) === undefined
  }

  /** Why the allocation cannot go on, or null if it can. */
  get failure(): Reason | null {
    const givenUp = this.#runs.find((run) => run.hasGivenUp)
    if (givenUp === undefined) return null
    const waitsForOthers = this.#owner.spec?.batch?.failFast === false
    if (waitsForOthers && this.#runs.some((run) => isMain(run) && run.mayRun)) return null
    const { name, reason } = givenUp.status
    return { code: 'task-failed', task: name, message: `${name}: ${reason ?? 'gave up'}` }
  }

  /** Why a task waits, or null if none does. */
  get missing(): Reason | null {
    return this.#missing
  }

  /** When there will be something to do. */
  moments(): Millis[] {
    const isStopping = this.#owner.plannedEnd !== undefined
    return this.#runs.flatMap((run) => momentsOf(run, isStopping))
  }

  useImages(spec: JobSpec): void {
    this.#runs = this.#runs.map((run) => withImageOf(spec, run))
  }

  /** The driver may have dropped requests to watch the checks, while the disk refused writes. */
  repeatWatches(): void {
    this.#runs = this.#runs.map((run) => ({ ...run, isWatched: false }))
  }

  /** Goes on with the tasks that an earlier agent has left running. */
  reattach(
    found: ReadonlyMap<string, ObservedTask>,
    unanswered: readonly Kind[],
    now: Millis,
  ): void {
    const { healthy: wasHealthy, isStandby = false } = this.#owner.body
    const facts = { wasHealthy, wasStandby: isStandby, unanswered, now }
    this.#runs = this.#runs.map((run) => {
      const observed = found.get(run.status.name)
      // The earlier agent may have stopped it for its new image. That exit code says nothing about its work.
      const cause = run.mayRun && observed?.running === false && changedImage(run)
      if (cause) return restarted(run, cause, now)
      const noted =
        observed?.running === false ? withResult(run, observed.result, this.#runs.length) : run
      return reattached(noted, observed, this.#endRule(run), facts)
    })
    const isStopping = this.#owner.plannedEnd !== undefined
    const { spec, body } = this.#owner
    if (spec?.type === 'batch' && !mayRepeat(spec, triesOf(body))) return
    if (!this.mayRun && !isStopping && !this.isDone && this.failure === null)
      this.#runs = begunAnew(this.#runs)
  }

  onStarted(id: EffectId, found: Pick<ObservedTask, 'pid' | 'containerId'>, now: Millis): void {
    this.#update(
      (run) => run.starting === id,
      (run) => onStarted(run, found, this.#endFacts(run), now),
    )
  }

  onStopped(id: EffectId, exitCode: number | null, now: Millis): void {
    this.#update(
      (run) => run.stopping === id,
      (run) => onStopped(run, exitCode, this.#endFacts(run), now),
    )
  }

  onExited(task: string, end: Ended, now: Millis): void {
    this.#update(
      (run) => run.status.name === task,
      (run) =>
        onExited(withResult(run, end.result, this.#runs.length), end, this.#endFacts(run), now),
    )
  }

  onCheckReported(task: string, check: number, report: CheckReport): void {
    this.#update(
      (run) => run.status.name === task && run.status.state === 'running' && check in run.checks,
      (run) => checkReported(run, check, report),
    )
  }

  onExamined({ task, restarts, conditions }: Examined): void {
    this.#update(
      ({ status }) =>
        status.name === task && status.state === 'running' && status.restarts === restarts,
      (run) => examined(run, conditions),
    )
  }

  /** Returns how many tries were counted for a start that did not get as far as the task. */
  onEffectFailed(event: EffectFailed, now: Millis): number {
    const start = this.#runs.find((run) => run.starting === event.id)
    const waitsForImage = event.code === 'image-missing' && this.#owner.spec?.batch?.waitForImage
    const untried =
      start && (waitsForImage || wasNeverTried(event)) ? triesOfStart(start, this.#runs) : 0
    this.#update(
      (run) => run === start,
      (run) =>
        waitsForImage
          ? onPullFailed(run, event, now)
          : onStartFailed(run, event, this.#endFacts(run), now),
    )
    this.#update(
      (run) => run.stopping === event.id,
      (run) => stopFailed(run, now + stopRetryAfterMs(run.stopFailures)),
    )
    return untried
  }

  /** Starts what has to run, and restarts what fails its checks. Returns how often that has begun the work. */
  goOn(step: RunStep, heldUntil: Millis): number {
    const before = this.#runs
    this.#missing = null
    this.#runs = before.map((run) => this.#drive(run, step, heldUntil))
    return triesBegun(before, this.#runs)
  }

  /** The next `windDown` ends what runs at once. A stop that is under way is answered later, and ignored. */
  kill(): void {
    this.#isKillAsked = true
  }

  /** Stops what still runs, and then lets the last tasks run. */
  windDown(end: PlannedEnd, step: RunStep): void {
    if (this.#isKillAsked)
      this.#update(
        (run) => run.mayRun,
        (run) => stopTask({ ...run, stopping: null }, this.#owner.body, step, { graceMs: 0 }),
      )
    this.#isKillAsked = false
    const before = this.#runs
    this.#runs = before.map((run) => (mayStop(run, before) ? this.#stop(run, end, step) : run))
    for (let run = nextLast(this.#runs); run !== undefined;) {
      const after = this.#driveLast(run, step)
      this.#update(
        (each) => each === run,
        () => after,
      )
      run = after.status.state === 'exited' ? nextLast(this.#runs) : undefined
    }
  }

  unwatch(out: EffectSink): void {
    this.#runs = this.#runs.map((run) => unwatchChecks(run, this.#owner.body, out))
  }

  /** Starts the task, restarts it after a failed check, or leaves it alone. */
  #drive(run: TaskRun, step: RunStep, heldUntil: Millis): TaskRun {
    if (run.starting !== null || run.stopping !== null) return run
    if (run.retryAt !== null && step.now < run.retryAt) return run
    const { state } = run.status
    if (state === 'pending' || state === 'backing-off')
      return step.now < heldUntil || !mayStart(run, this.#runs) ? run : this.#start(run, step)
    if (!run.mayRun) return run
    const { spec, body } = this.#owner
    const cause =
      run.restartCause ?? movedAddress(run, spec) ?? changedImage(run) ?? failedCheck(run, step.now)
    if (cause !== null) return stopTask({ ...run, restartCause: cause }, body, step)
    if (owesAfterStart(run) && !run.isUnobserved && spec !== undefined && run.spec !== undefined)
      return startTask(run, run.spec, { spec, body, given: this.#owner.given }, step)
    return watchChecks(run, spec, body, step)
  }

  #start(run: TaskRun, step: RunStep): TaskRun {
    const { spec, body, given } = this.#owner
    if (spec === undefined || run.spec === undefined)
      return ended(run, { exitCode: null, reason: unknownVersion }, this.#endRule(run), step.now)
    const missing = step.missingDocument(run.spec)
    if (missing === undefined) return startTask(run, run.spec, { spec, body, given }, step)
    this.#missing = missing
    return { ...run, retryAt: null }
  }

  #stop(run: TaskRun, end: PlannedEnd, step: RunStep): TaskRun {
    if (run.stopping !== null) return run
    if (!run.mayRun) return run.status.state === 'exited' ? run : stoppedFor(end, run)
    if (run.wasStopAsked) return run
    if (run.retryAt !== null && step.now < run.retryAt) return run
    const { body, mayHaveClients } = this.#owner
    const drains = mayHaveClients && (step.lease === undefined || step.lease.type === 'held')
    return stopTask(run, body, step, {
      delayMs: this.#owner.stopDelayMs(run.spec, step.now),
      drains,
    })
  }

  /** Nobody waits for a last task that takes too long, whether it runs or still gets its files. */
  #driveLast(before: TaskRun, step: RunStep): TaskRun {
    if (before.stopping !== null || before.wasStopAsked) return before
    if (before.retryAt !== null && step.now < before.retryAt) return before
    const isOverdue = step.now >= (overdueAt(before) ?? Number.POSITIVE_INFINITY)
    const turnAt = before.turnAt ?? before.status.startedAt ?? step.now
    const run = { ...before, turnAt, retryAt: null }
    const restartCause = run.restartCause ?? (isOverdue ? tookTooLong(run) : null)
    if (restartCause === null) return run.mayRun ? run : this.#startLast(run, step)
    if (!run.mayRun) return settled(run, null, restartCause)
    return stopTask({ ...run, restartCause }, this.#owner.body, step, { graceMs: 0 })
  }

  /** It waits for nothing but a lease that may still come, as after a restart of the agent. */
  #startLast(run: TaskRun, step: RunStep): TaskRun {
    // There is nothing to clean up.
    if (this.#runs.every(({ status }) => status.startedAt === null)) return settled(run, null, null)
    const missing = run.spec && step.missingDocument(run.spec)
    if (missing !== undefined) return skipped(run, `did not run: ${missing.message}`)
    const { lease } = step
    if (lease === undefined || lease.type === 'held') return this.#start(run, step)
    if (lease.type === 'waiting' && !lease.hasRival) return run
    return skipped(run, 'did not run, because the instance may run elsewhere')
  }

  #endFacts(run: TaskRun): EndFacts {
    return { ...this.#endRule(run), plannedEnd: this.#owner.plannedEnd }
  }

  #endRule({ status }: TaskRun): EndRule {
    return endRuleOf(status, this.#owner.spec, this.#owner.body)
  }

  #update(isMeant: (run: TaskRun) => boolean, change: (run: TaskRun) => TaskRun): void {
    this.#runs = this.#runs.map((run) => (isMeant(run) ? change(run) : run))
  }
}

function skipped(run: TaskRun, message: string): TaskRun {
  return settled(run, null, { code: 'last-task-skipped', message })
}

function tookTooLong({ spec, status }: TaskRun): Reason {
  const what = status.state === 'running' ? 'was killed after' : 'could not start within'
  return { code: 'last-task-timeout', message: `${what} its stopGrace of ${spec?.stopGrace}` }
}
