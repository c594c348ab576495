/**
 * Schedules go by the clocks of most machines. The cluster's time mostly is the same. But machines may start with
 * clocks that are ahead, and NTP corrects them a moment later. The cluster's time cannot go back then (timekeeper.ts).
 * So schedules lag behind it by as much as most machines say.
 */
import type { Millis } from '../base/id.ts'

/** In case that clocks were set by mistake, or that all machines have just started and NTP has not corrected them. */
const steadyMs = 60_000
const lookEveryMs = 5000

export class ScheduleLag {
  /** How far the time of schedules is behind the cluster's. Never negative. */
  ms: Millis = 0
  /** What most machines said at the last look. `ms` follows it when it has been steady. */
  seenMs: Millis = 0
  #differsSince: Millis | undefined
  /** Undefined while there is no lag. */
  #nextLookAt: Millis | undefined

  deadline(): Millis | undefined {
    return this.#nextLookAt
  }

  /**
   * `machinesAhead`: how far each machine is ahead of the cluster's time. Who is new here cannot know for how long that
   * has been so, and believes at once that there is a lag. Otherwise it would begin runs too early. Returns whether the
   * lag has changed.
   */
  look(machinesAhead: () => readonly Millis[], isNew: boolean, now: Millis): boolean {
    if (this.#nextLookAt !== undefined && now < this.#nextLookAt) return false
    const lagMs = lagOf(machinesAhead())
    this.seenMs = lagMs
    this.#nextLookAt = lagMs === 0 && this.ms === 0 ? undefined : now + lookEveryMs
    if (lagMs === this.ms) {
      this.#differsSince = undefined
      return false
    }
    this.#differsSince ??= now
    const isSteady = now - this.#differsSince >= steadyMs
    if (!isSteady && !(isNew && lagMs > this.ms)) return false
    this.ms = lagMs
    this.#differsSince = undefined
    return true
  }

  /** The cluster's time is found to be another than we thought, by so much. The time of schedules stays. */
  correct(byMs: Millis): void {
    this.ms = Math.max(0, this.ms + byMs)
  }

  /** Our `now` has gone forward by a leap. */
  leap(byMs: Millis): void {
    if (this.#nextLookAt !== undefined) this.#nextLookAt += byMs
    if (this.#differsSince !== undefined) this.#differsSince += byMs
  }
}

/** By how much most machines are behind at least. */
function lagOf(machinesAhead: readonly Millis[]): Millis {
  const sorted = [...machinesAhead].sort((a, b) => a - b)
  return Math.max(0, -(sorted[Math.floor(sorted.length / 2)] ?? 0))
}
