/**
 * What the clocks of other members say. Each ack tells its sender's time, which was read between the moment of our
 * probe and the moment of the ack's arrival. So a slow network is not taken for a wrong clock (Cristian, Distributed
 * Computing 1989).
 */
import type { MemberId, Millis } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { SparseMap } from '../base/sparse.ts'
import type { ClockReading } from './majority-time.ts'

interface PeerClock {
  /** How far it is ahead of our `now`. */
  offsetMs: Millis
  /** When the member began to keep its time, by our `now`. Undefined while it has not said so. */
  since: Millis | undefined
  /** When its time was first seen to differ from ours. */
  differsSince: Millis | undefined
  /** When we last told it for how long we have kept ours. */
  toldAt: Millis | undefined
}

/** A member of an older version does not answer the question for its age. After this it counts as the older one. */
const answerWithinMs = 5000
/** It is told our age again while the two times still differ. */
const tellEveryMs = 10_000

export class PeerClocks {
  readonly #toleranceMs: Millis
  readonly #clocks = new SparseMap<MemberId, PeerClock>()

  constructor(toleranceMs: Millis) {
    this.#toleranceMs = toleranceMs
  }

  /** An ack has arrived that tells the time `clockMs`, for a probe that was sent at `sentAt`. */
  hear(from: MemberId, clockMs: Millis, sentAt: Millis, now: Millis): void {
    // After a longer delay the answer says too little about the clock.
    if (now - sentAt > this.#toleranceMs) return
    const offsetMs = Math.round(clockMs - (sentAt + now) / 2)
    const held = this.#clocks.get(from)
    if (held !== undefined) {
      held.offsetMs = offsetMs
      return
    }
    if (this.#clocks.size >= limits.clocksRemembered)
      this.#clocks.delete(this.#clocks.keys().next().value!)
    this.#clocks.set(from, { ...justHeard, offsetMs })
  }

  forget(member: MemberId): void {
    this.#clocks.delete(member)
  }

  has(member: MemberId): boolean {
    return this.#clocks.has(member)
  }

  /** Whether the member's time is another than the one with this offset. */
  differs(member: MemberId, offsetMs: Millis): boolean {
    const clock = this.#clocks.get(member)
    return clock !== undefined && Math.abs(clock.offsetMs - offsetMs) > this.#toleranceMs
  }

  /** The member's time differs from ours. True if it is now to be told for how long we have kept ours. */
  isToBeTold(member: MemberId, now: Millis): boolean {
    const clock = this.#clocks.get(member)!
    clock.differsSince ??= now
    if (clock.toldAt !== undefined && now - clock.toldAt < tellEveryMs) return false
    clock.toldAt = now
    return true
  }

  /** The member has kept its time for so long. */
  noteAge(member: MemberId, ageMs: Millis, now: Millis): void {
    const clock = this.#clocks.get(member)
    if (clock !== undefined) clock.since = now - ageMs
  }

  /** The clocks of the members that are present. Those of all others are forgotten. */
  readings(isPresent: (member: MemberId) => boolean, now: Millis): ClockReading[] {
    const readings: ClockReading[] = []
    for (const [member, clock] of this.#clocks)
      if (isPresent(member))
        readings.push({ member, offsetMs: clock.offsetMs, ageMs: ageOf(clock, now) })
      else this.#clocks.delete(member)
    return readings
  }

  /** Our `now` has gone forward by a leap. */
  leap(byMs: Millis): void {
    for (const [, clock] of this.#clocks) {
      clock.offsetMs -= byMs
      if (clock.since !== undefined) clock.since += byMs
      if (clock.differsSince !== undefined) clock.differsSince += byMs
      if (clock.toldAt !== undefined) clock.toldAt += byMs
    }
  }
}

const justHeard = { since: undefined, differsSince: undefined, toldAt: undefined }

function ageOf({ since, differsSince }: PeerClock, now: Millis): Millis | undefined {
  if (since !== undefined) return now - since
  const isSilent = differsSince !== undefined && now - differsSince >= answerWithinMs
  return isSilent ? Number.MAX_SAFE_INTEGER : undefined
}
