/** The nftables rules that keep other machines out of the mesh, and away from the host ports of its instances. */
import { spawnSync } from 'node:child_process'
import { nodeAddressIn } from '../../../../protocol/records/mesh-range.ts'
import { run } from '../../../base/run.ts'
import type { HostPort, Ports, Setup } from './plan.ts'

/** The tunnel, the link to service addresses, the links to instances, and the default bridges of the engines. */
const insideInterfaces = ['lo', 'starling*', 'stv*', 'docker0', 'podman0']
const portSets = ['closed', 'forwarded'] as const

export class Firewall {
  readonly #table: string
  /** It is undefined if the table may be missing. */
  #applied: Ports | undefined

  constructor(suffix: string) {
    this.#table = `inet starling_mesh_${suffix}`
  }

  /** Each change is one transaction, so no packet sees half of it. */
  async apply(setup: Setup, ports: Ports): Promise<void> {
    const before = this.#applied
    const lines = before === undefined ? [emptyTable(this.#table, setup)] : []
    for (const name of portSets) {
      const had = new Set(before?.[name].map(toElement))
      const wanted = new Set(ports[name].map(toElement))
      for (const element of had)
        if (!wanted.has(element)) lines.push(`delete element ${this.#table} ${name} { ${element} }`)
      for (const element of wanted)
        if (!had.has(element)) lines.push(`add element ${this.#table} ${name} { ${element} }`)
    }
    if (lines.length === 0) return
    this.#applied = undefined
    await run(['nft', '-f', '-'], `${lines.join('\n')}\n`)
    this.#applied = ports
  }

  /** Returns false if another program has removed the table. The next `apply` then restores it. */
  async isThere(): Promise<boolean> {
    const tables = await run(['nft', 'list', 'tables', 'inet'])
    if (!tables.split('\n').includes(`table ${this.#table}`)) this.#applied = undefined
    return this.#applied !== undefined
  }

  remove(): void {
    this.#applied = undefined
    spawnSync('nft', ['delete', 'table', ...this.#table.split(' ')], { stdio: 'ignore' })
  }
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
