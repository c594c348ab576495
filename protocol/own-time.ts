/**
 * What follows when this member learns what time it is (timekeeping/timekeeper.ts): only then do tombstones
 * expire; what it wrote while its clock was far ahead is written again; what was refused is compared
 * again. And who has a machine with a wrong clock says so, in its node's record, until it is set.
 */
import type { Millis } from './base/id.ts'
import type { EffectSink } from './contract/effect.ts'
import type { OwnNode } from './own-node.ts'
import type { Placement } from './placement/placement.ts'
import type { Replica } from './replication/replica.ts'
import type { Timekeeper } from './timekeeping/timekeeper.ts'

export interface OwnTimeParts {
  readonly timekeeper: Timekeeper
  readonly replica: Replica
  readonly placement: Placement
}

export class OwnTime {
  readonly #parts: OwnTimeParts
  readonly #node: OwnNode
  #isReplicaStarted = false

  constructor(parts: OwnTimeParts, node: OwnNode) {
    this.#parts = parts
    this.#node = node
  }

  begin(now: Millis): void {
    const { timekeeper, replica } = this.#parts
    timekeeper.start(replica.lastLifeEndedAt, this.#node.recallClock(), now)
    if (timekeeper.isDoubted) replica.pause()
    else this.#startReplica(now)
  }

  settle(now: Millis, out: EffectSink): void {
    const { timekeeper, replica } = this.#parts
    const hasMoved = timekeeper.takeMove()
    if (timekeeper.isDoubted) return
    if (hasMoved) this.#onMoved(now, out)
    if (replica.hasFutureRecords(now)) replica.rewriteFutureRecords(now)
    const aheadMs = timekeeper.takeMachineChange()
    timekeeper.lookAtMachines(now)
    if (aheadMs === undefined) return
    this.#node.setClock(aheadMs, now)
    const notification = { type: 'clock-changed', member: replica.self, aheadMs } as const
    out.push({ type: 'notify', notification })
  }

  #onMoved(now: Millis, out: EffectSink): void {
    const { timekeeper, replica, placement } = this.#parts
    if (!this.#isReplicaStarted) {
      this.#startReplica(now)
      placement.quarantines.onTimeKnown(Math.max(0, timekeeper.time.offsetMs))
    }
    placement.tellNewsSince(timekeeper.time.at(now))
    placement.availability.renewOwn(now)
    replica.onTimeMoved(now, out)
  }

  #startReplica(now: Millis): void {
    this.#isReplicaStarted = true
    this.#parts.replica.start(now)
  }
}
