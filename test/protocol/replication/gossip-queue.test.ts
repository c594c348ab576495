import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { limits } from '../../../protocol/base/limits.ts'
import { GossipQueue } from '../../../protocol/replication/gossip-queue.ts'
import { recordSize } from '../../../protocol/replication/store/signature.ts'
import { makeRecord } from '../../../scripts/testbed/worlds/replicas.ts'

const test = suite('gossip queue')

function write(counter: number, key = `node/${counter}`, body: string | Uint8Array = 'x') {
  return makeRecord({ author: 'm1', counter, key, body })
}

test('the first goes when it is due, the next after the interval', () => {
  const queue = new GossipQueue(100, () => 30)
  assert.is(queue.deadline(), undefined)
  queue.add(write(1), 1000)
  assert.equal(queue.take(1000), [write(1)])
  queue.add(write(2), 1001)
  queue.add(write(3), 1002)
  assert.equal(queue.take(1099), [])
  assert.is(queue.deadline(), 1100)
  assert.equal(queue.take(1100), [write(2), write(3)])
  assert.is(queue.deadline(), undefined)
  assert.equal(queue.take(5000), [])
})

test('members of a small cluster wait less', () => {
  const queue = new GossipQueue(100, () => 3)
  queue.add(write(1), 1000)
  assert.equal(queue.take(1000), [write(1)])
  queue.add(write(2), 1001)
  assert.is(queue.deadline(), 1010)
  for (let i = 3; i < 20; i++) queue.add(write(i), 1002)
  assert.is(queue.take(1010).length, 18)
  queue.add(write(20), 1011)
  assert.is(queue.deadline(), 1110, 'after many records at once, all wait as in a large one')
})

test('a stream of writes is sent once in an interval, and a single write at once', () => {
  const queue = new GossipQueue(100, () => 3)
  const batches: number[] = []
  let sent = 0
  for (let now = 1000; now < 3200; now++) {
    if (now < 3000 && now % 4 === 0) queue.addWrite([write(now)], now)
    const { length } = queue.take(now)
    if (length > 0) batches.push(now)
    sent += length
  }
  assert.is(batches[0], 1000)
  assert.ok(batches.filter((at) => at >= 1200 && at < 1400).length <= 2)
  assert.ok(queue.deadline() === undefined || queue.deadline()! <= 3400)
  assert.is(sent + queue.take(3400).length, 500)
  queue.addWrite([write(1)], 5000)
  assert.equal(queue.take(5000), [write(1)])
})

test('what may wait goes when it is due, or with what may not', () => {
  const queue = new GossipQueue(100, () => 30)
  queue.add(write(1), 1000, 30)
  assert.equal(queue.take(1029), [])
  assert.is(queue.deadline(), 1030)
  assert.equal(queue.take(1030), [write(1)])
  queue.add(write(2), 1140, 90)
  queue.add(write(3), 1140)
  assert.equal(queue.take(1139), [])
  assert.equal(queue.take(1140), [write(2), write(3)])
})

test('the more is broadcast, the longer it gathers', () => {
  const everyMs = (heardPerSecond: number): number => {
    const queue = new GossipQueue(100, () => 30)
    const batches: number[] = []
    for (let now = 100_000; now < 110_000; now++) {
      if (now % Math.floor(1000 / heardPerSecond) === 0) queue.noteBroadcast(now)
      queue.add(write(now, 'node/m1'), now)
      if (queue.take(now).length > 0) batches.push(now)
    }
    return batches.at(-1)! - batches.at(-2)!
  }
  assert.ok(everyMs(1) <= 300, 'our own count too')
  assert.ok(everyMs(50) >= 900)
  assert.is(everyMs(1000), 2000, 'and never longer than a steward waits for')
})

test('what may wait for others waits longer in a storm', () => {
  const queue = new GossipQueue(100, () => 30)
  for (let i = 0; i < 50; i++) queue.noteBroadcast(1000 + i)
  queue.add(write(1), 1060, 30)
  assert.is(queue.deadline(), 1360)
  queue.add(write(2), 1100)
  assert.is(queue.deadline(), 1100, 'what may not wait does not')
})

test('of a shared key all versions go that a replica keeps', () => {
  const queue = new GossipQueue(100, () => 30)
  const versions = Array.from({ length: limits.versionsPerKey + 2 }, (_, i) =>
    write(i + 1, 'job/web/proven'),
  )
  for (const record of [...versions, ...versions]) queue.add(record, 0)
  assert.equal(queue.take(1000), versions.slice(2))
  assert.is(queue.deadline(), undefined)
})

test('of an owned key only the newest goes', () => {
  const queue = new GossipQueue(100, () => 30)
  for (const counter of [1, 3, 2]) queue.add(write(counter, 'node/m1'), 0)
  assert.equal(queue.take(1000), [write(3, 'node/m1')])
})

test('a batch is bounded in bytes and in records, and nothing is lost', () => {
  const queue = new GossipQueue(100, () => 30)
  const body = new Uint8Array(limits.recordBodyBytes)
  for (let i = 1; i <= 3; i++) queue.add(write(i, `node/${i}`, body), 0)
  for (let i = 4; i <= 300; i++) queue.add(write(i), 0)
  const sizes: number[] = []
  let sent = 0
  for (let now = 1000; sent < 300; now += 100) {
    const batch = queue.take(now)
    assert.ok(batch.length > 0 && batch.length <= limits.recordsPerMessage)
    sizes.push(batch.reduce((sum, record) => sum + recordSize(record), 0))
    sent += batch.length
  }
  assert.ok(sizes.every((size) => size <= limits.broadcastBytes))
  assert.is(queue.deadline(), undefined)
})

test('what waits is bounded', () => {
  const queue = new GossipQueue(1, () => 30)
  for (let i = 1; i <= limits.gossipQueueRecords + 10; i++) queue.add(write(i), 0)
  let sent = 0
  for (let now = 1; queue.deadline() !== undefined; now++) sent += queue.take(now).length
  assert.is(sent, limits.gossipQueueRecords)
})

test.run()
