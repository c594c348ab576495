/**
 * Translates between this member's own time and the cluster's. `now` never goes back, so a member whose clock was
 * ahead when it started keeps its `now`, and with it its time-outs. But whatever it writes for others, and whatever
 * they wrote, is measured in the time of the cluster. On nearly all members the two are the same.
 */
import type { Millis } from './id.ts'

export class ClusterTime {
  /** How far the cluster's time is ahead of `now`. */
  offsetMs: Millis = 0
  /** The cluster's time that this member has leapt over while it was running, so that nothing happened in it here. */
  skipped: { readonly from: Millis; readonly to: Millis } | undefined

  /** The cluster's time at our `now`. */
  at(now: Millis): Millis {
    return now + this.offsetMs
  }

  /** Our `now` at that time of the cluster. */
  toNow(time: Millis): Millis {
    return time - this.offsetMs
  }
}
