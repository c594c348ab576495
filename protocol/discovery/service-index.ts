/**
 * Where each service is, as the local replica knows it. This is the answer when the DHT does not give one in time. It
 * only groups the endpoints that it is given; which allocations have one is decided by the core.
 */
import { compareText } from '../base/id.ts'
import { sortedEntries } from '../base/order.ts'
import type { EndpointView, ServiceView } from '../contract/service.ts'

export type NamedEndpoint = EndpointView & { readonly service: string }

/** What the jobs say about a service. Ports may be there twice. */
export type OfferedService = Pick<
  ServiceView,
  'ports' | 'udpPorts' | 'isSticky' | 'slotNames' | 'nodePorts' | 'scaled'
>

/** Sorted by name of the service. In each, healthy endpoints come first, then they are sorted by allocation. */
export function serviceViews(
  offered: ReadonlyMap<string, OfferedService>,
  endpoints: Iterable<NamedEndpoint>,
  addresses: ReadonlyMap<string, string>,
): ServiceView[] {
  const byName = new Map<string, EndpointView[]>([...offered.keys()].map((name) => [name, []]))
  for (const { service, ...endpoint } of endpoints) byName.get(service)?.push(endpoint)
  return sortedEntries(byName).map(([name, found]) => {
    const { ports, udpPorts, isSticky, slotNames, nodePorts, scaled } = offered.get(name)!
    return {
      name,
      address: addresses.get(name),
      ports: sortedOnce(ports),
      udpPorts: sortedOnce(udpPorts),
      isSticky,
      ...(nodePorts && { nodePorts }),
      ...(slotNames && { slotNames }),
      ...(scaled && { scaled }),
      endpoints: found.sort(compareEndpoints),
    }
  })
}

function sortedOnce(ports: readonly number[]): number[] {
  return [...new Set(ports)].sort((a, b) => a - b)
}

function compareEndpoints(a: EndpointView, b: EndpointView): number {
  return (
    Number(b.healthy) - Number(a.healthy) ||
    compareText(a.allocation, b.allocation) ||
    a.port - b.port
  )
}
