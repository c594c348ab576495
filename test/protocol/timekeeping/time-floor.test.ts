/** Whole agents whose times differ while one holder of an acknowledged write is down. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const floors = suite('protocol/timekeeping/time-floor')
const second = 1000
const errorMs = 200 * second

function cluster(members, init = {}) {
  const agents = new Agents({ isQuiet: true, startMs: 1_800_000_000_000, ...init })
  for (const member of members) agents.start(member)
  agents.advance(15 * second)
  return agents
}

function restart(agents, members, clockMs) {
  const running = agents.network.running()
  for (const member of members) if (running.includes(member)) agents.powerOff(member)
  agents.advance(second)
  for (const member of members) agents.start(member, {}, clockMs)
}

function write(agents, member, value) {
  agents.ask(member, { type: 'set-variables', changes: { x: value }, copies: 2 })
  agents.advance(2 * second)
  assert.ok(agents.replies.at(-1).reply.ok)
}

const valueAt = (agents, member) => agents.core(member).view().variable('x')?.value
const aheadMsOf = (agents, member) => agents.core(member).view().time() - agents.now

/** `c` replaces the first value, and then the holder returns. */
function assertLaterWriteWins(agents, holder, afterMs) {
  assert.is(valueAt(agents, 'c'), 'first')
  write(agents, 'c', 'second')
  agents.advance(afterMs)
  agents.start(holder, {}, 0)
  agents.advance(30 * second)
  for (const member of 'abcde') assert.is(valueAt(agents, member), 'second', member)
  assert.ok(agents.areEqual())
}

const cases = {
  'a minority keeps running': {},
  'the author stays up': { holder: 'b' },
  'the minority has restarted': { restartsFirst: true },
  'the other holder restarts too': { restartsLater: true },
  'the majority has confirmed its time behind a network partition': { isPartitioned: true },
}

for (const [name, { holder = 'a', ...story }] of Object.entries(cases))
  floors(`a majority with earlier clocks revives no replaced write if ${name}`, () => {
    const agents = cluster('abcde')
    for (const member of 'cde') agents.powerOff(member)
    agents.advance(errorMs)
    if (story.restartsFirst) restart(agents, 'ab', 0)
    agents.advance(30 * second)
    write(agents, 'a', 'first')
    agents.powerOff(holder)
    if (story.restartsLater) restart(agents, 'b', 0)
    restart(agents, 'cde', -errorMs)
    if (story.isPartitioned) {
      agents.network.partition([...'ab'], [...'cde'])
      agents.advance(30 * second)
      agents.network.healAll()
    }
    agents.advance(25 * second)
    assertLaterWriteWins(agents, holder, errorMs)
  })

/** `a` and `b` restart with clocks that are ahead, and acknowledge a write without a quorum. */
function withMinorityAhead() {
  const agents = cluster('abcde')
  restart(agents, 'ab', errorMs)
  agents.network.partition([...'ab'], [...'cde'])
  agents.advance(30 * second)
  write(agents, 'a', 'first')
  return agents
}

floors('a minority that restarts with later clocks does not move a running cluster', () => {
  const agents = withMinorityAhead()
  agents.network.healAll()
  agents.advance(30 * second)
  for (const member of 'abcde') {
    assert.ok(Math.abs(aheadMsOf(agents, member)) < second, member)
    assert.is(valueAt(agents, member), 'first', member)
  }
})

for (const holder of 'ab')
  floors(`a second rewrite by ${holder}, after its clock is fixed, loses to a later write`, () => {
    const agents = withMinorityAhead()
    agents.powerOff(holder)
    agents.network.healAll()
    agents.advance(30 * second)
    assertLaterWriteWins(agents, holder, 3 * second)
  })

floors('a small cluster with later clocks does not move a larger one', () => {
  const agents = cluster('cde')
  agents.network.partition([...'ab'], [...'cde'])
  for (const member of 'ab') agents.start(member, {}, errorMs)
  agents.advance(30 * second)
  write(agents, 'a', 'first')
  agents.network.healAll()
  agents.network.dial('a', 'c')
  agents.advance(60 * second)
  for (const member of 'abcde') {
    assert.ok(Math.abs(aheadMsOf(agents, member)) < second, member)
    assert.is(valueAt(agents, member), 'first', member)
  }
})

floors('one wrong clock moves nobody when all nodes restart', () => {
  for (const wrong of 'abc') {
    const agents = cluster('abc')
    write(agents, 'a', 'first')
    for (const member of 'abc') agents.powerOff(member)
    for (const member of 'abc') agents.start(member, {}, member === wrong ? errorMs : 0)
    agents.advance(30 * second)
    for (const member of 'abc') assert.ok(Math.abs(aheadMsOf(agents, member)) < second, member)
  }
})

function assertTimeIsRight(agents) {
  for (const member of agents.network.running())
    assert.ok(Math.abs(aheadMsOf(agents, member)) < second, member)
}

floors('a restarted pair does not take the members in its journal for a quorum', () => {
  const members = [...'abcdefghijklmnopqrst']
  const agents = cluster(members)
  agents.advance(30 * second)
  agents.network.partition([...'ab'], members.slice(2))
  restart(agents, 'ab', errorMs)
  agents.advance(40 * second)
  write(agents, 'a', 'first')
  agents.network.healAll()
  agents.advance(30 * second)
  assertTimeIsRight(agents)
})

floors('a node that has only followed a wrong clock does not back it', () => {
  const agents = cluster('abcde')
  for (const member of 'abcde') agents.powerOff(member)
  restart(agents, 'a', errorMs)
  agents.advance(15 * second)
  restart(agents, 'b', 0)
  agents.advance(30 * second)
  write(agents, 'a', 'first')
  restart(agents, 'cde', 0)
  agents.advance(30 * second)
  assertTimeIsRight(agents)
})

floors('a restart with a fixed clock drops the floor', () => {
  const agents = withMinorityAhead()
  agents.network.healAll()
  restart(agents, 'abcde', 0)
  agents.advance(30 * second)
  assertTimeIsRight(agents)
  assert.is(valueAt(agents, 'c'), 'first')
})

floors('a write that no peer has seen keeps its place after the clock is fixed', () => {
  const agents = cluster('abc')
  write(agents, 'c', 'first')
  agents.powerOff('a')
  agents.advance(60 * second)
  agents.ask('c', { type: 'set-variables', changes: { y: 'earlier' }, copies: 2 })
  agents.network.partition(['a'], [...'bc'])
  restart(agents, 'a', errorMs)
  agents.advance(30 * second)
  agents.ask('a', { type: 'set-variables', changes: { y: 'later' }, copies: 1 })
  agents.advance(second)
  restart(agents, 'a', 0)
  agents.network.healAll()
  agents.advance(30 * second)
  assert.is(agents.core('c').view().variable('y').value, 'later')
})

floors('nodes follow a majority of older agents, which have no floor', () => {
  const nodeOf = (member) => ('cde'.includes(member) ? { hasCausalContext: false } : {})
  const agents = cluster('ab', { nodeOf })
  write(agents, 'a', 'first')
  for (const member of 'cde') agents.start(member, {}, -errorMs)
  agents.advance(60 * second)
  const times = [...'abcde'].map((member) => aheadMsOf(agents, member))
  assert.ok(Math.max(...times) - Math.min(...times) < 30 * second, `${times}`)
  assert.is(valueAt(agents, 'c'), 'first')
})

floors.run()
