/** Slots with `onLost: copy`: when the node with their volumes is lost, they go on elsewhere with the newest copies. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { defaultConfig } from '../../../protocol/base/config.ts'
import type { VolumeView } from '../../../protocol/contract/volume-view.ts'
import type { Agents } from '../../../scripts/testbed/worlds/agents.ts'
import { database, places, second, someone, start } from './volume-cluster.ts'

const volumes = suite('protocol/placement/lost-volumes')
const { leaseMs } = defaultConfig

function begin(): Agents {
  const agents = start()
  submit(agents)
  return agents
}

function submit(agents: Agents): void {
  const data = { name: 'data', size: 100, onLost: 'copy', every: '1m' }
  agents.submit('a', { ...database(1, 1), volumes: [data] })
  agents.advance(20 * second)
}

function volumesOf(agents: Agents): VolumeView[] {
  return agents.core(someone(agents)).view().volumes()
}

function hostOf(agents: Agents): string {
  const [place] = places(agents)
  assert.ok(place !== undefined, 'nothing runs')
  return place.slice(2)
}

/** Copies the volume that is in use, and returns its archive. */
function copy(agents: Agents, digit: string): string {
  const { id: volume, member } = volumesOf(agents).find(({ state }) => state === 'in-use')!
  const archives = [digit.repeat(64)]
  agents.tell(member, { type: 'volume-copied', volume, outcome: { at: agents.now, archives } })
  agents.advance(second)
  return archives[0]!
}

volumes('a slot goes on with the newest copy, and never again with what it had before', () => {
  const agents = begin()
  const first = hostOf(agents)
  const [old] = volumesOf(agents)
  copy(agents, 'a')
  agents.advance(60 * second)
  const newest = copy(agents, 'b')
  const copiedAt = agents.now - second
  agents.advance(10 * second)
  agents.powerOff(first)
  agents.advance(3 * leaseMs - second)
  assert.equal(places(agents), [], 'it may still run there')
  agents.advance(20 * second)
  const next = hostOf(agents)
  assert.is.not(next, first)
  assert.equal(agents.starts.at(-1)!.archives, [newest])
  const held = volumesOf(agents).find(({ member }) => member === next)!
  assert.equal(
    [held.state, held.copiedAt, held.follows?.volume, held.follows?.copiedAt],
    ['in-use', copiedAt, old!.id, copiedAt],
  )

  agents.start(first)
  agents.advance(60 * second)
  assert.is(hostOf(agents), next)
  assert.is(volumesOf(agents).find(({ id }) => id === old!.id)?.state, 'left-behind')
  // Only the node with the old volume is left for the slot.
  const others = agents.members().filter((each) => each !== first && each !== next)
  for (const member of others)
    agents.ask(first, { type: 'drain-node', member, draining: true, copies: null })
  agents.advance(5 * second)
  agents.powerOff(next)
  agents.advance(3 * leaseMs + 20 * second)
  assert.is(hostOf(agents), first)
  const last = agents.starts.at(-1)!
  assert.is.not(last.volumes[0], old!.id)
  assert.equal(last.archives, [newest])
})

volumes('whoever deletes the new volume gets back the old one', () => {
  const agents = begin()
  const first = hostOf(agents)
  const [old] = volumesOf(agents)
  copy(agents, 'a')
  agents.powerOff(first)
  agents.advance(3 * leaseMs + 20 * second)
  agents.start(first)
  agents.advance(20 * second)
  agents.ask(first, { type: 'delete-job', job: 'db', ifMatch: null, copies: null })
  agents.advance(20 * second)
  const { id: volume, member } = volumesOf(agents).find(({ id }) => id !== old!.id)!
  agents.ask(first, { type: 'delete-volume', volume, member, isForced: false, copies: null })
  agents.advance(20 * second)
  submit(agents)
  assert.is(hostOf(agents), first)
  assert.is(agents.starts.at(-1)!.volumes[0], old!.id)
})

volumes('a slot whose volume has no copy yet waits for its node', () => {
  const agents = begin()
  const host = hostOf(agents)
  agents.powerOff(host)
  agents.advance(3 * leaseMs + 60 * second)
  assert.equal(places(agents), [])
  const [slot] = agents.core(someone(agents)).view().why('db')!.slots
  assert.is(slot!.reason, `the volume is on ${host} (down), and has no snapshot`)
  agents.start(host)
  agents.advance(60 * second)
  assert.is(hostOf(agents), host)
  assert.is(new Set(agents.starts.map((each) => each.volumes[0])).size, 1)
})

volumes('a node that is only restarted keeps its slot', () => {
  const agents = begin()
  const host = hostOf(agents)
  copy(agents, 'a')
  agents.tell(host, { type: 'leave-requested', keepTasks: false })
  agents.advance(3 * leaseMs - 10 * second)
  assert.equal(places(agents), [])
  agents.start(host)
  agents.advance(60 * second)
  assert.is(hostOf(agents), host)
  agents.tell(host, { type: 'leave-requested', keepTasks: false })
  agents.advance(3 * leaseMs + 20 * second)
  assert.is.not(hostOf(agents), host)
})

volumes.run()
