/** Reads from the view of the cluster what this node's tunnel has to know. */
import type { MemberId } from '../../../protocol/base/id.ts'
import { isPresent } from '../../../protocol/base/member-state.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { type AllocationBody, isEnded } from '../../../protocol/records/allocation.ts'
import { isPublished } from '../../../protocol/records/job/task.ts'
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
  for (const { body } of view.allocations({ member: view.self })) {
    if (body.host === undefined || isEnded(body.state)) continue
    for (const [name, port] of Object.entries(body.ports)) {
      const spec = portSpecOf(view, body, name)
      if (spec === undefined) closed.push({ protocol: 'tcp', port }, { protocol: 'udp', port })
      else if (!isPublished(spec)) closed.push({ protocol: spec.protocol ?? 'tcp', port })
      // The rules for an instance with its own address forward its ports already.
      else if (body.address === undefined)
        forwarded.push({ protocol: spec.protocol ?? 'tcp', port })
    }
  }
  return { closed, forwarded }
}

/** The job's active version decides, so a port is closed or opened as soon as that is submitted. */
function portSpecOf(view: ClusterView, { job }: AllocationBody, name: string) {
  const tasks = view.specs(job)?.activeSpec.tasks ?? []
  return tasks.flatMap(({ ports = [] }) => ports).find((port) => port.name === name)
}
