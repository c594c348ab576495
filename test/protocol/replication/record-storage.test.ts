import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { limits } from '../../../protocol/base/limits.ts'
import type { Value } from '../../../protocol/base/value.ts'
import type { Persist } from '../../../protocol/contract/effect.ts'
import { CausalContext } from '../../../protocol/replication/context/causal-context.ts'
import { journalKeyOf } from '../../../protocol/replication/journaled-records.ts'
import { RecordStorage } from '../../../protocol/replication/record-storage.ts'
import { applyWrites, makeRecord } from '../../../scripts/testbed/worlds/replicas.ts'

const test = suite('record storage')

const records = Array.from({ length: 600 }, (_, i) =>
  makeRecord({ author: 'm1', counter: i + 1, key: `node/${i}` }),
)
const [a, b, c] = [records[0]!, records[1]!, records[2]!]
const receipt = { to: 'm2', id: 7 }

function setUp() {
  const storage = new RecordStorage('m1', 1000, new CausalContext([]))
  let lastId = 0
  const flush = (): Persist | undefined => storage.flush(() => ++lastId)
  return { storage, flush }
}

function puts(persist: Persist | undefined): string[] {
  return persist?.writes.filter(({ value }) => value !== null).map(({ key }) => key) ?? []
}

function deletes(persist: Persist | undefined): string[] {
  return persist?.writes.filter(({ value }) => value === null).map(({ key }) => key) ?? []
}

test('all writes of a step are one effect, and a step without any has none', () => {
  const { storage, flush } = setUp()
  assert.is(flush(), undefined)
  storage.put(b)
  storage.put(a)
  const proposal = { request: 1, records: [c], copies: null }
  storage.putProposal(proposal)
  const persist = flush()!
  assert.equal(puts(persist), [a, b, c].map(journalKeyOf))
  assert.is(flush(), undefined)
  assert.equal(storage.persisted(persist.id)?.proposals, [proposal])
  assert.is(storage.persisted(persist.id), undefined)
  assert.is(storage.failed(99, 0), undefined)
})

test('what is superseded goes with the next write, or when there is much of it', () => {
  const { storage, flush } = setUp()
  storage.delete(a)
  assert.is(flush(), undefined)
  storage.put(b)
  assert.equal(deletes(flush()), [journalKeyOf(a)])
  for (const record of records.slice(0, limits.lazyDeletes)) storage.delete(record)
  assert.is(deletes(flush()).length, limits.lazyDeletes)
  assert.is(flush(), undefined)
})

test('what was superseded within the step is never written', () => {
  const { storage, flush } = setUp()
  storage.put(a)
  storage.delete(a)
  assert.is(flush(), undefined)
  assert.ok(storage.awaitDurable([a], receipt))
})

test('only copies of what others have written can wait, until somebody asks for them', () => {
  const { storage, flush } = setUp()
  const copy = makeRecord({ author: 'm2', counter: 1, key: 'node/copy' })
  storage.put(copy)
  assert.ok(flush()!.canWait)
  storage.put(copy)
  storage.put(a)
  assert.not(flush()!.canWait)
  storage.secure([copy])
  const again = flush()!
  assert.equal(puts(again), [journalKeyOf(copy)])
  assert.not(storage.awaitDurable([copy], receipt))
  const asked = flush()!
  assert.equal(puts(asked), [journalKeyOf(copy)])
  assert.not(asked.canWait)
  assert.equal(storage.persisted(asked.id)?.receipts, [receipt])
  storage.secure([copy])
  assert.is(flush(), undefined)
})

test('a receipt waits for all of its records, in whichever effects they are', () => {
  const { storage, flush } = setUp()
  storage.put(a)
  const first = flush()!
  storage.put(b)
  assert.not(storage.awaitDurable([a, b, c], receipt))
  const second = flush()!
  assert.equal(storage.persisted(second.id)?.receipts, [])
  assert.equal(storage.persisted(first.id)?.receipts, [receipt])
  assert.ok(storage.awaitDurable([a, b], receipt))
})

test('after a failure nothing but a retry is written, and the retry brings everything', () => {
  const { storage, flush } = setUp()
  storage.put(a)
  assert.not(storage.awaitDurable([a], receipt))
  const failing = flush()!
  assert.is(storage.deadline(), undefined)
  assert.equal(storage.failed(failing.id, 5000), { proposals: [], isFirst: true })
  assert.ok(storage.hasFailed)
  storage.put(b)
  assert.is(flush(), undefined)
  assert.is(storage.deadline(), 6000)
  storage.onDeadline(5999)
  assert.is(flush(), undefined)
  storage.onDeadline(6000)
  const again = flush()!
  assert.equal(puts(again), [a, b].map(journalKeyOf))
  assert.is(storage.deadline(), undefined)
  assert.is(storage.failed(again.id, 6001)?.isFirst, false)
  storage.onDeadline(7001)
  const last = flush()!
  assert.equal(puts(last), [a, b].map(journalKeyOf))
  // The receipt of the first attempt is not owed any more: its sender has asked another member.
  assert.equal(storage.persisted(last.id), { proposals: [], receipts: [], hasRecovered: true })
  assert.not(storage.hasFailed)
  assert.is(flush(), undefined)
})

test('a success that was under way before the failure is no recovery', () => {
  const { storage, flush } = setUp()
  storage.put(a)
  const first = flush()!
  storage.put(b)
  const second = flush()!
  storage.failed(second.id, 0)
  assert.is(storage.persisted(first.id)?.hasRecovered, false)
  assert.ok(storage.hasFailed)
})

test('many dirty records are written again in bounded batches, one after the other', () => {
  const { storage, flush } = setUp()
  for (const record of records) storage.put(record)
  storage.failed(flush()!.id, 0)
  storage.onDeadline(1000)
  const batches: number[] = []
  for (let persist = flush(); persist; persist = flush()) {
    batches.push(puts(persist).length)
    storage.persisted(persist.id)
  }
  assert.equal(batches, [256, 256, 88])
})

test('a dirty record that is superseded is not written again, and not left behind', () => {
  const { storage, flush } = setUp()
  storage.put(a)
  storage.put(b)
  storage.failed(flush()!.id, 0)
  storage.delete(a)
  storage.onDeadline(1000)
  const again = flush()!
  assert.equal([puts(again), deletes(again)], [[journalKeyOf(b)], [journalKeyOf(a)]])
})

test('a failed proposal leaves no trace: what may be on the disk is deleted', () => {
  const { storage, flush } = setUp()
  storage.putProposal({ request: 1, records: [a], copies: null })
  assert.is(storage.failed(flush()!.id, 0)?.proposals.length, 1)
  storage.onDeadline(1000)
  assert.equal(deletes(flush()), [journalKeyOf(a)])
})

test('records that were given up and come back at once are on the disk in the end', () => {
  for (const isFirstFailing of [false, true]) {
    const { storage, flush } = setUp()
    const disk = new Map<string, Value>()
    const write = (persist: Persist | undefined) => {
      if (persist === undefined) return
      applyWrites(disk, persist.writes)
      storage.persisted(persist.id)
    }
    for (const record of records) storage.put(record)
    write(flush())
    for (const record of records) storage.delete(record)
    const first = flush()!
    for (const record of records) storage.put(record)
    if (isFirstFailing) storage.failed(first.id, 0)
    else write(first)
    for (let now = 1000; now < 10_000; now += 1000) {
      storage.onDeadline(now)
      write(flush())
    }
    assert.equal([...disk.keys()].sort(), records.map(journalKeyOf).sort())
  }
})

test('many deletions wait for the retry, too', () => {
  const { storage, flush } = setUp()
  for (const record of records.slice(0, limits.lazyDeletes)) storage.delete(record)
  storage.failed(flush()!.id, 0)
  assert.is(flush(), undefined)
  storage.onDeadline(1000)
  assert.is(deletes(flush()).length, limits.lazyDeletes)
})

test('a retry waits for a step whose effects its failure would not drop', () => {
  const { storage, flush } = setUp()
  storage.put(a)
  storage.failed(flush()!.id, 0)
  storage.onDeadline(1000)
  storage.put(b)
  assert.is(
    storage.flush(() => 99, false),
    undefined,
  )
  assert.is(storage.deadline(), 1000)
  storage.onDeadline(1000)
  assert.equal(puts(flush()), [a, b].map(journalKeyOf))
  assert.is(storage.deadline(), undefined)
})

test('with nothing to write, the retry tries the disk all the same', () => {
  const { storage, flush } = setUp()
  storage.put(a)
  storage.failed(flush()!.id, 0)
  storage.onDeadline(1000)
  const again = flush()!
  storage.failed(again.id, 1000)
  storage.delete(a)
  storage.onDeadline(2000)
  const deleting = flush()!
  storage.failed(deleting.id, 2000)
  storage.onDeadline(3000)
  assert.ok(flush()!.writes.length > 0)
})

test.run()
