/**
 * After a long pause, other nodes have closed their connections to this one. It then takes them for dead, only because
 * it was away itself. So for a while it waits for all arbiters that were present when the pause ended.
 */
import type { MemberId, Millis } from '../base/id.ts'

/** The connections are open again by then. */
const reconnectMs = 5000

export class Reconnection {
  readonly #present: ReadonlySet<MemberId>
  readonly #endsAt: Millis

  constructor(present: readonly MemberId[], pauseEndedAt: Millis) {
    this.#present = new Set(present)
    this.#endsAt = pauseEndedAt + reconnectMs
  }

  awaits(member: MemberId, now: Millis): boolean {
    return now < this.#endsAt && this.#present.has(member)
  }
}
