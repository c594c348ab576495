/** What the documents of records/service-documents.ts add to a service. */
import type { AllocationId, JobId } from '../base/id.ts'
import {
  type EndpointView,
  type ExternalEndpoint,
  type ServiceHost,
  type WrittenPort,
  writtenTag,
} from '../contract/service.ts'
import { addressBook } from '../discovery/address-book.ts'
import { isExternal } from '../discovery/external-address.ts'
import { specOfAllocation } from '../placement/job/allocation-spec.ts'
import type { Placed } from '../placement/state/placed.ts'
import { ofSlot } from '../placement/state/placed-list.ts'
import { isLive, isServing } from '../records/allocation.ts'
import { folderOf } from '../records/job/job-id.ts'
import { portInside } from '../records/job/service.ts'
import type { PortMapping, ServiceDocument } from '../records/service-documents.ts'
import type { ServiceSources } from './service.ts'

/** An instance that a document puts into a service. */
interface Added {
  readonly placed: Placed
  readonly name: string | undefined
  readonly isHealthy: boolean
  readonly ports: readonly PortMapping[]
  readonly tags: readonly string[]
}

/** Only instances of the service's own folder count. They may have ended. */
function addedTo(name: string, { inventory }: ServiceSources): Added[] {
  const { written } = inventory
  const service = written.service(name)
  if (service === undefined) return []
  const find = (id: AllocationId | undefined, job: JobId | undefined): Placed | undefined => {
    const placed = id === undefined ? undefined : inventory.allocation(id)
    return placed?.body.job === job && folderOf(job ?? '') === folderOf(name) ? placed : undefined
  }
  const joined = written.joinersOf(name).flatMap((id): Added[] => {
    const { job, joins } = written.instance(id)!
    const [placed, join] = [find(id, job), joins.find((each) => each.service === name)!]
    if (placed === undefined) return []
    const isHealthy = join.evenUnhealthy || isServing(placed.body)
    return [{ placed, name: join.name, isHealthy, ports: join.ports, tags: [] }]
  })
  const listed = service.targets.flatMap(({ allocation, job, name, isReady, ports }): Added[] => {
    const placed = find(allocation, job)
    return placed ? [{ placed, name, isHealthy: isReady, ports, tags: [writtenTag] }] : []
  })
  return [...joined, ...listed]
}

function runningIn(name: string, sources: ServiceSources): Added[] {
  return addedTo(name, sources).filter(
    ({ placed }) =>
      placed.body.state === 'running' && sources.inventory.mesh.hostOf(placed) !== undefined,
  )
}

/**
 * A leader that lists itself, such as Patroni, keeps its lock when only its agent is down. No other instance would take
 * over. So a lost instance that is listed as ready stays in the service until it or its node is given up.
 */
function isLastResort({ placed, isHealthy, tags }: Added, sources: ServiceSources): boolean {
  const { inventory } = sources
  const { body, member } = placed
  if (!isHealthy || !tags.includes(writtenTag) || !sources.isMissing(member)) return false
  const job = inventory.job(body.job)
  if (job === undefined || body.createdStamp <= job.born) return false
  if (inventory.written.instance(body.id)?.isDeleted) return false
  if (job.spec.type === 'system') return true
  const isReplacement = (other: Placed): boolean =>
    isLive(other.body.state) && !sources.isLost(other)
  const sameSlot = ofSlot(inventory.allocationsOf(job.id), body.slot)
  return body.slot < job.count && !sameSlot.some(isReplacement)
}

export function writtenEndpoints(name: string, sources: ServiceSources): EndpointView[] {
  const routed = runningIn(name, sources).filter(
    (added) => !sources.isLost(added.placed) || isLastResort(added, sources),
  )
  return routed.flatMap(({ placed, isHealthy, ports, tags }) =>
    ports.flatMap((mapping): EndpointView[] => {
      const { member, body } = placed
      const isLost = sources.isLost(placed)
      const portName = declaredPort(placed, mapping, sources)
      const host = portName === undefined ? body.address : sources.inventory.mesh.hostOf(placed)
      if (host === undefined) return []
      return [
        {
          allocation: body.id,
          job: body.job,
          member,
          host,
          port: portName === undefined ? mapping.port : body.ports[portName]!,
          healthy: isHealthy && !isLost,
          ...(isLost && { isLastResort: true }),
          portName,
          listen: mapping.listen,
          isUdp: mapping.isUdp === true,
          weight: 1,
          tags,
        },
      ]
    }),
  )
}

/** Returns the name under which the instance has a host port for this one. Others need an address of its own. */
function declaredPort(
  { body }: Placed,
  { port: wanted, isUdp = false }: PortMapping,
  sources: ServiceSources,
): string | undefined {
  const job = sources.inventory.job(body.job)
  // The record of the instance's own version may be gone.
  const specs = [specOfAllocation(body, sources), job?.spec, job?.proven?.spec]
  for (const task of specs.flatMap((spec) => spec?.tasks ?? []))
    for (const port of task.ports) {
      if (!Object.hasOwn(body.ports, port.name) || (port.protocol === 'udp') !== isUdp) continue
      if ((portInside(task, port) ?? body.ports[port.name]) === wanted) return port.name
    }
  return undefined
}

export function externalEndpoints(
  { targets }: ServiceDocument,
  { inventory, range }: ServiceSources,
): ExternalEndpoint[] {
  const ownRanges = [range().cidr, inventory.mesh.setting?.cidr]
  return targets.flatMap(({ host, isReady, ports }) =>
    host === undefined || !isExternal(host, ownRanges)
      ? []
      : ports.map(({ listen, port, isUdp = false }) => ({
          host,
          port,
          listen,
          isUdp,
          healthy: isReady,
        })),
  )
}

/** Clients connect to these addresses themselves, so any address will do. */
export function hostsOf(name: string, sources: ServiceSources): { [name: string]: ServiceHost } {
  const { inventory, range } = sources
  const present = runningIn(name, sources).filter(({ placed }) => !sources.isLost(placed))
  const ofInstances = present.map(({ placed, name, isHealthy }) => {
    const { job, slot, address } = placed.body
    const slotAddress = inventory.index(addressBook).slotAddress(job, slot, range())
    return { name, isHealthy, address: address ?? slotAddress ?? inventory.mesh.hostOf(placed)! }
  })
  const others = inventory.written
    .service(name)!
    .targets.flatMap(({ host, name, isReady }) =>
      host === undefined ? [] : [{ name, isHealthy: isReady, address: host }],
    )
  return Object.fromEntries(
    [...ofInstances, ...others].map(({ name, address, isHealthy }) => [
      name ?? address.replace(/[.:]/g, '-'),
      { address, isHealthy },
    ]),
  )
}

/** It includes instances that do not run yet, so that their network policy is in force when they begin. */
export function writtenPortsOf(job: JobId, sources: ServiceSources): WrittenPort[] {
  return sources.inventory.written.servicesOf(job).flatMap((service) =>
    addedTo(service, sources)
      .filter(({ placed }) => placed.body.job === job)
      .flatMap(({ placed, ports }) =>
        ports.map((each) => ({ ...each, service, portName: declaredPort(placed, each, sources) })),
      ),
  )
}
