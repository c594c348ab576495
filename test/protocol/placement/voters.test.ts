/** The voter list changes only by a quorum of itself, and a job that becomes strict waits for its old instances. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { defaultConfig } from '../../../protocol/base/config.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const voters = suite('protocol/placement/voters')
const second = 1000
const { leaseMs } = defaultConfig
const singleton = { id: 'one', singleton: true }

function start(members, job = undefined) {
  const agents = new Agents({ startMs: Date.UTC(2026, 0) })
  for (const member of members) agents.start(member)
  agents.advance(20 * second)
  if (job !== undefined) agents.submit(members[0], job)
  agents.advance(20 * second)
  return agents
}

/** Returns a cluster that has not elected its voters yet. */
function startYoung(members: string): Agents {
  const agents = new Agents({ startMs: Date.UTC(2026, 0) })
  for (const member of members) agents.start(member)
  agents.advance(3 * second)
  return agents
}

const hostOf = (agents) => agents.tasks()[0]?.split('@')[1]
const without = (members, ...gone) => [...members].filter((each) => !gone.includes(each))
const shutDown = (agents, member) =>
  agents.tell(member, { type: 'leave-requested', keepTasks: false })
const forget = (agents, at, member) => agents.ask(at, { type: 'forget-node', member, copies: null })
const reasonAt = (agents, member) => agents.core(member).view().why('one').slots[0].reason

function votersAt(agents, member) {
  const nodes = agents.core(member).view().nodes()
  return nodes.flatMap(({ id, votes }) => (votes ? id : []))
}

/** Starts agents that reach only each other, and those in `side`. */
function startApart(agents, members, side = []) {
  const others = without(agents.members(), ...members, ...side)
  for (const member of members) {
    for (const other of others) agents.network.cut(member, other)
    agents.start(member)
  }
}

/** Lets time pass, and fails if a slot runs twice meanwhile. */
function watch(agents, ms) {
  for (let left = ms; left > 0; left -= 250) {
    agents.advance(250)
    const slots = agents.tasks().map((task) => task.split('@')[0])
    assert.is(new Set(slots).size, slots.length, agents.tasks().join(' '))
  }
}

for (const gapMs of [0, 500, 5000])
  voters(`two of three that shut down ${gapMs} ms apart come back as no second quorum`, () => {
    const agents = start([...'abc'], singleton)
    const before = agents.tasks((allocation) => allocation)
    const gone = without('abc', hostOf(agents))
    shutDown(agents, gone[0])
    agents.advance(gapMs)
    shutDown(agents, gone[1])
    agents.advance(30 * second)
    assert.equal(votersAt(agents, hostOf(agents)), [hostOf(agents)])
    startApart(agents, gone)
    watch(agents, 10 * leaseMs)
    agents.network.healAll()
    watch(agents, 4 * leaseMs)
    assert.equal(votersAt(agents, 'a'), [...'abc'])
    assert.equal(
      agents.tasks((allocation) => allocation),
      before,
    )
  })

voters('a shutdown in a minority does not make the rest of it a quorum', () => {
  const agents = start([...'abcde'], singleton)
  const [other, ...majority] = without('abcde', hostOf(agents))
  agents.network.partition([hostOf(agents), other], majority)
  agents.advance(5 * second)
  shutDown(agents, other)
  watch(agents, 6 * leaseMs)
  assert.not.ok(agents.network.isRunning(other))
  assert.ok(majority.includes(hostOf(agents)))
})

for (const lost of 'abc')
  voters(`a cluster that shuts down together starts again without ${lost}`, () => {
    const agents = start([...'abc'], singleton)
    for (const member of 'abc') shutDown(agents, member)
    agents.advance(2 * second)
    assert.equal(agents.network.running(), [])
    for (const member of without('abc', lost)) agents.start(member)
    agents.advance(5 * leaseMs)
    assert.is(agents.tasks().length, 1)
  })

voters('a slot follows a quick rolling reboot', () => {
  const agents = start([...'abc'], singleton)
  for (const member of 'abcabc') {
    shutDown(agents, member)
    watch(agents, 4 * second)
    assert.is(agents.tasks().length, 1, `while ${member} is off`)
    agents.start(member)
    watch(agents, 2 * second)
  }
})

voters('a voter that has rebooted votes again soon, so the cluster survives a crash', () => {
  const agents = start([...'abc'], singleton)
  const [rebooted, crashed] = without('abc', hostOf(agents))
  const before = agents.tasks((allocation) => allocation)
  shutDown(agents, rebooted)
  agents.advance(5 * second)
  agents.start(rebooted)
  agents.advance(5 * second)
  agents.network.partition([crashed], without('abc', crashed))
  watch(agents, 4 * leaseMs)
  assert.equal(
    agents.tasks((allocation) => allocation),
    before,
  )
})

voters('voters that leave take no lease away from under a host that hears only them', () => {
  const agents = start([...'abcde'], singleton)
  const host = hostOf(agents)
  const [b, c, ...deaf] = without('abcde', host)
  for (const member of deaf) agents.network.cut(host, member)
  watch(agents, 4 * leaseMs)
  for (const member of [b, c]) {
    shutDown(agents, member)
    watch(agents, second)
  }
  watch(agents, 6 * leaseMs)
})

voters('a voter whose disk is full gives no promise', () => {
  const agents = start([...'abc'], singleton)
  agents.ask('a', { type: 'delete-job', job: 'one', ifMatch: null, copies: null })
  agents.advance(5 * second)
  for (const member of 'bc') agents.fillDisk(member, true)
  agents.submit('a', { id: 'other', count: 0 }, 1)
  agents.advance(5 * second)
  agents.submit('a', singleton, 1)
  agents.advance(10 * second)
  assert.equal(agents.tasks(), [])
  agents.fillDisk('b', false)
  agents.advance(10 * second)
  assert.is(agents.tasks().length, 1)
})

voters('the first list is chosen while a minority is down', () => {
  const agents = startYoung('abc')
  agents.powerOff('a')
  agents.advance(20 * second)
  agents.submit('b', singleton)
  agents.advance(second)
  assert.is(agents.tasks().length, 1)
})

voters('members that join a minority before the first list do not make it a quorum', () => {
  const agents = startYoung('abc')
  agents.network.partition(['a'], [...'bc'])
  agents.advance(20 * second)
  startApart(agents, [...'pqr'], ['a'])
  agents.advance(20 * second)
  for (const member of 'ab') agents.submit(member, singleton)
  watch(agents, 6 * leaseMs)
  assert.ok('bc'.includes(hostOf(agents)))
  assert.match(reasonAt(agents, 'a'), /^waiting for the first election of voters/)
})

voters('members that come back from a shutdown choose no first list of their own', () => {
  const agents = startYoung('abc')
  for (const member of 'bc') shutDown(agents, member)
  agents.advance(20 * second)
  startApart(agents, [...'bc'])
  for (const member of 'ab') agents.submit(member, singleton)
  watch(agents, 6 * leaseMs)
  assert.is(hostOf(agents), 'a')
})

for (const count of [1, 3])
  voters(`a job of ${count} that becomes a singleton waits for a node that is cut off`, () => {
    const agents = start([...'abc'], { id: 'one', count, update: { parallel: 3 } })
    const alone = hostOf(agents)
    const majority = without('abc', alone)
    agents.network.partition([alone], majority)
    agents.submit(majority[0], { ...singleton, count, update: { parallel: 3 } })
    const { length } = agents.starts
    agents.advance(8 * leaseMs)
    const isStrict = ({ allocation }) =>
      agents.core(majority[0]).view().allocation(allocation)?.body.isStrict
    assert.equal(agents.starts.slice(length).filter(isStrict), [])
    assert.match(reasonAt(agents, majority[0]), new RegExp(`^${alone} may still run .*forget`))
    agents.network.healAll()
    agents.advance(8 * leaseMs)
    assert.is(agents.tasks().length, count)
    assert.equal(
      agents.tasks((allocation) => `${isStrict({ allocation })}`).map((each) => each.split('@')[0]),
      Array(count).fill('true'),
    )
  })

for (const edits of [0, 1])
  voters(
    `a singleton that ran without knowing a plain version converts nothing, ${edits} edits`,
    () => {
      const agents = start([...'abcdefg'])
      const [few, many] = [[...'fg'], [...'abcde']]
      agents.network.partition(few, many)
      agents.advance(20 * second)
      agents.submit('f', { id: 'one', count: 0 })
      agents.advance(second)
      for (let edit = 0; edit <= edits; edit++) {
        agents.submit('a', { ...singleton, labels: { edit: String(edit) } })
        agents.advance(4 * leaseMs)
      }
      assert.is(agents.tasks().length, 1)
      // g knows only the plain version, and may start it.
      agents.network.healAll()
      agents.network.partition(['g'], [...many, 'f'])
      agents.advance(2 * leaseMs)
      const { length } = agents.starts
      agents.submit('a', { ...singleton, tasks: [{ name: 'main', process: { command: ['2'] } }] })
      agents.advance(4 * leaseMs)
      assert.is(agents.starts.length, length)
      agents.network.healAll()
      agents.advance(8 * leaseMs)
      assert.equal([agents.starts.length, agents.tasks().length], [length + 1, 1])
    },
  )

voters('such a singleton fails over once the network partition has healed', () => {
  const agents = start([...'abcde'])
  agents.network.partition(['e'], [...'abcd'])
  agents.advance(20 * second)
  agents.submit('e', { id: 'one' })
  agents.advance(second)
  agents.submit('a', singleton)
  agents.advance(4 * leaseMs)
  agents.network.healAll()
  agents.advance(4 * leaseMs)
  const host = hostOf(agents)
  const { length } = agents.starts
  agents.powerOff(host)
  agents.advance(5 * leaseMs)
  assert.equal([agents.starts.length, agents.tasks().length], [length + 1, 1])
})

const plainEdit = { id: 'one', tasks: [{ name: 'main', process: { command: ['2'] } }] }
const waysToStay = {
  'a plain version was reverted': (agents) => {
    const update = { canary: 1, minHealthyTime: '20s', progressDeadline: '30s' }
    agents.submit('a', { ...plainEdit, update })
    for (let i = 0; i < 60; i++) {
      const canary = agents.starts.at(-1)
      if (agents.running('one').includes('2')) agents.exit(canary.at, canary.allocation, 1)
      agents.advance(second)
    }
    assert.is(agents.core('a').view().job('one').deployment.state, 'reverted')
  },
  'a plain version was taken back': (agents) => {
    agents.submit('a', { ...plainEdit, update: { canary: 1 } })
    agents.advance(5 * second)
    agents.submit('a', singleton)
  },
  'a plain version has not reached its slot': (agents) =>
    agents.submit('a', { ...plainEdit, update: { partition: 1 } }),
}

for (const [way, act] of Object.entries(waysToStay))
  voters(`a singleton fails over if ${way}`, () => {
    const agents = start([...'abcde'], singleton)
    const [before, command] = [agents.tasks((id) => id), agents.running('one')]
    act(agents)
    agents.advance(leaseMs)
    assert.equal(
      agents.tasks((id) => id),
      before,
    )
    const host = hostOf(agents)
    agents.network.partition([host], without('abcde', host))
    watch(agents, 5 * leaseMs)
    assert.equal(agents.running('one'), command)
    assert.is.not(hostOf(agents), host)
  })

voters('a singleton does not fail over if its host has missed that a plain version is gone', () => {
  const agents = start([...'abcde'], singleton)
  const host = hostOf(agents)
  const others = without('abcde', host)
  agents.submit(host, { ...plainEdit, update: { canary: 1 } })
  agents.advance(5 * second)
  agents.network.partition([host], others)
  agents.submit(others[0], singleton)
  const { length } = agents.starts
  agents.advance(5 * leaseMs)
  assert.equal(
    agents.starts.slice(length).filter(({ at }) => at !== host),
    [],
  )
})

voters('a singleton that outlives a plain version keeps its lease while a node is down', () => {
  const agents = start([...'abcde'], singleton)
  const [host, before] = [hostOf(agents), agents.tasks((id) => id)]
  const [down] = without('abcde', host)
  agents.powerOff(down)
  agents.submit(host, { ...plainEdit, update: { canary: 1 } })
  agents.advance(leaseMs)
  agents.submit(host, singleton)
  agents.advance(leaseMs)
  agents.kill(host)
  agents.start(host)
  agents.advance(5 * leaseMs)
  assert.equal(
    agents.tasks((id) => id),
    before,
  )
  agents.start(down)
  agents.advance(leaseMs)
  agents.powerOff(host)
  watch(agents, 5 * leaseMs)
  assert.is(agents.tasks().length, 1)
})

voters('a singleton below the partition of a plain version restarts after a reboot', () => {
  const agents = start([...'abc'], singleton)
  const host = hostOf(agents)
  agents.submit(host, { ...plainEdit, update: { partition: 1 } })
  agents.advance(leaseMs)
  agents.powerOff(host)
  agents.advance(20 * second)
  agents.start(host)
  watch(agents, leaseMs)
  assert.is(agents.tasks().length, 1)
})

voters('a singleton that is reverted does not restart beside a partitioned canary', () => {
  const agents = start([...'abcde'], singleton)
  const [{ allocation }] = agents.starts
  const host = hostOf(agents)
  agents.ask(host, { type: 'cordon-node', member: host, cordoned: true, copies: null })
  const update = { canary: 1, minHealthyTime: '20s', progressDeadline: '30s' }
  agents.submit(host, { id: 'one', update, tasks: [{ name: 'main', process: { command: ['2'] } }] })
  agents.advance(2 * second)
  const alone = agents
    .tasks()
    .map((task) => task.split('@')[1])
    .find((member) => member !== host)
  const majority = without('abcde', alone)
  for (const member of majority)
    agents.ask(host, { type: 'cordon-node', member, cordoned: true, copies: null })
  agents.network.partition([alone], majority)
  agents.advance(90 * second)
  assert.is(agents.core(host).view().job('one').deployment.state, 'reverted')
  assert.is(agents.tasks().length, 2)
  agents.exit(host, allocation, 1)
  agents.advance(60 * second)
  assert.equal(agents.tasks(), [`one.0@${alone}`])
})

voters('it also waits if the node is cut off in the middle of the roll-out', () => {
  const agents = start([...'abc'], { id: 'one', count: 2 })
  const alone = agents.tasks()[1].split('@')[1]
  agents.submit('a', { ...singleton, count: 2 })
  agents.advance(5 * second)
  const { length } = agents.starts
  agents.network.partition([alone], without('abc', alone))
  agents.advance(8 * leaseMs)
  assert.equal(
    agents.starts.slice(length).filter(({ allocation }) => allocation.startsWith('one.1.')),
    [],
  )
})

for (const isDrained of [false, true])
  voters(`it waits for a node that was shut down, unless that was drained: ${isDrained}`, () => {
    const agents = start([...'abc'], { id: 'one' })
    const gone = hostOf(agents)
    const [asked] = without('abc', gone)
    if (isDrained)
      agents.ask(asked, { type: 'drain-node', member: gone, draining: true, copies: null })
    agents.advance(second)
    shutDown(agents, gone)
    agents.advance(20 * second)
    agents.submit(asked, singleton)
    agents.advance(20 * second)
    assert.is(agents.tasks().length, isDrained ? 1 : 0)
  })

voters('it waits no longer for a node that is forgotten, and only once', () => {
  const agents = start([...'abcde'], { id: 'one' })
  const lost = hostOf(agents)
  const [asked] = without('abcde', lost)
  agents.powerOff(lost)
  agents.submit(asked, singleton)
  agents.advance(6 * leaseMs)
  assert.equal(agents.tasks(), [])
  forget(agents, asked, lost)
  agents.advance(10 * second)
  assert.is(agents.tasks().length, 1)
  agents.powerOff(hostOf(agents))
  agents.advance(4 * leaseMs)
  assert.is(agents.tasks().length, 1)
})

voters('it waits again for a forgotten node that has come back', () => {
  const agents = start([...'abc'], { id: 'one', count: 3 })
  agents.powerOff('c')
  agents.advance(20 * second)
  forget(agents, 'a', 'c')
  agents.advance(5 * second)
  agents.start('c')
  agents.advance(20 * second)
  agents.network.partition(['c'], ['a', 'b'])
  agents.advance(20 * second)
  agents.submit('a', { ...singleton, count: 3 })
  agents.advance(8 * leaseMs)
  assert.match(reasonAt(agents, 'a'), /^c may still run/)
})

voters('it waits for a node that was shut down before the host of the slot has joined', () => {
  const agents = start([...'abc'], { id: 'one', count: 0 })
  shutDown(agents, 'c')
  agents.advance(5 * second)
  startApart(agents, ['c'])
  agents.ask('c', { type: 'scale-job', job: 'one', count: 1, ifMatch: null, copies: null })
  agents.advance(defaultConfig.isolatedWaitMs + 5 * second)
  for (const member of 'ab')
    agents.ask('a', { type: 'drain-node', member, draining: true, copies: null })
  agents.submit('a', { ...singleton, count: 1 })
  agents.advance(5 * second)
  startApart(agents, ['d'], [...'ab'])
  watch(agents, 6 * leaseMs)
  assert.equal(agents.tasks(), ['one.0@c'])
  assert.match(reasonAt(agents, 'a'), /^c may still run .*forget/)
  agents.ask('a', { type: 'drain-node', member: 'c', draining: true, copies: null })
  agents.network.healAll()
  watch(agents, 6 * leaseMs)
  assert.equal(agents.tasks(), ['one.0@d'])
})

voters('a false report that the host has left ends no promise', () => {
  const agents = start([...'abc'], singleton)
  const host = hostOf(agents)
  const others = without('abc', host)
  agents.network.partition([host], others)
  const updates = [{ member: host, incarnation: 1, state: 'left' }]
  for (const member of others) {
    const [from] = without(others, member)
    agents.tell(member, { type: 'message-received', from, message: { type: 'claim', updates } })
  }
  watch(agents, 4 * leaseMs)
  assert.ok(others.includes(hostOf(agents)))
})

voters('a node whose clock leaps forward does not forget the members that it misses', () => {
  const agents = startYoung('abc')
  agents.kill('a')
  for (const other of 'bc') agents.network.cut('a', other)
  agents.start('a', {}, -2 * defaultConfig.memberRetentionMs)
  agents.advance(30 * second)
  for (const member of 'ab') agents.submit(member, singleton)
  watch(agents, 6 * leaseMs)
  assert.ok('bc'.includes(hostOf(agents)))
})

voters('a new node that has not reached its cluster chooses no list of its own', () => {
  const agents = start([...'abc'], singleton)
  agents.joining.add('d')
  startApart(agents, ['d'])
  agents.submit('d', singleton)
  watch(agents, 4 * leaseMs)
  assert.match(reasonAt(agents, 'd'), /^waiting for the node to reach .*--join/)
  agents.network.healAll()
  watch(agents, 4 * leaseMs)
  assert.equal(votersAt(agents, 'd'), [...'abcd'])
  assert.is(agents.tasks().length, 1)
})

voters('a new node that has records of its cluster but knows no member chooses no list', () => {
  const agents = start([...'abc'], singleton)
  agents.joining.add('d')
  startApart(agents, ['d'])
  agents.advance(second)
  const records = [agents.core('a').view().record(kinds.node.key('a'))]
  const message = { type: 'replicate', id: 1, records }
  agents.tell('d', { type: 'message-received', from: 'a', message })
  agents.submit('d', singleton)
  watch(agents, 4 * leaseMs)
  assert.equal(votersAt(agents, 'd'), [])
})

voters.run()
