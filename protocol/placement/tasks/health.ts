/**
 * What the health checks of a task say. While a new task has its grace, a failing check only means that it is not
 * healthy yet. A task is restarted when a check fails that has passed before, or whose grace is over. A check for
 * readiness never restarts it, and one for liveness does not decide whether it is healthy. One for a service does
 * neither: it only says whether others are led to the task. One for an alert only raises a condition.
 *
 * The driver counts the failures in a row. It reports when a check begins to pass or begins to fail.
 */

import type { Millis } from '../../base/id.ts'
import type { Event } from '../../contract/event.ts'
import type { Condition } from '../../records/condition.ts'
import type { CheckSpec } from '../../records/job/check.ts'
import { durationMs } from '../../records/job/duration.ts'
import type { Reason } from '../../records/reasons.ts'

export interface CheckState {
  /** null until the first report. */
  readonly passing: boolean | null
  /** True if the check has passed since the task was started. */
  readonly hasPassed: boolean
  /** What it last answered, while it does not pass. */
  readonly answer: string | null
}

export type CheckReport = Pick<Extract<Event, { type: 'check-reported' }>, 'passing' | 'output'>

export const unreported: CheckState = { passing: null, hasPassed: false, answer: null }

/** A task that was healthy under an earlier agent counts as healthy until a check says otherwise. */
export const assumedPassing: CheckState = { passing: true, hasPassed: true, answer: null }

export function reported(state: CheckState, { passing, output }: CheckReport): CheckState {
  if (passing === null) return { ...state, answer: output }
  return { passing, hasPassed: state.hasPassed || passing, answer: passing ? null : output }
}

/**
 * When the task has to be restarted because of this check, which may be in the past. Undefined while the check passes.
 */
export function restartDueAt(
  spec: CheckSpec,
  state: CheckState,
  startedAt: Millis,
): Millis | undefined {
  if (state.passing !== false || spec.for === 'readiness' || isAdvisory(spec)) return undefined
  return state.hasPassed ? startedAt : startedAt + durationMs(spec.grace)
}

/** Whether the task may get requests, unless it stands by. */
export function isReady(specs: readonly CheckSpec[], states: readonly CheckState[]): boolean {
  return states.every(
    ({ passing }, i) => passing === true || specs[i]?.for === 'liveness' || isAdvisory(specs[i]),
  )
}

/** Whether a check says that services do not lead to the task now. */
export function isStandby(specs: readonly CheckSpec[], states: readonly CheckState[]): boolean {
  return states.some(({ passing }, i) => passing !== true && isForService(specs[i]))
}

/** Such a check says nothing about the task's own health. */
function isAdvisory(spec: CheckSpec | undefined): boolean {
  return isForService(spec) || spec?.for === 'alert'
}

/** The condition that the first failing `alert` check raises. */
export function alertOf(
  specs: readonly CheckSpec[],
  states: readonly CheckState[],
): Condition | undefined {
  const failing = states.find(({ passing }, i) => passing === false && specs[i]?.for === 'alert')
  return failing && { code: 'alert', message: failing.answer || 'alert check failed' }
}

function isForService(spec: CheckSpec | undefined): boolean {
  return spec?.for === 'service'
}

/** What the checks of a task say that went on without its agent. */
export function assumed(
  specs: readonly CheckSpec[],
  states: readonly CheckState[],
  wasStandby: boolean,
): CheckState[] {
  return states.map((_, i) => (wasStandby && isForService(specs[i]) ? unreported : assumedPassing))
}

/** Returns their indexes. A healthy task proves nothing about its checks for liveness and alerts. */
export function passedChecks(specs: readonly CheckSpec[], states: readonly CheckState[]): number[] {
  return specs.flatMap(({ for: purpose }, i) =>
    states[i]?.passing === true && purpose !== 'liveness' && purpose !== 'alert' ? i : [],
  )
}

/** True if the task has checks for its start-up, and they have passed. */
export function isStartupOver(specs: readonly CheckSpec[], states: readonly CheckState[]): boolean {
  const startup = states.filter((_, i) => specs[i]?.for === 'startup')
  return startup.length > 0 && startup.every(({ hasPassed }) => hasPassed)
}

/** Says which check does not pass and what it answers, if that is known. */
export function describeFailing(
  specs: readonly CheckSpec[],
  states: readonly CheckState[],
): Reason | undefined {
  const failing = states.findIndex(
    ({ passing, answer }, i) => passing !== true && answer !== null && !isAdvisory(specs[i]),
  )
  return failing < 0 ? undefined : describeCheck(specs, failing, states[failing]!)
}

/** `readiness check failed (http): 503 busy`. An index tells checks apart that are otherwise alike. */
export function describeCheck(
  specs: readonly CheckSpec[],
  index: number,
  { answer }: CheckState,
): Reason {
  const { type: check, for: purpose } = specs[index] ?? {}
  const alike = specs.filter((each) => each.type === check && each.for === purpose)
  const which = alike.length > 1 ? `${check}, checks[${index}]` : check
  const failure = `${purpose ?? 'health'} check failed${which ? ` (${which})` : ''}`
  const message = answer ? `${failure}: ${answer}` : failure
  return { code: 'check-failed', ...(check && { check }), message }
}
