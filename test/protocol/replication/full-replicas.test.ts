/** Replicas become equal after a network partition, however much was written meanwhile. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Replicas } from '../../../scripts/testbed/worlds/replicas.ts'

const test = suite('full replicas')

const config = { tombstoneTtlMs: 480_000, endedRetentionMs: 20_000 }
const large = 'x'.repeat(30_000)

/** Returns false if the member refuses the write. */
function write(cluster: Replicas, member: string, name: string, value: string | null): boolean {
  const writes = [
    { key: `variable/${name}`, body: value === null ? null : { value, setBy: member } },
  ]
  const proposed = cluster.act(member, (replica) => replica.propose(1, writes, 1, cluster.now))
  cluster.advance(100)
  return !('refused' in proposed)
}

/** Writes new variables until the member refuses one, and returns their names. */
function fill(cluster: Replicas, member: string, prefix: string, value: string): string[] {
  const names: string[] = []
  while (write(cluster, member, `${prefix}${names.length}`, value))
    names.push(`${prefix}${names.length}`)
  return names
}

for (const sides of [2, 5])
  test(`${sides} sides that each filled the replica converge, and deletions make room again`, () => {
    const members = Array.from({ length: sides }, (_, i) => `m${i}`)
    const pairs = members.flatMap((a, i) => members.slice(0, i).map((b) => [a, b] as const))
    const cluster = new Replicas({ members, config, recordsMax: 20 })
    for (const pair of pairs) cluster.cut(...pair)
    const names = members.flatMap((member) => fill(cluster, member, `${member}-`, ''))
    for (const pair of pairs) cluster.heal(...pair)
    cluster.advance(30_000)
    assert.ok(cluster.areEqual())
    assert.is(cluster.replica('m0').size().records, 20 * sides)

    for (const member of members) assert.not(write(cluster, member, 'more', ''))
    for (const name of names) assert.ok(write(cluster, 'm0', name, null))
    cluster.advance(config.tombstoneTtlMs + 60_000)
    assert.ok(write(cluster, 'm1', 'more', ''))
  })

type Free = (cluster: Replicas, author: string, names: readonly string[]) => void

const overwrite: Free = (cluster, member, names) => {
  for (const name of names) for (let i = 0; i < 8; i++) assert.ok(write(cluster, member, name, ''))
}

const remove: Free = (cluster, author, names) => {
  for (const name of names) assert.ok(write(cluster, author, name, null))
  cluster.advance(60_000)
}

const waysToFree: Record<string, Free> = {
  overwritten: overwrite,
  'overwritten by each other': (cluster, author, names) =>
    overwrite(cluster, author === 'a' ? 'b' : 'a', names),
  deleted: remove,
  'deleted, forgotten and created again': (cluster, author, names) => {
    remove(cluster, author, names)
    cluster.advance(config.tombstoneTtlMs)
    for (const name of names) assert.ok(write(cluster, author, name, ''))
  },
}

for (const [way, free] of Object.entries(waysToFree))
  test(`a replica catches up although its shares are full of values that were ${way}`, () => {
    const authors = ['a', 'b']
    const cluster = new Replicas({ members: [...authors, 'late'], config, shareWeight: 300_000 })
    const namesOf = (author: string): string[] => [1, 2, 3, 4, 5].map((i) => `old-${author}${i}`)
    for (const author of authors)
      for (const name of namesOf(author)) assert.ok(write(cluster, author, name, large))
    cluster.advance(5000)
    for (const author of authors) cluster.cut(author, 'late')
    for (const author of authors) free(cluster, author, namesOf(author))
    for (const author of authors) fill(cluster, author, `new-${author}`, large)
    cluster.advance(5000)

    // The new keys arrive first.
    const news = [...cluster.replica('a').records()].filter(({ key }) => key.includes('new-'))
    cluster.act('late', (replica) => replica.joinRecords('a', news, cluster.now))
    for (const author of authors) cluster.heal(author, 'late')
    cluster.advance(120_000)
    assert.ok(cluster.areEqual())
  })

test.run()
