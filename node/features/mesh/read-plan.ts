/** Reads from the view of the cluster what this node's tunnel has to know. */
import type { MemberId } from '../../../protocol/base/id.ts'
import { isPresent } from '../../../protocol/base/member-state.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { instanceOf } from '../../../protocol/network-policy/read-workload.ts'
import { isEnded } from '../../../protocol/records/allocation.ts'
import { isEndpoint } from './tunnel/endpoint.ts'
import type { HostPort, Peer, Ports } from './tunnel/plan.ts'

const wireGuardKey = /^[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]=$/

/** Returns undefined unless the member holds a block and has keys. A revoked member holds none. */
export function readPeer(view: ClusterView, member: MemberId): Peer | undefined {
  const block = view.blockOf(member)
  const body = view.nodeBody(member)
  const { key, certificate, relayPort, endpoints = [] } = body?.mesh ?? {}
  if (member === view.self || block === undefined || body === undefined) return undefined
  // `wg` refuses a whole command for one bad value.
  if (!key || !wireGuardKey.test(key) || !certificate || !relayPort) return undefined
  return {
    block,
    key,
    certificate,
    relayPort,
    endpoints: endpoints.filter(isEndpoint),
    ...(body.relays && { relays: body.relays }),
    offersRelay: body.offersRelay === true,
    isPresent: isPresent(view.memberState(member)),
  }
}

/** Instances that began before the mesh keep their open ports, because their callers use the plain address. */
export function readPorts(view: ClusterView): Ports {
  const closed: HostPort[] = []
  const forwarded: HostPort[] = []
  for (const placed of view.allocations({ member: view.self })) {
    const { host, address, state, job } = placed.body
    if (host === undefined || isEnded(state)) continue
    const { ports } = instanceOf(view, placed, view.specs(job)?.activeSpec)
    for (const { protocol, host: port, isPublished } of ports.filter(({ isBound }) => !isBound))
      if (!isPublished) closed.push({ protocol, port })
      // The rules for an instance with its own address forward its ports already.
      else if (address === undefined) forwarded.push({ protocol, port })
  }
  return { closed, forwarded }
}
