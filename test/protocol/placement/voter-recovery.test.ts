/** Forgetting a lost quorum gives no second quorum, whatever the lost voters did behind a network partition. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { defaultConfig } from '../../../protocol/base/config.ts'
import { Random } from '../../../protocol/base/random.ts'
import { Registers } from '../../../scripts/testbed/worlds/registers.ts'

const recovery = suite('protocol/placement/voter-recovery')
const second = 1000
const { leaseMs } = defaultConfig
const singleton = { id: 'one', singleton: true }

function start(members, init = {}) {
  const registers = new Registers({ startMs: Date.UTC(2026, 0), isQuiet: true, ...init })
  for (const member of members) registers.agents.start(member)
  registers.agents.advance(20 * second)
  return registers
}

function forget(agents, at, members) {
  for (const member of members) agents.ask(at, { type: 'forget-node', member, copies: null })
}

function shutDown(agents, member) {
  agents.tell(member, { type: 'leave-requested', keepTasks: false })
  agents.advance(5 * second)
}

const quorumAt = (agents, member) => agents.core(member).view().quorum()

/** Lets time pass, and fails if the singleton runs twice meanwhile. */
function watch(agents, ms) {
  for (let left = ms; left > 0; left -= 100) {
    agents.advance(100)
    assert.ok(agents.tasks().length <= 1, agents.tasks().join(' '))
  }
}

/** Makes that member the host. The others get work again afterwards. */
function runOn(agents, host) {
  const others = agents.members().filter((member) => member !== host)
  const cordon = (cordoned) => {
    for (const member of others)
      agents.ask(host, { type: 'cordon-node', member, cordoned, copies: null })
    agents.advance(second)
  }
  cordon(true)
  agents.submit(host, singleton)
  agents.advance(5 * second)
  assert.equal(agents.tasks(), [`one.0@${host}`])
  cordon(false)
}

function writes(registers, member) {
  const operation = registers.write({ member, key: 'x' }, member)
  registers.agents.advance(12 * second)
  return operation.result === 'ok'
}

recovery('the last voter has admitted a node that the others saw shut down', () => {
  const { agents } = start('abcd')
  agents.submit('a', singleton)
  agents.advance(5 * second)
  for (const member of 'bad') shutDown(agents, member)
  // They learn that c is the only voter.
  for (const member of 'ad') agents.start(member)
  agents.network.partition([...'ad'], [...'bc'])
  agents.start('b')
  agents.advance(20 * second)
  agents.powerOff('c')
  agents.advance(20 * second)
  for (const at of 'ab') forget(agents, at, 'c')
  watch(agents, 16 * leaseMs)
  assert.equal(quorumAt(agents, 'a').waitsFor, ['b'])
  assert.equal(quorumAt(agents, 'b').waitsFor, ['a', 'd'])
  agents.network.healAll()
  watch(agents, 6 * leaseMs)
  assert.is(agents.tasks().length, 1)
})

recovery('two forgotten voters of five leave no quorum beside the third', () => {
  const registers = start('abcde')
  const { agents } = registers
  runOn(agents, 'c')
  agents.network.partition([...'ab'], [...'cde'])
  watch(agents, 16 * leaseMs)
  assert.is(quorumAt(agents, 'c').voters, 3)
  for (const member of 'de') shutDown(agents, member)
  assert.is(quorumAt(agents, 'c').voters, 1)
  forget(agents, 'a', 'de')
  watch(agents, 6 * leaseMs)
  assert.equal(agents.tasks(), ['one.0@c'])
  assert.equal(quorumAt(agents, 'a').waitsFor, ['c'])
  assert.equal([writes(registers, 'a'), writes(registers, 'c')], [false, true])
  agents.network.healAll()
  watch(agents, 6 * leaseMs)
  assert.is(quorumAt(agents, 'a').failureTolerance, 1)
})

recovery('the forgotten nodes may have held the first election', () => {
  const { agents } = new Registers({ startMs: Date.UTC(2026, 0), isQuiet: true })
  for (const member of 'abcde') agents.start(member)
  agents.advance(3 * second)
  agents.network.partition([...'ab'], [...'cde'])
  agents.advance(20 * second)
  for (const at of 'ac') agents.submit(at, singleton)
  watch(agents, 16 * leaseMs)
  for (const member of 'de') shutDown(agents, member)
  forget(agents, 'a', 'de')
  watch(agents, 6 * leaseMs)
  assert.equal([agents.tasks(), quorumAt(agents, 'a').waitsFor], [['one.0@c'], ['c']])
  agents.powerOff('c')
  forget(agents, 'a', 'c')
  watch(agents, leaseMs)
  assert.equal([agents.tasks().length, quorumAt(agents, 'a').voters], [1, 2])
})

recovery('new nodes do not outvote a node that may be the only voter of a first list', () => {
  const { agents } = new Registers({ startMs: Date.UTC(2026, 0), isQuiet: true })
  for (const member of 'abcf') agents.start(member)
  agents.advance(3 * second)
  shutDown(agents, 'f')
  agents.network.partition([...'axy'], [...'bcf'])
  agents.start('f')
  agents.advance(20 * second)
  for (const at of 'af') agents.submit(at, singleton)
  watch(agents, 16 * leaseMs)
  for (const member of 'bc') shutDown(agents, member)
  forget(agents, 'a', 'bc')
  for (const member of 'xy') agents.start(member)
  watch(agents, 8 * leaseMs)
  const { elected, waitsFor } = quorumAt(agents, 'a')
  assert.equal([agents.tasks(), elected, waitsFor], [['one.0@f'], false, ['f']])
  assert.match(agents.core('a').view().why('one').note, 'needs the vote of f;')
})

recovery('a recovery waits for a node without a vote, until it is forgotten too', () => {
  const registers = start('abcd')
  const { agents } = registers
  assert.ok(writes(registers, 'a'))
  runOn(agents, 'b')
  shutDown(agents, 'd')
  for (const member of 'bc') agents.powerOff(member)
  agents.advance(20 * second)
  forget(agents, 'a', 'bc')
  agents.advance(16 * leaseMs)
  assert.equal(agents.tasks(), [])
  assert.equal(quorumAt(agents, 'a').waitsFor, ['d'])
  assert.match(agents.core('a').view().why('one').note, 'needs the vote of d;')
  forget(agents, 'a', 'd')
  agents.advance(5 * second)
  assert.equal(agents.tasks(), ['one.0@a'])
  assert.ok(writes(registers, 'a'))
})

recovery('a node that was drained and shut down may be the only voter of a later list', () => {
  const { agents } = start('abcd')
  const drain = (at, draining) =>
    agents.ask(at, { type: 'drain-node', member: 'd', draining, copies: null })
  drain('a', true)
  agents.advance(second)
  shutDown(agents, 'd')
  agents.network.partition(['a'], [...'bcd'])
  agents.start('d')
  agents.advance(200 * second)
  drain('d', false)
  for (const at of 'ad') agents.submit(at, singleton)
  for (const member of 'bc') shutDown(agents, member)
  forget(agents, 'a', 'bc')
  watch(agents, 8 * leaseMs)
  assert.equal([agents.tasks(), quorumAt(agents, 'a').waitsFor], [['one.0@d'], ['d']])
})

for (const [voters, minority] of [
  ['abcd', 'cd'],
  ['abcdef', 'def'],
])
  recovery(
    `half of ${voters} is no quorum after a forget, since it has accepted a later list`,
    () => {
      let isArmed = false
      const registers = start(voters, {
        onEffect(member, { type, message }) {
          const accepts = type === 'send' && message.type === 'voters-response'
          if (!isArmed || !accepts || message.phase !== 'accept' || !minority.includes(member))
            return
          isArmed = false
          const majority = agents.members().filter((each) => !minority.includes(each))
          network.after(network.latencyMs + 0.5, () => network.partition([...minority], majority))
        },
      })
      const { agents } = registers
      const { network } = agents
      assert.ok(writes(registers, 'a'))
      agents.submit('a', singleton)
      agents.advance(5 * second)
      isArmed = true
      agents.start('x')
      watch(agents, 12 * leaseMs)
      assert.not.ok(isArmed)
      agents.powerOff('a')
      watch(agents, 6 * leaseMs)
      forget(agents, minority[0], 'a')
      watch(agents, 8 * leaseMs)
      assert.not.ok(writes(registers, minority[0]))
    },
  )

recovery('a node with a full disk is named while it holds up a recovery', () => {
  const { agents } = start('abc')
  runOn(agents, 'b')
  for (const member of 'bc') agents.powerOff(member)
  agents.advance(20 * second)
  agents.start('d')
  agents.advance(5 * second)
  agents.fillDisk('d', true)
  forget(agents, 'a', 'bc')
  agents.advance(4 * leaseMs)
  for (const at of 'ad') assert.equal(quorumAt(agents, at).waitsFor, ['d'])
  agents.fillDisk('d', false)
  agents.advance(4 * leaseMs)
  assert.equal([agents.tasks().length, quorumAt(agents, 'a').waitsFor], [1, undefined])
})

for (const [members, lost] of [
  ['abc', 'bc'],
  ['abcdefg', 'defg'],
])
  recovery(`a singleton runs on if ${lost} of ${members} are forgotten within its lease`, () => {
    const { agents } = start(members)
    runOn(agents, 'a')
    const { length } = agents.starts
    for (const member of lost) agents.kill(member)
    agents.advance(5 * second)
    forget(agents, 'a', lost)
    watch(agents, 6 * leaseMs)
    assert.equal([agents.tasks(), agents.starts.length], [['one.0@a'], length])
    assert.is(quorumAt(agents, 'a').voters, members.length - lost.length)
  })

recovery('a network partition heals while a lease from the forgotten voters is still valid', () => {
  const { agents } = start('abcdefg')
  for (const member of 'defg')
    agents.ask('a', { type: 'cordon-node', member, cordoned: true, copies: null })
  agents.advance(second)
  agents.network.partition([...'ab'], [...'cdefg'])
  agents.advance(10 * second)
  for (const at of 'ac') agents.submit(at, singleton)
  agents.advance(10 * second)
  assert.equal(agents.tasks(), ['one.0@c'])
  for (const member of 'defg') agents.kill(member)
  agents.advance(2 * second)
  for (const at of 'ac') forget(agents, at, 'defg')
  agents.network.healAll()
  watch(agents, 6 * leaseMs)
  assert.is(agents.tasks().length, 1)
  assert.is(quorumAt(agents, 'a').voters, 3)
})

recovery('a recovery waits for the end of a lease that the new voters have not granted', () => {
  const { agents } = start('abc')
  for (const member of 'def') agents.start(member)
  agents.advance(2 * second)
  runOn(agents, 'f')
  for (const member of 'abc') agents.kill(member)
  agents.advance(5 * second)
  forget(agents, 'd', 'abc')
  agents.advance(5 * second)
  assert.equal([agents.tasks(), quorumAt(agents, 'd').reached], [['one.0@f'], 0])
  watch(agents, 4 * leaseMs)
  assert.equal([agents.tasks().length, quorumAt(agents, 'd').reached], [1, 3])
})

recovery('a survivor with an old disk gets its vote back when two of five are forgotten', () => {
  const registers = start('abcdef')
  const { agents } = registers
  shutDown(agents, 'f')
  const restore = agents.copyOldDisk('a')
  for (const member of 'ade') agents.powerOff(member)
  restore()
  agents.start('a')
  agents.advance(20 * second)
  assert.not.ok(writes(registers, 'b'))
  forget(agents, 'b', 'de')
  agents.advance(20 * second)
  for (const at of 'abc') assert.equal(quorumAt(agents, at).waitsFor, ['f'])
  forget(agents, 'b', 'f')
  agents.advance(20 * second)
  assert.ok(writes(registers, 'b'))
})

for (const op of ['read', 'write'])
  recovery(`a ${op} sees the last write while the voters with current disks are a quorum`, () => {
    const registers = start('0abcde')
    const { agents } = registers
    const done = (operation) => {
      agents.network.until(() => operation.result !== 'unknown', 15 * second)
      return operation
    }
    const [atA, atC] = [...'ac'].map((member) => ({ member, key: 'x' }))
    const old = done(registers.write(atA, 'old'))
    const restore = agents.copyOldDisk('0')
    shutDown(agents, '0')
    restore()
    agents.network.partition([...'0ab'], [...'cde'])
    agents.advance(2 * second)
    assert.is(done(registers.write(atC, 'new', old)).result, 'ok')
    for (const member of 'de') agents.powerOff(member)
    agents.advance(20 * second)
    for (const at of 'ac') forget(agents, at, 'de')
    agents.start('0')
    agents.advance(12 * second)
    agents.network.heal('0', 'c')
    agents.network.until(() => quorumAt(agents, 'a').voters === 3, 5 * second)
    if (op === 'write') agents.network.partition([...'ab'], [...'0c'])
    const last = done(op === 'read' ? registers.read(atA) : registers.write(atA, 'stale', old))
    if (last.result === 'ok') assert.is(last.value, 'new')
    agents.network.healAll()
    agents.advance(60 * second)
    assert.is(done(registers.read(atC)).value, 'new')
    assert.is(quorumAt(agents, 'a').reached, 4)
  })

for (const [members, lost] of [
  ['abcde', 'de'],
  ['abcdefghijkl', 'ghijkl'],
])
  recovery(`a full disk is named all the time while ${lost} of ${members} are forgotten`, () => {
    const { agents } = start(members, { random: new Random(1) })
    for (const member of lost) agents.powerOff(member)
    agents.fillDisk('c', true)
    agents.advance(20 * second)
    forget(agents, 'a', lost)
    agents.submit('a', singleton)
    agents.advance(60 * second)
    for (let sample = 0; sample < 60; sample++) {
      agents.advance(second)
      for (const at of 'abc') assert.equal(quorumAt(agents, at).waitsFor, ['c'], `at ${at}`)
    }
    agents.fillDisk('c', false)
    agents.advance(4 * leaseMs)
    assert.equal([agents.tasks().length, quorumAt(agents, 'a').waitsFor], [1, undefined])
  })

recovery.run()
