/** The services that this node has healthy instances of. */
import { isServing } from '../../records/allocation.ts'
import { leadsTo, type ServiceSpec, serviceIn } from '../../records/job/service.ts'
import { servedPortOf } from '../job/proven-version.ts'
import type { Inventory } from '../state/inventory.ts'
import type { AllocationRunner } from './allocation-runner.ts'

/** Returns their names, sorted. */
export function servicesOf(
  runners: Iterable<AllocationRunner>,
  inventory: Pick<Inventory, 'job'>,
): readonly string[] {
  const names = [...runners].flatMap(({ body, spec }) => {
    if (!isServing(body)) return []
    const job = inventory.job(body.job) ?? (spec && { spec })
    if (job === undefined) return []
    const isThere = (service: ServiceSpec) =>
      servedPortOf(job, service, body) !== undefined && leadsTo(service, body)
    return job.spec.services.filter(isThere).map(({ name }) => serviceIn(body.job, name))
  })
  return [...new Set(names)].sort()
}
