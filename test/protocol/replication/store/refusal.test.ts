import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { defaultConfig } from '../../../../protocol/base/config.ts'
import { stampAt } from '../../../../protocol/base/id.ts'
import type { Seal } from '../../../../protocol/base/seal.ts'
import type { Effect } from '../../../../protocol/contract/effect.ts'
import type { ReplicaRecord } from '../../../../protocol/replication/store/record.ts'
import { makeRecord, makeReplica, toySeal } from '../../../../scripts/testbed/worlds/replicas.ts'

const test = suite('records that are refused')

const now = 1_700_000_000_000

test('what is refused is not confirmed', () => {
  const replica = makeReplica({ self: 'm2' })
  const record = makeRecord({ author: 'm3', counter: 1, key: 'job/a/spec' })
  const out: Effect[] = []
  const records = [{ ...record, body: 'changed' }]
  replica.onMessage('m1', { type: 'replicate', id: 9, records }, now, out)
  assert.equal(out, [])
  assert.is(replica.takeRejections().length, 1)
})

test('only for a record of its own is the sender of a message voucher enough', () => {
  const replica = makeReplica({ self: 'm2' })
  const unsigned = { signature: new Uint8Array(64) }
  const records = ['m1', 'm3'].map((author) => ({
    ...makeRecord({ author, counter: 1, key: `job/${author}/spec` }),
    ...unsigned,
  }))
  replica.onMessage('m1', { type: 'replicate', id: 9, records }, now, [])
  assert.equal([...replica.keys('job/')], ['job/m1/spec'])
  assert.equal(
    replica.takeRejections().map(({ reason }) => reason),
    ['wrong-signature'],
  )
})

const far = stampAt(now + defaultConfig.maxClockDriftMs)
const refusals: [name: string, record: ReplicaRecord, reason: string | undefined][] = [
  ['a good record', makeRecord({ author: 'm2', counter: 1, key: 'alloc/m2/a' }), undefined],
  ['an unknown kind', makeRecord({ author: 'm2', counter: 1, key: 'later/kind/x' }), undefined],
  [
    'as far ahead as may be',
    makeRecord({ author: 'm2', counter: 1, key: 'job/a', stamp: far }),
    undefined,
  ],
  [
    'too far ahead',
    makeRecord({ author: 'm2', counter: 1, key: 'job/a', stamp: far + 1 }),
    'stamp-too-far-ahead',
  ],
  [
    'a key of another',
    makeRecord({ author: 'm2', counter: 1, key: 'alloc/m3/a' }),
    'not-the-owner',
  ],
  ['a node of another', makeRecord({ author: 'm2', counter: 1, key: 'node/m3' }), 'not-the-owner'],
  [
    'a changed body',
    { ...makeRecord({ author: 'm2', counter: 1, key: 'job/a' }), body: 'y' },
    'wrong-signature',
  ],
  [
    "another's name",
    { ...makeRecord({ author: 'm2', counter: 1, key: 'job/a' }), author: 'm3' },
    'wrong-signature',
  ],
]

for (const [name, record, reason] of refusals) {
  test(`${reason ? 'refuses' : 'joins'} ${name}`, () => {
    const replica = makeReplica()
    replica.joinRecords('m9', [record], now)
    const rejections = replica.takeRejections()
    assert.equal(
      rejections.map((each) => [each.from, each.reason]),
      reason ? [['m9', reason]] : [],
    )
    assert.is(replica.get(record.key) !== undefined, reason === undefined)
    assert.is(replica.flush() !== undefined, reason === undefined)
    assert.equal(replica.takeRejections(), [])
  })
}

test('what is known or superseded is ignored before any signature is checked', () => {
  let verified = 0
  const seal: Seal = {
    ...toySeal('m1'),
    verify: () => {
      verified += 1
      return true
    },
  }
  const replica = makeReplica({ seal })
  const records = [1, 2].map((counter) =>
    makeRecord({ author: 'm2', counter, key: 'node/m2', body: counter }),
  )
  replica.joinRecords('m2', [records[1]!], now)
  replica.takeChanges()
  replica.flush()
  for (const record of records) replica.joinRecords('m3', [record], now)
  assert.is(verified, 1)
  assert.equal([replica.takeChanges(), replica.takeRejections()], [[], []])
  assert.is(replica.flush(), undefined)
})

test.run()
