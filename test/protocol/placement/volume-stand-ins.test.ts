/** The cluster's time steps back while the node of a new volume is down. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const standIns = suite('protocol/placement/volume-stand-ins')
const second = 1000
const disk = { disk: 1000 }

/** The minority restarts behind a network partition, with clocks that are ahead. */
function separate(agents, minority) {
  const others = agents.members().filter((member) => !minority.includes(member))
  agents.network.partition([...minority], others)
  for (const member of minority) agents.powerOff(member)
  for (const member of minority) agents.start(member, disk, 900 * second)
  agents.advance(60 * second)
}

function heal(agents) {
  agents.network.healAll()
  agents.advance(120 * second)
}

function afterStepBack(id) {
  const agents = new Agents({ isQuiet: true })
  for (const member of 'abcde') agents.start(member, disk)
  agents.advance(30 * second)
  separate(agents, 'ab')
  submit(agents, 'a', id, 1)
  const holder = agents.starts[0].at
  const [volume] = agents.core(holder).view().volumes()
  agents.powerOff(holder)
  agents.advance(10 * second)
  heal(agents)
  return { agents, holder, volume: volume.id }
}

function submit(agents, member, id, count) {
  agents.submit(member, { id, count, volumes: [{ name: 'data', size: 1 }] })
  agents.advance(20 * second)
}

const volumesAt = (agents, member) =>
  agents
    .core(member)
    .view()
    .volumes()
    .map(({ id }) => id)

const standInAt = (agents, member, holder, volume) =>
  agents.core(member).view().record(`volume-stand-in/${holder}/${volume}`)?.body ?? undefined

for (const id of ['db', 'db2'])
  standIns(`${id} waits for its volume`, () => {
    const { agents, holder, volume } = afterStepBack(id)
    assert.equal(agents.tasks(), [])
    assert.equal(volumesAt(agents, 'c'), [volume])
    assert.ok(standInAt(agents, 'c', holder, volume))
    agents.start(holder, disk)
    agents.advance(60 * second)
    assert.equal(agents.tasks(), [`${id}.0@${holder}`])
    assert.equal(volumesAt(agents, 'c'), [volume])
    assert.is(agents.starts.length, 2)
  })

standIns('new nodes with earlier clocks finish joining, and wait for the volume', () => {
  const agents = new Agents({ isQuiet: true })
  for (const member of 'ab') agents.start(member, disk)
  agents.advance(30 * second)
  submit(agents, 'a', 'db', 1)
  const [{ member: holder, id: volume }] = agents.core('a').view().volumes()
  agents.powerOff(holder)
  agents.advance(10 * second)
  for (const member of 'cde') {
    agents.joining.add(member)
    agents.start(member, disk, -900 * second)
  }
  agents.advance(120 * second)
  assert.equal([agents.tasks(), volumesAt(agents, 'c')], [[], [volume]])
  for (const each of 'cde') assert.not.ok(agents.core(each).view().nodeBody(each).isJoining)
})

standIns('an operator can delete the volume, and its node then removes the stand-in', () => {
  const { agents, holder, volume } = afterStepBack('db')
  assert.ok(standInAt(agents, 'c', holder, volume))
  agents.ask('c', { type: 'delete-volume', member: holder, volume, isForced: true, copies: 1 })
  agents.advance(60 * second)
  assert.is(agents.tasks().length, 1)
  agents.start(holder, disk)
  agents.advance(60 * second)
  assert.equal([...agents.removedVolumes], [volume])
  assert.not.ok(standInAt(agents, 'c', holder, volume))
  assert.not.ok(volumesAt(agents, 'c').includes(volume))
  assert.ok(agents.areEqual())
})

standIns('a volume that was given to another job counts for that job', () => {
  const agents = new Agents({ isQuiet: true })
  for (const member of 'ab') agents.start(member, disk)
  agents.advance(15 * second)
  submit(agents, 'a', 'db', 1)
  const [{ member, id: volume }] = agents.core('a').view().volumes()
  for (const each of 'cde') agents.start(each, disk)
  agents.advance(20 * second)
  separate(agents, 'ab')
  submit(agents, 'a', 'db', 0)
  agents.ask('a', { type: 'give-volume', member, volume, job: 'two', copies: 1 })
  agents.advance(3 * second)
  submit(agents, 'a', 'two', 1)
  agents.powerOff(member)
  agents.advance(10 * second)
  heal(agents)
  assert.ok(standInAt(agents, 'c', member, volume))
  assert.equal(agents.tasks(), [])
})

standIns('a node with an old record does not bring a removed volume back', () => {
  const agents = new Agents({ isQuiet: true })
  for (const member of 'abcdefg') agents.start(member, disk)
  agents.advance(20 * second)
  separate(agents, 'abc')
  submit(agents, 'a', 'db', 1)
  const [{ member, id: volume }] = agents.core('a').view().volumes()
  const [other, stale] = [...'abc'].filter((each) => each !== member)
  agents.powerOff(stale)
  submit(agents, other, 'db', 0)
  agents.ask(other, { type: 'delete-volume', member, volume, copies: 1 })
  agents.advance(20 * second)
  agents.powerOff(member)
  heal(agents)
  agents.start(stale, disk)
  agents.advance(60 * second)
  assert.equal(volumesAt(agents, 'd'), [])
  submit(agents, 'd', 'db', 1)
  assert.is(agents.tasks().length, 1)
})

standIns.run()
