/** No volume loses data silently, whenever its node returns and whatever people have asked for meanwhile. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Command, Reply } from '../../../protocol/contract/request.ts'
import type { VolumeView } from '../../../protocol/contract/volume-view.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import type { Agents } from '../../../scripts/testbed/worlds/agents.ts'
import { database, places, second, someone, start } from './volume-cluster.ts'

const volumes = suite('protocol/placement/recovered-volumes')
const archives = ['a'.repeat(64)]
const data = { name: 'data', size: 100, copies: 1 }
const job = { ...database(1, 1), volumes: [data] }
/** This world reports no health checks, so the instance runs and is never healthy. */
const neverHealthy = {
  ...job,
  tasks: [{ ...job.tasks[0], checks: [{ type: 'command', command: ['true'], for: 'readiness' }] }],
}

function volumesOf(agents: Agents): VolumeView[] {
  return agents.core(someone(agents)).view().volumes()
}

function inUse(agents: Agents): VolumeView {
  const found = volumesOf(agents).filter(({ state }) => state === 'in-use')
  assert.is(found.length, 1, JSON.stringify(volumesOf(agents)))
  return found[0]!
}

function stateOf(agents: Agents, { id }: VolumeView): VolumeView['state'] | undefined {
  return volumesOf(agents).find((each) => each.id === id)?.state
}

/** Runs the job, and copies its volume. */
function begin(spec: { [field: string]: unknown } = job): [Agents, VolumeView] {
  const agents = start()
  agents.submit('a', spec)
  agents.advance(20 * second)
  const volume = inUse(agents)
  const outcome = { at: agents.now, archives }
  agents.tell(volume.member, { type: 'volume-copied', volume: volume.id, outcome })
  agents.advance(second)
  return [agents, volume]
}

function giveUp(
  agents: Agents,
  { id: volume, member }: VolumeView,
  how: { goesOn?: true; isMissing?: true; isDeferred?: true },
): Reply {
  const command = { type: 'delete-volume', volume, member, isForced: true, copies: null } as const
  agents.ask(someone(agents), { ...command, ...how })
  agents.advance(5 * second)
  return agents.replies.at(-1)!.reply
}

function stopJob(agents: Agents): void {
  agents.ask(someone(agents), { type: 'delete-job', job: 'db', ifMatch: null, copies: null })
  agents.advance(20 * second)
}

/** Keeps the slot from starting anywhere else. */
function drainAllBut(agents: Agents, kept: string): void {
  for (const member of agents.members().filter((each) => each !== kept))
    agents.ask(someone(agents), { type: 'drain-node', member, draining: true, copies: null })
  agents.advance(second)
}

for (const how of [{ goesOn: true } as const, {}])
  volumes(`an instance stops on a volume that was given up with ${JSON.stringify(how)}`, () => {
    const [agents, old] = begin()
    drainAllBut(agents, old.member)
    agents.kill(old.member)
    agents.advance(20 * second)
    assert.ok(giveUp(agents, old, how).ok)
    agents.start(old.member)
    agents.advance(60 * second)
    const next = inUse(agents)
    assert.is.not(next.id, old.id)
    assert.equal(
      agents.tasks((id) => id),
      [`${next.allocation}@${old.member}`],
    )
    assert.equal(agents.starts.at(-1)!.archives, 'goesOn' in how ? archives : [])
    assert.is(stateOf(agents, old), 'goesOn' in how ? 'left-behind' : undefined)
  })

volumes('a slot gets the new version if only that fits on the node of its volume', () => {
  const withCpu = (cpu) => ({ ...job, tasks: [{ ...job.tasks[0], resources: { cpu } }] })
  const [agents, { member }] = begin(withCpu(500))
  agents.tell(member, { type: 'leave-requested', keepTasks: false })
  agents.advance(60 * second)
  agents.powerOff(member)
  agents.start(member, { cpu: 200, disk: 1000 })
  agents.advance(20 * second)
  assert.equal(places(agents), [])
  agents.submit(member, withCpu(100))
  agents.advance(30 * second)
  assert.equal(places(agents), [`0@${member}`])
})

volumes('an instance keeps a volume whose deletion is deferred', () => {
  const [agents, old] = begin()
  assert.ok(giveUp(agents, old, { isDeferred: true }).ok)
  agents.advance(60 * second)
  assert.equal(
    agents.tasks((id) => id),
    [`${old.allocation}@${old.member}`],
  )
})

volumes('a slot that starts after the old node is back continues from the copy', () => {
  const [agents, old] = begin()
  stopJob(agents)
  agents.powerOff(old.member)
  agents.advance(20 * second)
  assert.ok(giveUp(agents, old, { goesOn: true }).ok)
  agents.start(old.member)
  agents.advance(60 * second)
  assert.equal(
    volumesOf(agents).map(({ id, state }) => [id, state]),
    [[old.id, 'left-behind']],
  )
  agents.submit('a', job)
  agents.advance(20 * second)
  assert.equal(agents.starts.at(-1)!.archives, archives)
  assert.is.not(inUse(agents).id, old.id)
})

volumes(
  'a recovery holds with onLost: new if its first successor is lost before it is healthy',
  () => {
    const spec = { ...job, volumes: [{ ...data, onLost: 'new' }] }
    const [agents, old] = begin(spec)
    stopJob(agents)
    agents.powerOff(old.member)
    agents.advance(20 * second)
    assert.ok(giveUp(agents, old, { goesOn: true }).ok)
    agents.start(old.member)
    agents.submit(someone(agents), { ...spec, tasks: neverHealthy.tasks })
    agents.advance(20 * second)
    const first = agents.starts.at(-1)!
    assert.equal(first.archives, archives)
    agents.powerOff(first.at)
    agents.advance(200 * second)
    assert.is.not(agents.starts.at(-1)!.at, first.at)
    assert.equal(agents.starts.at(-1)!.archives, archives)
  },
)

/** Recovers the volume while its instance runs on behind a network partition. */
function recoverDuringPartition(): [Agents, VolumeView] {
  const [agents, old] = begin()
  const others = agents.members().filter((each) => each !== old.member)
  agents.network.partition([old.member], others)
  agents.advance(20 * second)
  const about = { volume: old.id, member: old.member, copies: null }
  agents.ask(others[0]!, { type: 'delete-volume', ...about, isForced: true, goesOn: true })
  agents.advance(20 * second)
  assert.is(places(agents).length, 2)
  return [agents, old]
}

function heal(agents: Agents): void {
  agents.network.healAll()
  agents.advance(60 * second)
}

volumes('a recovered volume stays with its late writes until somebody deletes it', () => {
  const [agents, old] = recoverDuringPartition()
  heal(agents)
  assert.is(places(agents).length, 1)
  assert.is(stateOf(agents, old), 'left-behind')
  assert.equal(agents.volumes.of(old.member, old.id), [old.allocation])
  assert.ok(giveUp(agents, old, {}).ok)
  assert.is(stateOf(agents, old), undefined)
})

volumes('a recovered volume can be deleted before its node is back', () => {
  const [agents, old] = begin()
  agents.powerOff(old.member)
  agents.advance(20 * second)
  assert.ok(giveUp(agents, old, { goesOn: true }).ok)
  assert.ok(giveUp(agents, old, {}).ok)
  assert.is(stateOf(agents, old), 'deleted')
  agents.start(old.member)
  agents.advance(30 * second)
  assert.is(stateOf(agents, old), undefined)
})

for (const isBack of [true, false])
  volumes(`a recovered volume outlasts its successor, node ${isBack ? 'up' : 'down'}`, () => {
    const [agents, old] = recoverDuringPartition()
    if (!isBack) agents.powerOff(old.member)
    heal(agents)
    const next = inUse(agents)
    stopJob(agents)
    assert.ok(giveUp(agents, next, {}).ok)
    if (!isBack) agents.start(old.member)
    agents.advance(30 * second)
    agents.submit('a', job)
    agents.advance(30 * second)
    assert.is(stateOf(agents, old), 'left-behind')
    assert.is.not(inUse(agents).id, old.id)
    assert.equal(agents.starts.at(-1)!.archives, [])
  })

volumes('a recovered volume can be given to another job', () => {
  const [agents, old] = recoverDuringPartition()
  heal(agents)
  const about = { volume: old.id, member: old.member, copies: null }
  agents.ask('a', { type: 'give-volume', ...about, job: 'rescue' })
  agents.advance(5 * second)
  agents.submit('a', { ...job, id: 'rescue' })
  agents.advance(20 * second)
  assert.is(stateOf(agents, old), 'in-use')
})

volumes('after a restore, a job gets back its last volume and not one that was left behind', () => {
  const [agents, old] = recoverDuringPartition()
  heal(agents)
  const last = inUse(agents)
  const refusalOf = (command) => {
    agents.ask('a', { job: job.id, copies: null, ...command })
    agents.advance(20 * second)
    return agents.replies.pop()!.reply.problem?.detail
  }
  const volume = '00000000.data'
  const owner = { job: `${job.id}@restoring`, slot: 0, name: 'data', size: 1 }
  agents.tell(last.member, { type: 'volume-restored', volume, owner })
  refusalOf({ type: 'delete-job', ifMatch: null })
  const restore = { backup: 'b1', volumes: [volume], previous: `${job.id}@before20300101000000` }
  assert.is(
    refusalOf({ type: 'restore-volumes', restore, kept: [old.id, last.id], lost: [] }),
    undefined,
  )
  refusalOf({ type: 'delete-volume', member: last.member, volume })
  const give = ({ id, member }) => refusalOf({ type: 'give-volume', volume: id, member })
  assert.match(give(old) ?? 'accepted', `${last.id} has newer data`)
  assert.is(give(last), undefined)
})

volumes('a recovery continues from the copy, and not from a volume that was left behind', () => {
  const [agents, first] = begin({ ...job, volumes: [{ ...data, onLost: 'copy' }] })
  agents.powerOff(first.member)
  agents.advance(70 * second)
  agents.start(first.member)
  agents.advance(30 * second)
  const next = inUse(agents)
  const newest = ['b'.repeat(64)]
  const outcome = { at: agents.now, archives: newest }
  agents.tell(next.member, { type: 'volume-copied', volume: next.id, outcome })
  agents.advance(second)
  agents.powerOff(next.member)
  agents.advance(10 * second)
  assert.ok(giveUp(agents, next, { goesOn: true }).ok)
  agents.advance(70 * second)
  assert.equal(agents.starts.at(-1)!.archives, newest)
  agents.start(next.member)
  agents.powerOff(first.member)
  agents.advance(20 * second)
  assert.not(giveUp(agents, first, { goesOn: true }).ok, 'an old copy cannot be recovered')
})

volumes('a deleted volume cannot be recovered, and a deletion ends a recovery', () => {
  const [agents, old] = begin()
  agents.powerOff(old.member)
  agents.advance(20 * second)
  assert.ok(giveUp(agents, old, { goesOn: true }).ok)
  const next = inUse(agents)
  stopJob(agents)
  assert.ok(giveUp(agents, next, {}).ok)
  assert.not(giveUp(agents, old, { goesOn: true }).ok)
  agents.submit(someone(agents), job)
  agents.advance(20 * second)
  assert.is(places(agents).length, 1)
  assert.equal(agents.starts.at(-1)!.archives, [])
})

volumes('the deletion of a recovered successor also ends the recovery before it', () => {
  const [agents, old] = begin()
  agents.powerOff(old.member)
  agents.advance(20 * second)
  assert.ok(giveUp(agents, old, { goesOn: true }).ok)
  const next = inUse(agents)
  stopJob(agents)
  assert.ok(giveUp(agents, next, { goesOn: true, isMissing: true }).ok)
  assert.ok(giveUp(agents, next, {}).ok)
  agents.submit(someone(agents), job)
  agents.advance(20 * second)
  assert.is(places(agents).length, 1)
  assert.equal(agents.starts.at(-1)!.archives, [])
})

volumes('a volume whose directory is gone is recovered while its node is there', () => {
  const [agents, old] = begin()
  assert.not(giveUp(agents, old, { goesOn: true }).ok)
  assert.ok(giveUp(agents, old, { goesOn: true, isMissing: true }).ok)
  agents.advance(20 * second)
  assert.is.not(inUse(agents).id, old.id)
  assert.equal(agents.starts.at(-1)!.archives, archives)
  assert.is(stateOf(agents, old), undefined)
})

volumes('a slot waits for a volume on which a task has run, although it was never healthy', () => {
  const [agents, old] = begin(neverHealthy)
  agents.powerOff(old.member)
  agents.advance(60 * second)
  assert.equal(places(agents), [])
  agents.start(old.member)
  agents.advance(60 * second)
  assert.is(inUse(agents).id, old.id)
})

/** Submits `spec` at the isolated node `a` and then `job` at the majority, and heals the partition. */
function runOnBothSides(spec: { [field: string]: unknown }): Agents {
  const agents = start()
  agents.network.partition(['a'], [...'bcd'])
  agents.advance(20 * second)
  agents.submit('a', spec)
  agents.advance(second)
  agents.submit('b', job)
  agents.advance(200 * second)
  agents.network.healAll()
  agents.advance(90 * second)
  return agents
}

volumes('a restore of another volume brings no slot back to data that it has left behind', () => {
  const both = { volumes: [data, { name: 'cache', size: 100 }] }
  const agents = runOnBothSides({ ...neverHealthy, ...both })
  const current = inUse(agents)
  stopJob(agents)
  const [stale, cache] = ['data', 'cache'].map((name) =>
    volumesOf(agents).find((each) => each.member === 'a' && each.id.endsWith(name)),
  )
  assert.equal([stale.state, cache.state], ['left-behind', 'free'])
  agents.tell('a', { type: 'volume-restored', volume: cache.id })
  const { length } = agents.starts
  agents.submit('b', { ...job, ...both })
  agents.advance(30 * second)
  assert.equal(agents.starts.slice(length), [])
  assert.equal([stateOf(agents, stale), stateOf(agents, current)], ['left-behind', 'free'])
})

volumes('deleting the volume of a failover returns the slot to the one that it replaced', () => {
  const spec = { ...job, volumes: [{ ...data, onLost: 'copy' }] }
  const [agents, old] = begin(spec)
  agents.powerOff(old.member)
  agents.advance(400 * second)
  const next = inUse(agents)
  agents.start(old.member)
  agents.advance(60 * second)
  assert.is(stateOf(agents, old), 'left-behind')
  stopJob(agents)
  assert.ok(giveUp(agents, next, {}).ok)
  agents.submit(old.member, spec)
  agents.advance(30 * second)
  assert.is(inUse(agents).id, old.id)
})

volumes('deleting the volume that won after a partition returns the slot to its rival', () => {
  const agents = runOnBothSides(job)
  const winner = inUse(agents)
  const rival = volumesOf(agents).find(({ state }) => state === 'left-behind')
  stopJob(agents)
  assert.ok(giveUp(agents, winner, {}).ok)
  agents.submit('b', job)
  agents.advance(30 * second)
  assert.is(inUse(agents).id, rival.id)
})

volumes('what is restored into a volume ranks as data', () => {
  const [agents, old] = begin({ ...neverHealthy, volumes: [{ ...data, onLost: 'copy' }] })
  stopJob(agents)
  agents.tell(old.member, { type: 'volume-restored', volume: old.id })
  agents.advance(second)
  const { body } = agents.core('a').view().record(`volume/${old.member}/${old.id}`)!
  assert.is((body as { isUsed: boolean }).isUsed, true)
})

/** Leaves the slot with `data` on one node and `cache` on another, and submits a version that needs both. */
function splitVolumes(): [Agents, VolumeView] {
  const [agents, old] = begin()
  const cache = { name: 'cache', size: 100, onLost: 'new' }
  agents.submit('a', { ...job, volumes: [cache] })
  agents.advance(30 * second)
  agents.powerOff(old.member)
  agents.advance(70 * second)
  assert.is(places(agents).length, 1)
  agents.start(old.member)
  agents.advance(20 * second)
  stopJob(agents)
  agents.submit('a', { ...job, volumes: [data, cache] })
  agents.advance(60 * second)
  return [agents, old]
}

volumes('a volume that a version brings back does not begin empty on another node', () => {
  const [agents, old] = splitVolumes()
  assert.equal(places(agents), [], 'its volumes are on two nodes')
  agents.submit('a', job)
  agents.advance(60 * second)
  assert.is(inUse(agents).id, old.id)
})

volumes(
  'volumes of a slot on two nodes are not shown as left behind, and a move joins them',
  () => {
    const [agents, old] = splitVolumes()
    const needed = volumesOf(agents).filter(({ state }) => state === 'free')
    assert.equal(needed.map(({ name }) => name).sort(), ['cache', 'data'])
    const to = needed.find(({ name }) => name === 'cache')!.member
    const { id: volume, member } = old
    assert.is.not(to, member)
    agents.ask(someone(agents), { type: 'move-volume', volume, member, to, copies: null })
    agents.advance(120 * second)
    assert.equal(places(agents), [`0@${to}`])
  },
)

volumes('a lost slot gets the new version if the volumes of the stable one are split', () => {
  const agents = start()
  const run = (command: Command) => {
    agents.ask('a', command)
    agents.advance(10 * second)
    assert.ok(agents.replies.at(-1)!.reply.ok, command.type)
  }
  agents.submit('a', { ...job, volumes: [data, { name: 'cache', size: 100 }] })
  agents.advance(20 * second)
  const { id, member } = volumesOf(agents).find(({ name }) => name === 'data')!
  const constraints = [{ attribute: 'node.name', operator: '!=', value: member }]
  agents.submit('a', { ...job, id: 'donor', constraints })
  agents.advance(20 * second)
  const gift = volumesOf(agents).find((each) => each.member !== member)!
  run({ type: 'scale-job', job: 'db', count: 0, ifMatch: null, copies: null })
  run({ type: 'delete-job', job: 'donor', ifMatch: null, copies: null })
  run({ type: 'delete-volume', volume: id, member, isForced: false, copies: null })
  run({ type: 'give-volume', volume: gift.id, member: gift.member, job: 'db', copies: null })

  const update = { minHealthyTime: '5m', progressDeadline: '30m' }
  agents.submit('a', { ...database(2, 1), volumes: [data], update })
  agents.advance(15 * second)
  assert.equal(places(agents), [`0@${gift.member}`])
  agents.tell(gift.member, { type: 'leave-requested', keepTasks: false })
  agents.advance(15 * second)
  assert.equal(places(agents), [])
  agents.start(gift.member)
  agents.advance(60 * second)
  assert.equal(places(agents), [`0@${gift.member}`])
  assert.is(inUse(agents).id, gift.id)
})

volumes('the version that a slot falls back to loses no more than the newest one allows', () => {
  const [agents, old] = begin({ ...job, volumes: [{ ...data, onLost: 'new' }] })
  agents.submit('a', neverHealthy)
  agents.advance(10 * second)
  agents.powerOff(old.member)
  agents.advance(90 * second)
  assert.equal(places(agents), [])
})

volumes('a fallback does not give up a volume that the newest version lacks', () => {
  const [agents, old] = begin({ ...job, volumes: [{ ...data, onLost: 'new' }] })
  agents.submit('a', { ...neverHealthy, volumes: [{ name: 'cache', size: 100, onLost: 'new' }] })
  agents.advance(10 * second)
  agents.powerOff(old.member)
  agents.advance(400 * second)
  assert.equal(
    volumesOf(agents)
      .filter(({ name }) => name === 'data')
      .map(({ id }) => id),
    [old.id],
  )
})

volumes('a volume that is deleted while it moves does not come back on the other node', () => {
  const [agents, old] = begin()
  stopJob(agents)
  const to = agents.members().find((each) => each !== old.member)!
  agents.ask(to, { type: 'move-volume', member: old.member, volume: old.id, to, copies: null })
  agents.advance(second / 2)
  assert.is(volumesOf(agents)[0]!.state, 'moving')
  assert.ok(giveUp(agents, old, {}).ok)
  agents.advance(20 * second)
  assert.equal(volumesOf(agents), [])
})

volumes('a slot starts anew after its recovered volume was moved and then deleted', () => {
  const [agents, old] = begin()
  agents.powerOff(old.member)
  agents.advance(20 * second)
  giveUp(agents, old, { goesOn: true })
  const { member, id: volume } = inUse(agents)
  const to = agents.network.running().find((each) => each !== member)!
  agents.ask(to, { type: 'move-volume', member, volume, to, copies: null })
  agents.advance(20 * second)
  const moved = inUse(agents)
  stopJob(agents)
  assert.ok(giveUp(agents, moved, {}).ok)
  agents.submit(to, job)
  agents.advance(20 * second)
  assert.is(places(agents).length, 1)
  assert.equal(agents.starts.at(-1)!.archives, [])
})

/** Deletes the volume at another agent, while the disk of its own node is full. */
function deleteOnFullDisk(agents: Agents, { member, id: volume }: VolumeView): void {
  const other = agents.members().find((each) => each !== member)!
  agents.fillDisk(member, true)
  agents.ask(other, { type: 'delete-volume', member, volume, isForced: false, copies: null })
  agents.advance(5 * second)
  assert.ok(agents.replies.at(-1)!.reply.ok)
}

volumes('a directory is removed although the write of its deletion has failed', () => {
  const [agents, old] = begin()
  stopJob(agents)
  deleteOnFullDisk(agents, old)
  agents.fillDisk(old.member, false)
  agents.advance(10 * second)
  assert.equal([...agents.removedVolumes], [old.id])
  assert.equal(volumesOf(agents), [])
})

volumes('a volume that was deleted on a full disk stays deleted after a power failure', () => {
  const [agents, old] = begin()
  const other = agents.members().find((each) => each !== old.member)!
  stopJob(agents)
  agents.fillDisk(old.member, true)
  agents.submit(other, { ...job, id: 'other', count: 0 })
  agents.advance(2500)
  deleteOnFullDisk(agents, old)
  assert.equal([...agents.removedVolumes], [old.id])
  const key = kinds.volumeDeletion.key(old.member, old.id)
  const deletion = () => agents.core(other).view().record(key)?.body ?? null
  assert.ok(deletion(), 'the node will need it again, since its disk still has the old record')
  agents.powerOff(old.member)
  agents.fillDisk(old.member, false)
  agents.start(old.member)
  agents.advance(30 * second)
  assert.equal(volumesOf(agents), [])
  assert.is(deletion(), null)
})

volumes('the size of a volume is told although it is a small part of its limit', () => {
  const [agents, { id: volume, member }] = begin({ ...job, volumes: [{ ...data, size: 512 }] })
  for (const used of [39, 41, 1]) {
    agents.tell(member, { type: 'volume-measured', volume, used, isDiskShort: false })
    agents.advance(second)
    assert.is(inUse(agents).used, used)
  }
})

volumes.run()
