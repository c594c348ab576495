/** Notices that this member gets no records: neighbours hold others, and no comparison comes to its end. */
import type { Millis } from '../../base/id.ts'

/** A neighbour that is only busy lets one or two comparisons fail, of 3 s each. */
const behindAfterMs = 10_000
const slowdownMax = 16

export class Failures {
  isBehind = false
  /** Multiplies the timeout of a question. With a fixed one, an overloaded member would never catch up. */
  slowdown = 1
  /** When the first of the comparisons was given up that have all failed. */
  #since: Millis | undefined

  add(now: Millis): void {
    this.#since ??= now
    this.isBehind = now - this.#since >= behindAfterMs
  }

  noteLateAnswer(): void {
    if (this.#since !== undefined) this.slowdown = Math.min(2 * this.slowdown, slowdownMax)
  }

  clear(): void {
    this.slowdown = 1
    this.#since = undefined
    this.isBehind = false
  }
}
