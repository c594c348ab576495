import { execFileSync } from 'node:child_process'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createNode } from '../../../../node/cluster/network/libp2p.ts'
import { hostIn } from '../../../../node/cluster/network/wire/address.ts'
import { protocolIds } from '../../../../node/cluster/network/wire/cluster.ts'
import { Counters } from '../../../../node/cluster/network/wire/counters.ts'
import { clusterKey, keyOf } from '../../../../scripts/testbed/network-members.ts'
import { enterSealedNetwork, isSealed } from '../../../../scripts/testbed/sealed.ts'
import { skipIf } from '../../../skip.ts'

enterSealedNetwork()
const test = suite('network/announced addresses')

skipIf(!isSealed() && 'it needs root', test)('libp2p announces no mesh address', async () => {
  const node = await createNode({
    privateKey: await keyOf(1),
    keys: () => [clusterKey],
    protocols: protocolIds('test', 'main'),
    listen: '/ip4/0.0.0.0/tcp/0',
    announce: [],
    counters: new Counters(),
  })
  await node.start()
  try {
    execFileSync('ip', 'address add 10.114.90.1/32 dev lo label lo:starling'.split(' '))
    execFileSync('ip', 'address add 10.7.0.1/32 dev lo'.split(' '))
    const hosts = node.getMultiaddrs().map(hostIn)
    assert.ok(hosts.includes('10.7.0.1'))
    assert.not.ok(hosts.includes('10.114.90.1'))
  } finally {
    await node.stop()
  }
})

test.run()
