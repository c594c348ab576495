/** Reads from the view of the cluster what a template learns about a service. */
import type { ServiceView } from '../../../protocol/contract/service.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { RuntimeFailure } from '../runtime/runtime.ts'
import type { FoundService } from '../templates/functions.ts'
import type { Resolver } from './resolver/resolver.ts'
import { servicePlaces } from './service-variables.ts'

/** `name` has the folder in it. `hasAddresses` says whether this machine serves virtual IPs. */
export function findService(
  view: Pick<ClusterView, 'service' | 'nodeBody'>,
  name: string,
  hasAddresses: boolean,
): FoundService | undefined {
  const service = view.service(name)
  if (service === undefined) return undefined
  // A job may offer one port at several ports of the virtual IP. That is still one instance.
  const distinct = Map.groupBy(
    service.endpoints.filter(({ healthy }) => healthy),
    ({ allocation, port }) => `${allocation} ${port}`,
  )
  const instances = [...distinct.values()].map((same) => {
    const { allocation, member, host, port } = same[0]!
    const tags = [...new Set(same.flatMap((each) => each.tags))]
    return { id: allocation, node: view.nodeBody(member)?.name ?? member, host, port, tags }
  })
  return { instances, place: Object.values(servicePlaces([service], hasAddresses))[0] }
}

/** In this view, reading an unknown service throws. So a template never takes it for one without instances. */
export function resolvedView(view: ClusterView, resolver: Resolver): ClusterView {
  const service = (name: string): ServiceView | undefined => {
    const found = resolver.lookUp(name)
    if (found !== 'unknown') return found.service
    throw new RuntimeFailure(
      'service-unknown',
      `the node is still looking up the service ${name}`,
      true,
    )
  }
  return { ...view, service }
}
