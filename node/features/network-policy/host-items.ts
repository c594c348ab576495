/** What instances with their own address need in the kernel, besides the nftables table. */

import type { Instance } from '../../../protocol/network-policy/workload.ts'
import type { MeshBody } from '../../../protocol/records/mesh.ts'
import { blockAround, nodeAddressIn } from '../../../protocol/records/mesh-range.ts'
import type { EnginePortsItem } from '../host-state/engine-ports.ts'
import type { FlowsItem } from '../host-state/flows.ts'
import type { IptablesItem } from '../host-state/iptables.ts'
import type { NetworkItem } from '../host-state/network.ts'
import type { Link, Route } from '../host-state/network-changes.ts'
import type { SysctlsItem } from '../host-state/sysctls.ts'
import type { Names } from './names.ts'
import { namespaceFile } from './namespaces.ts'

/** It exists if nftables can see the packets between two containers on one bridge. */
export const bridgeFilter = 'net/bridge/bridge-nf-call-iptables'

export interface Attached {
  /** The addresses that have a namespace. */
  readonly processes: readonly string[]
  /** The blocks that have a bridge with containers. */
  readonly bridged: readonly string[]
  readonly filtersBridges: boolean
}

/** A process has a routed link. The flags of a bridge make nftables see its packets, whatever the sysctl is. */
export function linksFor(names: Names, { cidr, mtu }: MeshBody, attached: Attached): NetworkItem {
  const links: Link[] = []
  const routes: Route[] = []
  for (const address of attached.processes) {
    const [name, gateway] = [names.linkOf(address), nodeAddressIn(blockAround(address))]
    const peer = {
      file: namespaceFile(names, address),
      range: '0.0.0.0/0',
      links: [{ name: 'lo' }, { name: 'eth0', address: `${address}/32`, mtu }],
      routes: [
        { dst: gateway, dev: 'eth0' },
        { dst: 'default', dev: 'eth0', gateway },
      ],
    }
    links.push({ name, address: `${gateway}/32`, mtu, peer })
    routes.push({ dst: address, dev: name, src: gateway })
  }
  const bridgeFlags = attached.filtersBridges ? ['nf_call_iptables', 'nf_call_ip6tables'] : []
  for (const block of attached.bridged) {
    const [name, gateway] = [names.bridgeOf(block), nodeAddressIn(block)]
    links.push({ name, address: `${gateway}/24`, bridgeFlags })
    routes.push({ dst: block, dev: name, src: gateway })
  }
  return { kind: 'network', range: cidr, links, routes }
}

/**
 * With proxy ARP, containers reach the processes that have an address in the same block. `others` are the further
 * links from which packets are forwarded to instances.
 */
export function sysctlsFor(names: Names, attached: Attached, others: string[]): SysctlsItem {
  const bridges = attached.bridged.map((block) => names.bridgeOf(block))
  const links = [...bridges, ...attached.processes.map((address) => names.linkOf(address))]
  if (links.length === 0) return { kind: 'sysctls', values: {} }
  const values: { [path: string]: string } = { 'net/ipv4/ip_forward': '1' }
  for (const link of [...links, ...others]) values[`net/ipv4/conf/${link}/forwarding`] = '1'
  for (const bridge of bridges) {
    values[`net/ipv4/conf/${bridge}/proxy_arp`] = '1'
    values[`net/ipv4/neigh/${bridge}/proxy_delay`] = '0'
  }
  const isFiltered = attached.filtersBridges && bridges.length > 0
  return { kind: 'sysctls', values, modules: isFiltered ? { br_netfilter: bridgeFilter } : {} }
}

/**
 * Docker and ufw make iptables drop forwarded packets, and a rule in our own table cannot overrule that. So iptables
 * gets exceptions, and our tables decide. The last two follow the rules that separate Docker's networks.
 */
export function exceptionsFor({ links, tag }: Names, cidr: string | undefined): IptablesItem {
  if (cidr === undefined)
    return { kind: 'iptables', comment: tag, first: [], last: [], native: { first: [], last: [] } }
  return {
    kind: 'iptables',
    comment: tag,
    first: [`-m conntrack --ctorigdst ${cidr}`],
    last: [`-i ${links}+`, `-o ${links}+ -m conntrack --ctstate RELATED,ESTABLISHED,DNAT`],
    native: {
      first: [`ct original ip daddr ${cidr}`],
      last: [
        `iifname "${links}*"`,
        `oifname "${links}*" ct state established,related`,
        `oifname "${links}*" ct status dnat`,
      ],
    },
  }
}

export function enginePortsOf(instances: Iterable<Instance>, block: string): EnginePortsItem {
  const forwards = [...instances].flatMap(({ address, ports }) =>
    ports.map(({ protocol, host }) => `${protocol} ${host} ${address}`),
  )
  return { kind: 'engine-ports', block, forwards }
}

export function udpForwardsOf(processes: readonly Instance[], at: string): FlowsItem['forwards'] {
  const entries = processes.flatMap(({ address: to, ports }) =>
    ports
      .filter(({ protocol }) => protocol === 'udp')
      .map(({ host, isPublished }) => [host, isPublished ? { to } : { to, at }]),
  )
  return Object.fromEntries(entries)
}
