/** What one member may use of an agent. The attacks on whole agents are in scripts/trials/peers/. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Allowance } from '../../../../node/base/allowance.ts'
import { peerLimits } from '../../../../node/base/limits.ts'
import { Held } from '../../../../node/cluster/network/peers/dht-guard.ts'
import { Peers } from '../../../../node/cluster/network/peers/peers.ts'
import { bytes, introduce, member, until } from '../../../../scripts/testbed/network-members.ts'

const peers = suite('node/cluster/network/peers')

peers('an allowance has its burst at once, and then its rate', () => {
  const allowance = new Allowance({ perSecond: 10, burst: 5 })
  assert.equal([allowance.take(5, 0), allowance.take(1, 99)], [true, false])
  assert.equal([allowance.take(1, 100), allowance.take(6, 60_000)], [true, false])
  assert.equal([allowance.charge(5, 60_000), allowance.charge(20, 60_000)], [0, 2000])
})

peers('a member with a bug is heard for ever, and one that floods is shut out for a while', () => {
  const shutOut: string[] = []
  const all = new Peers((each) => shutOut.push(each))
  for (let now = 0; now < 600_000; now += 20) all.penalize('buggy', 1000, now)
  for (let i = 0; i < 10_000; i++) all.penalize('wild', 10, 0)
  assert.equal(shutOut, ['wild'])
  assert.ok(all.isShutOut('wild', peerLimits.shutOutMs - 1))
  assert.not(all.isShutOut('wild', peerLimits.shutOutMs))
  all.penalize('wild', 10, peerLimits.shutOutMs)
  assert.equal(shutOut, ['wild'])
})

peers('entries of the DHT count until they expire, and can always be renewed', () => {
  const held = new Held({ each: 2, all: 3 }, 100)
  const admits = (who: string, names: string, now: number) =>
    [...names].map((name) => held.admits(who, bytes(name), now))
  assert.equal(admits('a', 'xyz', 0), [true, true, false])
  assert.equal(admits('b', 'xy', 0), [true, false])
  assert.equal(admits('a', 'x', 50), [true])
  assert.equal(admits('a', 'zy', 100), [true, false])
})

peers('a member that sends too fast is slowed, and loses nothing', async () => {
  const [a, b] = await Promise.all([member(1), member(2)])
  try {
    introduce(a, b)
    let sent = 0
    const isSlowed = () => (b.network.counters().dropped.slowed ?? 0) >= 3
    while (!isSlowed()) {
      for (let i = 0; i < 1900; i++) a.network.send(b.id, bytes(String(sent++)))
      await until(() => b.received.length === sent, 'all have come')
      assert.ok(sent < 500_000, 'it is never slowed')
    }
    assert.ok(b.received.every(({ text }, i) => text === String(i)))
    assert.equal(b.closed, [])
  } finally {
    await Promise.all([a.network.stop(), b.network.stop()])
  }
})

peers.run()
