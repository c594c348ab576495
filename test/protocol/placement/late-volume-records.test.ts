/** Records spread one by one. A host with only some records of a recovery must not start with less data. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { defaultConfig } from '../../../protocol/base/config.ts'
import type { VolumeView } from '../../../protocol/contract/volume-view.ts'
import { volumeIsElsewhere } from '../../../protocol/placement/fit/feasibility.ts'
import type { Written } from '../../../protocol/placement/state/context.ts'
import { RebalanceRecords } from '../../../protocol/placement/state/rebalance.ts'
import { givenUpRank, Volumes } from '../../../protocol/placement/state/volumes.ts'
import { OwnVolumes } from '../../../protocol/placement/volumes/own-volumes.ts'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import type { Agents } from '../../../scripts/testbed/worlds/agents.ts'
import { contextOf } from '../worlds/placement-context.ts'
import { database, second, someone, start } from './volume-cluster.ts'

const late = suite('protocol/placement/late-volume-records')
const slot = { job: 'db', slot: 0 }

type Entry = readonly [string, Written]

function inUse(agents: Agents): VolumeView {
  const all = agents.core(someone(agents)).view().volumes()
  return all.find(({ state }) => state === 'in-use')!
}

function specOf(agents: Agents): JobSpec {
  return agents.core(someone(agents)).view().job('db')!.activeSpec
}

function entryOf(agents: Agents, key: string): Entry {
  return [key, agents.core(someone(agents)).view().record(key)!]
}

function recordOf(agents: Agents, { member, id }: VolumeView): Entry {
  return entryOf(agents, kinds.volume.key(member, id))
}

function begin(): [Agents, VolumeView] {
  const agents = start()
  agents.submit('a', { ...database(1, 1), volumes: [{ name: 'data', size: 100, copies: 1 }] })
  agents.advance(20 * second)
  return [agents, inUse(agents)]
}

/** Returns the archives of the copy. */
function copy(agents: Agents, { member, id }: VolumeView, digit: string): string[] {
  const outcome = { at: agents.now, archives: [digit.repeat(64)] }
  agents.tell(member, { type: 'volume-copied', volume: id, outcome })
  agents.advance(second)
  return outcome.archives
}

/** Returns the record of the recovery. */
function recover(agents: Agents, { member, id: volume }: VolumeView): Entry {
  agents.powerOff(member)
  agents.advance(20 * second)
  const about = { member, volume, copies: null }
  agents.ask(someone(agents), { type: 'delete-volume', ...about, isForced: true, goesOn: true })
  agents.advance(20 * second)
  return entryOf(agents, kinds.volumeDeletion.key(member, volume))
}

/** What another host knows, which has only these records. */
function knownFrom(...entries: Entry[]) {
  const states = new Map([['host', 'alive' as const]])
  const context = contextOf({ self: 'host', records: new Map(entries), states, write: () => {} })
  const known = new Volumes(context, new RebalanceRecords(context))
  for (const [key] of entries) known.refresh(key)
  return { context, known }
}

function hostWith(...entries: Entry[]): OwnVolumes {
  const { context, known } = knownFrom(...entries)
  return new OwnVolumes(
    context,
    known,
    { committed: { cpu: 0, memory: 0, disk: 0, gpu: 0 } },
    86_400_000,
  )
}

function archivesAt(host: OwnVolumes, agents: Agents): readonly string[] | undefined {
  host.take('db.0.0123abcd', specOf(agents), slot, agents.now)
  return host.all()[0]!.body.beginsWith
}

late('a host that has missed copies continues from the one that was recovered', () => {
  const [agents, old] = begin()
  const withoutCopy = recordOf(agents, old)
  copy(agents, old, 'a')
  const withOlderCopy = recordOf(agents, old)
  const archives = copy(agents, old, 'b')
  const recovery = recover(agents, old)
  assert.equal(archivesAt(hostWith(withoutCopy, recovery), agents), archives)
  assert.equal(archivesAt(hostWith(withOlderCopy, recovery), agents), archives)
})

late('of two recovered volumes of one generation, the successor counts', () => {
  const [agents, old] = begin()
  copy(agents, old, 'a')
  const first = recover(agents, old)
  const next = inUse(agents)
  const archives = copy(agents, next, 'b')
  const latest = recover(agents, next)
  // Behind a network partition, the old one has won against a rival meanwhile.
  const [key, written] = recordOf(agents, old)
  const [, { body, stamp }] = recordOf(agents, next)
  const follows = { ...body.follows, volume: 'rival.data' }
  const raised = [key, { ...written, stamp: stamp + 1, body: { ...written.body, follows } }]
  const host = hostWith(raised, recordOf(agents, next), first, latest)
  assert.equal(archivesAt(host, agents), archives)
})

late('a host that knows a newer copy than the recovered one continues from that', () => {
  const [agents, old] = begin()
  copy(agents, old, 'a')
  const recovery = recover(agents, old)
  const [key, written] = recordOf(agents, old)
  const newer = { at: agents.now, archives: ['b'.repeat(64)] }
  const body = { ...(written.body as object), copy: newer }
  assert.equal(archivesAt(hostWith([key, { ...written, body }], recovery), agents), newer.archives)
})

late(
  'a host that knows that a volume was left behind waits for the record of its successor',
  () => {
    const [agents, old] = begin()
    copy(agents, old, 'a')
    recover(agents, old)
    agents.start(old.member)
    agents.advance(30 * second)
    const leftBehind = recordOf(agents, old)
    const [key, successor] = recordOf(agents, inUse(agents))
    const refusal = (afterMs: number, ...others: Entry[]) =>
      hostWith(leftBehind, ...others).refusal(specOf(agents), slot, agents.now + afterMs)
    assert.ok(refusal(0)?.message.includes(inUse(agents).id), 'it has no record of the successor')
    assert.is(refusal(0, [key, successor]), volumeIsElsewhere)
    assert.is(refusal(0, [key, { ...successor, body: null }]), undefined, 'that was deleted')
    assert.is(refusal(defaultConfig.tombstoneTtlMs), undefined, 'its tombstone may have expired')
  },
)

late('a recovered volume that took a later generation does not outdate its successor', () => {
  const [agents, old] = begin()
  copy(agents, old, 'a')
  const recovery = recover(agents, old)
  const next = inUse(agents)
  const [key, written] = recordOf(agents, old)
  // Its node has superseded a rival before it heard of the recovery.
  const follows = { member: 'x', volume: 'rival', at: agents.now, copiedAt: null, generation: 1 }
  const later = { ...written, body: { ...(written.body as object), follows } }
  const { known } = knownFrom([key, later], recovery, recordOf(agents, next))
  assert.is(known.isGivenUp(next.member, next.id), false)
  assert.is(known.isGivenUp(old.member, old.id), true)
})

late('an instance on a recovered volume ranks last, also before its node knows that', () => {
  const [agents, old] = begin()
  copy(agents, old, 'a')
  const instance = agents.core(someone(agents)).view().allocation(old.allocation!)!
  const inUseThere = recordOf(agents, old)
  const recovery = recover(agents, old)
  assert.is(knownFrom(inUseThere).known.rankOf(instance), 0)
  assert.is(knownFrom(inUseThere, recovery).known.rankOf(instance), givenUpRank)
})

late.run()
