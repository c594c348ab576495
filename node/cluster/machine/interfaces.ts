/** Reads the IP addresses of this machine, and ranks those at which other machines may reach it. */
import { isIPv4, isIPv6, SocketAddress } from 'node:net'
import { networkInterfaces } from 'node:os'
import { readOrEmpty } from '../../base/attempt.ts'

export interface InterfaceAddress {
  /** The name of the interface. */
  readonly name: string
  readonly address: string
}

/** Bridges of container engines and hypervisors, and the links to service addresses. */
const virtualName =
  /^(docker|podman|cni|virbr|lx[cd]br|starling)\d|^docker_|^br-[0-9a-f]{12}$|^veth/
/** In `/proc/net/if_inet6`: temporary, duplicate, deprecated and tentative. */
const unstableFlags = 0x01 | 0x08 | 0x20 | 0x40

export function isWildcard(host: string): boolean {
  return host === '0.0.0.0' || host === '::'
}

export function isLinkLocal(address: string): boolean {
  return address.startsWith('169.254.') || /^fe[89ab][0-9a-f]:/i.test(address)
}

export function isVirtual({ name }: InterfaceAddress): boolean {
  return virtualName.test(name)
}

/** The label of the mesh address, the tunnel, and the links to instances. */
export function isOfMesh({ name }: Pick<InterfaceAddress, 'name'>): boolean {
  return /^(lo:starling$|starling-|stv)/.test(name)
}

/** An IPv6 address has many spellings. Anything else is returned as it is. */
export function canonical(host: string): string {
  return isIPv6(host) ? new SocketAddress({ address: host, family: 'ipv6' }).address : host
}

/** The addresses of the interfaces that are up and have a carrier, loopback included. */
export function readInterfaces(): InterfaceAddress[] {
  return Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) =>
    addresses.map(({ address }) => ({ name, address })),
  )
}

/** The addresses that a node may choose, the best first: physical before virtual, then IPv4 before IPv6. */
export function rankAddresses(
  all: readonly InterfaceAddress[],
  withIPv6: boolean,
): InterfaceAddress[] {
  const usable = all.filter(
    ({ name, address }) =>
      name !== 'lo' &&
      !isOfMesh({ name }) &&
      !/^127\.|^::1$/.test(address) &&
      !isLinkLocal(address),
  )
  const ranked = usable.filter(({ address }) => isIPv4(address))
  if (withIPv6) {
    const unstable = readIPv6().filter(({ flags }) => flags & unstableFlags)
    const isStable = (address: string): boolean =>
      unstable.every((each) => each.address !== address)
    ranked.push(...usable.filter(({ address }) => isIPv6(address) && isStable(address)))
  }
  return ranked.sort((a, b) => Number(isVirtual(a)) - Number(isVirtual(b)))
}

/** An interface without a carrier keeps its addresses, although `readInterfaces` leaves them out. */
export function isAssigned(address: string): boolean {
  if (isIPv6(address)) return readIPv6().some((each) => each.address === address)
  const routes = readOrEmpty('/proc/net/fib_trie')
  return new RegExp(`-- ${address.replaceAll('.', '\\.')}\\n +/32 host LOCAL`).test(routes)
}

function readIPv6(): { address: string; flags: number }[] {
  const rows = readOrEmpty('/proc/net/if_inet6').matchAll(/^([0-9a-f]{32}) \w+ \w+ \w+ (\w+)/gm)
  return [...rows].map(([, digits, flags]) => ({
    address: canonical(digits!.match(/.{4}/g)!.join(':')),
    flags: Number.parseInt(flags!, 16),
  }))
}
