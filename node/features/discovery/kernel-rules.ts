/**
 * The rules of nftables by which the kernel itself sends connections to the instances of a service. It does so only in
 * the easy cases: TCP from programs of the machine's own network, to instances that are all on other nodes and equally
 * far away. All else is for the proxy, to which a connection goes that no rule is about. Only the proxy counts
 * requests, and reports the use of a sharded service.
 *
 * An instance may have ended a moment ago, or its node. So no client hears that it refuses a connection. The client's
 * machine asks again a second later, as if the answer had been lost. From then on it is the proxy's turn for a while,
 * which tries all instances.
 */

import { isIPv4 } from 'node:net'
import type { NftChain, NftTable } from '../host-state/nft-table.ts'
import { distance, preferred } from './balancer.ts'
import { demandIn } from './dns/demands.ts'
import type { Footprint } from './footprint.ts'
import type { Instance, NameTable } from './table.ts'

/** What the kernel does with a connection, by the address and the port that it is for: `10.96.1.2 . 80`. */
export type Rules = ReadonlyMap<string, string>

export function rulesFor(names: Pick<NameTable, 'self' | 'services' | 'nodes' | 'demands'>): Rules {
  const rules = new Map<string, string>()
  for (const { name, address, ports, isSticky, metered } of names.services)
    for (const [port, all] of Object.entries(ports)) {
      const instances = preferred(names, all)
      const [nearest = 0, ...others] = instances.map(({ node }) => distance(names, node))
      const isEasy = nearest > 0 && others.every((each) => each === nearest)
      // If a node does not answer, the proxy tries the next one.
      const isSure = instances.every(
        ({ host, node }) => node !== '' && isIPv4(host) && !names.nodes[node]?.isSuspect,
      )
      if (!isEasy || isSticky || !isSure || metered || demandIn(names, name)) continue
      rules.set(`${address} . ${port}`, destination(instances))
    }
  return rules
}

/** Chance decides, by the weights. */
function destination(instances: readonly Instance[]): string {
  let sum = 0
  const shares = instances.map(({ host, port, weight = 1 }) => {
    const from = sum
    sum += weight
    return `${from}-${sum - 1} : ${host} . ${port}`
  })
  if (instances.length === 1) return `dnat to ${instances[0]!.host}:${instances[0]!.port}`
  return `dnat ip to numgen random mod ${sum} map { ${shares.join(', ')} }`
}

function chainOf(key: string): string {
  return `to-${key.replace(' . ', '-')}`
}

/** The agents have heard of an instance that has ended before this time is over. */
const silentSeconds = 5

/**
 * What leaves by another way than the link to the proxy must not have the address of that link as its source.
 *
 * The kernel chooses an instance for a connection that it does not remember. So it has to forget one that nobody has
 * answered before the client's machine asks again, a second later and with the same sequence number. It forgets by
 * itself what was refused. A refusal is the only answer with the sequence number 0. Of the errors that other machines
 * send, `frag-needed` (4) ends nothing.
 *
 * Only the first packet of a connection may be sent elsewhere. While somebody has emptied the firewall, the kernel
 * remembers no connections. Those that the proxy has begun to serve meanwhile look new to it once the rules are back.
 */
export function tableFor({ range, link, linkAddress }: Footprint, rules: Rules): NftTable {
  const isFirst = `ip daddr ${range.cidr} tcp flags & (syn | ack) == syn`
  const fixed = [
    `set silent { type ipv4_addr . inet_service; size 65535; flags dynamic,timeout; timeout ${silentSeconds}s; }`,
    'set asked { typeof tcp sequence; size 65535; flags dynamic,timeout; timeout 2s; }',
    'ct timeout unanswered { protocol tcp; l3proto ip; policy = { syn_sent : 1 }; }',
  ]
  const common = {
    begin: {
      hook: 'filter hook output priority -150',
      rules: [`${isFirst} oifname "${link}" jump ask`],
    },
    ask: {
      rules: [
        'ct timeout set "unanswered"',
        'tcp sequence @asked update @silent { ip daddr . tcp dport }',
        'update @asked { tcp sequence }',
      ],
    },
    output: {
      hook: 'nat hook output priority -105',
      rules: [
        'ip daddr . tcp dport @silent accept',
        `${isFirst} ip daddr . tcp dport vmap @services`,
      ],
    },
    answer: {
      hook: 'filter hook prerouting priority -150',
      rules: [
        'tcp flags & (syn | ack | rst) == ack | rst tcp sequence 0 jump refuse',
        'icmp type destination-unreachable icmp code != 4 ct state related jump refuse',
      ],
    },
    refuse: {
      rules: [
        `ct status dnat ct protocol tcp ct original ip daddr ${range.cidr} ` +
          'update @silent { ct original ip daddr . ct original proto-dst } drop',
      ],
    },
    postrouting: {
      hook: 'nat hook postrouting priority 95',
      rules: [`ip saddr ${linkAddress} ct status dnat masquerade`],
    },
  }
  const chains = new Map<string, NftChain>(Object.entries(common))
  const elements = new Map<string, string>()
  for (const [key, rule] of rules) {
    chains.set(chainOf(key), { rules: [`meta l4proto tcp ${rule}`] })
    elements.set(key, `goto ${chainOf(key)}`)
  }
  const type = 'ipv4_addr . inet_service : verdict'
  return { fixed, chains, sets: new Map([['services', { kind: 'map', type, elements }]]) }
}
