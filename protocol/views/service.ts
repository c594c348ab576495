/** The services as this member knows them: their addresses, and where their instances are reached. */

import type { JobId } from '../base/id.ts'
import { nodePortOwner } from '../commands/node-ports.ts'
import type { EndpointView, ServiceView } from '../contract/service.ts'
import { addressBook } from '../discovery/address-book.ts'
import type { AddressRange } from '../discovery/address-range.ts'
import { type OfferedService, serviceView } from '../discovery/service-index.ts'
import type { Job } from '../placement/job/job.ts'
import { servedPortOf } from '../placement/job/proven-version.ts'
import type { Inventory } from '../placement/state/inventory.ts'
import { byTerms, type Indexes } from '../placement/state/job-index.ts'
import type { Placed } from '../placement/state/placed.ts'
import { isServing } from '../records/allocation.ts'
import { countsTraffic, wakeTimeoutMs } from '../records/job/autoscale.ts'
import {
  isUdp,
  leadsTo,
  listenPortOf,
  type ServiceSpec,
  serviceIn,
} from '../records/job/service.ts'

export interface ServiceSources {
  readonly inventory: Inventory
  readonly isLost: (placed: Placed) => boolean
  readonly range: AddressRange
}

/** Finds jobs by the full names of their services. */
export const byService = byTerms(({ id, spec }) =>
  spec.services.map(({ name }) => serviceIn(id, name)),
)

const nothingOffered: OfferedService = { ports: [], udpPorts: [], isSticky: false }

export function viewService(
  name: string,
  { inventory, isLost, range }: ServiceSources,
): ServiceView | undefined {
  const ids = inventory.index(byService).jobsWith(name)
  if (ids.length === 0) return undefined
  let offered = nothingOffered
  const endpoints: EndpointView[] = []
  for (const id of ids) {
    const job = inventory.job(id)!
    const services = job.spec.services.filter((each) => serviceIn(id, each.name) === name)
    for (const service of services) offered = withOffer(offered, job, service, inventory)
    for (const placed of inventory.allocationsOf(id))
      if (placed.body.state === 'running' && !isLost(placed))
        endpoints.push(
          ...services.flatMap((each) => endpointOf(job, each, placed, inventory) ?? []),
        )
  }
  return serviceView(name, inventory.index(addressBook).addressOf(name, range), offered, endpoints)
}

function withOffer(
  before: OfferedService,
  { id, spec, scaling }: Job,
  service: ServiceSpec,
  inventory: Inventory,
): OfferedService {
  const { ports, udpPorts, isSticky } = before
  const listen = listenPortOf(spec.tasks, service) ?? []
  const index: Indexes = (kind) => inventory.index(kind)
  const jobs = { index, job: (other: JobId) => inventory.job(other) }
  return {
    ...before,
    ...(service.nodePort &&
      nodePortOwner(service.nodePort, jobs) === serviceIn(id, service.name) &&
      typeof listen === 'number' && {
        nodePorts: { ...before.nodePorts, [service.nodePort]: listen },
      }),
    ...(service.slotNames && { slotNames: { ...before.slotNames, [id]: service.slotNames } }),
    ...(scaling &&
      countsTraffic(scaling.policy) && {
        scaled: { ...before.scaled, [id]: wakeTimeoutMs(scaling.policy) },
      }),
    ports: isUdp(spec.tasks, service) ? ports : ports.concat(listen),
    udpPorts: isUdp(spec.tasks, service) ? udpPorts.concat(listen) : udpPorts,
    isSticky: isSticky || service.sessionAffinity === 'client-ip',
  }
}

function endpointOf(
  { id: job, spec, proven }: Job,
  service: ServiceSpec,
  { member, body }: Placed,
  inventory: Inventory,
): EndpointView | undefined {
  const host = inventory.mesh.hostOf({ member, body })
  const port = servedPortOf({ spec, proven }, service, body)
  if (host === undefined || port === undefined || !leadsTo(service, body)) return undefined
  return {
    allocation: body.id,
    job,
    member,
    host,
    port,
    healthy: service.evenUnhealthy || isServing(body),
    ...(body.healthy && body.isStandby && { isStandby: true }),
    portName: service.port,
    listen: listenPortOf(spec.tasks, service),
    isUdp: isUdp(spec.tasks, service),
    weight: service.weight ?? 1,
    tags: service.tags,
  }
}
