/** What a linked agent does with its join addresses. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { until } from '../../../../../scripts/cluster/wait.ts'
import { bytes, hostPort, member } from '../../../../../scripts/testbed/network-members.ts'

const test = suite('network/join rounds')

test('the address of a live member is not dialled again when its link has closed', async () => {
  const [seed, other] = [await member(1), await member(2)]
  let rounds = 0
  const find = async () => {
    rounds++
    return seed.network.addresses()
  }
  const nodes = () => [{ id: seed.id, isAlive: true, body: { name: 'seed', labels: {} } }]
  const joiner = await member(3, { join: [hostPort(seed)], find }, { nodes })
  try {
    joiner.book.set(other.id, other.network.addresses())
    joiner.network.send(other.id, bytes('hello'))
    await until(() => joiner.opened.length === 2, 'both links are open', 60_000)
    joiner.network.cut(seed.id)
    const before = rounds
    await until(() => rounds >= before + 2, 'a whole round has passed', 120_000)
    assert.not.ok(joiner.network.isLinked(seed.id))
  } finally {
    for (const each of [joiner, seed, other]) await each.network.stop()
  }
})

test.run()
