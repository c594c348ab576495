/**
 * Decides whether a service may route to an address that somebody has written down. The proxy connects from the node
 * itself, and network policies trust it. So it must not be sent to the node's own loopback or link, nor to an instance
 * or a service whose policy has not been asked.
 */
import { contains, parseAddress, parseRange } from '../records/mesh-range.ts'

const special: readonly (readonly [cidr: string, what: string])[] = [
  ['0.0.0.0/8', 'unspecified'],
  ['127.0.0.0/8', 'in the loopback range (127.0.0.0/8, ::1/128)'],
  ['169.254.0.0/16', 'in the link-local range (169.254.0.0/16, fe80::/10)'],
  ['224.0.0.0/3', 'a multicast or reserved address'],
  ['100.100.100.200/32', 'the metadata address of a cloud'],
  ['168.63.129.16/32', 'the metadata address of a cloud'],
]

/** Returns what is special about an IPv4 address, such as `unspecified`, or undefined for an ordinary one. */
export function specialUseOf(address: string): string | undefined {
  return special.find(([cidr]) => isInRange(address, cidr))?.[1]
}

/** `ownRanges` are those of services and of the mesh. */
export function isExternal(address: string, ownRanges: readonly (string | undefined)[]): boolean {
  if (parseAddress(address) === undefined || specialUseOf(address) !== undefined) return false
  return !ownRanges.some((cidr) => cidr !== undefined && isInRange(address, cidr))
}

function isInRange(address: string, cidr: string): boolean {
  const [first, range] = [parseAddress(address), parseRange(cidr)]
  return first !== undefined && range !== undefined && contains(range, { first, size: 1 })
}
