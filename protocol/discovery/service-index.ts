/** Builds the view of a service from its endpoints. The core decides which allocations have one. */
import { compareText } from '../base/id.ts'
import type { EndpointView, ServiceView } from '../contract/service.ts'

/** What the jobs say about a service. Ports may be there twice. */
export type OfferedService = Pick<
  ServiceView,
  'ports' | 'udpPorts' | 'isSticky' | 'slotNames' | 'nodePorts' | 'scaled' | 'aliases'
>

/** Healthy endpoints come first, then they are sorted by allocation. */
export function serviceView(
  name: string,
  address: string | undefined,
  { ports, udpPorts, isSticky, slotNames, nodePorts, scaled, aliases }: OfferedService,
  endpoints: readonly EndpointView[],
): ServiceView {
  return {
    name,
    address,
    ports: sortedOnce(ports),
    udpPorts: sortedOnce(udpPorts),
    isSticky,
    ...(nodePorts && { nodePorts }),
    ...(slotNames && { slotNames }),
    ...(scaled && { scaled }),
    ...(aliases && { aliases: [...new Set(aliases)].sort(compareText) }),
    endpoints: endpoints.toSorted(compareEndpoints),
  }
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
