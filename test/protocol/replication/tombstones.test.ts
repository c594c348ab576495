import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { defaultConfig } from '../../../protocol/base/config.ts'
import { stampAt } from '../../../protocol/base/id.ts'
import type { Replica } from '../../../protocol/replication/replica.ts'
import {
  applyWrites,
  makeRecord,
  makeReplica,
  Replicas,
} from '../../../scripts/testbed/worlds/replicas.ts'

const test = suite('tombstones')

const hour = 3_600_000
const ttl = 24 * hour
const start = 1_700_000_000_000

function write(counter: number, body: string | null, at = start) {
  return makeRecord({
    author: 'm2',
    counter,
    key: 'job/a/spec',
    stamp: stampAt(at) + counter,
    body,
  })
}

function wake(replica: Replica, now: number): void {
  replica.onDeadlines(now, [])
}

function deletedKeys(replica: Replica): string[] {
  return (
    replica
      .flush()
      ?.writes.filter(({ value }) => value === null)
      .map(({ key }) => key) ?? []
  )
}

test('a deletion counts for its time, then for nothing', () => {
  const replica = makeReplica()
  const empty = replica.root()
  replica.joinRecords('m2', [write(1, 'x'), write(2, null)], start)
  assert.is.not(replica.root(), empty)
  wake(replica, start + defaultConfig.endedRetentionMs)
  assert.equal(replica.size(), { records: 2, tombstones: 1 })
  assert.is(replica.deadline(), start + defaultConfig.endedRetentionMs + 1)
  wake(replica, start + defaultConfig.endedRetentionMs + 1)
  assert.equal(replica.size(), { records: 1, tombstones: 1 })
  replica.joinRecords('m3', [write(1, 'x')], start + defaultConfig.endedRetentionMs + 1)
  assert.equal(replica.size(), { records: 1, tombstones: 1 })
  assert.is(replica.deadline(), start + ttl + 1)
  wake(replica, start + ttl)
  assert.is.not(replica.root(), empty)
  wake(replica, start + ttl + 1)
  assert.is(replica.root(), empty)
})

test('alone it is removed at once, with all that is behind it', () => {
  const replica = makeReplica()
  replica.joinRecords('m2', [write(1, 'x'), write(2, null)], start)
  replica.flush()
  wake(replica, start + ttl + 1)
  assert.equal(replica.size(), { records: 0, tombstones: 0 })
  assert.is(replica.deadline(), undefined)
  replica.writeOwn('node/m1', 1, start + ttl + 1)
  assert.is(deletedKeys(replica).length, 2)
})

test('what it deleted stays out after it is removed, also after a restart', () => {
  const disk = new Map()
  const replica = makeReplica()
  replica.joinRecords('m2', [write(1, 'x'), write(2, null)], start)
  wake(replica, start + ttl + 1)
  replica.writeOwn('node/m1', 1, start + ttl + 1)
  applyWrites(disk, replica.flush()!.writes)
  const restarted = makeReplica({ journal: [...disk].map(([key, value]) => ({ key, value })) })
  for (const each of [replica, restarted]) {
    assert.is(each.size().tombstones, 0)
    each.joinRecords('m3', [write(1, 'x')], start + 400 * ttl)
    assert.is(each.get('job/a/spec'), undefined)
  }
})

test('it stays while the replica has missed some of the writes that it deleted', () => {
  const replica = makeReplica()
  const { signature: _, ...fields } = write(3, null)
  const tombstone = makeRecord({ ...fields, replaces: { author: 'm2', counter: 2 } })
  replica.joinRecords('m2', [tombstone], start)
  wake(replica, start + 400 * ttl)
  replica.joinRecords('m3', [write(1, 'x')], start + 400 * ttl)
  assert.is(replica.value('job/a/spec'), undefined)
})

test('expired tombstones that arrive again are ignored, unless there is something to delete', () => {
  const replica = makeReplica()
  const later = start + ttl + 10
  replica.joinRecords('m2', [write(2, null)], later)
  assert.is(replica.get('job/a/spec'), undefined)
  replica.joinRecords('m2', [write(1, 'x')], later)
  assert.is(replica.value('job/a/spec'), 'x')
  replica.joinRecords('m2', [write(2, null)], later)
  assert.is(replica.value('job/a/spec'), undefined)
  assert.equal(replica.takeRejections(), [])
})

test('a key that was written again keeps only what came after', () => {
  const replica = makeReplica()
  const again = start + 2 * hour
  replica.joinRecords('m2', [write(1, 'x'), write(2, null), write(3, 'y', again)], again)
  assert.is(replica.versions('job/a/spec').length, 3)
  wake(replica, start + ttl + 1)
  assert.equal(
    replica.versions('job/a/spec').map((record) => record.body),
    ['y'],
  )
  assert.is(replica.value('job/a/spec'), 'y')
  assert.is(replica.deadline(), undefined)
})

test('a deletion that is days old when it comes stays for a while', () => {
  const replica = makeReplica({ peers: () => ['m2'] })
  const later = start + 5 * ttl
  replica.joinRecords('m2', [write(1, 'x'), write(3, 'y', later), write(2, null)], later)
  wake(replica, later + 1)
  replica.joinRecords('m2', [write(1, 'x')], later + 2)
  assert.equal([...replica.records()], [write(3, 'y', later)])
  wake(replica, replica.deadline()!)
  assert.equal(replica.size(), { records: 1, tombstones: 0 })
})

test('many that expire at once take several steps, each with a bound', () => {
  const replica = makeReplica()
  for (let i = 0; i < 600; i++) replica.writeOwn(`alloc/m1/${i}`, null, start)
  replica.takeBatch(start)
  let steps = 0
  for (; replica.size().records > 0; steps++) wake(replica, start + ttl + 1000)
  assert.is(steps, 3)
})

test('replicas whose clocks agree stay equal while tombstones expire', () => {
  const members = ['m1', 'm2', 'm3']
  const cluster = new Replicas({ members, config: { tombstoneTtlMs: 20_000 } })
  for (let i = 0; i < 30; i++) {
    cluster.act(members[i % 3]!, (replica) =>
      replica.propose(i, [{ key: `job/${i % 4}/spec`, body: i % 3 ? null : i }], 1, cluster.now),
    )
    cluster.advance(700)
  }
  assert.ok(cluster.network.until(() => cluster.areEqual(), 10_000))
  for (let i = 0; i < 60; i++) {
    cluster.advance(1000)
    assert.ok(cluster.areEqual())
  }
  for (const member of members) assert.is(cluster.replica(member).size().tombstones, 0)
  assert.is(cluster.counts['sync-ask'] ?? 0, 0)
})

test.run()
