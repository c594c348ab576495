/** The services that this node has healthy instances of. */
import { isServing } from '../../records/allocation.ts'
import { leadsTo, serviceIn } from '../../records/job/service.ts'
import { servedPortOf } from '../job/proven-version.ts'
import type { Inventory } from '../state/inventory.ts'
import type { AllocationRunner } from './allocation-runner.ts'

/** Returns their names, sorted. */
export function servicesOf(
  runners: Iterable<AllocationRunner>,
  inventory: Pick<Inventory, 'job'>,
): readonly string[] {
  const names = new Set<string>()
  for (const { body, spec } of runners) {
    if (!isServing(body)) continue
    const job = inventory.job(body.job) ?? (spec && { spec })
    if (job === undefined) continue
    for (const service of job.spec.services)
      if (servedPortOf(job, service, body) !== undefined && leadsTo(service, body))
        names.add(serviceIn(body.job, service.name))
  }
  return [...names].sort()
}
