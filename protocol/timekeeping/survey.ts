/**
 * A node normally hears only the clocks of its neighbours on the probe ring. Two parts of the ring could then keep
 * different times for ever, because each node agrees with most of its neighbours. So a node at such a boundary asks a
 * wider sample. All times here are steady times, which do not leap.
 */
import { hashText } from '../base/hash.ts'
import type { MemberId, Millis } from '../base/id.ts'

const sampleSize = 8
const answerMs = 1000
const repeatMs = 10_000

export class Survey {
  #startedAt: Millis = Number.NEGATIVE_INFINITY
  /** The members that have not been heard since the survey. */
  #asked: readonly MemberId[] = []

  /** The first answers alone would be no fair sample. */
  isOpen(now: Millis): boolean {
    return now < this.#startedAt + answerMs
  }

  isDue(now: Millis): boolean {
    return now >= this.#startedAt + repeatMs
  }

  /** Returns the members to ask. The sample changes each time, so that a tie does not last. */
  start(self: MemberId, present: readonly MemberId[], now: Millis): readonly MemberId[] {
    const first = hashText(`${self} ${now}`) >>> 0
    const length = Math.min(present.length, sampleSize)
    const sample = Array.from({ length }, (_, i) => present[(first + i) % present.length]!)
    this.#startedAt = now
    this.#asked = sample.filter((member) => member !== self)
    return this.#asked
  }

  /** Notes an ack. Returns the members whose readings have expired, since nothing renews them. */
  onAck(from: MemberId, now: Millis): readonly MemberId[] {
    if (this.#asked.length === 0) return this.#asked
    if (!this.isOpen(now)) this.#asked = this.#asked.filter((member) => member !== from)
    if (!this.isDue(now)) return []
    const expired = this.#asked
    this.#asked = []
    return expired
  }
}
