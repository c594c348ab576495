/** The node's mesh address, and its routes to the blocks of other nodes. */
import { spawnSync } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { isIPv4 } from 'node:net'
import { nodeAddressIn, overlaps, parseRange } from '../../../../protocol/records/mesh-range.ts'
import { run } from '../../../base/run.ts'
import { isAssigned, isOfMesh } from '../../../cluster/machine/interfaces.ts'
import { parseHostPort } from '../../../cluster/network/wire/address.ts'
import type { Peer, Setup } from './plan.ts'

/** Marks our routes, so that they can be removed after a crash. No routing daemon has registered this number. */
const protocol = '215'
/** Marks our address on the loopback interface in the same way. */
const label = 'lo:starling'

interface Route {
  readonly dst: string
  readonly dev?: string
  readonly protocol?: string
}

/** Rejects if the machine reaches something else in the range. */
export async function refuseConflict(cidr: string): Promise<void> {
  const routes = JSON.parse(await run(['ip', '-4', '-json', '-N', 'route', 'show'])) as Route[]
  const taken = conflictIn(routes, cidr)
  if (taken === undefined) return
  const by = taken.dev === undefined ? '' : ` on ${taken.dev}`
  throw new Error(`this machine already has a route to ${taken.dst}${by}, which overlaps ${cidr}`)
}

/** A route for a wider range, such as that of a VPN, is a default route for our purpose if it is /7 or wider. */
export function conflictIn(routes: readonly Route[], cidr: string): Route | undefined {
  const range = parseRange(cidr)!
  return routes.find(({ dst, dev = '', protocol: by }) => {
    const other = parseRange(dst.includes('/') ? dst : `${dst}/32`)
    if (other === undefined || other.size > 2 ** 24) return false
    return by !== protocol && !isOfMesh({ name: dev }) && overlaps(range, other)
  })
}

/**
 * The address is on the loopback interface too, so tasks keep it while the tunnel is rebuilt. Without the unreachable
 * route, packets would then leave by the default route in clear.
 */
export async function addOwnRoutes({ block, cidr, kind }: Setup, device: string): Promise<void> {
  const address = nodeAddressIn(block)
  const lines = [
    `address replace ${address}/32 dev lo label ${label}`,
    `route replace unreachable ${cidr} metric 4096 proto ${protocol}`,
  ]
  if (kind === 'wireguard')
    lines.push(
      `address replace ${address}/32 dev ${device}`,
      `route replace ${cidr} dev ${device} src ${address} proto ${protocol}`,
    )
  await run(['ip', '-batch', '-'], `${lines.join('\n')}\n`)
}

/** Other programs may remove them, for example when the machine's network restarts. This starts no program. */
export async function hasOwnRoutes(setup: Setup, device: string, plain: number): Promise<boolean> {
  if (!isAssigned(nodeAddressIn(setup.block))) return false
  const range = parseRange(setup.cidr)!
  const routes = (await readFile('/proc/net/route', 'latin1')).split('\n').flatMap((line) => {
    const [name = '', destination = ''] = line.split('\t')
    if (!/^[0-9A-F]{8}$/.test(destination)) return []
    const first = Buffer.from(destination, 'hex').readUInt32LE()
    return overlaps(range, { first, size: 1 }) ? [name] : []
  })
  if (!routes.includes('*')) return false
  if (setup.kind === 'wireguard') return routes.includes(device)
  return routes.filter((name) => name !== '*' && !isOfMesh({ name })).length >= plain
}

/** Without a tunnel each block is routed through its node. */
export function gatewayOf({ endpoints }: Peer): string | undefined {
  return endpoints.map((each) => parseHostPort(each)!.host).findLast((host) => isIPv4(host))
}

/** Routes the blocks through the gateways, and removes those without one. Returns the blocks that have failed. */
export async function setPlainRoutes(
  { block, mtu }: Setup,
  gateways: ReadonlyMap<string, string | undefined>,
): Promise<Set<string>> {
  const blocks = [...gateways.keys()]
  const lines = [...gateways].map(([to, gateway]) =>
    gateway === undefined
      ? `route flush ${to} proto ${protocol}\n`
      : `route replace ${to} via ${gateway} src ${nodeAddressIn(block)} mtu ${mtu} proto ${protocol}\n`,
  )
  if (lines.length === 0) return new Set()
  return await run(['ip', '-force', '-batch', '-'], lines.join('')).then(
    () => new Set<string>(),
    ({ message: output }: Error) =>
      new Set([...output.matchAll(/ -:(\d+)/g)].map(([, line]) => blocks[Number(line) - 1]!)),
  )
}

/** Returns the blocks that have a route through another node. */
export async function plainRoutes(): Promise<string[]> {
  const shown = await run(['ip', '-4', '-json', 'route', 'show', 'proto', protocol])
  const routes = JSON.parse(shown) as (Route & { gateway?: string })[]
  return routes.flatMap(({ dst, gateway }) => (gateway === undefined ? [] : [dst]))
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
