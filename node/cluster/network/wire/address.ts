/** Converts between HOST:PORT, as people write addresses, and the multiaddrs of libp2p. */
import { isIP } from 'node:net'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import type { MemberId } from '../../../../protocol/base/id.ts'

export interface HostPort {
  host: string
  port: number
}

/** Reads `10.0.0.7:4601`, `[fd00::7]:4601` or `starling.example:4601`. Returns undefined for anything else. */
export function parseHostPort(text: string): HostPort | undefined {
  const match = /^(?:\[([^\]]+)\]|([^:\s/]+)):(\d{1,5})$/.exec(text.trim())
  const host = match?.[1] ?? match?.[2]
  const port = Number(match?.[3])
  if (host === undefined || port > 65_535) return undefined
  return match?.[1] !== undefined && isIP(host) !== 6 ? undefined : { host, port }
}

export function formatHostPort({ host, port }: HostPort): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}

export function toMultiaddr({ host, port }: HostPort): string {
  const kind = { 4: 'ip4', 6: 'ip6' }[isIP(host)] ?? 'dns'
  return `/${kind}/${host}/tcp/${port}`
}

/** Turns HOST:PORT into a multiaddr. A multiaddr is returned as it is. */
export function toDial(text: string): string {
  const hostPort = parseHostPort(text)
  return hostPort === undefined ? text : toMultiaddr(hostPort)
}

/** Turns a multiaddr into HOST:PORT. Returns undefined if it names no host or no TCP port. */
export function toHostPort(address: string): string | undefined {
  const [, kind, host, transport, port] = address.split('/')
  if (transport !== 'tcp' || port === undefined) return undefined
  return kind === 'ip6' ? `[${host}]:${port}` : `${host}:${port}`
}

/** Returns the hosts and TCP ports of the multiaddrs. Malformed ones are left out. */
export function listenedOn(addresses: readonly string[]): HostPort[] {
  return dialable(addresses).flatMap((address) => {
    const [where, tcp] = address.getComponents()
    if (where?.value === undefined || tcp?.name !== 'tcp') return []
    return [{ host: where.value, port: Number(tcp.value) }]
  })
}

/** A listener on `::` sees an IPv4 address in IPv6 form. It is returned as IPv4. */
export function hostIn(address: Multiaddr): string | undefined {
  const host = address.getComponents()[0]?.value
  const [, high, low] = /^::ffff:([\da-f]{1,4}):([\da-f]{1,4})$/.exec(host ?? '') ?? []
  if (high === undefined) return host?.replace(/^::ffff:(?=\d+\.)/, '')
  return Buffer.from(high.padStart(4, '0') + low!.padStart(4, '0'), 'hex').join('.')
}

/** Returns the member that relays a circuit, or undefined if the address is that of a direct connection. */
export function relayIn(address: Multiaddr): MemberId | undefined {
  const parts = address.getComponents()
  const at = parts.findIndex(({ name }) => name === 'p2p-circuit')
  return at < 0 ? undefined : (parts[at - 1]?.value ?? '')
}

/** Parses multiaddrs for dialling. They come from other members, so malformed ones are left out. */
export function dialable(addresses: readonly string[], member?: MemberId): Multiaddr[] {
  return addresses.flatMap((address) => {
    try {
      const parsed = multiaddr(address)
      const names = parsed.getComponents().map(({ name }) => name)
      if (!names.includes('tcp')) return []
      if (member === undefined || names.includes('p2p')) return [parsed]
      return [parsed.encapsulate(`/p2p/${member}`)]
    } catch {
      return []
    }
  })
}
