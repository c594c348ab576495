/**
 * Measures how much is broadcast in the cluster, which decides how long a member gathers records before its next
 * batch. Everyone hears every broadcast about four times, and each costs every member milliseconds, whatever it
 * carries: a hundred starts on fifty members of one machine, each told at once, kept that machine busy for minutes.
 * So the more the others broadcast, the more each member puts into one batch. The rejected alternative, a fixed
 * interval that is long enough for such a storm, is too long for everything else.
 */
import type { Millis } from '../base/id.ts'
import { clamp, mulDiv } from '../base/integer.ts'
import { WindowCount } from '../base/window-count.ts'

const windowMs = 1000
/** Broadcasts within a window that cost a member next to nothing. */
const harmlessPerWindow = 5
/** A steward holds a slot for an accepted allocation for 5 s; the allocation's record has to arrive within them. */
const longestMs = 2000

/** So many parts of an aggregated broadcast count as one more broadcast. Each costs the check of a signature. */
const partsPerBroadcast = 8
const harmlessParts = harmlessPerWindow * partsPerBroadcast

export class BroadcastRate {
  /** In parts. */
  readonly #heard = new WindowCount(windowMs)

  /** A broadcast was heard or sent. */
  note(now: Millis, parts = 0): void {
    this.#heard.add(partsPerBroadcast + parts, now)
  }

  isHarmless(now: Millis): boolean {
    return this.#heard.at(now) <= harmlessParts
  }

  /** `intervalMs`, made longer in proportion to what is broadcast. */
  stretch(intervalMs: Millis, now: Millis): Millis {
    return clamp(mulDiv(intervalMs, this.#heard.at(now), harmlessParts), intervalMs, longestMs)
  }
}
