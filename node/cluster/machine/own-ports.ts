/**
 * Keeps external endpoints of services away from the ports that this machine has opened for tasks and services. Network
 * policies trust the proxies of the machine, so such an endpoint would be a way around them. Other nodes need no such
 * care, because they reach these ports as any outside client does.
 */
import { networkInterfaces } from 'node:os'
import { byPort, usualNodePorts } from '../../../protocol/commands/node-ports.ts'
import type { ExternalEndpoint, ServiceView } from '../../../protocol/contract/service.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { isEnded } from '../../../protocol/records/allocation.ts'
import { readOrEmpty } from '../../base/attempt.ts'

export function withoutOwnPorts(view: ClusterView): ClusterView {
  if (view.writtenServices().length === 0) return view
  let ofTasks: Set<number> | undefined
  let addresses: Set<string> | undefined
  const isOwn = ({ host, port }: ExternalEndpoint): boolean => {
    ofTasks ??= portsOfTasks(view)
    if (!ofTasks.has(port) && !mayBeNodePort(view, port)) return false
    addresses ??= ownAddresses()
    return addresses.has(host)
  }
  const ofService = (service: ServiceView): ServiceView =>
    service.external
      ? { ...service, external: service.external.filter((each) => !isOwn(each)) }
      : service
  return {
    ...view,
    service: (name) => {
      const service = view.service(name)
      return service && ofService(service)
    },
    services: (prefix) => view.services(prefix).map(ofService),
  }
}

function portsOfTasks(view: ClusterView): Set<number> {
  const live = view.allocations({ member: view.self }).filter(({ body }) => !isEnded(body.state))
  return new Set(live.flatMap(({ body }) => Object.values(body.ports)))
}

function mayBeNodePort(view: ClusterView, port: number): boolean {
  const { first, count } = usualNodePorts
  return (port >= first && port < first + count) || view.index(byPort).countWith(String(port)) > 0
}

/** Node.js leaves out the interfaces without a carrier, such as an unused bridge. The kernel's table has them. */
function ownAddresses(): Set<string> {
  const listed = Object.values(networkInterfaces()).flatMap((each) => each ?? [])
  const table = readOrEmpty('/proc/net/fib_trie')
  const routed = [...table.matchAll(/-- ([\d.]+)\n(?:\s+\/.*\n)*?\s+\/32 host LOCAL/g)]
  return new Set([...listed.map(({ address }) => address), ...routed.map(([, ip]) => ip!)])
}
