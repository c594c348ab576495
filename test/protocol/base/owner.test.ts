import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ownersOf, rankOf, takeoverMs } from '../../../protocol/base/owner.ts'

const tests = suite('owner')
const members = Array.from({ length: 8 }, (_, i) => `m${i}`)
const keys = Array.from({ length: 200 }, (_, i) => `key-${i}/`)

tests('each member finds its own place in the order that all compute', () => {
  for (const key of keys)
    for (const [rank, member] of ownersOf(key, members.toReversed()).entries()) {
      assert.is(rankOf(key, member, members), rank)
      assert.is(rankOf(key, member, members, 3), Math.min(rank, 3))
    }
})

tests('every member owns keys, and one that leaves changes no order', () => {
  assert.is(new Set(keys.map((key) => ownersOf(key, members)[0])).size, members.length)
  for (const key of keys)
    assert.equal(
      ownersOf(key, members.slice(1)),
      ownersOf(key, members).filter((each) => each !== 'm0'),
    )
})

tests('members take over one after the other', () => {
  const delays = ownersOf('a', members).map((member) => takeoverMs('a', member, members, 100))
  assert.equal(delays, [0, 100, 200, 200, 300, 300, 300, 300])
})

tests.run()
