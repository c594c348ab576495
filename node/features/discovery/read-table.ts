/** Reads from the view of the cluster what the names process serves. */
import { isPresent } from '../../../protocol/base/member-state.ts'
import type { EndpointView, ServiceView, SlotView } from '../../../protocol/contract/service.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { AddressRange } from '../../../protocol/discovery/address-range.ts'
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

type View = Pick<
  ClusterView,
  'self' | 'time' | 'services' | 'slots' | 'addresses' | 'nodes' | 'allocations' | 'variables'
>

/** `api` is the URL at which the agent's API listens. */
export function readTable(view: View, api: string, range: AddressRange): NameTable {
  const nodes = readNodes(view)
  const resolvers = [...view.addresses()].flatMap(([name, address]) =>
    name.endsWith('/') ? [[name.slice(0, -1), address]] : [],
  )
  const slots = view.slots()
  return {
    self: view.self,
    cidr: range.cidr,
    services: view
      .services()
      .flatMap((each) => toNamed(each).map((named) => ({ ...named, ...membersOf(each, slots) }))),
    ...aliasesOf(view),
    slots: slots.flatMap(toNamed),
    api: apiAt(new URL(api), view.self, range.api),
    resolvers: Object.fromEntries(resolvers),
    nodes,
    jobs: jobsOf(view, nodes, slots),
  }
}

/** Returns the nodes that are there, by id. */
export function readNodes(view: Pick<View, 'nodes' | 'time'>): NameTable['nodes'] {
  const nodes: { [id: string]: NamedNode } = {}
  for (const { id, state, body } of view.nodes()) {
    // Where an agent was told to leave its tasks running, they are there, though no agent is.
    const isAway = body?.awayUntil != null && view.time() < body.awayUntil
    if (body === undefined || !(isPresent(state) || isAway)) continue
    const { name, host, labels, apiPort, serviceCidr } = body
    const agent = parseHostPort(toHostPort(body.addresses[0] ?? '') ?? '')
    const place = { name, host, zone: labels.zone, agent, ...(apiPort && { apiPort }) }
    const range = serviceCidr !== undefined && { serviceCidr }
    nodes[id] = { ...place, ...range, ...(state === 'suspect' && { isSuspect: true }) }
  }
  return nodes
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

/** Nothing if it has no address. */
function toNamed(service: ServiceView): NamedService[] {
  const { name, address, ports, udpPorts, isSticky, nodePorts, endpoints } = service
  if (address === undefined) return []
  const [udp, tcp] = [true, false].map((type) => endpoints.filter(({ isUdp }) => isUdp === type))
  const byProtocol = { ports: instancesAt(ports, tcp!), udpPorts: instancesAt(udpPorts, udp!) }
  const more = { ...(nodePorts && { nodePorts }), ...meteredOf([[service, 1]]) }
  return [{ name, address, ...byProtocol, isSticky, ...more }]
}

function membersOf(
  { slotNames, endpoints }: ServiceView,
  slots: readonly SlotView[],
): Pick<NamedService, 'members'> {
  if (slotNames === undefined) return {}
  const healthy = new Set(endpoints.flatMap((each) => (each.healthy ? [each.allocation] : [])))
  const members = slots.flatMap(({ job, slot, address, endpoints: [first] }) => {
    if (address === undefined || !Object.hasOwn(slotNames, job)) return []
    return [
      [`${slotNames[job]}-${slot}`, { address, isHealthy: healthy.has(first?.allocation ?? '') }],
    ]
  })
  return { members: Object.fromEntries(members) }
}

/** The variable `shop/db.cname` makes `db` of the folder `shop` another name for its value. */
function aliasesOf(view: View): Pick<NameTable, 'aliases'> {
  const aliases = view
    .variables()
    .flatMap(({ name, value }) =>
      name.endsWith('.cname')
        ? [[name.slice(0, -'.cname'.length), value.trim().toLowerCase().replace(/\.$/, '')]]
        : [],
    )
  return aliases.length === 0 ? {} : { aliases: Object.fromEntries(aliases) }
}

function jobsOf(
  view: View,
  nodes: NameTable['nodes'],
  slots: readonly SlotView[],
): NameTable['jobs'] {
  // An allocation may name any job, also `__proto__`.
  const jobs = new Map<string, { [slot: string]: NamedSlot }>()
  const slotsOf = (job: string) => jobs.get(job) ?? jobs.set(job, {}).get(job)!
  for (const { member, state, body } of view.allocations())
    if (state === 'running' && nodes[member] !== undefined)
      slotsOf(body.job)[body.slot] = { node: member, ports: body.ports }
  for (const { job, slot, address } of slots)
    slotsOf(job)[slot] = { node: '', ports: {}, ...slotsOf(job)[slot], address }
  return Object.fromEntries(jobs)
}

/** A port without a healthy instance is there as well, so that it need not be opened again after a moment. */
function instancesAt(
  ports: readonly number[],
  endpoints: readonly EndpointView[],
): InstancesByPort {
  const found = Object.fromEntries(ports.map((port) => [port, [] as Instance[]]))
  for (const endpoint of endpoints)
    if (isCallable(endpoint)) found[endpoint.listen ?? 0]?.push(toInstance(endpoint))
  return found
}

/** Records may have the port 0, an empty host or a null byte. Node.js throws for these, which would end a proxy. */
export function isCallable({ healthy, host, port }: EndpointView): boolean {
  return healthy && port > 0 && host !== '' && !host.includes('\0')
}

export function toInstance({ member: node, host, port, portName, weight }: EndpointView): Instance {
  return { node, host, port, portName, ...(weight !== 1 && { weight }) }
}
