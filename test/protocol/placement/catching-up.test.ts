/** A new node that lacks the records of a slot does not start it with an empty volume or new stable ports. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'
import { database, members, places, second } from './volume-cluster.ts'

const catchingUp = suite('protocol/placement/catching-up')
/** With this id, the new node `f` becomes the steward. */
const id = 'db2'
const withVolume = { ...database(1, 1), id }
const withStablePort = {
  id,
  tasks: [{ ...withVolume.tasks[0], ports: [{ name: 'peer', stable: true }] }],
}

/** Runs the job, and powers its node off. Then `newcomers` join, and get no old records until `release`. */
function joinSlowly(job, newcomers: string[], { joins = true } = {}) {
  const isNew = (member: string) => newcomers.includes(member)
  let isSlow = true
  let isSync = false
  const agents = new Agents({
    onEffect: (_, effect) => {
      isSync = effect.type === 'send' && /^sync-(ask|answer)$/.test(effect.message.type)
    },
    isLost: (from, to) => isSlow && isSync && isNew(from) !== isNew(to),
  })
  for (const member of members) agents.start(member, { disk: 1000 })
  agents.advance(20 * second)
  agents.submit('a', job)
  agents.advance(20 * second)
  const holder = agents.starts[0]!.at
  const [other] = members.filter((member) => member !== holder)
  const portsAt = (member: string) =>
    agents
      .core(other!)
      .view()
      .allocations()
      .find((each) => each.member === member)!.body.ports
  const ports = portsAt(holder)
  for (const member of members)
    agents.ask(other!, { type: 'drain-node', member, draining: member !== holder, copies: null })
  agents.advance(second)
  agents.powerOff(holder)
  agents.advance(20 * second)
  for (const member of newcomers) {
    if (joins) agents.joining.add(member)
    agents.start(member, { disk: 1000 })
  }
  agents.advance(2 * second)
  assert.is(agents.core('f').view().stewardOf(id), 'f')
  // The job now reaches the new nodes by gossip, without the records of its slot.
  agents.submit(other!, { ...job, labels: { edited: 'yes' } })
  agents.advance(25 * second)
  const release = () => {
    isSlow = false
    agents.advance(60 * second)
  }
  return { agents, holder, ports, portsAt, release }
}

// Several new nodes can complete a comparison among themselves, which tells them nothing.
for (const newcomers of [['f'], ['e', 'f', 'g']])
  for (const joins of [true, false]) {
    const title = `${newcomers}, ${joins ? 'with' : 'without'} join addresses`

    catchingUp(`a slot waits for its volume: ${title}`, () => {
      const { agents, holder, release } = joinSlowly(withVolume, newcomers, { joins })
      release()
      assert.is(agents.starts.length, 1)
      agents.start(holder)
      agents.advance(30 * second)
      assert.equal(places(agents), [`0@${holder}`])
    })

    catchingUp(`a slot keeps its stable port: ${title}`, () => {
      const { agents, ports, portsAt, release } = joinSlowly(withStablePort, newcomers, { joins })
      release()
      const { at } = agents.starts.at(-1)!
      assert.ok(newcomers.includes(at))
      assert.is(typeof ports.peer, 'number')
      assert.equal(portsAt(at), ports)
    })
  }

catchingUp('a slot without a volume or a stable port does not wait', () => {
  const { agents } = joinSlowly({ id, tasks: withVolume.tasks }, ['f'])
  assert.equal(places(agents), ['0@f'])
})

catchingUp.run()
