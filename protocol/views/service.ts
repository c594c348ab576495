/** The services as this member knows them: their addresses, and where their instances are reached. */

import { compareText, type JobId, type MemberId } from '../base/id.ts'
import { lowerBound } from '../base/list.ts'
import { remembered } from '../base/remembered.ts'
import { withPrefix } from '../base/sorted-keys.ts'
import { byPort, nodePortOwner } from '../commands/node-ports.ts'
import type { EndpointView, ServiceHost, ServiceView } from '../contract/service.ts'
import { addressBook } from '../discovery/address-book.ts'
import type { AddressRange } from '../discovery/address-range.ts'
import { type OfferedService, serviceView } from '../discovery/service-index.ts'
import type { Job } from '../placement/job/job.ts'
import { servedPortOf } from '../placement/job/proven-version.ts'
import type { PlacementContext } from '../placement/state/context.ts'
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
  stackLabel,
} from '../records/job/service.ts'
import { tagsOf } from '../records/job/tags.ts'
import { kinds } from '../records/kinds.ts'
import { type ServiceDocument, servicePrefix, subjectOf } from '../records/service-documents.ts'
import { externalEndpoints, hostsOf, writtenEndpoints } from './written-service.ts'

export interface ServiceSources {
  readonly inventory: Inventory
  readonly context: Pick<PlacementContext, 'versions'>
  readonly isLost: (placed: Placed) => boolean
  /** Whether the node is absent, and has neither left nor been forgotten or revoked. */
  readonly isMissing: (member: MemberId) => boolean
  readonly range: () => AddressRange
}

/** Finds jobs by the full names of their services. */
export const byService = byTerms(({ id, spec }) =>
  spec.services.map(({ name }) => serviceIn(id, name)),
)

/** The services that jobs offer or that have a document, sorted. */
export function serviceNamesOf(inventory: Inventory, prefix: string): readonly string[] {
  return withPrefix(unionOf(inventory.index(byService).terms(), inventory.written.names()), prefix)
}

/** Both lists stay the same arrays until a name comes or goes, so most reads merge nothing. */
const unionOf = remembered((offered: readonly string[], written: readonly string[]) => {
  const others = written.filter((name) => offered[lowerBound(offered, (it) => it < name)] !== name)
  return others.length === 0 ? offered : offered.concat(others).sort(compareText)
})

/** Returns the name of the service whose document has this key, or undefined for any other key. */
export function serviceOfKey(key: string): string | undefined {
  if (!kinds.document.isKindOf(key)) return undefined
  return subjectOf(kinds.document.idsOf(key)[0], servicePrefix)
}

const nothingOffered: OfferedService = { ports: [], udpPorts: [], isSticky: false }

export function viewService(name: string, sources: ServiceSources): ServiceView | undefined {
  const { inventory, isLost, range } = sources
  const ids = inventory.index(byService).idsWith(name)
  const document = inventory.written.service(name)
  if (ids.length === 0 && document === undefined) return undefined
  let offered = nothingOffered
  const endpoints: EndpointView[] = []
  const hasLeft = ({ body }: Placed): boolean =>
    inventory.written.instance(body.id)?.leaves.includes(name) === true
  for (const id of ids) {
    const job = inventory.job(id)!
    const services = job.spec.services.filter((each) => serviceIn(id, each.name) === name)
    for (const service of services) offered = withOffer(offered, job, service, inventory)
    for (const placed of inventory.allocationsOf(id))
      if (placed.body.state === 'running' && !isLost(placed) && !hasLeft(placed))
        endpoints.push(
          ...services.flatMap((each) => endpointOf(job, each, placed, inventory) ?? []),
        )
  }
  const address = inventory.index(addressBook).addressOf(name, range())
  if (document === undefined) return serviceView(name, address, offered, endpoints)
  const all = distinct([...endpoints, ...writtenEndpoints(name, sources)])
  const external = externalEndpoints(document, sources)
  // Jobs without slot names, such as system jobs, are reached at the address of the service.
  const hasHosts = document.isHeadless && (ids.length === 0 || offered.slotNames !== undefined)
  return {
    ...serviceView(name, address, withDocument(offered, document, inventory), all),
    ...(external.length > 0 && { external }),
    ...(hasHosts && {
      hosts: { ...namedInstances(name, endpoints, sources), ...hostsOf(name, sources) },
    }),
  }
}

/** The instances that their slots do not describe: those with a `hostname` or a `meshPort`. */
function namedInstances(
  name: string,
  endpoints: readonly EndpointView[],
  { inventory, range }: ServiceSources,
): { [name: string]: ServiceHost } {
  const named = endpoints.flatMap(({ job, allocation, healthy: isHealthy }) => {
    const { services } = inventory.job(job)!.spec
    const { hostname, meshPort, slotNames } = services.find(
      (it) => serviceIn(job, it.name) === name,
    )!
    if (slotNames === undefined || (hostname ?? meshPort) === undefined) return []
    const { slot, address: own } = inventory.allocation(allocation)!.body
    const address = own ?? inventory.index(addressBook).slotAddress(job, slot, range())
    return address ? [[hostname ?? `${slotNames}-${slot}`, { address, isHealthy }]] : []
  })
  return Object.fromEntries(named)
}

function distinct(endpoints: readonly EndpointView[]): EndpointView[] {
  const alike = Map.groupBy(
    endpoints,
    (it) => `${it.allocation} ${it.listen} ${it.port} ${it.isUdp}`,
  )
  return [...alike.values()].map(([first]) => first!)
}

/** A job that has a node port keeps it. */
function withDocument(
  offered: OfferedService,
  { ports, isSticky = false }: ServiceDocument,
  inventory: Inventory,
): OfferedService {
  const listening = (isWanted: boolean): number[] =>
    ports.flatMap(({ listen, isUdp = false }) => (isUdp === isWanted ? [listen] : []))
  const free = ports.flatMap(({ listen, nodePort }) =>
    nodePort === undefined || inventory.index(byPort).countWith(String(nodePort)) > 0
      ? []
      : [[nodePort, listen]],
  )
  return {
    ...offered,
    ...(free.length > 0 && { nodePorts: { ...offered.nodePorts, ...Object.fromEntries(free) } }),
    ports: [...offered.ports, ...listening(false)],
    udpPorts: [...offered.udpPorts, ...listening(true)],
    isSticky: offered.isSticky || isSticky,
  }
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
    ...(service.aliases && { aliases: [...(before.aliases ?? []), ...service.aliases] }),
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
  const meshPort = Object.hasOwn(body.ports, service.port) ? undefined : service.meshPort
  const nodeHost = inventory.mesh.hostOf({ member, body })
  const host = meshPort && nodeHost ? body.address : nodeHost
  const port = meshPort?.number ?? servedPortOf({ spec, proven }, service, body)
  if (host === undefined || port === undefined || !leadsTo(service, body)) return undefined
  const healthy = isServing(body) || (service.evenUnhealthy === true && !spec.labels[stackLabel])
  return {
    allocation: body.id,
    job,
    member,
    host,
    port,
    healthy,
    ...(service.evenUnhealthy && !healthy && { isLastResort: true }),
    ...(body.healthy && body.isStandby && { isStandby: true }),
    portName: service.port,
    listen: listenPortOf(spec.tasks, service),
    isUdp: isUdp(spec.tasks, service),
    weight: service.weight ?? 1,
    tags: tagsOf(service, body, inventory.node(member)),
  }
}
