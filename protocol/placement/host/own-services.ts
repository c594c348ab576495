/** The services that this node has healthy instances of. */
import { isServing } from '../../records/allocation.ts'
import { leadsTo, type ServiceSpec, serviceIn } from '../../records/job/service.ts'
import type { Inventory } from '../state/inventory.ts'
import type { AllocationRunner } from './allocation-runner.ts'

/** Returns their names, sorted. */
export function servicesOf(
  runners: Iterable<AllocationRunner>,
  inventory: Pick<Inventory, 'job'>,
): readonly string[] {
  const names = [...runners].flatMap(({ body, spec }) => {
    if (!isServing(body)) return []
    const { services } = inventory.job(body.job)?.spec ?? spec ?? { services: [] }
    const isThere = (service: ServiceSpec) =>
      body.ports[service.port] !== undefined && leadsTo(service, body)
    return services.filter(isThere).map(({ name }) => serviceIn(body.job, name))
  })
  return [...new Set(names)].sort()
}
