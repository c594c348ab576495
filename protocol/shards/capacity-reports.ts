/**
 * Decides when a host broadcasts its free capacity. Sharded records make no broadcast that could carry it, and probes
 * take seconds to spread it. Meanwhile stewards would choose nodes that are full.
 */
import { largeClusterMembers } from '../base/config.ts'
import type { Millis } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { dimensions, type Resources } from '../records/job/resources.ts'

/** An old report rarely leads to a declined request while the node has room for so many more average instances. */
const spareInstances = 4

export class CapacityReports {
  deadline: Millis | undefined
  #nextAt: Millis = 0
  #wasTight = false

  onChanged(committed: Resources, capacity: Resources, instances: number, now: Millis): void {
    const isTight = dimensions.some(
      (name) => (capacity[name] - committed[name]) * instances < spareInstances * committed[name],
    )
    if (isTight || this.#wasTight) this.deadline ??= Math.max(now, this.#nextAt)
    this.#wasTight = isTight
  }

  /** Returns true if a report is due, in a cluster of so many nodes. */
  take(nodes: number, now: Millis): boolean {
    if (this.deadline === undefined || now < this.deadline) return false
    this.deadline = undefined
    const { direct, aggregated } = limits.capacityReportsPerSecond
    const perSecond = nodes < largeClusterMembers ? direct : aggregated
    this.#nextAt = now + Math.ceil((1000 * nodes) / perSecond)
    return true
  }
}
