/**
 * The nftables table of a node's tasks: address translation for instances with their own address, and the hooks that
 * send new connections through the gates of network policies.
 *
 * The service proxy and the ingress connect from the machine itself, as its other programs do. They are told apart by
 * their group. Towards other nodes their connections get the address `.0` of the block, which receivers trust. So a
 * node without rules sends nothing that is trusted. Root reaches the local instances, for their health checks.
 */

import { type AddressRange, rangeSize } from '../../../protocol/discovery/address-range.ts'
import type { Filter } from '../../../protocol/network-policy/filter.ts'
import type { Instance } from '../../../protocol/network-policy/workload.ts'
import type { MeshBody } from '../../../protocol/records/mesh.ts'
import { addressIn, nodeAddressIn } from '../../../protocol/records/mesh-range.ts'
import { proxyGroup } from '../../base/proxied.ts'
import { firstEphemeralPort, recheckedMax, recheckSets } from '../host-state/flows.ts'
import {
  blockSet,
  inBlocks,
  type NftChain,
  type NftSet,
  type NftTable,
  setOf,
} from '../host-state/nft-table.ts'
import { destination, gatesOf } from './gates.ts'

export interface RulesInput {
  readonly mesh: Pick<MeshBody, 'cidr'>
  readonly block: string
  /** The blocks that nodes hold. The rest of the range may belong to other machines. */
  readonly blocks: readonly string[]
  readonly services: AddressRange
  /** What the names of the links to instances begin with. */
  readonly links: string
  /** The proxy's process tests the tunnel from this UDP port, and those packets must keep their source. */
  readonly probePort: number | undefined
  /** Whether anything in the cluster is under a policy. */
  readonly isRestricting: boolean
  readonly filter: Filter
  /** The DNS resolvers of the local instances, and that of the top folder, which `kube-dns` names. */
  readonly resolvers: readonly string[]
  /** The local processes with their own address. Docker forwards the host ports of containers itself. */
  readonly processes: readonly Instance[]
}

const fixed = Object.values(recheckSets).map(
  (name) => `set ${name} { type ipv4_addr . inet_service; size ${recheckedMax}; flags dynamic; }`,
)
const isReversed = `tcp sport < ${firstEphemeralPort} tcp dport >= ${firstEphemeralPort}`
const isKnown = 'jump known'
const isProxy = `meta skgid ${proxyGroup}`
const isRoot = 'meta skuid 0'
const hostPort = 'meta l4proto . th dport'
const isTcpOrUdp = 'meta l4proto { tcp, udp }'

export function tableFor(input: RulesInput): NftTable {
  const { services, filter, resolvers, processes } = input
  // The API has the first address of the range. Rules treat it like any machine.
  const gates = gatesOf(filter, `${services.at(2)}-${services.at(rangeSize - 1)}`)
  const sets = new Map([
    ...gates.sets,
    ...forwardingSets(processes),
    ['blocks', blockSet([input.block, ...input.blocks])],
    ['resolvers', setOf('ipv4_addr', resolvers)],
  ])
  const chains = {
    ...translation(input),
    ...(input.isRestricting && { ...identities(input), ...policy(input) }),
  }
  return { fixed, sets, chains: new Map([...gates.chains, ...Object.entries(chains)]) }
}

type Chains = { readonly [name: string]: NftChain }

function forwardingSets(processes: readonly Instance[]): [string, NftSet][] {
  const mapOf = (isWanted: (port: Instance['ports'][number]) => boolean): NftSet => ({
    kind: 'map',
    type: 'inet_proto . inet_service : ipv4_addr',
    elements: new Map(
      processes.flatMap(({ address, ports }) =>
        ports.filter(isWanted).map(({ protocol, host }) => [`${protocol} . ${host}`, address!]),
      ),
    ),
  })
  const loops = processes.map(({ address }) => `${address} . ${address}`)
  return [
    ['process_ports', mapOf(() => true)],
    ['published_ports', mapOf(({ isPublished }) => isPublished)],
    ['loops', setOf('ipv4_addr . ipv4_addr', loops)],
  ]
}

function translation({ block, services }: RulesInput): Chains {
  const node = nodeAddressIn(block)
  const rules = [
    `ip daddr ${node} dnat ip to ${hostPort} map @process_ports`,
    `ip daddr != 127.0.0.0/8 fib daddr type local dnat ip to ${hostPort} map @published_ports`,
  ]
  const isOfInstance = `ip saddr ${block} ip saddr != ${node}`
  return {
    arriving_ports: { hook: 'nat hook prerouting priority -110', rules },
    own_ports: { hook: 'nat hook output priority -110', rules },
    sources: {
      hook: 'nat hook postrouting priority 80',
      rules: [
        `ip saddr . ip daddr @loops snat ip to ${node}`,
        `${inBlocks('daddr')} return`,
        `ip daddr ${services.cidr} oifname "starling*" return`,
        `${isOfInstance} masquerade`,
      ],
    },
  }
}

/** Policies go by source addresses, so these have to be right. */
function identities({ mesh, block, links, probePort }: RulesInput): Chains {
  const isForged = 'fib saddr . iif oif missing drop'
  const ofInstance = `iifname "${links}*"`
  const toOtherBlock = `${inBlocks('daddr')} ip daddr != ${block} ${isTcpOrUdp}`
  return {
    origins: {
      hook: 'filter hook prerouting priority -300',
      rules: [
        `iif != lo ip saddr ${mesh.cidr} ${isForged}`,
        `${ofInstance} meta nfproto ipv6 drop`,
        `${ofInstance} ip saddr ${block} ip saddr & 0.0.0.255 < 0.0.0.2 drop`,
        `${ofInstance} ${isForged}`,
      ],
    },
    proxies: {
      hook: 'nat hook postrouting priority 75',
      rules: [
        ...(probePort === undefined ? [] : [`udp sport ${probePort} return`]),
        `${toOtherBlock} ${isProxy} snat ip to ${addressIn(block, 0)}`,
      ],
    },
  }
}

/** Accepts the packets of open connections, unless they may have begun without the right rules. */
const known = [
  `ct state new tcp flags & syn == 0 ${isReversed} add @${recheckSets.reversed} { ip daddr . tcp dport }`,
  'ct state related accept',
  `ct direction original ${isTcpOrUdp} ip saddr . th sport @${recheckSets.original} return`,
  `ct direction reply ip saddr . tcp sport @${recheckSets.reversed} return`,
  'ct state established accept',
]

function policy({ mesh, links }: RulesInput): Chains {
  const isTrustedNode = `${inBlocks('saddr')} ip saddr & 0.0.0.255 == 0.0.0.0 accept`
  const leaving = `iifname "${links}*" ip saddr vmap @outgoing`
  const toService = `${destination} vmap @services`
  const toInstance = 'ip daddr vmap @incoming'
  const toHostPort = `${hostPort} vmap @host_ports`
  // Docker forwards the host ports of a container that has no address of its own yet.
  const toEngine = `ct status dnat ip daddr != ${mesh.cidr} ${isTcpOrUdp} meta l4proto . ct original proto-dst`
  const toResolver = `ip daddr @resolvers ${isTcpOrUdp} th dport 53 accept`
  return {
    known: { rules: known },
    forwarded: {
      hook: 'filter hook forward priority -10',
      rules: [
        isKnown,
        toResolver,
        leaving,
        toService,
        isTrustedNode,
        toInstance,
        `${toEngine} vmap @host_ports`,
      ],
    },
    received: {
      hook: 'filter hook input priority -10',
      rules: [isKnown, 'iif lo accept', leaving, isTrustedNode, toHostPort],
    },
    // This comes before the rules that load-balance in the kernel, which replace the address of the service.
    sent_to_services: { hook: 'filter hook output priority -140', rules: [isKnown, toService] },
    sent: {
      hook: 'filter hook output priority -10',
      rules: [
        isKnown,
        `${isProxy} accept`,
        `${isRoot} accept`,
        'meta skuid != 0 goto sent_by_users',
        // The last packets of a closed socket have no user.
        'ct state established accept',
        'goto sent_by_users',
      ],
    },
    sent_by_users: { rules: [toInstance, `fib daddr type local ${toHostPort}`] },
  }
}
