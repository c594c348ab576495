/** Volumes in whole clusters: a slot runs where its data is, and never twice. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'
import {
  checkUsers,
  database,
  lastVolumes,
  places,
  second,
  someone,
  start,
} from './volume-cluster.ts'

const volumes = suite('protocol/placement/volumes')

volumes('a slot waits for the node that has its volume, and goes on with the same data', () => {
  const agents = start()
  agents.submit('a', database(1))
  agents.advance(20 * second)
  const before = places(agents)
  const held = lastVolumes(agents)
  assert.is(before.length, 2)
  const lost = before[0]!.slice(2)
  agents.powerOff(lost)
  agents.advance(120 * second)
  assert.equal(places(agents), before.slice(1))
  const [waiting] = agents.core(someone(agents)).view().why('db')!.slots
  assert.is(waiting!.reason, `the volume is on ${lost} (down)`)
  agents.start(lost)
  agents.advance(60 * second)
  assert.equal(places(agents), before)
  assert.equal(lastVolumes(agents), held)
})

volumes('a first start on a slow disk creates no second volume elsewhere', () => {
  const agents = new Agents({ diskMs: 6 * second, isQuiet: true })
  for (const member of ['a', 'b', 'c']) agents.start(member, { disk: 10_000 })
  agents.advance(60 * second)
  for (let i = 0; i < 8; i++) agents.submit('a', { ...database(1, 1), id: `db${i}` })
  agents.advance(90 * second)
  const states = agents
    .core('a')
    .view()
    .volumes()
    .map(({ state }) => state)
  assert.equal(states, Array(8).fill('in-use'))
})

volumes('a new version takes over the volume once the old one has ended', () => {
  const agents = start()
  agents.submit('a', database(1))
  agents.advance(20 * second)
  const [before, held] = [places(agents), lastVolumes(agents)]
  agents.submit('b', database(2))
  for (let i = 0; i < 600; i++) {
    agents.advance(100)
    const slots = places(agents).map((place) => place[0])
    assert.is(new Set(slots).size, slots.length, `twice in a slot: ${places(agents)}`)
  }
  assert.equal(places(agents), before)
  assert.equal(agents.running('db'), ['sleep 1002', 'sleep 1002'])
  assert.equal(lastVolumes(agents), held)
})

volumes('a new slot leaves the nodes to the others that have their data', () => {
  const constraints = [{ attribute: 'node.id', operator: 'unique' }]
  for (const seed of [1, 2]) {
    const agents = start(seed)
    const job = { ...database(1, 4), constraints }
    agents.submit('a', job)
    agents.advance(20 * second)
    agents.ask('a', { type: 'delete-job', job: 'db', ifMatch: null, copies: null })
    agents.advance(20 * second)
    const { member, id: volume } = agents
      .core('a')
      .view()
      .volumes()
      .find(({ slot }) => slot === 0)!
    agents.ask('a', { type: 'delete-volume', member, volume, copies: null, isForced: false })
    // So the slot would rather go to any other node.
    const resources = { cpu: 3500, memory: 100 }
    const busy = { name: 'main', process: { command: ['busy'] }, resources }
    const there = [{ attribute: 'node.id', operator: '=', value: member }]
    agents.submit('a', { id: 'busy', tasks: [busy], constraints: there })
    agents.advance(20 * second)
    agents.submit('b', job)
    agents.advance(40 * second)
    assert.is(agents.running('db').length, 4, `all run: ${places(agents)}`)
  }
})

volumes('a volume outlives its job', () => {
  const agents = start()
  agents.submit('a', database(1))
  agents.advance(20 * second)
  const [before, held] = [places(agents), lastVolumes(agents)]
  agents.ask('a', { type: 'delete-job', job: 'db', ifMatch: null, copies: null })
  agents.advance(60 * second)
  assert.equal(places(agents), [])
  assert.equal(
    agents
      .core('c')
      .view()
      .volumes()
      .map(({ state }) => state),
    ['free', 'free'],
  )
  agents.submit('b', database(1))
  agents.advance(20 * second)
  assert.equal(places(agents), before)
  assert.equal(lastVolumes(agents), held)
})

volumes(
  'whoever gives up a lost volume gets an empty one, and the old one goes when it is back',
  () => {
    const agents = start()
    agents.submit('a', database(1, 1))
    agents.advance(20 * second)
    const lost = places(agents)[0]!.slice(2)
    const [volume] = agents.core('a').view().volumes()
    const deletion = {
      type: 'delete-volume',
      member: lost,
      volume: volume!.id,
      copies: null,
    } as const
    const ask = (isForced: boolean) => {
      agents.ask(someone(agents), { ...deletion, isForced })
      agents.advance(second)
      return agents.replies.at(-1)!.reply.ok
    }
    assert.is(ask(true), false, 'it is in use')
    agents.powerOff(lost)
    agents.advance(20 * second)
    assert.is(ask(false), false, 'it may be in use')
    assert.is(ask(true), true)
    agents.advance(20 * second)
    const [place] = places(agents)
    assert.ok(place !== undefined && !place.endsWith(lost), `runs at ${place}`)
    agents.start(lost)
    agents.advance(60 * second)
    assert.equal(places(agents), [place])
    const left = agents.core('a').view().volumes()
    assert.equal(
      left.map(({ member, state }) => `${member} ${state}`),
      [`${place.slice(2)} in-use`],
    )
  },
)

volumes('a version whose volume has no room leaves what runs alone', () => {
  const agents = start()
  agents.submit('a', database(1))
  agents.advance(20 * second)
  const before = places(agents)
  agents.submit('a', { ...database(2), volumes: [{ name: 'data', size: 5000 }] })
  agents.advance(60 * second)
  assert.equal(places(agents), before)
  assert.equal(agents.running('db'), ['sleep 1001', 'sleep 1001'])
})

volumes('a node keeps the room of its volumes', () => {
  const agents = start()
  agents.submit('a', { ...database(1, 4), volumes: [{ name: 'data', size: 1000 }] })
  agents.advance(20 * second)
  assert.is(places(agents).length, 4)
  agents.ask('a', { type: 'delete-job', job: 'db', ifMatch: null, copies: null })
  agents.advance(60 * second)
  const resources = { disk: 1 }
  agents.submit('a', {
    id: 'other',
    tasks: [{ name: 'main', process: { command: ['sleep', '1'] }, resources }],
  })
  agents.advance(20 * second)
  assert.equal(places(agents), [])
})

volumes('on a full disk no instance goes on whose volume has more in it than its size', () => {
  const agents = start()
  agents.submit('a', database(1, 1))
  agents.advance(20 * second)
  const [place] = places(agents)
  const host = place!.slice(2)
  const volume = agents.core('a').view().volumes()[0]!.id
  const measure = (used: number, isDiskShort: boolean) => {
    agents.tell(host, { type: 'volume-measured', volume, used, isDiskShort })
    agents.advance(40 * second)
  }
  measure(100, true)
  measure(150, false)
  assert.is(agents.starts.length, 1)
  measure(150, true)
  assert.equal(places(agents), [])
  const [slot] = agents.core('a').view().why('db')!.slots
  assert.match(slot!.reason!, /^the disk of its node is full, and volume data has 150 MiB in it/)
  agents.submit('a', { ...database(1, 1), volumes: [{ name: 'data', size: 200 }] })
  agents.advance(60 * second)
  assert.equal(places(agents), [place])
})

volumes('a volume of a node is used again by whichever slot comes there', () => {
  const agents = start()
  agents.submit('a', database(1, 3, 'node'))
  agents.advance(20 * second)
  const before = places(agents)
  assert.is(new Set(before.map((place) => place.slice(2))).size, 3, 'each on a node of its own')
  const lost = before[0]!.slice(2)
  agents.powerOff(lost)
  agents.advance(20 * second)
  assert.is(places(agents).length, 3, 'the slot does not wait for its node')
  agents.start(lost)
  agents.advance(20 * second)
  const [other] = places(agents).filter((place) => !place.endsWith(lost))
  const held = agents.starts.find(({ at }) => at === lost)!.volumes
  agents.powerOff(other!.slice(2))
  agents.advance(20 * second)
  const last = agents.starts.at(-1)!
  assert.equal([last.at, last.volumes], [lost, held])
  checkUsers(agents)
})

volumes.run()
