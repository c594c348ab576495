/** The DNS records of what is in the cluster, without the names to which they belong. */
import { isIP } from 'node:net'
import { type Answer, answer, type RecordType } from '@dnsquery/dns-packet'
import { domain, memberName, meshName, nodeName } from '../../../tasks/services/full-names.ts'
import type {
  Instance,
  InstancesByPort,
  NamedNode,
  NamedService,
  NamedSlot,
  NameTable,
} from '../table.ts'
import { headerLength } from './query.ts'

export interface DnsRecord {
  readonly type: RecordType
  readonly ttl: number
  readonly data: unknown
}

/** A service keeps its address. Instances move. */
const serviceTtl = 30
export const movingTtl = 2
/** A client first asks the instances in its own zone, and those in other sites last. */
const nearPriority = 1
const farPriority = 2
const otherSitePriority = 3
const nameServer = `ns.${domain}`

export type Nodes = Pick<NameTable, 'self' | 'nodes'>
export type Place = Pick<Instance, 'node' | 'port' | 'weight'> & Pick<NamedSlot, 'host'>

export function addressRecords(hosts: Iterable<string>, ttl = movingTtl): DnsRecord[] {
  return [...new Set(hosts)].flatMap((data) => {
    const version = isIP(data)
    return version === 0 ? [] : [{ type: version === 4 ? 'A' : 'AAAA', ttl, data } as const]
  })
}

export function placeRecords(places: readonly Place[], { self = '', nodes }: Nodes): DnsRecord[] {
  const zone = nodes[self]?.zone
  return places.flatMap(({ node: id, host, port, weight = 1 }) => {
    const node = nodes[id]
    if (node === undefined) return []
    const isNear = id === self || (zone !== undefined && node.zone === zone)
    const inSite = isNear ? nearPriority : farPriority
    const priority = node.site === nodes[self]?.site ? inSite : otherSitePriority
    const target = host !== undefined && host === node.meshHost ? meshName : nodeName
    const data = { priority, weight, port, target: target(node.name) }
    return [{ type: 'SRV', ttl: movingTtl, data }]
  })
}

export function serviceRecords(service: NamedService, nodes: Nodes): DnsRecord[] {
  const { address, ports, udpPorts = {}, members } = service
  if (members !== undefined)
    return memberRecords(service, Object.keys({ ...ports, ...udpPorts }).slice(0, 1))
  return [
    ...addressRecords([address], serviceTtl),
    ...placeRecords([...instancesOf(ports), ...instancesOf(udpPorts)], nodes),
    ...Object.keys(ports).map((port) => textRecord({ port })),
    ...Object.keys(udpPorts).map((port) => textRecord({ port, protocol: 'udp' })),
  ]
}

/** Of a service whose name leads to its slots: the addresses of the healthy ones, and these ports at each. */
export function memberRecords(
  { name, members = {} }: NamedService,
  ports: readonly string[],
): DnsRecord[] {
  const healthy = Object.entries(members).filter(([, { isHealthy }]) => isHealthy)
  const places = healthy.flatMap(([member]) =>
    ports.map((port): DnsRecord => {
      const data = {
        priority: nearPriority,
        weight: 1,
        port: Number(port),
        target: memberName(member, name),
      }
      return { type: 'SRV', ttl: movingTtl, data }
    }),
  )
  return [...addressRecords(healthy.map(([, { address }]) => address)), ...places]
}

export function instancesOf(ports: InstancesByPort = {}): Instance[] {
  return Object.values(ports).flat()
}

/** The agents whose API other machines reach. */
export function apiInstances(nodes: NameTable['nodes']): Instance[] {
  return Object.entries(nodes).flatMap(([node, { host, apiPort: port }]) =>
    port === undefined ? [] : [{ node, host, port }],
  )
}

export function nodeRecords({ host, zone }: NamedNode): DnsRecord[] {
  return [...addressRecords([host]), ...(zone === undefined ? [] : [textRecord({ zone })])]
}

export type Slots = readonly (readonly [string, NamedSlot])[]

/** `slots` are by their numbers. */
export function slotRecords(slots: Slots, nodes: Nodes): DnsRecord[] {
  const hosts = slots.flatMap(
    ([, { node, host, address }]) => address ?? host ?? nodes.nodes[node]?.host ?? [],
  )
  const texts = slots.map(([slot, { node, ports }]) => {
    const ofPorts = Object.entries(ports).map(([name, port]) => [`port.${name}`, port])
    const name = nodes.nodes[node]?.name ?? node
    return textRecord({ slot, node: name, ...Object.fromEntries(ofPorts) })
  })
  return [...addressRecords(hosts), ...placeRecords(placesOf(slots), nodes), ...texts]
}

/** Where the ports of slots are, or those with this name. */
export function placesOf(slots: Slots, wanted?: string): Place[] {
  return slots.flatMap(([, { node, host, ports }]) =>
    Object.entries(ports)
      .filter(([name]) => wanted === undefined || name === wanted)
      .map(([, port]) => ({ node, host, port })),
  )
}

/** As DNS-SD has it: a text for each key. */
function textRecord(of: { readonly [key: string]: string | number }): DnsRecord {
  const data = Object.entries(of).map(([key, value]) => `${key}=${value}`.slice(0, 255))
  return { type: 'TXT', ttl: movingTtl, data }
}

/** It also says for how long others may remember that there is no answer. */
export const authority: DnsRecord = {
  type: 'SOA',
  ttl: movingTtl,
  data: {
    ...{ mname: nameServer, rname: `root.${domain}`, serial: 1 },
    ...{ refresh: 60, retry: 60, expire: 60, minimum: movingTtl },
  },
}

/** What the domain says of itself. */
export const apexRecords: DnsRecord[] = [
  authority,
  { type: 'NS', ttl: serviceTtl, data: nameServer },
]

export function pointerRecord(name: string): DnsRecord {
  return { type: 'PTR', ttl: movingTtl, data: name }
}

/** The bytes of a record. In place of a name they point to that of the question, which is behind the header. */
export function toBytes({ type, ttl, data }: DnsRecord): Uint8Array {
  const encoded = answer.encode({ name: '.', type, ttl, data } as Answer)
  return Buffer.concat([Buffer.from([0xc0, headerLength]), encoded.subarray(1)])
}
