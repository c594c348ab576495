/** Reads from the view of the cluster what a template learns about a service. */
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { FoundService } from '../templates/functions.ts'
import { servicePlaces } from './service-variables.ts'

/** `name` has the folder in it. `hasAddresses` says whether this machine serves virtual IPs. */
export function findService(
  view: Pick<ClusterView, 'service' | 'nodeBody'>,
  name: string,
  hasAddresses: boolean,
): FoundService | undefined {
  const service = view.service(name)
  if (service === undefined) return undefined
  const instances = service.endpoints
    .filter(({ healthy }) => healthy)
    .map(({ allocation, member, host, port, tags }) => {
      return { id: allocation, node: view.nodeBody(member)?.name ?? member, host, port, tags }
    })
  return { instances, place: Object.values(servicePlaces([service], hasAddresses))[0] }
}
