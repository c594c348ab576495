import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { stampAt } from '../../../protocol/base/id.ts'
import type { Value } from '../../../protocol/base/value.ts'
import type { Effect } from '../../../protocol/contract/effect.ts'
import type { Replica } from '../../../protocol/replication/replica.ts'
import type { ReplicaRecord } from '../../../protocol/replication/store/record.ts'
import {
  applyWrites,
  makeRecord,
  makeReplica,
  Replicas,
} from '../../../scripts/testbed/worlds/replicas.ts'

const test = suite('replica')

const now = 1_700_000_000_000

/** Flushes until nothing is left, onto the disk. */
function persistAll(replica: Replica, disk = new Map<string, Value>()): Effect[] {
  const out: Effect[] = []
  for (let persist = replica.flush(); persist; persist = replica.flush()) {
    applyWrites(disk, persist.writes)
    replica.onPersisted(persist.id, now, out)
  }
  return out
}

function messagesOf(effects: readonly Effect[]): string[] {
  return effects.map((effect) =>
    effect.type === 'send'
      ? `${effect.message.type} to ${effect.to}`
      : effect.type === 'notify'
        ? effect.notification.type
        : effect.type,
  )
}

function entriesOf(disk: Map<string, Value>) {
  return [...disk].map(([key, value]) => ({ key, value }))
}

test('an own write is visible at once, in this step on its way to the disk and to others', () => {
  const replica = makeReplica()
  replica.writeOwn('alloc/m1/a', { state: 'running' }, now)
  assert.equal(replica.value('alloc/m1/a'), { state: 'running' })
  assert.equal(replica.takeChanges(), ['alloc/m1/a'])
  assert.equal(replica.takeChanges(), [])
  assert.equal(
    replica.takeBatch(now).map((record) => record.key),
    ['alloc/m1/a'],
  )
  assert.is(replica.flush()?.writes.length, 1)
  replica.writeOwn('alloc/m1/a', null, now)
  assert.is(replica.value('alloc/m1/a'), undefined)
  assert.is(replica.get('alloc/m1/a')?.body, null)
  assert.equal([...replica.keys('alloc/')], [])
  assert.equal(replica.size(), { records: 1, tombstones: 1 })
  assert.throws(() => replica.writeOwn('alloc/m2/a', 1, now), /which another owns/)
})

test('a proposal exists once it is durable here, and not before', () => {
  const replica = makeReplica({ peers: () => ['m2'] })
  const empty = replica.root()
  const proposed = replica.propose(1, [{ key: 'job/a/spec', body: 1 }], null, now)
  assert.ok('versions' in proposed)
  assert.is(replica.value('job/a/spec'), undefined)
  assert.is(replica.root(), empty)
  assert.equal(replica.takeBatch(now), [])
  const effects = persistAll(replica)
  assert.is(replica.value('job/a/spec'), 1)
  assert.equal(replica.takeChanges(), ['job/a/spec'])
  assert.equal(messagesOf(effects), ['replicate to m2'])
  assert.is(replica.takeBatch(now).length, 1)
  assert.equal(replica.takeSettled(), [])
  const out: Effect[] = []
  const { message } = effects[0] as Effect & { type: 'send' }
  replica.onMessage('m2', { type: 'replicated', id: (message as { id: number }).id }, now, out)
  assert.equal(replica.takeSettled(), [{ request: 1, outcome: 'written', copies: 2 }])
})

test('each proposal names the write that it replaces, also one that is not durable yet', () => {
  const replica = makeReplica()
  const dots = [1, 2].map((body) => {
    const proposed = replica.propose(body, [{ key: 'job/a/spec', body }], 1, now)
    return 'versions' in proposed ? proposed.versions[0] : undefined
  })
  persistAll(replica)
  replica.propose(3, [{ key: 'job/a/spec', body: 3 }], 1, now)
  persistAll(replica)
  const [third, second, first] = replica.versions('job/a/spec')
  assert.equal(
    [first?.replaces, second?.replaces, third?.replaces],
    [null, dots[0], { author: 'm1', counter: second?.counter }],
  )
})

test('a copy is confirmed once it is durable, and only then', () => {
  const replica = makeReplica({ self: 'm2' })
  const records = [1, 2].map((counter) =>
    makeRecord({ author: 'm1', counter, key: `job/${counter}/spec` }),
  )
  const out: Effect[] = []
  replica.joinRecords('m1', records.slice(0, 1), now)
  const first = replica.flush()!
  replica.onMessage('m1', { type: 'replicate', id: 9, records }, now, out)
  // The first write could wait, so its record goes to the disk again with what is urgent.
  const second = replica.flush()!
  assert.equal([first.canWait, second.canWait], [true, undefined])
  assert.is(second.writes.length, 2)
  replica.onPersisted(first.id, now, out)
  assert.equal(out, [])
  replica.onPersisted(second.id, now, out)
  assert.equal(messagesOf(out), ['replicated to m1'])
  // Asked again, it has them already.
  replica.onMessage('m1', { type: 'replicate', id: 10, records }, now, out)
  assert.equal(messagesOf(out), ['replicated to m1', 'replicated to m1'])
  assert.is(replica.flush(), undefined)
})

test('what others wrote is not gossiped again', () => {
  const replica = makeReplica()
  replica.joinRecords('m2', [makeRecord({ author: 'm2', counter: 1, key: 'node/m2' })], now)
  assert.equal(replica.takeBatch(now), [])
  assert.is(replica.deadline(), undefined)
})

test('a dot is never used twice, though the journal and unflushed writes were lost', () => {
  const first = makeReplica({ epoch: 1 })
  first.writeOwn('node/m1', 'a', now)
  const lost = first.takeBatch(now)
  const second = makeReplica({ epoch: 2 })
  second.writeOwn('node/m1', 'b', now - 5000)
  // Others still hold what we do not remember to have written; its stamp is greater, but it was written earlier.
  second.joinRecords('m2', lost, now)
  assert.is(second.value('node/m1'), 'b')
  second.writeOwn('node/m1', 'c', now)
  const { counter } = second.get('node/m1')!
  assert.ok(counter > lost[0]!.counter)
  assert.is(second.value('node/m1'), 'c')
})

test('even with the epoch lost, dots go on after those that come back', () => {
  const first = makeReplica({ epoch: 7 })
  for (const body of ['a', 'b']) first.writeOwn('node/m1', body, now)
  const second = makeReplica({ epoch: 1 })
  second.joinRecords('m2', first.takeBatch(now), now)
  second.writeOwn('node/m1', 'c', now)
  assert.is(second.get('node/m1')?.counter, first.get('node/m1')!.counter + 1)
})

test('the journal brings back the same state, whatever was joined in whatever order', async () => {
  const write = fc.record({
    author: fc.constantFrom('m1', 'm2'),
    key: fc.constantFrom('job/a/spec', 'job/b/spec', 'drain/m1'),
    stamp: fc.nat(20),
    body: fc.constantFrom('x', null),
    isFlushed: fc.boolean(),
  })
  await fc.assert(
    fc.property(fc.array(write, { maxLength: 50 }), (list) => {
      const replica = makeReplica({
        config: { tombstoneTtlMs: 2 * now, endedRetentionMs: 2 * now },
      })
      const disk = new Map<string, Value>()
      for (const [i, { isFlushed, ...fields }] of list.entries()) {
        replica.joinRecords('m9', [makeRecord({ ...fields, counter: i + 1 })], now)
        if (isFlushed) persistAll(replica, disk)
        if (i % 7 === 0) replica.writeOwn('node/m1', i, now)
      }
      persistAll(replica, disk)
      const again = makeReplica({ epoch: 2, journal: entriesOf(disk) })
      assert.is(again.root(), replica.root())
      assert.equal(again.size(), replica.size())
      assert.equal([...again.keys('')], [...replica.keys('')])
      for (const key of again.keys('')) assert.equal(again.versions(key), replica.versions(key))
      assert.ok(again.stamp(0) > replica.stamp(0) - 1)
      // What a crash left behind of superseded records is dropped again.
      assert.ok(disk.size <= replica.size().records + list.length)
      assert.equal(again.takeChanges(), [])
    }),
  )
})

test('foreign and broken entries of the journal are passed over', () => {
  const journal = [
    { key: 'member/m2', value: { incarnation: 1 } },
    { key: 'record/job/a/spec#m1:1', value: { nonsense: true } },
    { key: 'record/x', value: null },
  ]
  assert.equal(makeReplica({ journal }).size(), { records: 0, tombstones: 0 })
})

test('when the disk fails, proposals fail, the rest is kept and written when it recovers', () => {
  const cluster = new Replicas({ members: ['m1', 'm2'] })
  const host = cluster.hosts.get('m1')!
  host.diskFails = true
  cluster.act('m1', (replica) => {
    replica.propose(1, [{ key: 'job/a/spec', body: 1 }], null, cluster.now)
    replica.writeOwn('node/m1', 'kept', cluster.now)
  })
  cluster.advance(100)
  const replica = cluster.replica('m1')
  assert.ok(replica.storageFailed)
  assert.equal(replica.takeSettled(), [{ request: 1, outcome: 'storage-failed', copies: 0 }])
  assert.is(replica.value('job/a/spec'), undefined)
  assert.equal(replica.propose(2, [], null, cluster.now), { refused: 'storage-failed' })
  // It goes on with what needs no disk.
  cluster.act('m2', (other) => other.writeOwn('node/m2', 'heard', cluster.now))
  cluster.advance(3000)
  assert.is(cluster.replica('m2').value('node/m1'), 'kept')
  assert.is(replica.value('node/m2'), 'heard')
  assert.equal(cluster.log, ['m1 storage-failed'])
  host.diskFails = false
  cluster.advance(1100)
  assert.not(replica.storageFailed)
  assert.equal(cluster.log, ['m1 storage-failed', 'm1 storage-recovered'])
  assert.equal(
    [...host.disk]
      .filter(([key]) => key.startsWith('record/'))
      .map(([, value]) => (value as unknown as ReplicaRecord).body)
      .sort(),
    ['heard', 'kept'],
  )
})

test('a member whose disk fails is no second copy', () => {
  const cluster = new Replicas({ members: ['m1', 'm2', 'm3'] })
  cluster.hosts.get('m2')!.diskFails = true
  for (let request = 1; request <= 4; request++) {
    cluster.act('m1', (replica) =>
      replica.propose(request, [{ key: `job/${request}/spec`, body: 1 }], 2, cluster.now),
    )
    cluster.advance(1500)
  }
  const settled = cluster.replica('m1').takeSettled()
  assert.is(settled.length, 4)
  for (const each of settled) assert.is(each.outcome, 'written')
  const onDisk = [...cluster.hosts.get('m3')!.disk.keys()].filter((key) => key.includes('/job/'))
  assert.is(onDisk.length, 4)
})

test('an acknowledged write survives the loss of the member that took it', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const cluster = new Replicas({ members: ['m1', 'm2', 'm3'], seed, gossipLoss: 1000, loss: 100 })
    let acknowledged = 0
    for (let request = 1; request <= 10; request++) {
      cluster.act('m1', (replica) =>
        replica.propose(
          request,
          [{ key: `job/${request}/spec`, body: request }],
          null,
          cluster.now,
        ),
      )
      const isSettled = () => {
        const [settled] = cluster.replica('m1').takeSettled()
        if (settled?.outcome === 'written' && settled.copies >= 2) acknowledged = request
        return settled !== undefined
      }
      cluster.network.until(isSettled, 5000)
      if (acknowledged === seed % 10) break
    }
    cluster.crash('m1')
    for (const member of ['m2', 'm3']) {
      const { disk } = cluster.hosts.get(member)!
      cluster.crash(member)
      cluster.start(member, disk)
    }
    cluster.heal('m2', 'm3')
    assert.ok(
      cluster.network.until(() => cluster.areEqual(), 30_000),
      `seed ${seed}`,
    )
    for (let request = 1; request <= acknowledged; request++)
      assert.is(cluster.replica('m3').value(`job/${request}/spec`), request, `seed ${seed}`)
  }
})

test('too many pending writes are refused', () => {
  const replica = makeReplica()
  let request = 0
  for (;;) {
    const proposed = replica.propose(++request, [{ key: 'job/a/spec', body: 1 }], null, now)
    if ('refused' in proposed) {
      assert.is(proposed.refused, 'overloaded')
      break
    }
  }
  assert.is(request, 4097)
  persistAll(replica)
  assert.ok('versions' in replica.propose(++request, [{ key: 'job/a/spec', body: 1 }], null, now))
})

test('an own record from before the time went back does not win against a newer one', () => {
  const key = 'node/m1'
  const newer = { name: 'new', awayUntil: null }
  const later = now + 600_000
  const replica = makeReplica()
  const peer = makeReplica({ self: 'm2' })
  replica.writeOwn(key, { name: 'old', awayUntil: null }, later)
  const early = replica.takeBatch(later)
  peer.joinRecords('m1', early, later)
  replica.rewriteFutureRecords(now)
  replica.writeOwn(key, newer, now)
  replica.joinRecords('m2', early, later)
  assert.equal(replica.value(key), newer)
  peer.joinRecords('m1', replica.takeBatch(later + 1000), later + 1000)
  assert.equal(peer.value(key), newer)
})

test('the same inputs give the same effects, byte for byte', () => {
  const run = () => {
    const cluster = new Replicas({
      members: ['m1', 'm2', 'm3'],
      seed: 5,
      loss: 100,
      measured: true,
    })
    for (let i = 0; i < 40; i++) {
      const member = `m${1 + (i % 3)}`
      cluster.act(member, (replica) =>
        replica.propose(i, [{ key: `job/${i % 5}/spec`, body: i }], null, cluster.now),
      )
      cluster.advance(150)
    }
    return [cluster.bytes, cluster.counts, cluster.replica('m2').root()]
  }
  assert.equal(run(), run())
})

const largeWrite = (name: string) => ({
  key: `variable/${name}`,
  body: { value: 'x'.repeat(10_000), setBy: 'm1' },
})

test('writes that wait for the disk count against the share', () => {
  const [replica, peer] = ['m1', 'm2'].map((self) => makeReplica({ self, shareWeight: 100_000 }))
  for (let i = 0; i < 20; i++) replica.propose(i, [largeWrite(`v${i}`)], 1, now)
  persistAll(replica)
  peer.joinRecords('m1', [...replica.records()], now)
  assert.is(peer.root(), replica.root())
  assert.is(peer.size().records, 7)
})

test('future records that exceed the share are left to their authors, if those are present', () => {
  const replica = makeReplica({ shareWeight: 30_000, peers: () => ['m2', 'm3', 'm4'] })
  const later = now + 86_400_000
  for (const author of ['m2', 'm3', 'm4', 'absent']) {
    const record = makeRecord({ ...largeWrite(author), author, counter: 1, stamp: stampAt(later) })
    replica.joinRecords(author, [record], later)
  }
  replica.rewriteFutureRecords(now)
  assert.equal(replica.keys('variable/'), ['variable/absent'])
})

test.run()
