/**
 * Turns the gates of a filter into chains and sets of nftables. Each is named after its content, so equal gates share
 * one chain, and a chain never changes. A denied packet is dropped and not rejected: a caller that has just started may
 * be unknown here for a moment, and its retransmission then gets through.
 */
import { remembered } from '../../../protocol/base/remembered.ts'
import type { Clause, Filter, Gate } from '../../../protocol/network-policy/filter.ts'
import { type NftChain, type NftSet, type NftTable, setOf } from '../host-state/nft-table.ts'
import { digestOf } from './names.ts'

const destinationType = 'ipv4_addr . inet_proto . inet_service'
export const destination = 'ip daddr . meta l4proto . th dport'

/** An open connection gets here only when it is checked again. */
const denial = ['ct state established meta l4proto tcp reject with tcp reset', 'drop']

/** Which address of a packet is the other end. */
type Side = 'saddr' | 'daddr'

/** `proxied` is the range of the addresses that the service proxy passes on. */
export function gatesOf(filter: Filter, proxied: string): NftTable {
  const sets = new Map<string, NftSet>()
  const chains = new Map<string, NftChain>()
  const names = new Map<string, string>()
  const nameOf = (prefix: string, content: string): string => {
    const key = `${prefix}${content}`
    if (!names.has(key)) names.set(key, `${prefix}_${digestOf(content, 24)}`)
    return names.get(key)!
  }
  const chainOf = (rules: readonly string[]): string => {
    const name = nameOf('c', rules.join('\n'))
    chains.set(name, { rules })
    return name
  }
  const ruleOf = ({ group, cidr, except = [], ports, targets }: Clause, side: Side): string => {
    if (targets !== undefined) return `${destination} @${nameOf('t', targets)} return`
    const conditions = [
      side === 'daddr' && `ip daddr != ${proxied}`,
      group !== undefined && `ip ${side} @${nameOf('g', group)}`,
      cidr !== undefined && `ip ${side} ${cidr}`,
      ...except.map((each) => `ip ${side} != ${each}`),
      ports && `${ports.protocol} dport ${rangeOf(ports.first, ports.last)}`,
    ]
    return [...conditions.filter(Boolean), 'return'].join(' ')
  }
  const addMap = (name: string, type: string, gates: ReadonlyMap<string, Gate>, side: Side) => {
    const verdictOf = remembered((gate: Gate): string => {
      const layers = gate.map((layer) =>
        chainOf([...layer.map((it) => ruleOf(it, side)), ...denial]),
      )
      const jumps = [...new Set(layers)].map((chain) => `jump ${chain}`)
      return jumps.length === 1 ? jumps[0]! : `jump ${chainOf(jumps)}`
    })
    const elements = new Map([...gates].map(([key, gate]) => [key, verdictOf(gate)]))
    sets.set(name, { kind: 'map', type: `${type} : verdict`, elements })
  }
  for (const [key, all] of filter.groups) sets.set(nameOf('g', key), setOf('ipv4_addr', all))
  for (const [key, all] of filter.targets) sets.set(nameOf('t', key), setOf(destinationType, all))
  addMap('incoming', 'ipv4_addr', filter.incoming, 'saddr')
  addMap('outgoing', 'ipv4_addr', filter.outgoing, 'daddr')
  addMap('services', destinationType, filter.services, 'saddr')
  addMap('host_ports', 'inet_proto . inet_service', filter.hostPorts, 'saddr')
  return { sets, chains }
}

function rangeOf(first: number, last: number): string {
  return first === last ? String(first) : `${first}-${last}`
}
