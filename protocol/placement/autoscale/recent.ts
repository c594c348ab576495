/**
 * Remembers which counts were wanted lately. It has one entry for each count, so there are at most as many as slots.
 */
import type { Millis } from '../../base/id.ts'

export class RecentCounts {
  /** When each was last wanted. */
  readonly #times = new Map<number, Millis>()

  /** Notes a count, and returns all that were wanted within this time. */
  note(count: number, now: Millis, withinMs: Millis): number[] {
    this.#times.set(count, now)
    for (const [each, at] of this.#times) if (at < now - withinMs) this.#times.delete(each)
    return [...this.#times.keys()]
  }
}
