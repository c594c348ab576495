/** Nodes, their resources and the agent that is asked, in the messages of Mesos. */
import { isIPv4 } from 'node:net'
import type { MemberId } from '../../../../protocol/base/id.ts'
import type { Resources } from '../../../../protocol/records/job/resources.ts'
import type { NodeBody } from '../../../../protocol/records/node.ts'
import type { Backend } from '../../../api/backend.ts'
import { mesosVersion } from '../../shared/mesos/version.ts'
import type { AgentInfo, Attribute, Id, MasterInfo, Resource } from './messages.ts'

export function resourcesOf({ cpu, memory, disk, gpu }: Resources): Resource[] {
  return scalarsOf({ cpus: cpu / 1000, mem: memory, disk, gpus: gpu })
}

/** Mesos lists no resource of which there is none. */
export function scalarsOf(amounts: { readonly [name: string]: number }): Resource[] {
  return Object.entries(amounts)
    .filter(([, value]) => value > 0)
    .map(([name, value]) => ({ name, type: 'SCALAR', scalar: { value } }))
}

/** Labels are attributes, and `region` and `zone` also make the fault domain. An offer has these fields, too. */
export function placeOf({
  host,
  labels,
}: NodeBody): Pick<AgentInfo, 'hostname' | 'attributes' | 'domain'> {
  const attributes = Object.entries(labels).map(
    ([name, value]): Attribute => ({ name, type: 'TEXT', text: { value } }),
  )
  const { region, zone } = labels
  const domain = { fault_domain: { region: { name: region ?? '' }, zone: { name: zone ?? '' } } }
  return { hostname: host, attributes, ...((region ?? zone) !== undefined && { domain }) }
}

/** The port is 0 if other machines cannot reach the node's API. */
export function agentInfoOf(
  member: MemberId,
  body: NodeBody,
): AgentInfo & { id: Id; port: number } {
  return {
    id: { value: member },
    port: body.apiPort ?? 0,
    resources: resourcesOf(body.capacity),
    ...placeOf(body),
  }
}

export function masterInfoOf(backend: Pick<Backend, 'self' | 'view' | 'api'>): MasterInfo {
  const body = backend.view().node(backend.self)?.body
  const api = new URL(backend.api())
  const [hostname, port] = [body?.host ?? api.hostname, Number(api.port || 80)]
  const domain = body && placeOf(body).domain
  // Mesos has the four bytes of the address in the order of the network, read as a number of a little-endian machine.
  const ip = isIPv4(hostname) ? Buffer.from(hostname.split('.').map(Number)).readUInt32LE() : 0
  return {
    id: backend.self,
    ip,
    port,
    hostname,
    pid: `master@${hostname}:${port}`,
    version: mesosVersion,
    ...{ address: { hostname, ip: hostname, port }, ...(domain && { domain }) },
  }
}
