/**
 * Decides when a root that differs is worth a comparison, while a large cluster writes all the time. Then nearly all
 * roots differ, and a comparison mostly fetches what gossip is about to bring. So a member follows up one difference in
 * each interval, and none in the first, which is longer than most storms. After a repair it takes the next at once.
 */
import type { Millis } from '../../base/id.ts'

export class StormPace {
  readonly #intervalMs: Millis
  #turnAt: Millis | undefined

  constructor(intervalMs: Millis) {
    this.#intervalMs = intervalMs
  }

  /** A root differs during a storm. Returns true if that is to be followed up. */
  takeTurn(now: Millis): boolean {
    const turnAt = this.#turnAt
    if (turnAt !== undefined && now < turnAt) return false
    this.#turnAt = now + this.#intervalMs
    // Roots are heard every second, so a turn that was not taken for an interval belonged to an earlier storm.
    return turnAt !== undefined && now < turnAt + this.#intervalMs
  }

  /** A comparison has moved records that gossip had missed. */
  onRepaired(now: Millis): void {
    this.#turnAt = now
  }
}
