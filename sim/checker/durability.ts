/** Checks S2: a write that was acknowledged with two copies is still there after the loss of any one node. */

import type { Simulator } from '../simulator/simulator.ts'
import type { Ledger } from '../workload/ledger.ts'
import type { CheckedCluster } from './checked.ts'

export function lostWrites(cluster: Simulator, ledger: Ledger): string[] {
  const { diskLosses: losses, nowUs, skippedUs } = cluster
  const witness = cluster.up()[0]
  if (witness === undefined) return ['S2: nobody is left to ask']
  const jobs = new Set(
    witness.core
      .view()
      .jobs()
      .map((job) => job.id),
  )
  return ledger
    .mustExist(2, ({ atUs, copies }) => losses.hasKept(atUs, atUs, copies))
    .filter((job) => !jobs.has(job) && nowUs + skippedUs < (ledger.expiresUs.get(job) ?? Infinity))
    .map((job) => `S2: ${job} was acknowledged and is gone`)
}

/**
 * Where no disk was lost, one copy is enough. This also looks at deletions and counts, so it is only for users who
 * never lower a count, and never submit a job again that they have deleted.
 */
export function undoneWrites(cluster: CheckedCluster, ledger: Ledger): string[] {
  const jobs = cluster.up()[0]?.core.view().jobs() ?? []
  const counts = new Map(jobs.map(({ id, count }) => [id, count]))
  return ledger.acknowledged.flatMap(({ job, type }) => {
    const count = counts.get(job)
    if (type === 'delete-job') return count === undefined ? [] : [`S2: deleted ${job} is back`]
    if (ledger.deletes.has(job) || (count ?? -1) >= (ledger.wanted.get(job) ?? 0)) return []
    return [`S2: ${job} has lost an acknowledged ${type}`]
  })
}
