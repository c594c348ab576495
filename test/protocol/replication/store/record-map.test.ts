import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { limits } from '../../../../protocol/base/limits.ts'
import type { Value } from '../../../../protocol/base/value.ts'
import { keptBody } from '../../../../protocol/records/kept.ts'
import { kinds, versionsKept } from '../../../../protocol/records/kinds.ts'
import {
  compareRecords,
  type ReplicaRecord,
} from '../../../../protocol/replication/store/record.ts'
import { RecordMap } from '../../../../protocol/replication/store/record-map.ts'

const test = suite('record map')

const never = -1
const signature = new Uint8Array(0)

const author = fc.constantFrom('m1', 'm2', 'm3')
const key = author.chain((owner) =>
  fc.constantFrom('job/a/spec', 'job/a/runs', 'unknown/kind', `alloc/${owner}/1`, `node/${owner}`),
)
const writes = fc.array(
  fc.record({
    author,
    key,
    stamp: fc.nat(12),
    body: fc.constantFrom('x', 'y', null),
  }),
  { maxLength: 60 },
)

/** Dots are unique, as they are in life. */
function recordsOf(list: { author: string; key: string; stamp: number; body: string | null }[]) {
  return list.map(
    (each, i): ReplicaRecord => ({ ...each, counter: i + 1, replaces: null, signature }),
  )
}

function joinAll(map: RecordMap, records: readonly ReplicaRecord[], expired = never): RecordMap {
  for (const record of records) if (!map.covers(record, expired)) map.join(record, expired)
  return map
}

function contents(map: RecordMap): unknown {
  return [...map.tree.items('')].map(({ key, versions, unexpired }) => [
    key,
    versions.slice(0, unexpired),
  ])
}

/** The definition: of each key the greatest records. */
function oracle(records: readonly ReplicaRecord[]): Map<string, ReplicaRecord[]> {
  const byKey = new Map<string, ReplicaRecord[]>()
  for (const record of records) byKey.set(record.key, [...(byKey.get(record.key) ?? []), record])
  for (const [key, list] of byKey) {
    list.sort((a, b) => compareRecords(b, a))
    const isNewest = (record: ReplicaRecord) =>
      key === 'job/a/runs' && list.find(({ author }) => author === record.author) === record
    const ranked = [...list.filter(isNewest), ...list.filter((record) => !isNewest(record))]
    const kept = new Set(ranked.slice(0, versionsKept(key)))
    byKey.set(
      key,
      list.filter((record) => kept.has(record)),
    )
  }
  return byKey
}

const shuffles = fc.iterator(fc.nat(1_000_000), { minLength: Infinity })

function shuffled<T>(list: readonly T[], draws: Iterator<number>): T[] {
  return list
    .map((each) => ({ each, at: draws.next().value as number }))
    .sort((a, b) => a.at - b.at)
    .map(({ each }) => each)
}

test('holds the greatest records of each key, and counts them', async () => {
  await fc.assert(
    fc.property(writes, (list) => {
      const records = recordsOf(list)
      const map = joinAll(new RecordMap(), records)
      const expected = oracle(records)
      for (const [key, versions] of expected) assert.equal(map.get(key)?.versions, versions)
      const held = [...expected.values()]
      assert.equal(map.size(), {
        records: held.flat().length,
        tombstones: held.filter((versions) => versions[0]!.body === null).length,
      })
      const live = [...expected].filter(([, versions]) => versions[0]!.body !== null)
      assert.equal(map.keys(''), live.map(([key]) => key).sort())
    }),
  )
})

test('replicas with trims are equal once they have compared, and keep the two newest versions', async () => {
  const trims = fc.array(fc.record({ author, stamp: fc.nat(12), upTo: fc.nat(12) }), {
    maxLength: 5,
  })
  await fc.assert(
    fc.property(writes, trims, shuffles, (list, orders, draws) => {
      const ofTrims = orders.map(({ author, stamp, upTo }) => ({
        author,
        stamp,
        key: kinds.trim.key(author),
        body: { upTo },
      }))
      const records = recordsOf([...list, ...ofTrims])
      const [one, other] = [0, 1].map(() => joinAll(new RecordMap(), shuffled(records, draws)))
      for (let round = 0; round < 2; round++) {
        joinAll(one, [...other.records()])
        joinAll(other, [...one.records()])
      }
      assert.equal(contents(one), contents(other))
      assert.is(one.size().records, [...one.records()].length)
      const key = kinds.spec.key('a')
      const versions = one.get(key)?.versions ?? []
      assert.equal(versions.slice(0, 2), oracle(records).get(key)?.slice(0, 2) ?? [])
      for (const { author, stamp, body } of versions.slice(2)) {
        const trim = one.get(kinds.trim.key(author))?.versions[0].body
        assert.ok(body === null || trim === undefined || stamp > trim.upTo)
      }
    }),
  )
})

test('the lists of keys follow each change', async () => {
  await fc.assert(
    fc.property(writes, (list) => {
      const map = new RecordMap()
      for (const record of recordsOf(list)) {
        joinAll(map, [record])
        for (const prefix of ['job/', 'alloc/m1', ''])
          assert.equal(map.keys(prefix), map.scanKeys(prefix))
      }
    }),
  )
})

test('join is commutative, associative and idempotent', async () => {
  await fc.assert(
    fc.property(writes, shuffles, fc.nat(60), (list, draws, cut) => {
      const records = recordsOf(list)
      const one = joinAll(new RecordMap(), records)
      const order = shuffled([...records, ...records.slice(cut)], draws)
      const other = joinAll(new RecordMap(), order)
      assert.is(other.tree.root(), one.tree.root())
      assert.equal(contents(other), contents(one))
      // What another replica holds is as good as what it was offered.
      const part = joinAll(new RecordMap(), records.slice(0, cut))
      const rest = joinAll(new RecordMap(), records.slice(cut))
      for (const { versions } of rest.tree.items('')) joinAll(part, versions)
      assert.is(part.tree.root(), one.tree.root())
    }),
  )
})

test('roots are equal exactly when contents are', async () => {
  await fc.assert(
    fc.property(writes, writes, (one, other) => {
      const records = recordsOf([...one, ...other])
      const a = joinAll(new RecordMap(), records.slice(0, one.length))
      const b = joinAll(new RecordMap(), records)
      const areEqual = JSON.stringify(contents(a)) === JSON.stringify(contents(b))
      assert.is(a.tree.root() === b.tree.root(), areEqual)
    }),
  )
})

test('keeps what each steward has found of the runs, however often another one writes', () => {
  const write = (author: string, stamp: number): ReplicaRecord => {
    return { author, counter: stamp, key: 'job/a/runs', stamp, replaces: null, body: {}, signature }
  }
  const burst = Array.from({ length: 20 }, (_, i) => write('m2', i + 2))
  const map = joinAll(new RecordMap(), [write('m1', 1), ...burst])
  assert.is(map.get('job/a/runs')!.versions.at(-1)!.author, 'm1')
})

test('says which records were pushed out', () => {
  const map = new RecordMap()
  const write = (stamp: number, key = 'job/a/spec'): ReplicaRecord => ({
    author: 'm1',
    counter: stamp,
    key,
    stamp,
    replaces: null,
    body: stamp,
    signature,
  })
  for (let stamp = 2; stamp <= limits.versionsPerKey + 1; stamp++)
    assert.equal(map.join(write(stamp), never), { superseded: [], unlisted: [], trimmed: [] })
  assert.ok(map.covers(write(1), never))
  assert.equal(map.join(write(100), never), {
    superseded: [write(2)],
    unlisted: [],
    trimmed: [],
  })
  assert.equal(map.join(write(50), never), {
    superseded: [write(3)],
    unlisted: [],
    trimmed: [],
  })
  map.join(write(1, 'node/m1'), never)
  assert.equal(map.join(write(2, 'node/m1'), never).superseded, [write(1, 'node/m1')])
})

/** What a member writes of its allocations: each is written again until it is over, and never after. */
const lives = fc.array(
  fc.record({ act: fc.constantFrom('write', 'write', 'end', 'list'), allocation: fc.nat(7) }),
  { maxLength: 60 },
)

function recordsOfLives(acts: { act: string; allocation: number }[]) {
  const kept = new Set<string>()
  /** Since when, by key. */
  const over = new Map<string, number>()
  const written: { key: string; stamp: number; body: Value }[] = []
  for (const [stamp, { act, allocation }] of acts.entries()) {
    const key = kinds.allocation.key('m1', `a${allocation}`)
    if (act === 'list')
      written.push({ key: kinds.kept.key('m1'), stamp, body: keptBody(kept) as unknown as Value })
    if (act === 'end' && kept.delete(key)) over.set(key, stamp)
    if (act !== 'write' || over.has(key)) continue
    kept.add(key)
    written.push({ key, stamp, body: 'x' })
  }
  const records = written.map(
    (each, i): ReplicaRecord => ({
      ...each,
      author: 'm1',
      counter: i + 1,
      replaces: null,
      signature,
    }),
  )
  return { records, over, listedAt: written.findLast(({ key }) => kinds.kept.isKindOf(key))?.stamp }
}

test('what is not on the last list of its author is gone, in whatever order all of it comes', async () => {
  await fc.assert(
    fc.property(lives, shuffles, fc.nat(60), (acts, draws, cut) => {
      const { records, over, listedAt = -1 } = recordsOfLives(acts)
      const one = joinAll(new RecordMap(), records)
      const other = joinAll(new RecordMap(), shuffled([...records, ...records.slice(cut)], draws))
      assert.equal(contents(other), contents(one))
      assert.is(other.tree.root(), one.tree.root())
      const part = joinAll(new RecordMap(), records.slice(0, cut))
      for (const { versions } of one.tree.items('')) joinAll(part, versions)
      assert.equal(contents(part), contents(one))
      const newest = new Map(records.map((record) => [record.key, record.stamp]))
      for (const [key, stamp] of newest) {
        const isOver = (over.get(key) ?? Infinity) < listedAt && stamp < listedAt
        assert.is(one.get(key) === undefined, isOver, key)
      }
    }),
  )
})

test('with tombstones expired, members agree whether or not they still hold them', async () => {
  await fc.assert(
    fc.property(writes, shuffles, fc.nat(12), (list, draws, expired) => {
      const records = recordsOf(list)
      const before = joinAll(new RecordMap(), records)
      for (const key of new Set(records.map((record) => record.key))) before.expire(key, expired)
      const after = joinAll(new RecordMap(), shuffled(records, draws))
      for (const key of new Set(records.map((record) => record.key))) {
        const entry = after.expire(key, expired)!
        if (entry.unexpired < entry.versions.length) after.removeExpired(entry)
      }
      assert.is(after.tree.root(), before.tree.root())
      assert.is(after.size().records, [...after.tree.items('')].flatMap((e) => e.versions).length)
      assert.is(
        after.size().tombstones,
        [...after.tree.items('')].filter((entry) => entry.versions[0]!.body === null).length,
      )
      // What counts at one member changes nothing at the other.
      for (const { versions, unexpired } of before.tree.items(''))
        for (const record of versions.slice(0, unexpired)) assert.ok(after.covers(record, expired))
    }),
  )
})

test.run()
