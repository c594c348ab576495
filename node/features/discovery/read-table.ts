/** Reads from the view of the cluster what the names process serves. */

import type { AllocationId, JobId, MemberId, Millis } from '../../../protocol/base/id.ts'
import { isPresent } from '../../../protocol/base/member-state.ts'
import type { EndpointView, ServiceView, SlotView } from '../../../protocol/contract/service.ts'
import type { ClusterView, NodeView } from '../../../protocol/contract/view.ts'
import type { AddressRange } from '../../../protocol/discovery/address-range.ts'
import { instanceOf } from '../../../protocol/network-policy/read-workload.ts'
import { nodeAddressIn } from '../../../protocol/records/mesh-range.ts'
import { siteOf } from '../../../protocol/records/node.ts'
import { ownAllocations } from '../../api/whole-cluster.ts'
import { parseHostPort, toHostPort } from '../../cluster/network/wire/address.ts'
import { meteredOf } from '../autoscale/traffic/metered.ts'
import type {
  Instance,
  InstancesByPort,
  NamedNode,
  NamedService,
  NamedSlot,
  NameTable,
} from './table.ts'

/** Returns the parts that never change. `api` is the URL at which the agent's API listens. */
export function readOwnParts(
  self: MemberId,
  api: string,
  range: AddressRange,
): Pick<NameTable, 'self' | 'cidr' | 'api'> {
  return { self, cidr: range.cidr, api: apiAt(new URL(api), self, range.api) }
}

/** Returns the nodes that are there, by id. */
export function readNodes(
  view: Pick<ClusterView, 'nodes' | 'time' | 'blockOf'>,
): NameTable['nodes'] {
  const nodes: { [id: string]: NamedNode } = {}
  for (const each of view.nodes()) {
    const node = readNode(each, view.time(), view.blockOf(each.id))
    if (node !== undefined) nodes[each.id] = node
  }
  return nodes
}

/** Undefined for a node that is not there. */
export function readNode(
  { state, body }: NodeView,
  time: Millis,
  block?: string,
): NamedNode | undefined {
  // Where an agent was told to leave its tasks running, they are there, though no agent is.
  const isAway = body?.awayUntil != null && time < body.awayUntil
  if (body === undefined || !(isPresent(state) || isAway)) return undefined
  const { name, host, labels, apiPort, serviceCidr } = body
  const agent = parseHostPort(toHostPort(body.addresses[0] ?? '') ?? '')
  const place = { name, host, zone: labels.zone, agent, ...(apiPort && { apiPort }) }
  const range = serviceCidr !== undefined && { serviceCidr }
  const site = siteOf(body)
  const way = { ...(site !== undefined && { site }), ...(body.relays && { isRelayed: true }) }
  const mesh = block !== undefined && { meshHost: nodeAddressIn(block) }
  return { ...place, ...way, ...range, ...mesh, ...(state === 'suspect' && { isSuspect: true }) }
}

/** Undefined if there is no such service, or it has no address. */
export function readService(view: ClusterView, name: string): NamedService | undefined {
  const service = view.service(name)
  const named = service && toNamed(service)
  const aliases = service?.aliases && { aliases: service.aliases }
  return named && { ...named, ...membersOf(service, view), ...aliases }
}

/** Libraries for Mesos add 5050 to a master without a port. */
const apiPorts = [80, 443, 5050]

/** An API that listens on all addresses also does so on this one. */
function apiAt({ hostname, port }: URL, node: string, address: string): NamedService {
  const host = ['0.0.0.0', '[::]'].includes(hostname) ? '127.0.0.1' : hostname
  const instance = { node, host: host.replace(/^\[|\]$/g, ''), port: Number(port) }
  // A kubeconfig names the agents' own port, so that it also works where the name leads to their machines.
  return {
    name: 'api',
    address,
    ports: Object.fromEntries([...apiPorts, instance.port].map((each) => [each, [instance]])),
  }
}

/** Undefined if it has no address. */
export function toNamed(service: ServiceView): NamedService | undefined {
  const { name, address, ports, udpPorts, isSticky, nodePorts } = service
  if (address === undefined) return undefined
  const endpoints = allEndpointsOf(service)
  const [udp, tcp] = [true, false].map((type) => endpoints.filter(({ isUdp }) => isUdp === type))
  const byProtocol = { ports: instancesAt(ports, tcp!), udpPorts: instancesAt(udpPorts, udp!) }
  const more = { ...(nodePorts && { nodePorts }), ...meteredOf([[service, 1]]) }
  return { name, address, ...byProtocol, isSticky, ...more }
}

/** Returns the endpoints in the cluster and the external ones, which have no allocation, job or node. */
export function allEndpointsOf({ endpoints, external = [] }: ServiceView): EndpointView[] {
  const nobody = { allocation: '', job: '', member: '', weight: 1, tags: [] }
  return [...endpoints, ...external.map((each) => ({ ...nobody, ...each }))]
}

function membersOf(
  { slotNames, endpoints, hosts }: ServiceView,
  view: ClusterView,
): Pick<NamedService, 'members'> {
  if (slotNames === undefined) return hosts === undefined ? {} : { members: hosts }
  const slots = Object.keys(slotNames).flatMap((job) => view.slots(job))
  const healthy = new Set(endpoints.flatMap((each) => (each.healthy ? [each.allocation] : [])))
  const named = new Set(
    Object.values(hosts ?? {}).flatMap((it) => (it.isHealthy ? it.address : [])),
  )
  const members = slots.flatMap(({ job, slot, address, endpoints: ports }) => {
    if (address === undefined) return []
    const [first] = ports
    const own = first && ownAddressOf(view, first.allocation, endpoints)
    // An instance with a second name is listed once.
    const isHealthy = healthy.has(first?.allocation ?? '') && !named.has(own ?? address)
    return [[`${slotNames[job]}-${slot}`, { address: own ?? address, isHealthy }]]
  })
  return { members: { ...Object.fromEntries(members), ...hosts } }
}

/** A service that gives a port another number needs the address of the slot, where the proxy translates it. */
function ownAddressOf(
  view: ClusterView,
  allocation: AllocationId,
  endpoints: readonly EndpointView[],
): string | undefined {
  const placed = view.allocation(allocation)
  if (placed?.body.address === undefined) return undefined
  const { ports } = instanceOf(view, placed, view.specs(placed.body.job)?.activeSpec)
  const isTranslated = ({ allocation: id, port, listen }: EndpointView): boolean =>
    id === allocation &&
    ports.some(({ host, inside }) => host === port && inside !== (listen ?? inside))
  return endpoints.some(isTranslated) ? undefined : placed.body.address
}

/** The variable `shop/db.cname` makes `db` of the folder `shop` another name for its value. */
export function aliasNameOf(variable: string): string | undefined {
  return variable.endsWith('.cname') ? variable.slice(0, -'.cname'.length) : undefined
}

export function readAlias(view: ClusterView, variable: string): string | undefined {
  return view.variable(variable)?.value.trim().toLowerCase().replace(/\.$/, '')
}

/** Returns what runs in each slot of the job, or undefined if it has no such slot. */
export function readJob(
  view: ClusterView,
  job: JobId,
  addressed: readonly SlotView[],
  isThere: (member: MemberId) => boolean,
): NameTable['jobs'][string] | undefined {
  const slots: { [slot: string]: NamedSlot } = {}
  for (const { member, state, body } of ownAllocations(view, job))
    if (state === 'running' && isThere(member) && view.hostOf({ member, body }) !== undefined)
      slots[body.slot] = { node: member, ports: body.ports, ...(body.host && { host: body.host }) }
  for (const { slot, address } of addressed)
    slots[slot] = { node: '', ports: {}, ...slots[slot], address }
  return Object.keys(slots).length === 0 ? undefined : slots
}

/** A port without a healthy instance is there as well, so that it need not be opened again after a moment. */
function instancesAt(
  ports: readonly number[],
  endpoints: readonly EndpointView[],
): InstancesByPort {
  const found = Object.fromEntries(ports.map((port) => [port, [] as Instance[]]))
  for (const endpoint of endpoints)
    if (isCallable(endpoint)) found[endpoint.listen ?? 0]?.push(toInstance(endpoint))
  for (const endpoint of endpoints) {
    const instances = endpoint.isLastResort && found[endpoint.listen ?? 0]
    if (instances && instances.length === 0 && isCallable({ ...endpoint, healthy: true }))
      instances.push(toInstance(endpoint))
  }
  return found
}

/** Records may have the port 0, an empty host or a null byte. Node.js throws for these, which would end a proxy. */
export function isCallable({ healthy, host, port }: EndpointView): boolean {
  return healthy && port > 0 && host !== '' && !host.includes('\0')
}

export function toInstance({ member: node, host, port, portName, weight }: EndpointView): Instance {
  return { node, host, port, portName, ...(weight !== 1 && { weight }) }
}
