/**
 * After a long pause, other nodes have closed their connections to this one. It then takes them for dead, only because
 * it was away itself. So for a while it waits for all arbiters that were present when the pause ended.
 */
import { isDue } from '../base/deadline.ts'
import type { MemberId, Millis } from '../base/id.ts'

/** The connections are open again by then. */
const reconnectMs = 5000

export class Reconnection {
  readonly #present: ReadonlySet<MemberId>
  readonly #pausedUntil: Millis
  #endsAt: Millis | undefined

  /** The pause lasted at least until `pausedUntil`. The first step with a later time shows when it has ended. */
  constructor(present: readonly MemberId[], pausedUntil: Millis) {
    this.#present = new Set(present)
    this.#pausedUntil = pausedUntil
  }

  get deadline(): Millis | undefined {
    return this.#endsAt === undefined ? this.#pausedUntil + 1 : undefined
  }

  onDeadline(now: Millis): void {
    if (now > this.#pausedUntil) this.#endsAt ??= now + reconnectMs
  }

  awaits(member: MemberId, now: Millis): boolean {
    return !isDue(this.#endsAt, now) && this.#present.has(member)
  }
}
