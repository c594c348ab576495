/** Volumes that go to other nodes, and slots that go on with copies. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'
import { database, members, places, second, someone, start } from './volume-cluster.ts'

const volumes = suite('protocol/placement/volume-moves')

function wish(agents: Agents, to: string): void {
  const volume = agents.core(someone(agents)).view().volumes()[0]!
  const { member, id } = volume
  agents.ask(someone(agents), { type: 'move-volume', member, volume: id, to, copies: null })
}

volumes('a volume moves, and its slot with it', () => {
  const agents = start()
  agents.submit('a', database(1, 2))
  agents.advance(20 * second)
  const [first, second_] = places(agents)
  const to = members.find((member) => !places(agents).some((place) => place.endsWith(member)))!
  wish(agents, to)
  agents.advance(20 * second)
  assert.equal(places(agents), [`0@${to}`, second_])
  const { volume } = { volume: agents.starts.at(-1)!.volumes[0] }
  assert.is(agents.volumes.of(to, volume!).length, 2, 'what the first instance wrote is there')
  const left = agents.core('a').view().volumes()
  assert.equal(
    left.map(({ slot, member, state }) => `${slot}@${member} ${state}`).sort(),
    [`${first} left-behind`, `0@${to} in-use`, `${second_} in-use`].sort(),
  )
})

for (const when of ['before', 'during'])
  volumes(`an instance stays if its destination's state share fills ${when} the transfer`, () => {
    const agents = new Agents({ shareWeight: 400_000 })
    agents.start('a', { disk: 1000 })
    agents.start('b', { disk: 1000 })
    agents.advance(20 * second)
    agents.submit('a', database(1, 1))
    agents.advance(20 * second)
    const before = places(agents)
    const [from, to] = before[0] === '0@a' ? ['a', 'b'] : ['b', 'a']
    const volume = () => agents.core(from).view().volumes()[0]
    const { id } = volume()
    const move = () =>
      agents.ask(from, { type: 'move-volume', member: from, volume: id, to, copies: null })
    if (when === 'during') {
      move()
      for (let i = 0; i < 1000 && volume().state !== 'moving'; i++) agents.advance(10)
      assert.is(volume().state, 'moving')
    }
    const grant = { name: 'filler', role: 'read', folders: null, hostAccess: false }
    const token = { digest: '0'.repeat(64), grant, parent: null, ttlMs: 3_600_000, copies: null }
    for (let i = 0; i < 200; i++) {
      agents.ask(to, { type: 'create-access-token', ...token, id: `t${i}` })
      agents.advance(3)
    }
    if (when === 'before') move()
    agents.advance(60 * second)
    assert.equal(places(agents), before)
    assert.match(volume().moveFailure, 'no room in the replicated state')
    assert.is(agents.starts.length, when === 'before' ? 1 : 2)
  })

// A power loss would bring the old record back, and with it a second user of the volume, or none.
for (const side of ['sender', 'receiver'])
  volumes(`a handover waits while the disk of its ${side} is full`, () => {
    const agents = start()
    agents.submit('a', database(1, 1))
    agents.advance(20 * second)
    const from = places(agents)[0]!.slice(2)
    const to = members.find((member) => member !== from)!
    const stages = () =>
      [from, to].flatMap((member) => {
        const view = agents.core(member).view()
        const keys = view.keys(`volume/${member}/`)
        return keys.map((key) => view.record(key)!.body.move?.stage ?? 'received')
      })
    wish(agents, to)
    for (let i = 0; i < 10_000 && stages()[0] !== 'copying'; i++) agents.advance(1)
    agents.advance(500)
    const full = side === 'sender' ? from : to
    agents.fillDisk(full, true)
    agents.submit(full, { ...database(1, 0), id: 'other' })
    agents.advance(30 * second)
    assert.is(stages()[0], 'handed-over')
    if (side === 'sender') assert.equal(stages(), ['handed-over'])
    agents.fillDisk(full, false)
    agents.advance(30 * second)
    assert.equal([stages(), places(agents)], [['taken', 'received'], [`0@${to}`]])
  })

for (const how of ['move', 'drain'])
  volumes(`a ${how} does not stop an instance while its full disk prevents the handover`, () => {
    const agents = start()
    agents.submit('a', database(1, 1))
    agents.advance(20 * second)
    const from = places(agents)[0]!.slice(2)
    const to = members.find((member) => member !== from)!
    agents.fillDisk(from, true)
    agents.submit(from, { ...database(1, 0), id: 'other' })
    agents.advance(10 * second)
    const volume = agents.core(from).view().volumes()[0]!.id
    const command =
      how === 'move'
        ? { type: 'move-volume', volume, to }
        : { type: 'drain-node', draining: true, deadlineMs: 3600 * second, withVolumes: true }
    agents.ask(to, { ...command, member: from, copies: null })
    agents.advance(120 * second)
    assert.equal([agents.replies.at(-1)!.reply.ok, places(agents)], [true, [`0@${from}`]])
    agents.fillDisk(from, false)
    agents.advance(90 * second)
    assert.is(places(agents).length, 1)
    assert.is.not(places(agents)[0], `0@${from}`)
  })

function change(
  agents: Agents,
  command:
    | { type: 'give-volume'; job: string }
    | { type: 'delete-volume'; isForced: false; isDeferred: true },
) {
  const { member, id: volume } = agents.core('a').view().volumes()[0]!
  return agents.ask('a', { ...command, member, volume, copies: null })
}

const volumesIn = (agents: Agents) =>
  agents
    .core('a')
    .view()
    .volumes()
    .map(({ id, job, state }) => `${id} ${job} ${state}`)

volumes(
  'a volume is given to another job only while nothing uses it, and has its data there',
  () => {
    const agents = start()
    const { id: job } = database(1, 1)
    agents.submit('a', database(1, 1))
    agents.advance(20 * second)
    const [volume] = agents.starts[0]!.volumes
    change(agents, { type: 'give-volume', job: 'renamed' })
    agents.ask('a', { type: 'delete-job', job, ifMatch: null, copies: null })
    agents.advance(20 * second)
    assert.equal(volumesIn(agents), [`${volume} ${job} free`])
    change(agents, { type: 'give-volume', job: 'renamed' })
    agents.advance(second)
    agents.submit('a', { ...database(1, 1), id: 'renamed' })
    agents.submit('a', database(1, 1))
    agents.advance(20 * second)
    assert.equal(
      volumesIn(agents).filter((each) => each.startsWith(volume!)),
      [`${volume} renamed in-use`],
    )
    assert.is(volumesIn(agents).length, 2, 'the first job has a new one')
  },
)

volumes(
  'a deferred deletion leaves the volume to its instance, and the next one gets an empty one',
  () => {
    const agents = start()
    agents.submit('a', database(1, 1))
    agents.advance(20 * second)
    const [volume] = agents.starts[0]!.volumes
    const { member, job } = agents.core('a').view().volumes()[0]!
    change(agents, { type: 'delete-volume', isForced: false, isDeferred: true })
    agents.advance(60 * second)
    assert.equal([agents.starts.length, agents.volumes.of(member, volume!).length], [1, 1])
    agents.submit('a', database(2, 1))
    agents.advance(30 * second)
    const [next] = agents.starts[1]!.volumes
    assert.is.not(next, volume)
    assert.equal(volumesIn(agents), [`${next} ${job} in-use`])
  },
)

volumes('an instance goes on until the node of the next one has its files', () => {
  const agents = start()
  const artifacts = [{ sha256: 'a'.repeat(64), destination: 'tool' }]
  const submit = (version: number) => {
    const { tasks, ...job } = database(version, 1)
    agents.submit('a', { ...job, tasks: tasks.map((task) => ({ ...task, artifacts })) })
  }
  submit(1)
  agents.advance(20 * second)
  const before = places(agents)
  const to = members.find((member) => !before[0]!.endsWith(member))!
  wish(agents, to)
  agents.advance(15 * second)
  assert.equal([places(agents), agents.starts.length], [before, 1])
  agents.advance(15 * second)
  assert.equal(places(agents), [`0@${to}`])
  submit(2)
  agents.advance(15 * second)
  assert.is(agents.starts.length, 2, 'the new version has no files yet')
  agents.advance(15 * second)
  assert.equal([places(agents), agents.starts.length], [[`0@${to}`], 3])
})

volumes('a volume stays where it is if the other node cannot take it', () => {
  const agents = start()
  agents.submit('a', database(1, 1))
  agents.advance(20 * second)
  const before = places(agents)
  const to = members.find((member) => !before[0]!.endsWith(member))!
  agents.start(to, { cpu: 0 })
  agents.advance(20 * second)
  wish(agents, to)
  agents.advance(20 * second)
  assert.equal(places(agents), before)
  assert.is(agents.starts.length, 1, 'it was not stopped')
  const volume = () => agents.core(someone(agents)).view().volumes()[0]!
  assert.match(volume().moveFailure!, /cannot run the instance: cpu/)
  const free = members.find((member) => member !== to && !before[0]!.endsWith(member))!
  wish(agents, free)
  while (volume().movesTo === null) agents.advance(1)
  assert.is(volume().moveFailure, null, 'whoever asks again does not hear why it failed before')
  agents.advance(20 * second)
  assert.equal(places(agents), [`0@${free}`])
})

volumes('a drain takes volumes along if it is asked to, and waits for them otherwise', () => {
  const agents = start()
  agents.submit('a', database(1, 2))
  agents.advance(20 * second)
  const [first, other] = places(agents)
  const member = first!.slice(2)
  const drain = { type: 'drain-node', member, draining: true, copies: null } as const
  agents.ask('a', drain)
  agents.advance(60 * second)
  assert.equal(places(agents), [first, other])
  agents.ask('a', { ...drain, withVolumes: true })
  agents.advance(60 * second)
  const after = places(agents)
  assert.is(after.length, 2)
  assert.not(
    after.some((place) => place.endsWith(member)),
    `still at ${member}: ${after}`,
  )
  assert.is(
    agents.volumes.of(agents.starts.at(-1)!.at, agents.starts.at(-1)!.volumes[0]!).length,
    2,
  )
})

volumes('a slot goes on elsewhere with the newest copy, if its volume is given up for that', () => {
  const agents = start()
  agents.submit('a', database(1, 1))
  agents.advance(20 * second)
  const lost = places(agents)[0]!.slice(2)
  const [{ id: volume }] = agents.core('a').view().volumes() as unknown as [{ id: string }]
  const recover = () => {
    const command = { type: 'delete-volume', member: lost, isForced: true, goesOn: true } as const
    agents.ask(someone(agents), { ...command, volume, copies: null })
    agents.advance(20 * second)
    return agents.replies.at(-1)!.reply.ok
  }
  assert.is(recover(), false, 'its node is there')
  const archives = ['a', 'b'].map((digit) => digit.repeat(64))
  agents.tell(lost, { type: 'volume-copied', volume, outcome: { at: agents.now, archives } })
  agents.advance(5 * second)
  agents.powerOff(lost)
  agents.advance(20 * second)
  assert.equal(places(agents), [])
  assert.is(recover(), true)
  assert.is(places(agents).length, 1)
  assert.equal(agents.starts.at(-1)!.archives, archives)
})

volumes.run()
