/** Says in the tables of proxies whose requests are counted, and for which jobs. */
import type { JobId } from '../../../../protocol/base/id.ts'
import type { EndpointView, ServiceView } from '../../../../protocol/contract/service.ts'

export interface Metered {
  /** The part of the requests that counts for each job. */
  readonly shares: { readonly [job: JobId]: number }
  /** A request that finds no instance waits so long for one. */
  readonly waitMs: number
}

/** The jobs behind one service or route. */
export interface Called extends Pick<ServiceView, 'scaled'> {
  readonly endpoints: readonly EndpointView[]
}

/**
 * Each comes with its share of the requests. Within it they go to the healthy instances by their weights. A job without
 * any counts as if it had one, or it would never be woken. Returns nothing if no count follows these requests.
 */
export function meteredOf(parts: readonly (readonly [Called, number])[]): { metered?: Metered } {
  const shares: { [job: JobId]: number } = {}
  let waitMs = 0
  for (const [{ scaled, endpoints }, share] of parts) {
    if (scaled === undefined || share === 0) continue
    const weights = new Map<JobId, number>()
    for (const { job, healthy, weight } of endpoints)
      if (healthy) weights.set(job, (weights.get(job) ?? 0) + weight)
    for (const job of Object.keys(scaled)) if (!weights.has(job)) weights.set(job, 1)
    const sum = [...weights.values()].reduce((total, each) => total + each, 0)
    for (const [job, jobWaitMs] of Object.entries(scaled)) {
      const before = Object.hasOwn(shares, job) ? shares[job]! : 0
      shares[job] = before + (share * weights.get(job)!) / sum
      waitMs = Math.max(waitMs, jobWaitMs)
    }
  }
  return Object.keys(shares).length === 0 ? {} : { metered: { shares, waitMs } }
}
