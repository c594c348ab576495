/** A node that lacks the records of a slot does not start it with an empty volume or new stable ports. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'
import { database, members, places, second } from './volume-cluster.ts'

const catchingUp = suite('protocol/placement/catching-up')
/** With this id, the late node `f` becomes the steward. */
const id = 'db2'
const withVolume = { ...database(1, 1), id }
const withStablePort = {
  id,
  tasks: [{ ...withVolume.tasks[0], ports: [{ name: 'peer', stable: true }] }],
}

/** Two late nodes can complete a comparison with each other, which tells them nothing. */
const arrivals = {
  'one new node': {},
  'no join addresses': { joins: false },
  'no join addresses, and a clock that is behind': { joins: false, clockMs: -600 * second },
  'three new nodes': { late: ['e', 'f', 'g'] },
  'two new nodes that meet each other first': { late: ['e', 'f'], meetFirst: true },
  'two new nodes, and one restarts': { late: ['e', 'f'], restarts: true },
  'two new nodes, for minutes': { late: ['e', 'f'], slowMs: 150 * second },
  'two nodes that were off': { late: ['e', 'f'], wereOff: true },
  'a new node in a network partition': { partitionMs: 600 * second },
  'a new node that restarts in a network partition': { partitionMs: 600 * second, restarts: true },
  'a new node whose peers shut down': { othersLeave: true, partitionMs: 300 * second },
  'two new nodes in a network partition': { late: ['e', 'f'], partitionMs: 600 * second },
  'more new nodes than old ones, in a network partition': {
    late: ['e', 'f', 'g', 'h', 'i'],
    partitionMs: 300 * second,
  },
  'a node that was off, in a network partition': { wereOff: true, partitionMs: 600 * second },
}

/** Runs the job, and powers its node off. Then the `late` nodes arrive, and get no old records until `release`. */
function arriveSlowly(job, arrival) {
  const { late = ['f'], joins = true, clockMs = 0, slowMs = 25 * second } = arrival
  let isSlow = false
  let isSync = false
  const agents = new Agents({
    isQuiet: true,
    onEffect: (_, effect) => {
      isSync = effect.type === 'send' && /^sync-(ask|answer)$/.test(effect.message.type)
    },
    isLost: (from, to) => isSlow && isSync && late.includes(from) !== late.includes(to),
  })
  const startLate = () => {
    for (const member of late) {
      if (joins) agents.joining.add(member)
      agents.start(member, { disk: 1000 }, clockMs)
    }
  }
  for (const member of members) agents.start(member, { disk: 1000 })
  if (arrival.wereOff) {
    startLate()
    agents.advance(20 * second)
    for (const member of late) agents.powerOff(member)
  }
  agents.advance(40 * second)
  agents.submit('a', job)
  agents.advance(20 * second)
  const holder = agents.starts[0]!.at
  const other = members.find((member) => member !== holder)!
  for (const member of members)
    agents.ask(other, { type: 'drain-node', member, draining: member !== holder, copies: null })
  agents.advance(second)
  agents.powerOff(holder)
  agents.advance(20 * second)

  const connect = () => {
    for (const member of late) {
      for (const old of members) agents.network.heal(member, old)
      agents.network.dial(member, other)
    }
  }
  isSlow = true
  if (arrival.meetFirst) agents.network.partition(late, members)
  startLate()
  if (arrival.meetFirst) {
    agents.advance(3 * second)
    connect()
  }
  agents.advance(2 * second)
  // The job now reaches the late nodes by gossip, without the records of its slot.
  agents.submit(other, { ...job, labels: { edited: 'yes' } })
  agents.advance(second / 2)
  const leavers = arrival.othersLeave ? members.filter((member) => member !== holder) : []
  for (const member of leavers) agents.tell(member, { type: 'leave-requested', keepTasks: false })
  if (leavers.length > 0) agents.advance(10 * second)
  for (const member of leavers) agents.powerOff(member)
  if (arrival.partitionMs) agents.network.partition(late, members)
  if (arrival.restarts) {
    agents.kill('f')
    agents.advance(second / 2)
    agents.start('f')
  }
  agents.advance(arrival.partitionMs ?? slowMs)
  const release = () => {
    for (const member of leavers) agents.start(member)
    if (arrival.partitionMs) connect()
    isSlow = false
    agents.advance(60 * second)
  }
  return { agents, holder, other, release }
}

for (const [title, arrival] of Object.entries(arrivals)) {
  catchingUp(`a slot waits for its volume: ${title}`, () => {
    const { agents, holder, release } = arriveSlowly(withVolume, arrival)
    release()
    assert.is(agents.starts.length, 1)
    agents.start(holder)
    agents.advance(30 * second)
    assert.equal(places(agents), [`0@${holder}`])
  })

  catchingUp(`a slot keeps its stable port: ${title}`, () => {
    const { agents, other, release } = arriveSlowly(withStablePort, arrival)
    release()
    const allocations = agents.core(other).view().allocations()
    const ports = allocations.map(({ body }) => body.ports.peer)
    assert.is(places(agents).length, 1)
    assert.ok(ports.length > 1)
    assert.equal([...new Set(ports)], [20_000])
  })
}

catchingUp('a slot without a volume or a stable port does not wait', () => {
  const { agents } = arriveSlowly({ id, tasks: withVolume.tasks }, {})
  assert.equal(places(agents), ['0@f'])
})

catchingUp('a new node that is left alone starts the slot once the others are forgotten', () => {
  const { agents } = arriveSlowly(withVolume, { partitionMs: 60 * second })
  assert.equal(places(agents), [])
  for (const member of members) agents.ask('f', { type: 'forget-node', member, copies: null })
  agents.advance(60 * second)
  assert.equal(places(agents), ['0@f'])
})

catchingUp('a new node that is left alone starts a new job, but not an edited one', () => {
  const { agents } = arriveSlowly(withVolume, { partitionMs: 60 * second })
  agents.submit('f', { ...withVolume, labels: { edited: 'again' } })
  agents.submit('f', { ...withVolume, id: 'new' })
  agents.advance(60 * second)
  assert.equal(agents.tasks(), ['new.0@f'])
})

catchingUp.run()
