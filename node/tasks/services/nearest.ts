/** Which instances of a service are near: the network between two zones is slower, and often costs money. */
import type { MemberId } from '../../../protocol/base/id.ts'
import type { EndpointView } from '../../../protocol/contract/service.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'

type Compared = Pick<EndpointView, 'healthy' | 'member'>

/** Healthy ones come before all others. */
export function nearestFirst(view: ClusterView): (a: Compared, b: Compared) => number {
  const distanceOf = distances(view)
  return (a, b) =>
    Number(b.healthy) - Number(a.healthy) || distanceOf(a.member) - distanceOf(b.member)
}

/** 0 for the node that answers, 1 for those in its zone, and 2 for the others. */
function distances(view: ClusterView): (member: MemberId) => number {
  const zones = new Map<MemberId, string | undefined>()
  const zoneOf = (member: MemberId) => {
    if (!zones.has(member)) zones.set(member, view.node(member)?.body?.labels.zone)
    return zones.get(member)
  }
  return (member) => {
    if (member === view.self) return 0
    const own = zoneOf(view.self)
    return own !== undefined && zoneOf(member) === own ? 1 : 2
  }
}
