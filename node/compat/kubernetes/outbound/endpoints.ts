/** Finds the instances of a Service that an agent may send a request to. */
import type { EndpointView } from '../../../../protocol/contract/service.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { nativeNameOf } from '../translate/names.ts'
import type { ServiceName } from './destination.ts'

export type Endpoint = Pick<EndpointView, 'host' | 'port'>

/**
 * Returns only ports of tasks. Addresses that somebody has written into Endpoints do not count, or whoever may write in
 * that namespace could make agents send requests anywhere.
 */
export function endpointsOf(view: ClusterView, service: ServiceName): Endpoint[] {
  return (view.service(nativeNameOf(service))?.endpoints ?? [])
    .filter(({ healthy, isUdp, listen }) => healthy && !isUdp && listen === (service.port ?? 443))
    .filter(({ allocation }) => view.allocation(allocation) !== undefined)
    .map(({ host, port }) => ({ host, port }))
}
