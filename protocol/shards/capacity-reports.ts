/**
 * Decides when a host broadcasts its free capacity. Sharded records make no broadcast that could carry it, and probes
 * take seconds to spread it. Meanwhile stewards would choose nodes that are full. In a large cluster, probes would also
 * bring each node ten copies, so there every change is reported, at a lower rate.
 */
import { largeClusterMembers } from '../base/config.ts'
import { earlier } from '../base/deadline.ts'
import type { Millis } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { dimensions, type Resources } from '../records/job/resources.ts'

/** An old report rarely leads to a declined request while the node has room for so many more average instances. */
const spareInstances = 4

/** A node with room waits so long for more changes, and reports so many times less often. */
const roomy = { gatherMs: 1000, slowdown: 2 }

export class CapacityReports {
  deadline: Millis | undefined
  readonly #nodes: () => number
  #nextAt: Millis = 0
  #nextRoomyAt: Millis = 0
  #wasTight = false
  #isUrgent = false

  constructor(nodes: () => number) {
    this.#nodes = nodes
  }

  /** Until then probes need not spread the change. They do spread an urgent one that has to wait. */
  get promisedAt(): Millis | undefined {
    return this.#isUrgent ? undefined : this.deadline
  }

  onChanged(committed: Resources, capacity: Resources, instances: number, now: Millis): void {
    const isTight = dimensions.some(
      (name) => (capacity[name] - committed[name]) * instances < spareInstances * committed[name],
    )
    this.#isUrgent ||= isTight || this.#wasTight
    if (this.#isUrgent) this.deadline = earlier(this.deadline, Math.max(now, this.#nextAt))
    else if (this.#nodes() >= largeClusterMembers)
      this.deadline ??= Math.max(now + roomy.gatherMs, this.#nextRoomyAt)
    this.#wasTight = isTight
  }

  /** Returns true if a report is due. */
  take(now: Millis): boolean {
    if (this.deadline === undefined || now < this.deadline) return false
    this.deadline = undefined
    const nodes = this.#nodes()
    const { direct, aggregated } = limits.capacityReportsPerSecond
    const perSecond = nodes < largeClusterMembers ? direct : aggregated
    const intervalMs = Math.ceil((1000 * nodes) / perSecond)
    if (this.#isUrgent) this.#nextAt = now + intervalMs
    this.#nextRoomyAt = now + roomy.slowdown * intervalMs
    this.#isUrgent = false
    return true
  }
}
