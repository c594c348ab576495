import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { footprintOf } from '../../../../node/features/discovery/footprint.ts'
import { otherRanges } from '../../../../node/features/discovery/other-ranges.ts'
import { AddressRange, cidrs, usualRange } from '../../../../protocol/discovery/address-range.ts'

const network = suite('service network')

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
