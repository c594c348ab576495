/** Finds the private IPv4 addresses that this machine visibly uses for something other than Starling. */
import { readFile } from 'node:fs/promises'
import { endianness } from 'node:os'
import { privateRanges } from '../../../protocol/mesh/range.ts'
import { contains, type Ipv4Range, parseRange } from '../../../protocol/records/mesh-range.ts'
import { run } from '../../base/run.ts'
import { isOfMesh, readInterfaces } from '../../cluster/machine/interfaces.ts'

export interface Use {
  readonly kind: 'address' | 'route' | 'resolver' | 'connection'
  readonly range: Ipv4Range
  /** For a person, such as `the DNS server 10.0.0.2`. */
  readonly text: string
}

export interface MachineTables {
  readonly interfaces: readonly { readonly name: string; readonly address: string }[]
  /** The output of `ip route show`. */
  readonly routes: string
  /** Files like `resolv.conf`. */
  readonly resolvers: string
  /** Files like `/proc/net/tcp`. */
  readonly sockets: string
}

/** Behind a local stub, only the later files have the real servers. */
const resolverFiles = [
  '/etc/resolv.conf',
  '/run/systemd/resolve/resolv.conf',
  '/run/NetworkManager/no-stub-resolv.conf',
  '/run/dnsmasq/resolv.conf',
]
const socketFiles = ['tcp', 'tcp6', 'udp', 'udp6'].map((name) => `/proc/net/${name}`)
const ownRoute = / proto 21[56]\b| dev (starling[\d-]|stv)/
/** The peer of an established socket, which may be an IPv4 address in IPv6 form. */
const peer = /^ *\d+: \S+ (?:0{16}(?:FFFF0000|0000FFFF))?([0-9A-F]{8}):\w{4} 01 /gm

/** A busy server has many connections, so a periodic check leaves them out. */
export async function readMachineUse({ withConnections = true } = {}): Promise<Use[]> {
  const commands = privateRanges.map((cidr) => `route show table all root ${cidr}\n`)
  const [routes, resolvers, sockets] = await Promise.all([
    // Without iproute2 the node routes nothing.
    run(['ip', '-4', '-batch', '-'], `${commands.join('')}route show table all default\n`).catch(
      () => '',
    ),
    readAll(resolverFiles),
    readAll(withConnections ? socketFiles : []),
  ])
  return usesIn({ interfaces: readInterfaces(), routes, resolvers, sockets })
}

export function usesIn({ interfaces, routes, resolvers, sockets }: MachineTables): Use[] {
  const uses: Use[] = []
  const ours: Ipv4Range[] = []
  const add = (kind: Use['kind'], place: string, text: string): void => {
    const range = rangeAt(place)
    if (range !== undefined) uses.push({ kind, range, text })
  }
  for (const { name, address } of interfaces) {
    if (!isOfMesh({ name })) add('address', address, `the address ${address} of ${name}`)
    // Tailscale drops packets from its whole range on all other interfaces.
    if (name.startsWith('tailscale')) add('address', '100.64.0.0/10', 'the range of Tailscale')
  }
  for (const line of routes.split('\n')) {
    const [, type, target = ''] = /^(?:([a-z]+) )?(\d[\d./]+)/.exec(line) ?? []
    const [, gateway] = / via (\d\S+)/.exec(line) ?? []
    const range = rangeAt(target)
    if (ownRoute.test(line)) {
      if (range !== undefined) ours.push(range)
      continue
    }
    if (gateway !== undefined) add('route', gateway, `the gateway ${gateway}`)
    if (!['local', 'broadcast', 'throw'].includes(type ?? ''))
      add('route', target, `the route to ${target}`)
  }
  for (const [, server] of resolvers.matchAll(/^[ \t]*nameserver[ \t]+([\d.]+)/gm))
    add('resolver', server!, `the DNS server ${server}`)
  for (const hex of new Set(Array.from(sockets.matchAll(peer), (match) => match[1]!))) {
    const bytes = Buffer.from(hex, 'hex')
    const address = (endianness() === 'LE' ? bytes.reverse() : bytes).join('.')
    add('connection', address, `a connection with ${address}`)
  }
  const isOurs = ({ kind, range }: Use): boolean =>
    (kind === 'connection' && ours.some((own) => contains(own, range))) ||
    (kind === 'resolver' && ours.some((own) => own.size === 1 && contains(own, range)))
  return uses.filter((use) => !isOurs(use))
}

/** Takes an address or a network. */
export function rangeAt(place: string): Ipv4Range | undefined {
  return parseRange(place.includes('/') ? place : `${place}/32`)
}

async function readAll(files: readonly string[]): Promise<string> {
  const texts = await Promise.all(files.map((file) => readFile(file, 'latin1').catch(() => '')))
  return texts.join('\n')
}
