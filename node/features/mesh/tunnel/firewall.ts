/** The nftables rules that keep other machines out of the mesh, and away from the host ports of its instances. */

import { nodeAddressIn } from '../../../../protocol/records/mesh-range.ts'
import { firstEphemeralPort } from '../../host-state/flows.ts'
import { blockSet, inBlocks, type NftTable, setOf } from '../../host-state/nft-table.ts'
import type { HostPort, Ports, Setup } from './plan.ts'

/** The tunnel, the link to service addresses, the links to instances, and the default bridges of the engines. */
const insideInterfaces = ['lo', 'starling*', 'stv*', 'docker0', 'podman0']

export function tableName(suffix: string): string {
  return `inet starling_mesh_${suffix}`
}

/**
 * Linux answers for the mesh address on every interface, so `arrive` drops what comes from outside. It runs before any
 * NAT, which is how published ports stay open. A peer accepts only sources in our block, so `leave` translates others.
 * Agents must not depend on the tunnel, so `deliver` refuses their port at the mesh address.
 *
 * A UDP socket on 0.0.0.0 replies from the machine's address. That would clash with the translated flow and get another
 * port, so `answer` leaves it untracked.
 *
 * `blocks` are those that nodes hold. The rest of the range may belong to other machines.
 */
export function firewallFor(setup: Setup, ports: Ports, blocks: readonly string[]): NftTable {
  const { block, cidr, kind, mtu, port } = setup
  const address = nodeAddressIn(block)
  const fromInside = insideInterfaces.map((name) => `iifname "${name}" accept`)
  if (kind === 'none') fromInside.push(`${inBlocks('saddr')} fib saddr . iif oif exists accept`)
  const toMachine = 'ip daddr != 127.0.0.0/8 fib daddr type local'
  const publish = `${toMachine} meta l4proto . th dport @forwarded dnat ip to ${address}`
  const mss = mtu - 40
  const clamp = `tcp option maxseg size > ${mss} tcp option maxseg size set ${mss}`
  const sets = {
    blocks: blockSet(blocks),
    closed: setOf('inet_proto . inet_service', ports.closed.map(toElement)),
    forwarded: setOf('inet_proto . inet_service', ports.forwarded.map(toElement)),
  }
  const chains = {
    members_only: { rules: [...fromInside, 'drop'] },
    arrive: {
      hook: 'filter hook prerouting priority -160',
      rules: [
        `${inBlocks('daddr')} jump members_only`,
        `ip daddr ${cidr} fib daddr type unicast jump members_only`,
      ],
    },
    deliver: {
      hook: 'filter hook input priority -10',
      rules: [
        `ip daddr ${address} tcp dport ${port} reject with tcp reset`,
        'meta l4proto . th dport @closed ct direction original jump members_only',
        `tcp sport >= ${firstEphemeralPort} meta l4proto . th dport @closed jump members_only`,
      ],
    },
    publish: { hook: 'nat hook prerouting priority -90', rules: [publish] },
    publish_locally: { hook: 'nat hook output priority -90', rules: [publish] },
    answer: {
      hook: 'filter hook output priority -300',
      rules: [
        'meta l4proto != udp return',
        'oifname "starling*" return',
        `ip saddr != ${address} meta l4proto . th sport @forwarded notrack`,
      ],
    },
    clamp: {
      hook: 'filter hook forward priority -160',
      rules: [`ip daddr ${cidr} tcp flags & (syn | rst) == syn ${clamp}`],
    },
    leave: {
      hook: 'nat hook postrouting priority 90',
      rules: [
        `${inBlocks('saddr')} return`,
        `${inBlocks('daddr')} ip daddr != ${block} snat ip to ${address}`,
      ],
    },
  }
  return { sets: new Map(Object.entries(sets)), chains: new Map(Object.entries(chains)) }
}

function toElement({ protocol, port }: HostPort): string {
  return `${protocol} . ${port}`
}
