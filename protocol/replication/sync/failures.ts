/** Notices that this member gets no records: neighbours hold others, and no comparison comes to its end. */
import type { Millis } from '../../base/id.ts'

/** A neighbour that is only busy lets one or two comparisons fail, of 3 s each. */
const behindAfterMs = 10_000

export class Failures {
  isBehind = false
  /** When the first of the comparisons was given up that have all failed. */
  #since: Millis | undefined

  add(now: Millis): void {
    this.#since ??= now
    this.isBehind = now - this.#since >= behindAfterMs
  }

  clear(): void {
    this.#since = undefined
    this.isBehind = false
  }
}
