/** The nftables rules that keep other machines out of the mesh, and away from the host ports of its instances. */
import { nodeAddressIn } from '../../../../protocol/records/mesh-range.ts'
import { OwnedTable } from '../../../base/nftables.ts'
import type { HostPort, Ports, Setup } from './plan.ts'

/** The tunnel, the link to service addresses, the links to instances, and the default bridges of the engines. */
const insideInterfaces = ['lo', 'starling*', 'stv*', 'docker0', 'podman0']
const portSets = ['closed', 'forwarded'] as const

export function tableName(suffix: string): string {
  return `inet starling_mesh_${suffix}`
}

export function firewallFor(suffix: string, setup: Setup): OwnedTable<Ports> {
  const table = tableName(suffix)
  return new OwnedTable(table, (before, ports) => {
    const lines = before === undefined ? [emptyTable(table, setup)] : []
    for (const name of portSets) {
      const had = new Set(before?.[name].map(toElement))
      const wanted = new Set(ports[name].map(toElement))
      for (const element of had)
        if (!wanted.has(element)) lines.push(`delete element ${table} ${name} { ${element} }`)
      for (const element of wanted)
        if (!had.has(element)) lines.push(`add element ${table} ${name} { ${element} }`)
    }
    return lines.map((line) => `${line}\n`).join('')
  })
}

function toElement({ protocol, port }: HostPort): string {
  return `${protocol} . ${port}`
}

/**
 * Linux answers for the mesh address on every interface, so `arrive` drops what comes from outside. It runs before any
 * NAT, which is how published ports stay open. A peer accepts only sources in our block, so `leave` translates others.
 * Agents must not depend on the tunnel, so `deliver` refuses their port at the mesh address.
 */
function emptyTable(table: string, { block, cidr, kind, mtu, port }: Setup): string {
  const address = nodeAddressIn(block)
  const fromInside = insideInterfaces.map((name) => `iifname "${name}" accept`)
  if (kind === 'none') fromInside.push(`ip saddr ${cidr} fib saddr . iif oif exists accept`)
  const publish = `ip daddr != 127.0.0.0/8 fib daddr type local meta l4proto . th dport @forwarded \\
      dnat ip to ${address}`
  const mss = mtu - 40
  return `table ${table}
delete table ${table}
table ${table} {
  set closed { type inet_proto . inet_service; }
  set forwarded { type inet_proto . inet_service; }
  chain members_only {
    ${fromInside.join('\n    ')}
    drop
  }
  chain arrive {
    type filter hook prerouting priority -160; policy accept;
    ip daddr ${cidr} jump members_only
  }
  chain deliver {
    type filter hook input priority -10; policy accept;
    ip daddr ${address} tcp dport ${port} reject with tcp reset
    meta l4proto . th dport @closed ct direction original jump members_only
  }
  chain publish {
    type nat hook prerouting priority -90; policy accept;
    ${publish}
  }
  chain publish_locally {
    type nat hook output priority -90; policy accept;
    ${publish}
  }
  chain clamp {
    type filter hook forward priority -160; policy accept;
    ip daddr ${cidr} tcp flags & (syn | rst) == syn tcp option maxseg size > ${mss} tcp option maxseg size set ${mss}
  }
  chain leave {
    type nat hook postrouting priority 90; policy accept;
    ip daddr ${cidr} ip daddr != ${block} ip saddr != ${cidr} snat ip to ${address}
  }
}`
}
