/**
 * The cluster as programs of this machine have to connect to it. Records list a node at its advertised address.
 * Behind a NAT without hairpinning the node itself does not reach that, so its own instances are listed at the bind
 * address here.
 */
import type { ServiceView } from '../../../protocol/contract/service.ts'
import type { ClusterView, NodeBrief } from '../../../protocol/contract/view.ts'
import { withoutOwnPorts } from './own-ports.ts'

export function localView(whole: ClusterView): ClusterView {
  const view = withoutOwnPorts(whole)
  const { bindHost: host, host: advertised } = view.nodeBody(view.self) ?? {}
  if (host === undefined) return view
  const ofNode = <T extends NodeBrief>(node: T): T =>
    node.id === view.self && node.body ? { ...node, body: { ...node.body, host } } : node
  const ofService = <T extends Pick<ServiceView, 'endpoints'>>(service: T): T => ({
    ...service,
    endpoints: service.endpoints.map((each) =>
      each.member === view.self && each.host === advertised ? { ...each, host } : each,
    ),
  })
  return {
    ...view,
    node: (member) => {
      const node = view.node(member)
      return node && ofNode(node)
    },
    hostOf: (each) =>
      each.member === view.self && each.body.host === undefined ? host : view.hostOf(each),
    nodes: () => view.nodes().map(ofNode),
    nodeBriefs: () => view.nodeBriefs().map(ofNode),
    service: (name) => {
      const service = view.service(name)
      return service && ofService(service)
    },
    services: (prefix) => view.services(prefix).map(ofService),
    slots: (job) => view.slots(job).map(ofService),
  }
}
