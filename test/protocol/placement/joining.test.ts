/** New nodes elect voters only if their cluster is new, too. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const joining = suite('protocol/placement/joining')
const second = 1000
const singleton = { id: 'one', singleton: true }
const withVolume = { id: 'db', volumes: [{ name: 'data', size: 1 }] }

/** `targets` has, for each node, the members behind its join addresses once all have answered. */
function world(init = {}) {
  const targets = {}
  const nodeOf = (member) => (targets[member] ? { joinTargets: [...targets[member]] } : {})
  const agents = new Agents({ isQuiet: true, nodeOf, ...init })
  const join = (members) => {
    for (const member of members) {
      agents.joining.add(member)
      agents.start(member, { disk: 1000 })
    }
  }
  const answer = (member, members) => {
    targets[member] = members
    agents.describeAgain(member)
  }
  return { agents, join, answer }
}

const votersAt = (agents, member) =>
  agents.core(member).parts.placement.strictSlots.voters.recorded() ?? []

/** The old nodes run a singleton, and their agents are down before `d` and `e` start. */
function withOldNodesDown() {
  const made = world()
  const { agents, join } = made
  for (const member of 'abc') agents.start(member)
  agents.submit('a', singleton)
  agents.advance(40 * second)
  for (const member of 'abc') agents.kill(member)
  join('de')
  return made
}

for (const [title, answers] of Object.entries({
  'both have a silent join address': {},
  'one joins only the other, which has a silent join address': { e: 'd' },
}))
  joining(`new nodes that reach only each other elect no voters: ${title}`, () => {
    const { agents, answer } = withOldNodesDown()
    for (const [member, targets] of Object.entries(answers)) answer(member, targets)
    agents.submit('e', singleton)
    agents.advance(60 * second)
    agents.kill('d')
    agents.start('d')
    agents.ask('e', { type: 'read-latest', key: 'variable/x', quorum: 'required' })
    agents.advance(120 * second)
    assert.equal([votersAt(agents, 'd'), votersAt(agents, 'e')], [[], []])
    assert.match(JSON.stringify(agents.replies.at(-1)), /no-quorum.*join addresses/)

    for (const member of 'abc') agents.start(member)
    agents.advance(120 * second)
    assert.equal(votersAt(agents, 'd'), [...'abcde'])
    assert.is(agents.tasks().length, 1)
  })

/** `d` and `e` meet `a`, which stops before they have its records. */
function withBrokenOffSync() {
  let isSync = false
  const made = world({
    onEffect: (_, effect) => {
      isSync = effect.type === 'send' && /^sync-(ask|answer)$/.test(effect.message.type)
    },
    isLost: (from, to) => isSync && (from === 'a' || to === 'a'),
  })
  const { agents, join, answer } = made
  agents.start('a')
  agents.submit('a', singleton)
  agents.advance(20 * second)
  join('de')
  agents.advance(second / 2)
  for (const member of 'de') answer(member, 'a')
  agents.kill('a')
  agents.submit('d', { ...singleton, id: 'two' })
  agents.advance(120 * second)
  return agents
}

joining('new nodes that have only met an old one elect no voters', () => {
  const agents = withBrokenOffSync()
  assert.equal([votersAt(agents, 'd'), votersAt(agents, 'e')], [[], []])
})

joining('they elect voters once the old node is forgotten', () => {
  const agents = withBrokenOffSync()
  agents.ask('d', { type: 'forget-node', member: 'a', copies: null })
  agents.advance(120 * second)
  assert.equal(votersAt(agents, 'e'), [...'de'])
})

joining('nodes that all join each other elect voters when all have answered', () => {
  const { agents, join, answer } = world()
  join('ab')
  agents.submit('a', singleton)
  agents.advance(60 * second)
  assert.equal(agents.tasks(), [])
  join('c')
  agents.advance(second)
  for (const member of 'abc') answer(member, 'abc'.replace(member, ''))
  agents.advance(5 * second)
  assert.is(agents.tasks().length, 1)
  agents.advance(10 * second)
  for (const member of 'abc') assert.not.ok(agents.core(member).view().nodeBody(member).isJoining)
})

joining('a restart without --join starts a new cluster', () => {
  const { agents, join } = world()
  join('ab')
  agents.submit('a', singleton)
  agents.advance(20 * second)
  agents.kill('b')
  agents.joining.delete('b')
  agents.start('b')
  agents.advance(60 * second)
  assert.is(agents.tasks().length, 1)
})

joining('joining nodes run their own jobs with volumes, also after a restart', () => {
  const { agents, join } = world()
  join('ab')
  agents.advance(5 * second)
  agents.submit('a', withVolume)
  agents.advance(10 * second)
  for (const member of 'ab') agents.kill(member)
  join('ab')
  agents.submit('a', { ...withVolume, count: 2 })
  agents.advance(90 * second)
  assert.is(agents.tasks().length, 2)
})

joining('the nodes of an earlier release do not join again', () => {
  const { agents } = world()
  for (const member of 'ab') agents.start(member)
  agents.advance(5 * second)
  for (const member of 'ab') agents.kill(member)
  for (const member of 'ab') agents.joining.add(member)
  for (const member of 'ab') agents.start(member)
  agents.advance(60 * second)
  assert.equal(votersAt(agents, 'a'), [...'ab'])
})

joining.run()
