/**
 * The state of one task, as a value, and the pure functions that lead from one state to the next. The allocation
 * decides from this state alone what to ask the driver for. So an answer that is late or lost cannot leave a task half
 * way.
 *
 * ```
 * pending ──▶ starting ──▶ running ──▶ exited            (a batch task that is done, or one that was stopped)
 *                ▲  │         │
 *                │  └────┬────┘
 *            backing-off ◀──┘   ──▶ exited                (gave up)
 * ```
 * Invariant: `mayRun` is true from the moment when a start is asked for until it is certain that nothing runs. An
 * allocation ends, and gives back its resources, only when none of its tasks may run.
 */

import type { EffectId, Millis } from '../../base/id.ts'
import { invariant } from '../../base/invariant.ts'
import { limits } from '../../base/limits.ts'
import type { ObservedTask } from '../../contract/event.ts'
import type { TaskStatus } from '../../records/allocation.ts'
import { reasonFields, shortened, withReason } from '../../records/cause.ts'
import {
  areSameConditions,
  type Condition,
  conditionsMax,
  observedConditions,
} from '../../records/condition.ts'
import type { JobSpec } from '../../records/job/job.ts'
import type { TaskSpec } from '../../records/job/task.ts'
import type { Reason } from '../../records/reasons.ts'
import { countFailure, restartDelayMs } from '../job/restart.ts'
import type { EndRule } from './end-rule.ts'
import {
  alertOf,
  assumed,
  type CheckReport,
  type CheckState,
  describeFailing,
  reported,
  unreported,
} from './health.ts'

export interface TaskRun {
  /** Undefined if the version of the job that the task belongs to is no longer known. */
  readonly spec: TaskSpec | undefined
  readonly status: TaskStatus
  readonly mayRun: boolean
  /**
   * The journal says that the task runs, and its runtime has not said yet whether that is true. Until then it is left
   * alone.
   */
  readonly isUnobserved: boolean
  /** The start and the stop that have no answer yet. There can be both: a stop does not wait for the start. */
  readonly starting: EffectId | null
  readonly stopping: EffectId | null
  /**
   * True if a stop was asked for while a start has no answer yet. It is not asked for again until the start is
   * answered.
   */
  readonly wasStopAsked: boolean
  /** No new attempt to start or to stop the task is made before this time. null for at once. */
  readonly retryAt: Millis | null
  /** When the turn of a last task has come. Its `stopGrace` counts from then. */
  readonly turnAt: Millis | null
  readonly stopFailures: number
  readonly pullFailures: number
  /** Why the task has to be stopped and started again, which counts as a failure. */
  readonly restartCause: Reason | null
  readonly hasGivenUp: boolean
  readonly failedAt: readonly Millis[]
  readonly checks: readonly CheckState[]
  readonly isWatched: boolean
  /** How the task has ended, if that was reported before the answer to its start. */
  readonly earlyExit: Ended | null
}

export interface Ended {
  readonly exitCode: number | null
  readonly reason: Reason
  readonly result?: string
}

const freshStatus = {
  state: 'pending',
  restarts: 0,
  startedAt: null,
  pid: null,
  containerId: null,
  exitCode: null,
  reason: null,
} as const

/** With `isPrepared` the volumes have been prepared before, so that is not done again. */
export function newStatus({ name, role }: TaskSpec, isPrepared = false): TaskStatus {
  const status = { name, ...freshStatus, ...(role && { role }) }
  return isPrepared && role === 'prepare' ? { ...status, state: 'exited', exitCode: 0 } : status
}

export function taskOf(job: JobSpec | undefined, status: TaskStatus): TaskRun {
  const spec = job?.tasks.find((task) => task.name === status.name)
  const mayRun = status.state === 'starting' || status.state === 'running'
  return {
    spec,
    status,
    mayRun,
    isUnobserved: mayRun,
    starting: null,
    stopping: null,
    wasStopAsked: false,
    retryAt: null,
    turnAt: null,
    stopFailures: 0,
    pullFailures: 0,
    restartCause: null,
    // An earlier agent may have left before it could end the allocation. Then this one does it.
    hasGivenUp: status.state === 'exited' && status.reason !== null,
    failedAt: [],
    checks: (spec?.checks ?? []).map(() => unreported),
    isWatched: false,
    earlyExit: null,
  }
}

/** True if the task runs, and the result of its `afterStart` command was lost with an earlier agent. */
export function owesAfterStart({ status }: TaskRun): boolean {
  return status.state === 'starting' && (status.pid ?? status.containerId) !== null
}

export function startAsked(run: TaskRun, id: EffectId): TaskRun {
  if (owesAfterStart(run)) return { ...run, starting: id, retryAt: null }
  invariant(
    !run.mayRun,
    'a task was started again before it was certain that its last run had ended',
  )
  const { conditions: _, ...rest } = run.status
  const image = run.spec?.docker?.inPlace && { imageName: run.spec.docker.image }
  const { exitCode } = run.status
  const last = run.spec?.docker?.resultFile && exitCode !== null && { lastExitCode: exitCode }
  const status = {
    ...rest,
    ...image,
    ...last,
    state: 'starting' as const,
    pid: null,
    containerId: null,
  }
  const asked = { starting: id, mayRun: true, isUnobserved: false }
  return { ...run, status, ...asked, retryAt: null, earlyExit: null }
}

export function started(
  run: TaskRun,
  { pid, containerId }: Pick<ObservedTask, 'pid' | 'containerId'>,
  now: Millis,
): TaskRun {
  const status = {
    ...run.status,
    state: 'running' as const,
    startedAt: now,
    pid,
    containerId,
    exitCode: null,
  }
  const checks = run.checks.map(() => unreported)
  const runs = { starting: null, wasStopAsked: false, mayRun: true, isUnobserved: false }
  // The driver tells only what has changed since it began to watch, so it has to begin anew.
  return { ...run, status, checks, ...runs, isWatched: false }
}

export function checkReported(run: TaskRun, check: number, report: CheckReport): TaskRun {
  const checks = run.checks.with(check, reported(run.checks[check]!, report))
  const specs = run.spec?.checks ?? []
  const status = withFailingCheck(run.status, describeFailing(specs, checks))
  // After a restart of the agent, the alert stays until its own check has a result.
  if (specs[check]?.for !== 'alert' || report.passing === null) return { ...run, checks, status }
  return {
    ...run,
    checks,
    status: withConditions(status, observedConditions(status), alertOf(specs, checks)),
  }
}

export function withConditions(
  status: TaskStatus,
  observed: readonly Condition[],
  alert: Condition | undefined,
): TaskStatus {
  const conditions = [...observed, ...(alert ? [alert] : [])].slice(0, conditionsMax)
  if (areSameConditions(status.conditions, conditions)) return status
  const { conditions: _, ...others } = status
  return conditions.length === 0 ? others : { ...others, conditions }
}

/** The status stays the same object where nothing differs, so that nothing is written. */
function withFailingCheck(status: TaskStatus, reason: Reason | undefined): TaskStatus {
  if (status.failingCheck === reason?.message) return status
  const { failingCheck: _, failingCheckCause: __, ...others } = status
  if (reason === undefined) return others
  const { reason: failingCheck, cause: failingCheckCause } = reasonFields(shortReason(reason))
  return { ...others, failingCheck, failingCheckCause }
}

/** The start did not happen, through no fault of the task. It is tried again a little later. */
export function startPutOff(run: TaskRun, retryAt: Millis, because?: Reason): TaskRun {
  const state = run.status.startedAt === null ? ('pending' as const) : ('backing-off' as const)
  const explained =
    because === undefined ? run.status : withReason(run.status, shortReason(because))
  const status = { ...explained, state }
  return { ...run, status, starting: null, wasStopAsked: false, mayRun: false, retryAt }
}

/** The task may run or not. It has to be stopped before it can be started again. */
export function startUnknown(run: TaskRun, cause: Reason, now: Millis): TaskRun {
  const asked = { starting: null, wasStopAsked: false, restartCause: cause }
  return { ...mayHaveRun(run, now), ...asked }
}

/** What it may have written counts as written. */
export function mayHaveRun(run: TaskRun, now: Millis): TaskRun {
  return { ...run, status: { ...run.status, startedAt: run.status.startedAt ?? now } }
}

export function stopAsked(run: TaskRun, id: EffectId): TaskRun {
  invariant(
    run.stopping === null,
    'a task was asked to stop while an earlier stop has no answer yet',
  )
  return { ...run, stopping: id, wasStopAsked: run.starting !== null, retryAt: null }
}

/** If a start has no answer yet, the task may still begin to run after this stop. */
export function stopAnswered(run: TaskRun, exitCode: number | null): TaskRun {
  const status = { ...run.status, exitCode: exitCode ?? run.status.exitCode }
  const mayRun = run.starting !== null
  return { ...run, status, stopping: null, stopFailures: 0, mayRun, isUnobserved: false }
}

export function stopFailed(run: TaskRun, retryAt: Millis): TaskRun {
  const stopFailures = run.stopFailures + 1
  return { ...run, stopping: null, wasStopAsked: false, retryAt, stopFailures }
}

/**
 * The task has ended by itself, or was stopped to be started again. It is done, backs off before the next start, or
 * gives up.
 */
export function ended(run: TaskRun, end: Ended, rule: EndRule, now: Millis): TaskRun {
  if (rule.runsToEnd && end.exitCode === 0) return settled(run, end.exitCode, null)
  const failedAt = countFailure(run.failedAt, rule.restart, now)
  const delayMs = restartDelayMs(rule.restart, failedAt.length)
  const failed = { ...over(run, end.exitCode, end.reason), failedAt }
  if (delayMs === undefined) return { ...failed, hasGivenUp: true }
  const { restarts } = run.status
  const status = { ...failed.status, state: 'backing-off' as const, restarts: restarts + 1 }
  return { ...failed, status, retryAt: now + delayMs }
}

/** The restart is no fault of the task, so it costs no attempt and has no back-off. */
export function restarted(run: TaskRun, reason: Reason, now: Millis): TaskRun {
  const stopped = over(run, run.status.exitCode, reason)
  const restarts = run.status.restarts + 1
  return { ...stopped, status: { ...stopped.status, state: 'backing-off', restarts }, retryAt: now }
}

/** The task has ended and is not started again. */
export function settled(run: TaskRun, exitCode: number | null, reason: Reason | null): TaskRun {
  return over(run, exitCode, reason)
}

function over(run: TaskRun, exitCode: number | null, reason: Reason | null): TaskRun {
  const { conditions: _, ...rest } = withFailingCheck(run.status, undefined)
  const status = {
    ...withReason(rest, reason && shortReason(reason)),
    state: 'exited' as const,
    pid: null,
    containerId: null,
    exitCode,
  }
  const over = { mayRun: false, isUnobserved: false, restartCause: null, earlyExit: null }
  return { ...run, status, ...over, retryAt: null }
}

/** The task has done its work, and does it again. */
export function repeated(run: TaskRun): TaskRun {
  return { ...run, status: { ...run.status, state: 'pending', exitCode: null } }
}

/** The last words of a program can be long, and every member keeps a copy of the record. */
function shortReason(reason: Reason): Reason {
  return shortened(reason, limits.reasonLength)
}

/** The state of a task when a new agent takes over, given what the runtime has found of it. */
export function reattached(
  run: TaskRun,
  found: ObservedTask | undefined,
  rule: EndRule,
  facts: {
    readonly wasHealthy: boolean
    readonly wasStandby: boolean
    readonly unanswered: readonly Kind[]
    readonly now: Millis
  },
): TaskRun {
  const { now } = facts
  const checks = facts.wasHealthy
    ? assumed(run.spec?.checks ?? [], run.checks, facts.wasStandby)
    : run.checks
  if (run.isUnobserved && facts.unanswered.includes(kindOf(run))) return { ...run, checks }
  if (found?.running && run.status.state === 'starting' && run.spec?.afterStart !== undefined) {
    // This agent may have started it itself, before another runtime answered.
    if (!run.isUnobserved) return run
    const status = { ...run.status, pid: found.pid, containerId: found.containerId }
    return mayHaveRun({ ...run, status, isUnobserved: false }, now)
  }
  if (found?.running) {
    const startedAt = run.status.startedAt ?? now
    const { isWatched } = run
    const going = { ...started(run, found, startedAt), checks, isWatched }
    return isKnown(run.status, found) ? { ...going, status: run.status } : going
  }
  const { state, role } = run.status
  // A runtime knows a task before it begins. This one has not begun, and no restart would make up for that.
  if (role === 'last' && state === 'starting' && found === undefined)
    return { ...startPutOff(run, now), isUnobserved: false, retryAt: null }
  if (state === 'backing-off') return { ...run, retryAt: now + rule.restart.delayMs }
  if (state === 'pending' || state === 'exited') return run
  return ended(mayHaveRun(run, now), endOf(found), rule, now)
}

export type Kind = 'process' | 'docker'

function kindOf({ spec, status }: TaskRun): Kind {
  const isContainer = spec === undefined ? status.containerId !== null : spec.docker !== undefined
  return isContainer ? 'docker' : 'process'
}

/** True if the journal says the same already, so that nothing has to be written. */
function isKnown({ state, pid, containerId }: TaskStatus, found: ObservedTask): boolean {
  return state === 'running' && pid === found.pid && containerId === found.containerId
}

export function endOf(found: ObservedTask | undefined): Ended {
  const exitCode = found?.exitCode ?? null
  const message =
    found === undefined
      ? 'not running when the agent came back'
      : `exited with ${exitCode ?? 'an unknown code'} while the agent was away`
  return { exitCode, reason: { code: 'ended-unobserved', message } }
}
