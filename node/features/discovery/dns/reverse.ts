/** Names by which DNS finds what has an address: `2.1.96.10.in-addr.arpa` stands for 10.96.1.2. */
import { isIPv4, isIPv6 } from 'node:net'
import ipaddr from 'ipaddr.js'
import type { AddressRange } from '../../../../protocol/discovery/address-range.ts'
import { nodeName, serviceName, slotName } from '../../../tasks/services/full-names.ts'
import type { ZoneTable } from './zone.ts'

/** The names of nodes, services and slots, by those of their addresses. */
export function namesByAddress({ nodes, services, jobs }: ZoneTable): Map<string, string> {
  const slots = Object.entries(jobs).flatMap(([job, of]) =>
    Object.entries(of).flatMap(([slot, { address }]) =>
      address === undefined ? [] : [[reverseName(address), slotName(job, slot)] as const],
    ),
  )
  return new Map([
    ...slots,
    ...Object.values(nodes).map(({ name, host }) => [reverseName(host), nodeName(name)] as const),
    ...services.map(({ name, address }) => [reverseName(address), serviceName(name)] as const),
  ])
}

function reverseName(address: string): string {
  if (isIPv4(address)) return `${address.split('.').reverse().join('.')}.in-addr.arpa`
  // A node may advertise a name, which no query matches.
  if (!isIPv6(address)) return ''
  const digits = Buffer.from(ipaddr.parse(address.split('%')[0]!).toByteArray()).toString('hex')
  return `${[...digits].reverse().join('.')}.ip6.arpa`
}

/** Whether it is the name of an address in the range of services, about which nobody else knows anything. */
export function isOfService(name: string, range: AddressRange): boolean {
  const address = name.match(/^(\d+\.\d+\.\d+\.\d+)\.in-addr\.arpa$/)?.[1]
  return address !== undefined && range.includes(address.split('.').reverse().join('.'))
}
