/**
 * Whether an allocation has proved itself, which means that it was healthy for `update.minHealthyTime` without a
 * restart or a failing check. A program that crashes every three seconds is healthy in between. If that were enough, a
 * bad version would replace all good instances. A service that has not proved itself by `update.healthyDeadline` has
 * failed. The node that runs the allocation measures both times with its monotonic clock, because `now` leaps when a
 * wrong clock is corrected.
 */
import type { Millis } from '../../base/id.ts'
import { type AllocationBody, isProven, troubleOf } from '../../records/allocation.ts'
import { readReason } from '../../records/cause.ts'
import { durationMs } from '../../records/job/duration.ts'
import type { JobSpec } from '../../records/job/job.ts'
import { minHealthyMs } from '../../records/job/update.ts'
import type { Reason } from '../../records/reasons.ts'
import type { PlacementContext } from '../state/context.ts'

export type SteadyClock = Pick<PlacementContext, 'steadyTime'>

/** Why the allocation has failed, with the trouble of one of its tasks. */
export function notInTime(body: AllocationBody): Reason {
  const held = readReason('stop', body)
  const trouble = held?.code === 'storage-failed' ? held.message : troubleOf(body)
  const message = `not healthy in time${trouble === undefined ? '' : ` (${trouble})`}`
  return { code: 'healthy-deadline', message }
}

/**
 * An allocation that fails soon after it has proved itself has to be healthy for twice as long the next time. So does
 * the next one in the slot after a failure. Otherwise a version that lives for fifteen seconds would replace good
 * instances again and again.
 */
export class Proof {
  readonly #clock: SteadyClock
  readonly #awaitedSince: Millis
  readonly #failures: number
  #healthySince: Millis | undefined
  #provenSince: Millis | undefined
  #hasProved: boolean
  #lapses = 0

  /** What had proved itself under an earlier agent still counts, if it is healthy. */
  constructor(body: AllocationBody, clock: SteadyClock, now: Millis) {
    this.#clock = clock
    this.#awaitedSince = clock.steadyTime(now)
    this.#failures = body.failures
    this.#hasProved = isProven(body)
    this.#healthySince = this.#hasProved ? Number.NEGATIVE_INFINITY : undefined
  }

  /** Whether it has proved itself at some time under this agent, or was proven when the agent started. */
  get hasProved(): boolean {
    return this.#hasProved
  }

  /** Has to be called whenever the health changes. Returns true while the allocation counts as proven. */
  isProven(isHealthy: boolean, spec: JobSpec | undefined, now: Millis): boolean {
    const steady = this.#clock.steadyTime(now)
    if (!isHealthy) this.#lapse(spec, steady)
    this.#healthySince = isHealthy ? (this.#healthySince ?? steady) : undefined
    const provenAt = this.#provenAt(spec)
    if (provenAt === undefined || steady < provenAt) return false
    this.#hasProved = true
    this.#provenSince ??= steady
    return true
  }

  #lapse(spec: JobSpec | undefined, steady: Millis): void {
    if (this.#provenSince === undefined) return
    const wasSoon = steady - this.#provenSince < durationMs(spec?.restart.window ?? '0s')
    this.#lapses = wasSoon ? this.#lapses + 1 : 0
    this.#provenSince = undefined
  }

  /** True if the deadline has passed. An allocation that is healthy by then gets the time that it still needs. */
  isLate(spec: JobSpec | undefined, now: Millis): boolean {
    const failsAt = this.#healthySince === undefined ? this.#failsAt(spec) : undefined
    return failsAt !== undefined && this.#clock.steadyTime(now) >= failsAt
  }

  /** When `isProven` or `isLate` may turn true. */
  deadline(spec: JobSpec | undefined, now: Millis): Millis | undefined {
    const steady = this.#clock.steadyTime(now)
    const provenAt = this.#provenAt(spec)
    if (provenAt !== undefined && steady >= provenAt) return undefined
    const at = provenAt ?? this.#failsAt(spec)
    return at === undefined ? undefined : now + at - steady
  }

  #provenAt(spec: JobSpec | undefined): Millis | undefined {
    if (this.#healthySince === undefined) return undefined
    const failures = this.#lapses + this.#failures
    return this.#healthySince + (spec === undefined ? 0 : minHealthyMs(spec, failures))
  }

  /** Only services have a deadline. */
  #failsAt(spec: JobSpec | undefined): Millis | undefined {
    if (spec?.type !== 'service' || this.#hasProved) return undefined
    return this.#awaitedSince + durationMs(spec.update.healthyDeadline)
  }
}
