/** Which instances of a service are near: the network between two zones is slower, and often costs money. */
import type { MemberId } from '../../../protocol/base/id.ts'
import type { EndpointView } from '../../../protocol/contract/service.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { siteOf } from '../../../protocol/records/node.ts'

type Compared = Pick<EndpointView, 'healthy' | 'member'>

/** Healthy ones come before all others. */
export function nearestFirst(view: ClusterView): (a: Compared, b: Compared) => number {
  const distanceOf = distances(view)
  return (a, b) =>
    Number(b.healthy) - Number(a.healthy) || distanceOf(a.member) - distanceOf(b.member)
}

/** 0 for the node that answers, 1 for those in its zone, 2 for the others in its site, and 3 for the rest. */
function distances(view: ClusterView): (member: MemberId) => number {
  const own = view.nodeBody(view.self)
  return (member) => {
    if (member === view.self) return 0
    const other = view.nodeBody(member)
    if (siteOf(other) !== siteOf(own)) return 3
    return own?.labels.zone !== undefined && other?.labels.zone === own.labels.zone ? 1 : 2
  }
}
