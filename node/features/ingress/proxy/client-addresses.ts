/** Allow lists, and the real client behind trusted proxies. */
import { BlockList, isIP } from 'node:net'
import { remembered } from '../../../../protocol/base/remembered.ts'
import { attempt } from '../../../base/attempt.ts'
import type { Exchange } from './exchange.ts'

const familyOf = (address: string): 'ipv4' | 'ipv6' => (address.includes(':') ? 'ipv6' : 'ipv4')

const compiled = remembered((ranges: readonly string[]): BlockList => {
  const list = new BlockList()
  for (const [address = '', bits] of ranges.map((range) => range.split('/'))) {
    const family = familyOf(address)
    // A malformed range matches nobody.
    attempt(() => list.addSubnet(address, Number(bits ?? (family === 'ipv4' ? 32 : 128)), family))
  }
  return list
})

export function isAmong(address: string, ranges: readonly string[]): boolean {
  return compiled(ranges).check(address, familyOf(address))
}

/** Each proxy appends its client, so the list is read from the end, up to the first address that is not trusted. */
export function seeThroughProxies(exchange: Exchange, trusted: readonly string[]): void {
  if (!isAmong(exchange.client, trusted)) return
  const { 'x-forwarded-for': clients, 'x-forwarded-proto': protocols } = exchange.headers
  if (protocols !== undefined) exchange.isSecure = /(^|[ ,])(https|wss)$/i.test(String(protocols))
  const hops = clients === undefined ? [] : String(clients).split(',')
  while (hops.length > 0 && isAmong(exchange.client, trusted)) {
    // Some load balancers add the port.
    const address = hops
      .pop()!
      .trim()
      .replace(/^\[([^\]]*)\](?::\d+)?$|^([\d.]+):\d+$/, '$1$2')
    exchange.client = isIP(address) ? address : 'unknown'
  }
}
