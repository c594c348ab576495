/** The cluster's time steps back while the node of a new volume is down. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const standIns = suite('protocol/placement/volume-stand-ins')
const second = 1000
const disk = { disk: 1000 }

/** `c`, `d` and `e` outvote the other node. They are new, or return with the time of their journals. */
function afterStepBack(id, areNew) {
  const agents = new Agents({ isQuiet: true })
  for (const member of areNew ? 'ab' : 'abcde') agents.start(member, disk)
  agents.advance(30 * second)
  if (!areNew) {
    for (const member of 'cde') agents.powerOff(member)
    agents.advance(600 * second)
  }
  agents.submit('a', { id, volumes: [{ name: 'data', size: 1 }] })
  agents.advance(30 * second)
  const holder = agents.starts[0].at
  const [volume] = agents.core(holder).view().volumes()
  agents.powerOff(holder)
  agents.advance(10 * second)
  for (const member of 'cde') {
    if (areNew) agents.joining.add(member)
    agents.start(member, disk, -900 * second)
  }
  agents.advance(120 * second)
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
  for (const areNew of [true, false])
    standIns(`${id} waits for its volume if ${areNew ? 'new' : 'old'} nodes are behind`, () => {
      const { agents, holder, volume } = afterStepBack(id, areNew)
      assert.equal(agents.tasks(), [])
      assert.equal(volumesAt(agents, 'c'), [volume])
      for (const each of 'cde') assert.not.ok(agents.core(each).view().nodeBody(each).isJoining)
      agents.start(holder, disk)
      agents.advance(60 * second)
      assert.equal(agents.tasks(), [`${id}.0@${holder}`])
      assert.equal(volumesAt(agents, 'c'), [volume])
      assert.is(agents.starts.length, 2)
    })

standIns('an operator can delete the volume, and its node then removes the stand-in', () => {
  const { agents, holder, volume } = afterStepBack('db', false)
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
  for (const each of 'cde') agents.powerOff(each)
  agents.advance(200 * second)
  submit(agents, 'a', 'db', 0)
  agents.ask('a', { type: 'give-volume', member, volume, job: 'two', copies: 1 })
  agents.advance(3 * second)
  submit(agents, 'a', 'two', 1)
  agents.powerOff(member)
  agents.advance(10 * second)
  for (const each of 'cde') agents.start(each, disk, -900 * second)
  agents.advance(90 * second)
  assert.equal(agents.tasks(), [])
})

standIns('a node with an old record does not bring a removed volume back', () => {
  const agents = new Agents({ isQuiet: true })
  for (const member of 'abcdefg') agents.start(member, disk)
  agents.advance(20 * second)
  for (const member of 'defg') agents.powerOff(member)
  agents.advance(600 * second)
  submit(agents, 'a', 'db', 1)
  const [{ member, id: volume }] = agents.core('a').view().volumes()
  const [other, stale] = [...'abc'].filter((each) => each !== member)
  agents.powerOff(stale)
  submit(agents, other, 'db', 0)
  agents.ask(other, { type: 'delete-volume', member, volume, copies: 1 })
  agents.advance(20 * second)
  agents.powerOff(member)
  for (const each of 'defg') agents.start(each, disk, -900 * second)
  agents.advance(90 * second)
  agents.start(stale, disk)
  agents.advance(60 * second)
  assert.equal(volumesAt(agents, 'd'), [])
  submit(agents, 'd', 'db', 1)
  assert.is(agents.tasks().length, 1)
})

standIns.run()
