/** The URLs, IP addresses and CIDR ranges of Kubernetes' CEL. */
import { BlockList, isIP, SocketAddress } from 'node:net'
import { asOpaque, asText, Opaque, succeeds, type Table } from './values.ts'

/** A URL may be only a path, so it is parsed against this. */
const noHost = 'none:/'

function parseUrl(text: string): Opaque {
  if (!URL.canParse(text, text.startsWith('/') ? noHost : undefined))
    throw new Error('the string is not an absolute URL or path')
  return new Opaque('url', text)
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return address.includes(':') ? 'ipv6' : 'ipv4'
}

function parseAddress(text: string): Opaque {
  if (isIP(text) === 0 || text.includes('%') || (text.includes(':') && text.includes('.')))
    throw new Error('the string is not an IP address')
  return new Opaque('ip', new SocketAddress({ address: text, family: familyOf(text) }).address)
}

function parseRange(text: string): Opaque {
  const [, address = '', bits] = /^([^/]+)\/(0|[1-9]\d{0,2})$/.exec(text) ?? []
  if (!(Number(bits) <= (familyOf(address) === 'ipv4' ? 32 : 128)))
    throw new Error('the string is not a CIDR range')
  return new Opaque('cidr', `${parseAddress(address).text}/${bits}`)
}

function partsOf(range: string): [address: string, bits: number] {
  const [address, bits] = range.split('/')
  return [address!, Number(bits)]
}

function isWithin(address: string, ranges: readonly string[]): boolean {
  const list = new BlockList()
  for (const range of ranges.filter((each) => familyOf(each) === familyOf(address)))
    list.addSubnet(...partsOf(range), familyOf(range))
  return list.check(address, familyOf(address))
}

const unspecified = ['0.0.0.0/32', '::/128']
const loopback = ['127.0.0.0/8', '::1/128']
const linkLocal = ['169.254.0.0/16', 'fe80::/10']
const notGlobal = [...unspecified, ...loopback, ...linkLocal, '224.0.0.0/4', 'ff00::/8']

function isIn(ranges: readonly string[]): Table[string] {
  return ([address]) => isWithin(asOpaque('ip', address), ranges)
}

function ofUrl(part: (url: URL, text: string) => unknown): Table[string] {
  return ([url]) => part(new URL(asOpaque('url', url), noHost), asOpaque('url', url))
}

/** `URL` leaves out a port that is the default of its scheme. */
function portOf(url: URL, text: string): string {
  return url.port || (/^[^/]*\/\/[^/?#]*:(\d{1,5})(?:[/?#]|$)/.exec(text)?.[1] ?? '')
}

export const networkFunctions: Table = {
  url: ([text]) => parseUrl(asText(text)),
  isURL: succeeds(parseUrl),
  ip: ([text]) => parseAddress(asText(text)),
  isIP: succeeds(parseAddress),
  'ip.isCanonical': ([text]) => parseAddress(asText(text)).text === text,
  cidr: ([text]) => parseRange(asText(text)),
  isCIDR: succeeds(parseRange),
}

export const networkMethods: Table = {
  getScheme: ofUrl((url, text) => (text.startsWith('/') ? '' : url.protocol.slice(0, -1))),
  getHost: ofUrl((url, text) => [url.hostname, portOf(url, text)].filter(Boolean).join(':')),
  getHostname: ofUrl((url) => url.hostname.replace(/[[\]]/g, '')),
  getPort: ofUrl(portOf),
  getEscapedPath: ofUrl((url, text) => (/^[^/]*\/\/[^/]*$/.test(text) ? '' : url.pathname)),
  getQuery: ofUrl(({ searchParams }) => {
    const groups = Map.groupBy(searchParams, ([key]) => key)
    return new Map([...groups].map(([key, pairs]) => [key, pairs.map(([, value]) => value)]))
  }),
  family: ([address]) => (familyOf(asOpaque('ip', address)) === 'ipv4' ? 4n : 6n),
  isUnspecified: isIn(unspecified),
  isLoopback: isIn(loopback),
  isLinkLocalUnicast: isIn(linkLocal),
  isLinkLocalMulticast: isIn(['224.0.0.0/24', 'ff02::/16']),
  isGlobalUnicast: ([ip]) => !isWithin(asOpaque('ip', ip), [...notGlobal, '255.255.255.255/32']),
  ip: ([range]) => parseAddress(partsOf(asOpaque('cidr', range))[0]),
  prefixLength: ([range]) => BigInt(partsOf(asOpaque('cidr', range))[1]),
  containsIP: ([range, address]) => {
    const inner = typeof address === 'string' ? parseAddress(address) : address
    return isWithin(asOpaque('ip', inner), [asOpaque('cidr', range)])
  },
  containsCIDR: ([range, other]) => {
    const outer = asOpaque('cidr', range)
    const inner = typeof other === 'string' ? parseRange(other) : other
    const [address, bits] = partsOf(asOpaque('cidr', inner))
    return bits >= partsOf(outer)[1] && isWithin(address, [outer])
  },
}
