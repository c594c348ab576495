/** While the key of a cluster is replaced, its members meet whichever key each of them uses. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { OwnLife } from '../../../../node/cluster/network/wire/life.ts'
import {
  bytes,
  hostPort,
  introduce,
  member,
  type TestMember,
  until,
} from '../../../../scripts/testbed/network-members.ts'

const replacement = suite('network/key-replacement')

const reported = ({ network }, code) =>
  network
    .conditions()
    .filter((each) => each.code === code)
    .map(({ message }) => message)
const running: TestMember[] = []
const [old, fresh] = [1, 2].map((byte) => new Uint8Array(32).fill(byte)) as [Uint8Array, Uint8Array]

async function add(seed: number, keys: readonly Uint8Array[], join: string[] = []) {
  const [clusterKey, ...otherKeys] = keys
  const added = await member(seed, { clusterKey: clusterKey!, otherKeys, join })
  running.push(added)
  return added
}

replacement.after.each(async () => {
  await Promise.all(running.splice(0).map(({ network }) => network.stop()))
})

const steps = {
  'only the old': [old],
  'the old first': [old, fresh],
  'the new first': [fresh, old],
}

for (const [one, other] of [
  ['only the old', 'the old first'],
  ['the old first', 'the new first'],
] as const)
  replacement(`a member with ${one} key and one with ${other} talk to each other`, async () => {
    const a = await add(1, steps[one])
    const b = await add(2, steps[other], [hostPort(a)])
    const c = await add(3, steps[one], [hostPort(b)])
    const links = () => [a, b, c].map(({ network }) => network.counters().links)
    await until(() => links().join() === '1,2,1', 'all are linked')
    a.network.send(b.id, bytes('from a'))
    b.network.send(c.id, bytes('from b'))
    c.network.send(b.id, bytes('from c'))
    await until(() => b.received.length === 2 && c.received.length === 1, 'all arrived')
  })

replacement('a key that was removed is refused', async () => {
  const a = await add(1, [fresh])
  const b = await add(2, [old], [hostPort(a)])
  await until(() => reported(b, 'cannot-join').length > 0, 'it was refused')
  assert.match(reported(b, 'cannot-join')[0]!, /it has another cluster's key/)
  assert.is(a.network.counters().links, 0)
  assert.match(
    reported(a, 'stranger')[0]!,
    /an agent from 127.0.0.1 is refused since .* join-command/,
  )
})

replacement(
  'a member without the new key is refused aloud, also by those that dial it',
  async () => {
    const behind = await add(1, [old])
    const [a, b] = [await add(2, [fresh]), await add(3, [fresh])]
    introduce(behind, a, b)
    a.network.keepLinks([b.id])
    await until(() => a.network.isLinked(b.id), 'two are linked')
    a.network.keepLinks([b.id, behind.id])
    await until(() => reported(a, 'stranger').length > 0, 'it is refused')
    assert.match(
      a.reports.join(),
      /an unknown agent from 127.0.0.1 was refused: it has another cluster/,
    )
  },
)

replacement('a member that still uses the removed key is told so', async () => {
  const a = await add(1, [fresh])
  const b = await add(2, [old, fresh], [hostPort(a)])
  await until(() => reported(b, 'cannot-join').length > 0, 'it was refused')
  assert.match(reported(b, 'cannot-join')[0]!, /may not accept this agent's key any more/)
})

replacement('a copy of an agent is known as such, whichever key it uses', () => {
  const [ours, copy] = [new OwnLife(old, 'a', [fresh]), new OwnLife(fresh, 'a', [old])]
  assert.ok(ours.hasIdentityOf(ours.read(copy.nonce())!))
  assert.ok(copy.hasIdentityOf(copy.read(ours.nonce())!))
  assert.not(ours.hasIdentityOf(ours.read(new OwnLife(fresh, 'b').nonce())!))
})

replacement.run()
