/**
 * A departure on purpose: first other nodes take over the services and the tasks end (or all are kept for the next
 * agent), and a voter gives up its seat. Then everyone is told, and the agent stops.
 */
import type { Millis } from './base/id.ts'
import type { EffectSink } from './contract/effect.ts'
import type { Membership } from './membership/membership.ts'
import type { Host } from './placement/host/host.ts'
import type { VoterKeeper } from './placement/strict/voter-keeper.ts'

/** Two gossip intervals and a hop: the last records and the farewell are on their way by then. */
const farewellMs = 300

export class Leaving {
  readonly #host: Host
  readonly #keeper: VoterKeeper
  readonly #membership: Membership
  #keepTasks = false
  #phase: 'staying' | 'stopping-tasks' | 'gone' = 'staying'

  constructor(init: { host: Host; keeper: VoterKeeper; membership: Membership }) {
    this.#keeper = init.keeper
    this.#host = init.host
    this.#membership = init.membership
  }

  get isLeaving(): boolean {
    return this.#phase !== 'staying'
  }

  get isGone(): boolean {
    return this.#phase === 'gone'
  }

  request(keepTasks: boolean, now: Millis, out: EffectSink): void {
    if (this.isLeaving) return
    this.#keepTasks = keepTasks
    this.#phase = 'stopping-tasks'
    this.#host.leave(keepTasks, now, out)
    if (!keepTasks) this.#keeper.resign(now)
  }

  /** Says farewell once no task is in the way. */
  settle(out: EffectSink): void {
    if (this.#phase !== 'stopping-tasks' || !this.#host.isQuiet() || this.#keeper.isResigning)
      return
    this.#phase = 'gone'
    // With its tasks kept, the node is only away: its record says until when, and nothing is moved.
    if (!this.#keepTasks) this.#membership.leave(out)
    out.push({ type: 'stop-agent', afterMs: farewellMs })
  }
}
