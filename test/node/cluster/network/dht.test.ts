/** Which members provide a service: found while it is provided, and nothing ever waits for it. */

import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { networkLimits } from '../../../../node/base/limits.ts'
import { serviceKey } from '../../../../node/cluster/network/dht.ts'
import { createNode } from '../../../../node/cluster/network/libp2p.ts'
import { peerAddresses } from '../../../../node/cluster/network/peer-addresses.ts'
import { protocolIds } from '../../../../node/cluster/network/wire/cluster.ts'
import { Counters } from '../../../../node/cluster/network/wire/counters.ts'
import { untilAnswer } from '../../../../scripts/cluster/wait.ts'
import {
  clusterKey,
  introduce,
  keyOf,
  member,
  type TestMember,
  until,
} from '../../../../scripts/testbed/network-members.ts'
import { reconcileOnce } from '../../../../scripts/testbed/reconcile-once.ts'

const dht = suite('network/dht')

async function found(by: TestMember, name: string, limitMs = 3000): Promise<string[]> {
  const members: string[] = []
  for await (const id of by.network.findProviders(name, AbortSignal.timeout(limitMs))) {
    members.push(id)
  }
  return members.sort()
}

async function findUntil(by: TestMember, name: string, expected: string[]): Promise<void> {
  const last = await untilAnswer(
    () => found(by, name),
    ({ length }) => length === expected.length,
    `the providers of ${name}`,
    15_000,
  )
  assert.equal(last, expected.sort())
}

dht('a service is found by everyone, from its providers', async () => {
  const members = await Promise.all([1, 2, 3, 4, 5].map((seed) => member(seed)))
  const [first, second] = members as [TestMember, TestMember]
  first.network.provide('web') // before it knows anybody
  introduce(...members)
  for (const each of members) each.network.keepLinks(members.map(({ id }) => id))
  await until(() => members.every((each) => each.network.counters().links === 4), 'mesh')
  second.network.provide('web')
  second.network.provide('web')
  for (const each of members) await findUntil(each, 'web', [first.id, second.id])
  assert.equal(await found(first, 'another', 1000), [])

  second.network.withdraw('web')
  second.network.withdraw('web')
  for (const each of members) assert.equal(each.network.counters().dropped['dht-failed'], undefined)
  await Promise.all(members.map((each) => each.network.stop()))
})

dht('members without any link find a provider by asking only the nearest ones', async () => {
  const members = await Promise.all(Array.from({ length: 20 }, (_, i) => member(i + 1)))
  const [provider, seeker] = members as [TestMember, TestMember]
  try {
    introduce(...members)
    for (const each of members) for (const { id } of members) each.network.noteMember(id, true)
    provider.network.provide('web')
    await findUntil(seeker, 'web', [provider.id])
    assert.ok(seeker.opened.filter((id) => id !== provider.id).length <= networkLimits.dhtCopies)
  } finally {
    await Promise.all(members.map((each) => each.network.stop()))
  }
})

dht('alone, there is an answer at once: our own or none', async () => {
  const alone = await member(1)
  assert.equal(await found(alone, 'web'), [])
  alone.network.provide('web')
  await findUntil(alone, 'web', [alone.id])
  alone.network.withdraw('web')
  await findUntil(alone, 'web', [])
  await alone.network.stop()
  assert.equal(await found(alone, 'web'), [])
})

dht('a signal that has fired already ends the search', async () => {
  const alone = await member(1)
  const members: string[] = []
  for await (const id of alone.network.findProviders('web', AbortSignal.abort())) members.push(id)
  assert.equal(members, [])
  await alone.network.stop()
})

dht('every member computes the same key, whatever its version', () => {
  assert.is(
    serviceKey('web').toString(),
    'bafkreig5wpxozpipqdlfo5otub3fzw3swhvwtcetexnmunjgbdvkc6aswy',
  )
  assert.is.not(serviceKey('api').toString(), serviceKey('web').toString())
})

dht("a member's addresses follow its record, and do not expire", async () => {
  const node = await createNode({
    privateKey: await keyOf(1),
    keys: () => [clusterKey],
    protocols: protocolIds('test', 'main'),
    listen: '/ip4/127.0.0.1/tcp/0',
    announce: [],
    counters: new Counters(),
  })
  const [kept, gone] = [peerIdFromPrivateKey(await keyOf(2)), peerIdFromPrivateKey(await keyOf(3))]
  const [old, current] = ['/ip4/127.0.0.1/tcp/1', '/ip4/127.0.0.1/tcp/2']
  for (const id of [kept, gone]) await node.peerStore.merge(id, { multiaddrs: [multiaddr(old)] })
  const addresses = async () => (await node.peerStore.getInfo(kept)).multiaddrs.map(String)
  const { now } = Date
  Date.now = () => now() + 30 * 86_400_000
  try {
    assert.equal(await addresses(), [old])
    await reconcileOnce(peerAddresses(node, (id) => (id === String(kept) ? [current] : [])))
    assert.equal(await addresses(), [current])
    assert.not.ok(await node.peerStore.has(gone))
  } finally {
    Date.now = now
  }
})

dht.run()
