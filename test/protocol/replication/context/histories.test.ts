/** Random histories with long outages, partitions, old disks and new nodes, against a model of who has seen what. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Random } from '../../../../protocol/base/random.ts'
import {
  compareRecords,
  dotName,
  type ReplicaRecord,
} from '../../../../protocol/replication/store/record.ts'
import { noSeal, Replicas } from '../../../../scripts/testbed/worlds/replicas.ts'

const histories = suite('long histories')

const ttl = 30_000
const keys = ['job/a/spec', 'job/b/spec', 'secret/a', 'secret/b']

class History {
  readonly members = ['m1', 'm2', 'm3']
  readonly written: ReplicaRecord[] = []
  /** The writes that the author of a later write held. */
  readonly superseded = new Set<string>()
  readonly cluster: Replicas
  readonly random: Random
  readonly seed: number
  readonly copies = new Map<string, Map<string, never>>()

  constructor(seed: number) {
    const config = { tombstoneTtlMs: ttl, endedRetentionMs: seed % 2 ? ttl : ttl / 4 }
    const { members } = this
    this.seed = seed
    this.random = new Random(seed)
    this.cluster = new Replicas({
      members,
      config,
      seed,
      presentByLink: true,
      gossipLoss: 300,
      seal: () => noSeal,
    })
  }

  step(): void {
    const { cluster, random, members } = this
    const [a, b] = [random.pick(members)!, random.pick(members)!]
    const isUp = cluster.network.isRunning(a)
    const act = random.below(20)
    if (act < 9 && isUp) this.write(a, random.pick(keys)!, act < 4, act === 8 ? 10 : 1)
    else if (act < 12 && a !== b) cluster.cut(a, b)
    else if (act < 14 && a !== b) cluster.heal(a, b)
    else if (act < 17) isUp ? cluster.crash(a) : cluster.restart(a)
    else if (act < 19) this.rollBack(a)
    else if (members.length < 5) cluster.start(members[members.push(`m${members.length + 1}`) - 1]!)
    cluster.advance(random.pick([10, 10, 200, 200, 3000, ttl + 5000])!)
  }

  write(member: string, key: string, isDeletion: boolean, times: number): void {
    const { cluster, written } = this
    for (let i = 0; i < times; i++) {
      const replica = cluster.replica(member)
      const held = replica.get(key)
      const body = isDeletion ? null : `v${written.length}`
      const stamp = replica.stamp(cluster.now) + 1
      const { versions } = cluster.act(member, () =>
        replica.propose(written.length, [{ key, body }], 1, cluster.now),
      )
      if (held !== undefined) this.superseded.add(dotName(held))
      written.push({ ...versions[0], key, stamp, body })
      cluster.advance(5)
    }
  }

  /** The others get everything first, because an old disk loses what only it had. */
  rollBack(member: string): void {
    const { cluster, copies } = this
    const copy = copies.get(member)
    copies.set(member, new Map(cluster.hosts.get(member)!.disk))
    if (copy === undefined) return
    this.heal()
    cluster.crash(member)
    cluster.start(member, copy)
  }

  heal(): void {
    const { cluster, members } = this
    for (const member of members) if (!cluster.network.isRunning(member)) cluster.restart(member)
    for (const a of members) for (const b of members) if (a < b) cluster.heal(a, b)
    assert.ok(
      cluster.network.until(() => cluster.areEqual(), 90_000),
      `seed ${this.seed}: the replicas differ`,
    )
    cluster.advance(ttl / 2)
  }
}

const seeds = Number(process.env.SEEDS ?? 60)

histories('the last write of a key is never lost, and a superseded one never comes back', () => {
  for (let seed = 1; seed <= seeds; seed++) {
    const history = new History(seed)
    for (let i = 0; i < 40; i++) history.step()
    history.heal()
    for (const key of keys) {
      const held = history.cluster.replica('m1').get(key)
      const last = history.written
        .filter((each) => each.key === key)
        .sort(compareRecords)
        .at(-1)
      if (last?.body) assert.is(held?.body, last.body, `seed ${seed}: ${key} is lost`)
      if (held?.body)
        assert.not(history.superseded.has(dotName(held)), `seed ${seed}: ${key} is back`)
    }
  }
})

histories.run()
