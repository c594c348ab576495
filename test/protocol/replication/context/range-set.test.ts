import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { stampAt } from '../../../../protocol/base/id.ts'
import { Random } from '../../../../protocol/base/random.ts'
import { CausalContext } from '../../../../protocol/replication/context/causal-context.ts'
import { packRanges, unpackRanges } from '../../../../protocol/replication/context/range.ts'
import { RangeSet } from '../../../../protocol/replication/context/range-set.ts'
import {
  applyWrites,
  makeRecord,
  noSeal,
  Replicas,
} from '../../../../scripts/testbed/worlds/replicas.ts'

const ranges = suite('ranges of the causal context')

const journalOf = (disk) => [...disk].map(([key, value]) => ({ key, value }))

ranges('a set has exactly what was added, in any order and after a restart', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const random = new Random(seed)
    const added = Array.from({ length: 60 * seed }, () => {
      const from = random.below(1500)
      return { author: random.below(3), from, to: from + random.below(3), until: random.below(99) }
    })
    const [set, reversed, disk, failing] = [
      new RangeSet([]),
      new RangeSet([]),
      new Map(),
      new Map(),
    ]
    const model = new Set()
    for (const range of added) {
      set.add(range)
      for (let i = range.from; i <= range.to; i++) model.add(`${range.author} ${i}`)
      const writes = set.takeWrites()
      applyWrites(disk, writes)
      applyWrites(
        failing,
        writes.filter(() => random.below(4) === 0),
      )
    }
    for (const range of added.toReversed()) reversed.add(range)
    const damaged = new RangeSet(journalOf(failing))
    for (let author = 0; author < 3; author++)
      for (let i = 0; i < 1505; i++) {
        assert.is(set.find(author, i) !== undefined, model.has(`${author} ${i}`))
        if (damaged.find(author, i)) assert.ok(model.has(`${author} ${i}`))
      }
    for (const range of added) damaged.add(range)
    for (const other of [reversed, damaged, new RangeSet(journalOf(disk))]) {
      assert.equal(other.slice(undefined, Infinity), set.slice(undefined, Infinity))
      assert.is(other.digest, set.digest)
    }
  }
})

ranges('any bytes are refused, or give ranges that can be stored', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40 }), (bytes) => {
      const set = new RangeSet([])
      for (const range of unpackRanges(bytes) ?? []) set.add(range)
      const all = set.slice(undefined, Infinity)
      assert.equal(unpackRanges(packRanges(all)), all)
    }),
    { numRuns: 2000 },
  )
  assert.is(unpackRanges(Uint8Array.from([1, 1, ...Array(200).fill(255), 1, 1])), undefined)
})

const write = (i: number) => ({ author: `m${i}`, counter: 7, stamp: stampAt(1000 * i) })

ranges('beyond the limit the oldest proof goes, and its time counts as unproven', () => {
  const context = new CausalContext([], 100)
  for (let i = 1; i <= 1000; i++) context.add(write(i))
  assert.ok(context.slice(undefined, Infinity).length <= 100)
  for (let i = 1; i <= 1000; i++)
    assert.is(context.has(write(i)), write(i).stamp >= context.unprovenUpTo)
})

ranges('a later write with a reused counter is not superseded', () => {
  const context = new CausalContext([])
  context.add(write(1))
  assert.not(context.has({ ...write(1), stamp: write(2).stamp }))
})

ranges('a new node gets a context that takes several messages', () => {
  const cluster = new Replicas({ members: ['m1'], seal: () => noSeal, measured: true, loss: 200 })
  const records = Array.from({ length: 9000 }, (_, i) =>
    makeRecord({ author: 'm9', counter: 2 * i + 2, key: 'secret/a' }),
  )
  cluster.act('m1', (replica) => replica.joinRecords('m9', records, cluster.now))
  cluster.start('m2')
  cluster.heal('m1', 'm2')
  cluster.advance(120_000)
  assert.ok(records.every((record) => cluster.replica('m2').hasSeen(record)))
})

ranges.run()
