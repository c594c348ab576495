/** The node's mesh address, and its routes to the blocks of other nodes. */

import { spawnSync } from 'node:child_process'
import { isIPv4 } from 'node:net'
import { blockAround, nodeAddressIn } from '../../../../protocol/records/mesh-range.ts'
import { run } from '../../../base/run.ts'
import { isOfMesh, readInterfaces } from '../../../cluster/machine/interfaces.ts'
import { parseHostPort } from '../../../cluster/network/wire/address.ts'
import type { NetworkItem } from '../../host-state/network.ts'
import type { Peer, Setup } from './plan.ts'

/** Marks our routes, so that they can be removed after a crash. No routing daemon has registered this number. */
const protocol = '215'
/** Marks our address on the loopback interface in the same way. */
const label = 'lo:starling'

/**
 * The address is on the loopback interface too, so tasks keep it while the tunnel is rebuilt. Each of `blocks` also has
 * an unreachable route. Without it, packets would then leave by the default route in clear.
 */
export function networkFor(
  { block, cidr, kind, mtu }: Setup,
  device: string,
  peers: readonly Peer[],
  blocks: readonly string[],
): NetworkItem {
  const src = nodeAddressIn(block)
  const address = `${src}/32`
  const routeTo = (peer: Peer): NetworkItem['routes'] => {
    if (kind === 'wireguard') return [{ dst: peer.block, dev: device, src }]
    const gateway = gatewayOf(peer)
    return gateway === undefined ? [] : [{ dst: peer.block, gateway, src, mtu, isOptional: true }]
  }
  return {
    kind: 'network',
    range: cidr,
    protocol,
    links: [
      { name: 'lo', address, label },
      { name: device, address, mtu },
    ],
    routes: [
      ...blocks.map((dst) => ({ dst, type: 'unreachable' as const, metric: 4096 })),
      ...peers.flatMap(routeTo),
    ],
  }
}

/** Returns the blocks around the machine's own addresses. To route one would cut the machine off its network. */
export function localBlocks(): Set<string> {
  const own = readInterfaces().filter((each) => isIPv4(each.address) && !isOfMesh(each))
  return new Set(own.map(({ address }) => blockAround(address)))
}

/** Without a tunnel each block is routed through its node. */
function gatewayOf({ endpoints }: Peer): string | undefined {
  return endpoints.map((each) => parseHostPort(each)!.host).findLast((host) => isIPv4(host))
}

/** Returns the mesh address that an earlier process has left. */
export async function leftAddress(): Promise<string | undefined> {
  const shown = await run(['ip', '-4', '-oneline', 'address', 'show', 'dev', 'lo', 'label', label])
  return / inet ([\d.]+)/.exec(shown)?.[1]
}

/** It does not wait for the event loop, because the process may be about to exit. */
export function removeRoutes(device: string): void {
  const lines = [
    `link delete ${device}`,
    `route flush proto ${protocol}`,
    `address flush dev lo label ${label}`,
  ]
  spawnSync('ip', ['-force', '-batch', '-'], { input: `${lines.join('\n')}\n` })
}
