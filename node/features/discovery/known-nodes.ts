/** Decides when a restarted agent may replace the routes that its predecessor has left with the proxies. */
import { isPresent } from '../../../protocol/base/member-state.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { firstIdOf, kinds } from '../../../protocol/records/kinds.ts'
import type { Completeness } from '../../tasks/services/resolver/replica-state.ts'

/**
 * Whether the agent can tell which nodes are down. Its member journal lags, so a node that is absent there may have
 * joined or returned. Only another agent can confirm the absence.
 */
export function knowsNodes(view: ClusterView, replica: Completeness): boolean {
  if (replica === 'complete') return true
  return view
    .keys(kinds.node.prefix)
    .map(firstIdOf)
    .every((member) => isPresent(view.memberState(member)) || view.nodeBody(member)?.isLeaving)
}
