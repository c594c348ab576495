/** IPv4 arithmetic for the mesh: its range, the /24 blocks in that range, and the addresses in a block. */

export interface Ipv4Range {
  readonly first: number
  readonly size: number
}

const blockSize = 256

/** The node has the first address of its block. Instances get the others, without the broadcast address. */
export const instancePlaces = { first: 2, count: 253 } as const

/** Returns undefined unless the text is an IPv4 address in its usual form. */
export function parseAddress(address: string): number | undefined {
  const parts = address.split('.')
  const isOctet = (part: string): boolean => /^(0|[1-9]\d{0,2})$/.test(part) && Number(part) < 256
  if (parts.length !== 4 || !parts.every(isOctet)) return undefined
  return parts.reduce((sum, part) => sum * 256 + Number(part), 0)
}

/** Returns undefined unless the text is like `10.112.0.0/12`, with the first address of the range. */
export function parseRange(cidr: string): Ipv4Range | undefined {
  const [, address = '', bits = ''] = /^([\d.]+)\/([1-9]\d?)$/.exec(cidr) ?? []
  const first = parseAddress(address)
  if (first === undefined || Number(bits) > 32) return undefined
  const size = 2 ** (32 - Number(bits))
  return first % size === 0 ? { first, size } : undefined
}

export function contains(outer: Ipv4Range, inner: Ipv4Range): boolean {
  return inner.first >= outer.first && inner.first + inner.size <= outer.first + outer.size
}

/** Two ranges in CIDR form overlap only if one contains the other. */
export function overlaps(a: Ipv4Range, b: Ipv4Range): boolean {
  return contains(a, b) || contains(b, a)
}

export function blockCount({ size }: Ipv4Range): number {
  return Math.floor(size / blockSize)
}

export function blockAt({ first }: Ipv4Range, index: number): string {
  const start = first + index * blockSize
  return `${start >>> 24}.${(start >>> 16) & 255}.${(start >>> 8) & 255}.0/24`
}

export function addressIn(block: string, place: number): string {
  return `${block.slice(0, block.lastIndexOf('.'))}.${place}`
}

/** Returns the mesh address of the node that holds the block. */
export function nodeAddressIn(block: string): string {
  return addressIn(block, 1)
}

export function blockAround(address: string): string {
  return `${addressIn(address, 0)}/24`
}
