/** For which records a replica has room. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { decodeCanonical, encodeCanonical } from '../../../../protocol/base/bytes.ts'
import { check } from '../../../../protocol/base/schema.ts'
import { areRecordsShared } from '../../../../protocol/base/sharing.ts'
import type { Value } from '../../../../protocol/base/value.ts'
import { keptBody } from '../../../../protocol/records/kept.ts'
import type { ReplicaRecord } from '../../../../protocol/replication/store/record.ts'
import { nothingExpired, RecordMap } from '../../../../protocol/replication/store/record-map.ts'
import { recordSchema } from '../../../../protocol/replication/store/record-schema.ts'
import { Room, roomLimitsOf } from '../../../../protocol/replication/store/room.ts'

const rooms = suite('protocol/replication/store/room')
let counter = 0

function record(author: string, key: string, body: Value): ReplicaRecord {
  counter += 1
  return {
    author,
    counter,
    key,
    body,
    stamp: counter,
    replaces: null,
    signature: new Uint8Array(0),
  }
}

const variable = (author: string, value = '') =>
  record(author, `variable/v${counter}`, { value, setBy: author })
const unknown = (author: string) => record(author, `later/${counter}`, 'x'.repeat(9700))

/** The usual share holds 29 variables. */
function smallRoom(shareWeight = 48_000) {
  const held: ReplicaRecord[] = []
  const max = { records: 100, replicaWeight: 1e6, shareWeight, unreadableWeight: 50_000 }
  const seen = { counts: 0 }
  const room = new Room(() => {
    seen.counts++
    return held
  }, max)
  /** Returns how many were taken. */
  const fill = (make: () => ReplicaRecord) => {
    const before = held.length
    for (let next = make(); room.admits(next) && held.length < 1000; next = make()) {
      held.push(next)
      room.note(next, 1)
    }
    return held.length - before
  }
  return { room, held, fill, seen }
}

rooms('each author may have its share, however full the replica is', () => {
  const { room, held, fill } = smallRoom()
  const taken = ['a', 'b', 'c', 'd', 'e'].map((author) => fill(() => variable(author)))
  for (const count of taken) assert.ok(count >= 28 && count <= 30, `${taken}`)
  for (const gone of held.splice(0, 20)) room.note(gone, -1)
  assert.ok(fill(() => variable('a')) >= 18)
})

rooms('the list of what a member keeps is taken beyond its share, because it frees room', () => {
  const { room, fill } = smallRoom()
  fill(() => variable('a'))
  assert.ok(room.admits(record('a', 'kept/a', keptBody([]))))
  assert.not.ok(room.admits(record('a', 'kept/b', keptBody([]))))
})

rooms('while a replica fills, its members stop one class of writes after the other', () => {
  const { room, held } = smallRoom(1e6)
  for (const kind of ['value', 'instance', 'finding', 'replacement', 'control'] as const) {
    assert.is(room.refusalOf('a', kind), undefined, kind)
    while (room.refusalOf('a', kind) === undefined)
      room.note(held[held.push(variable('b')) - 1]!, 1)
  }
  assert.is(held.length, 107)
})

rooms('a few large records fill a replica by their weight', () => {
  const { room, fill } = smallRoom(1.2e6)
  assert.ok(fill(() => variable('a', 'x'.repeat(15_000))) < 100)
  assert.is(room.refusalOf('b', 'value'), 'replica-full')
})

rooms('a full share takes only a replacement that is no larger', () => {
  const map = new RecordMap(undefined, 0, roomLimitsOf({ shareWeight: 48_000 }))
  map.join(record('a', 'secret/own', 'text'), nothingExpired)
  map.join(record('b', 'secret/other', 'text'), nothingExpired)
  while (map.admits(variable('a'))) map.join(variable('a'), nothingExpired)
  assert.ok(map.admits(record('a', 'secret/own', 'same')))
  assert.not(map.admits(record('a', 'secret/own', 'longer')))
  assert.ok(map.admits(record('a', 'secret/other', 'same')))
  assert.not(map.admits(record('a', 'secret/other', 'longer')))
})

rooms('a member refuses its clients before others refuse it, and can still delete', () => {
  const { room, held, fill } = smallRoom()
  while (room.refusalOf('a', 'value') === undefined)
    room.note(held[held.push(variable('a')) - 1]!, 1)
  assert.ok(room.admits(variable('a')))
  assert.equal(
    [room.refusalOf('a', 'value'), room.refusalOf('a', 'deletion')],
    ['share-full', undefined],
  )
  for (const author of ['b', 'c', 'e']) fill(() => variable(author))
  assert.equal(
    [room.refusalOf('d', 'value'), room.refusalOf('d', 'deletion')],
    ['replica-full', undefined],
  )
})

rooms('an author that stays near its limit does not have all records counted again', () => {
  const { room, held, fill, seen } = smallRoom()
  fill(() => variable('a'))
  for (let i = 0; i < 100; i++) {
    room.note(held.pop()!, -1)
    assert.is(
      fill(() => variable('a')),
      1,
    )
  }
  assert.is(seen.counts, areRecordsShared() ? 1 : 0)
})

rooms('large records fill a share sooner', () => {
  const { room, fill } = smallRoom()
  const plain = fill(() => variable('a', 'x'.repeat(4000)))
  const wide = fill(() => variable('b', '€'.padEnd(4000, 'x')))
  assert.equal([plain, wide], [9, 5])
  assert.ok(room.admits(variable('c')))
})

rooms('values and deletions fill the same share', () => {
  const { fill } = smallRoom()
  fill(() => variable('a'))
  assert.is(
    fill(() => record('a', `variable/v${counter}`, null)),
    0,
  )
})

rooms('what cannot be read has little room, also under many names', () => {
  const { room, fill } = smallRoom(1e6)
  const taken = ['a', 'b', 'c'].map((author) => fill(() => unknown(author)))
  assert.equal(taken, [5, 5, 0])
  assert.not(room.admits(record('c', 'variable/malformed', {})))
  assert.ok(room.admits(variable('a')))
})

rooms('what a map has replaced or removed takes no room', () => {
  const map = new RecordMap()
  const text = 'x'.repeat(60_000)
  const join = (key: string) => map.join(record('a', key, text), nothingExpired)
  for (let i = 0; i < 1000; i++) join('later/same')
  assert.ok(map.room.admits(unknown('a')))
  for (let i = 0; i < 1000; i++) join(`later/${i}`)
  assert.not(map.room.admits(unknown('a')))
  map.removeWhere(() => true, nothingExpired)
  assert.ok(map.room.admits(unknown('a')))
})

rooms('the densest records that are taken can be passed on, in a message of any size', () => {
  const dense = (item: Value) => record('a', 'later/dense', Array(15_000).fill(item))
  assert.not(check(recordSchema, dense([])).ok)
  assert.ok(check(recordSchema, dense([0, 0, 0])).ok)
  const decodes = (item: Value) =>
    decodeCanonical(encodeCanonical({ records: Array(8).fill(dense(item)) } as Value)) !== undefined
  assert.equal([decodes([0, 0, 0]), decodes([[]])], [true, false])
})

rooms.run()
