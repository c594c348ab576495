/** What can be read of the probes of a member. */
import type { MemberId, Millis } from '../base/id.ts'

/** Who probes a member, and what this member finds. */
export interface WatchView {
  /** In the order of the probe rings. Empty for a member that is down or has left. */
  observers: MemberId[]
  /** Undefined if this member is not one of them. */
  finding: WatchFinding | undefined
}

export interface WatchFinding {
  /**
   * `silent`: it did not answer, and the other observers are asked. `suspect`: it counts as dead after `deadInMs`,
   * unless somebody hears of it before.
   */
  state: 'answers' | 'silent' | 'suspect'
  /** For how long nothing has come from it. */
  silentMs: Millis
  deadInMs?: Millis
}
