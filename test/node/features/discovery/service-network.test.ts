import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { footprintOf } from '../../../../node/features/discovery/footprint.ts'
import { otherRanges } from '../../../../node/features/discovery/other-ranges.ts'
import {
  conflictingResolver,
  conflictingRoute,
} from '../../../../node/features/discovery/service-network.ts'
import { AddressRange, cidrs, usualRange } from '../../../../protocol/discovery/address-range.ts'

const network = suite('service network')
const usual = [
  'default via 192.0.2.1 dev eth0',
  '172.17.0.0/16 dev docker0 proto kernel scope link src 172.17.0.1',
  '192.0.2.0/24 dev eth0 proto kernel scope link src 192.0.2.2',
]

network('a route into the range of services is left alone', () => {
  const conflicts = [
    '10.0.0.0/8 via 192.0.2.9 dev eth0',
    '10.100.3.0/24 dev vpn0 scope link',
    '10.96.0.1 dev vpn0 scope link',
    'blackhole 10.96.0.0/12',
  ]
  for (const route of conflicts)
    assert.is(conflictingRoute([...usual, route, ''].join('\n'), '10.96.0.0/12'), route)
})

network('other routes are no conflict', () => {
  const others = ['10.112.0.0/12 dev vpn0', '10.0.0.0/10 dev vpn0', '10.95.255.255 dev vpn0']
  assert.is(conflictingRoute([...usual, ...others, ''].join('\n'), '10.96.0.0/12'), undefined)
})

network('a DNS server of the machine in the range is a conflict', () => {
  const table: [string, string | undefined][] = [
    ['nameserver 192.0.2.1\nnameserver 10.100.0.2\n', '10.100.0.2'],
    ['# nameserver 10.100.0.2\nnameserver 10.95.0.2\nnameserver fe80::1\n', undefined],
    // The machine uses ours.
    ['nameserver 10.96.0.10\n', undefined],
  ]
  for (const [config, expected] of table)
    assert.is(conflictingResolver(config, usualRange), expected)
})

network('clusters with different ranges share nothing on a machine', () => {
  const all = cidrs.map((cidr) => footprintOf(new AddressRange(cidr)))
  for (const part of ['link', 'linkAddress', 'farAddress', 'table', 'socket'] as const)
    assert.is(new Set(all.map((each) => each[part])).size, cidrs.length, part)
  assert.equal([all[0]!.linkAddress, all[0]!.table], ['169.254.96.1', 'starling'])
})

network('a node hears of those that have the services somewhere else', () => {
  const host = '10.0.0.1'
  const [a, b] = [
    { name: 'a', host },
    { name: 'b', host, serviceCidr: '100.64.0.0/12' },
  ]
  const told = (cidr: string) => otherRanges({ a, b }, new AddressRange(cidr)).join()
  assert.match(told('10.96.0.0/12'), /other addresses on b \(100.64.0.0\/12\) than here/)
  assert.match(told('100.64.0.0/12'), /other addresses on a \(10.96.0.0\/12\) than here/)
  assert.equal(otherRanges({ a }, usualRange), [])
})

network.run()
