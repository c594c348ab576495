/** The services as this member knows them: their addresses, and where their instances are reached. */

import { nodePortOwners } from '../commands/node-ports.ts'
import type { EndpointView, ServiceView } from '../contract/service.ts'
import type { AddressRange } from '../discovery/address-range.ts'
import { addressesOf, type MovedAddress, movedAddresses } from '../discovery/service-addresses.ts'
import { type OfferedService, serviceViews } from '../discovery/service-index.ts'
import type { Job } from '../placement/job/job.ts'
import { servedPortOf } from '../placement/job/proven-version.ts'
import type { Inventory } from '../placement/state/inventory.ts'
import type { Placed } from '../placement/state/placed.ts'
import { isServing } from '../records/allocation.ts'
import { countsTraffic, wakeTimeoutMs } from '../records/job/autoscale.ts'
import { isUdp, leadsTo, listenPortOf, serviceIn } from '../records/job/service.ts'

const nothingOffered: OfferedService = { ports: [], udpPorts: [], isSticky: false }

export function viewServices(
  inventory: Inventory,
  isLost: (placed: Placed) => boolean,
  range: AddressRange,
): ServiceView[] {
  const jobs = jobsOf(inventory)
  const offering = jobs.filter(({ spec }) => spec.services.length > 0)
  if (offering.length === 0) return []
  const offered = new Map<string, OfferedService>()
  const owners = nodePortOwners(offering)
  for (const { id, spec, scaling } of offering)
    for (const service of spec.services) {
      const name = serviceIn(id, service.name)
      const before = offered.get(name) ?? nothingOffered
      const { ports, udpPorts, isSticky } = before
      const listen = listenPortOf(spec.tasks, service) ?? []
      offered.set(name, {
        ...before,
        ...(service.nodePort &&
          owners.get(service.nodePort) === name &&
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
      })
    }
  const endpoints = offering.flatMap((job) =>
    inventory
      .allocationsOf(job.id)
      .filter((placed) => placed.body.state === 'running' && !isLost(placed))
      .flatMap((placed) => endpointsOf(job, placed, inventory)),
  )
  return serviceViews(offered, endpoints, addressesOf(jobs, range))
}

/** Returns the addresses of all services and folders, by name. */
export function viewAddresses(
  inventory: Inventory,
  range: AddressRange,
): ReadonlyMap<string, string> {
  return addressesOf(jobsOf(inventory), range)
}

export function viewMovedAddresses(inventory: Inventory, range: AddressRange): MovedAddress[] {
  return movedAddresses(jobsOf(inventory), range)
}

export function jobsOf(inventory: Inventory): Job[] {
  return inventory.jobIds().map((id) => inventory.job(id)!)
}

function endpointsOf(
  { id: job, spec, proven }: Job,
  { member, body }: Placed,
  inventory: Inventory,
): (EndpointView & { service: string })[] {
  const host = inventory.node(member)?.host
  return spec.services.flatMap((service) => {
    const port = servedPortOf({ spec, proven }, service, body)
    if (host === undefined || port === undefined) return []
    if (!leadsTo(service, body)) return []
    const healthy = service.evenUnhealthy || isServing(body)
    const place = { allocation: body.id, job, member, host, port, healthy }
    const standby = body.healthy && body.isStandby && { isStandby: true }
    const { name, port: portName, weight = 1, tags } = service
    const at = { listen: listenPortOf(spec.tasks, service), isUdp: isUdp(spec.tasks, service) }
    return [{ service: serviceIn(job, name), ...place, ...standby, portName, ...at, weight, tags }]
  })
}
