/**
 * What the driver's answers make of a task: it was started, it was stopped, it has ended by itself, or it could not be
 * started. Each function returns the next state of the task.
 */
import type { Millis } from '../../base/id.ts'
import type { EffectFailed, ObservedTask } from '../../contract/event.ts'
import { withReason } from '../../records/cause.ts'
import { type Reason, startCodes } from '../../records/reasons.ts'
import { hasMoved, restartedForAddress } from './conditions.ts'
import type { EndRule } from './end-rule.ts'
import { type PlannedEnd, stoppedFor } from './planned-end.ts'
import {
  type Ended,
  ended,
  mayHaveRun,
  owesAfterStart,
  restarted,
  settled,
  started,
  startPutOff,
  startUnknown,
  stopAnswered,
  type TaskRun,
} from './task-state.ts'

/** An effect that was put off, because the disk refused a write for instance, is asked for again after this time. */
export const notDurableRetryMs = 1000

/** The registry limits requests or is down. The driver backs off for each registry, and refuses at once meanwhile. */
export const registryUnavailable = 'registry-unavailable'
/** A placeholder names a service that exists, but has no address at the moment. */
export const serviceUnavailable = 'service-unavailable'
const outageRetryMs = 5000

/**
 * The start did not get as far as the task: the disk refused a write, the machine lacked something, or a secret was not
 * there or did not open. That is no attempt.
 */
export function wasNeverTried({ code }: Pick<EffectFailed, 'code'>): boolean {
  return isPutOff(code) || code === 'secret-sealed' || code === 'node-unable'
}

/** Another node would not fare better. A secret that is not set is waited for before the start is asked for. */
function isPutOff(code: string): boolean {
  return ['not-durable', 'secret-missing', 'service-unknown'].includes(code) || isOutage(code)
}

/** Such a wait can be long, so the task reports it as its reason. */
function isOutage(code: string): boolean {
  return code === registryUnavailable || code === serviceUnavailable
}

export interface EndFacts extends EndRule {
  /** Set while the allocation is stopping. */
  readonly plannedEnd: PlannedEnd | undefined
}

export function onStarted(
  run: TaskRun,
  found: Pick<ObservedTask, 'pid' | 'containerId'> & { readonly image?: string },
  facts: EndFacts,
  now: Millis,
): TaskRun {
  const begun = started(run, found, now)
  // Without a restart, a reason is about a start that was put off.
  const status = run.status.restarts === 0 ? withReason(begun.status, null) : begun.status
  const image = found.image !== undefined && { image: found.image }
  const running = { ...begun, status: { ...status, ...image } }
  return run.earlyExit === null ? running : onEnded(running, run.earlyExit, facts, now)
}

export function onStopped(
  run: TaskRun,
  exitCode: number | null,
  facts: EndFacts,
  now: Millis,
): TaskRun {
  const stopped = stopAnswered(exitCode === null ? run : mayHaveRun(run, now), exitCode)
  const cause = run.restartCause
  if (stopped.mayRun || isStopping(run, facts) || cause === null) return stopped
  if (hasMoved(run)) return restartedForAddress(stopped, now)
  if (cause.code === 'image-changed') return restarted(stopped, cause, now)
  return onEnded(stopped, { exitCode: stopped.status.exitCode, reason: cause }, facts, now)
}

/** The task has ended without being asked to, as far as the driver knows. */
export function onExited(run: TaskRun, end: Ended, facts: EndFacts, now: Millis): TaskRun {
  // An exit proves that the task has run, whatever the answer to its start will be.
  const ran = mayHaveRun(run, now)
  if (run.stopping !== null) return { ...ran, status: { ...ran.status, exitCode: end.exitCode } }
  if (run.starting !== null) return { ...ran, earlyExit: end }
  return run.status.state === 'running' || owesAfterStart(run) ? onEnded(run, end, facts, now) : run
}

export function onStartFailed(
  run: TaskRun,
  { code, detail, definite }: EffectFailed,
  facts: EndFacts,
  now: Millis,
): TaskRun {
  const reason = startFailure(code, detail)
  if (owesAfterStart(run) && isPutOff(code))
    return { ...run, starting: null, wasStopAsked: false, retryAt: now + notDurableRetryMs }
  if (isOutage(code)) return startPutOff(run, now + outageRetryMs, reason)
  if (isPutOff(code)) return startPutOff(run, now + notDurableRetryMs)
  if (!definite) return startUnknown(run, reason, now)
  const failed = { ...run, starting: null, wasStopAsked: false }
  const rule = { ...facts, restart: facts.restartUnstarted }
  return onEnded(failed, { exitCode: null, reason: run.restartCause ?? reason }, rule, now)
}

const pullRetryMaxMs = 300_000

/** For a batch with `waitForImage`. */
export function onPullFailed(run: TaskRun, { code, detail }: EffectFailed, now: Millis): TaskRun {
  const delayMs = Math.min(outageRetryMs * 2 ** run.pullFailures, pullRetryMaxMs)
  const counted = { ...run, pullFailures: run.pullFailures + 1 }
  return startPutOff(counted, now + delayMs, startFailure(code, detail))
}

/** A runtime has more error codes than the catalogue. The rare ones become a fact of `start-failed`. */
function startFailure(code: string, message: string): Reason {
  if (Object.hasOwn(startCodes, code)) return { code, message } as Reason
  if (code === 'policy-refused' || code === 'runtime-missing') return { code, message }
  return { code: 'start-failed', error: code, message }
}

/** While the allocation is stopping, the end of a task is no failure, and the task is not started again. */
function onEnded(run: TaskRun, end: Ended, facts: EndFacts, now: Millis): TaskRun {
  if (facts.plannedEnd === undefined || !isStopping(run, facts)) return ended(run, end, facts, now)
  return facts.runsToEnd && end.exitCode === 0
    ? settled(run, 0, null)
    : stoppedFor(facts.plannedEnd, run, end.exitCode)
}

/** True if the task is to end because its allocation stops. A last task begins only then. */
function isStopping({ status }: TaskRun, { plannedEnd }: EndFacts): boolean {
  return plannedEnd !== undefined && status.role !== 'last'
}
