/** Voters exist before anything needs them, and a quorum replaces those that are dead. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { defaultConfig } from '../../../protocol/base/config.ts'
import { limits } from '../../../protocol/base/limits.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import type { Agents, AgentsInit } from '../../../scripts/testbed/worlds/agents.ts'
import { type Operation, Registers } from '../../../scripts/testbed/worlds/registers.ts'

const replacement = suite('protocol/placement/voter-replacement')
const second = 1000
const { leaseMs } = defaultConfig
const retentionMs = 40 * second

function start(members: Iterable<string>, init: AgentsInit = {}, forMs = 20 * second): Registers {
  const config = { memberRetentionMs: retentionMs }
  const registers = new Registers({ startMs: Date.UTC(2026, 0), config, ...init })
  for (const member of members) registers.agents.start(member)
  registers.agents.advance(forMs)
  return registers
}

function votersAt(agents: Agents, member: string): string {
  const nodes = agents.core(member).view().nodes()
  return nodes.flatMap(({ id, votes }) => (votes ? id : [])).join('')
}

function ended({ agents }: Registers, operation: Operation): Operation {
  agents.network.until(() => operation.result === 'ok', 5 * second)
  return operation
}

const writes = (registers: Registers, member: string): boolean =>
  ended(registers, registers.write({ member, key: 'x' }, member)).result === 'ok'

replacement('a new cluster elects its voters, and sends nothing about them afterwards', () => {
  let requests = 0
  const { agents } = start('abc', {
    onEffect(_member, effect) {
      if (effect.type === 'send' && effect.message.type === 'voters-request') requests++
    },
  })
  const quorum = { elected: true, voters: 3, reached: 3, needed: 2, failureTolerance: 1 }
  assert.equal(agents.core('c').view().quorum(), quorum)
  requests = 0
  agents.advance(120 * second)
  agents.powerOff('a')
  agents.advance(120 * second)
  assert.equal(agents.core('c').view().quorum(), { ...quorum, reached: 2, failureTolerance: 0 })
  assert.is(requests, 0)
})

for (const ageMs of [3 * second, 20 * second])
  replacement(`a node that is cut off from a cluster of ${ageMs} ms never becomes a quorum`, () => {
    const registers = start('abc', {}, ageMs)
    const { agents } = registers
    agents.network.partition([...'apqr'], [...'bc'])
    agents.advance(3 * retentionMs)
    agents.kill('a')
    agents.start('a')
    agents.advance(3 * retentionMs)
    assert.equal([writes(registers, 'a'), writes(registers, 'b')], [false, true])
    for (const member of 'pqr') agents.start(member)
    agents.advance(3 * retentionMs)
    assert.not.ok(writes(registers, 'p'))
  })

for (const joinsFirst of [false, true])
  replacement(`a write outlives all of its voters; the new one joins first: ${joinsFirst}`, () => {
    const registers = start('abc')
    const { agents } = registers
    assert.ok(writes(registers, 'a'))
    for (const [old, next] of ['ad', 'be', 'cf', 'dg']) {
      if (joinsFirst) agents.start(next!)
      else agents.powerOff(old!)
      agents.advance(20 * second)
      if (joinsFirst) agents.powerOff(old!)
      else agents.start(next!)
      agents.advance(20 * second)
      assert.is(agents.core(next!).view().quorum().failureTolerance, 1)
    }
    assert.is(votersAt(agents, 'e'), 'efg')
    assert.is(agents.core('e').view().minority(), undefined)
    assert.is(ended(registers, registers.read({ member: 'g', key: 'x' })).value, 'a')
  })

replacement('a singleton fails over in time while its partitioned hosts are replaced', () => {
  const { agents } = start('abc')
  agents.submit('a', { id: 'one', singleton: true })
  agents.advance(20 * second)
  for (const next of 'def') {
    const [before] = agents.tasks()
    const host = before!.split('@')[1]!
    for (const other of 'abcdef') if (other !== host) agents.network.cut(host, other)
    for (let passed = 0; passed < 3 * leaseMs + 5 * second; passed += 250) {
      if (passed === 20 * second) agents.start(next)
      agents.advance(250)
      assert.ok(agents.tasks().length <= 1)
    }
    assert.is(agents.tasks().length, 1)
    assert.is.not(agents.tasks()[0], before)
    agents.advance(10 * second)
    assert.is(agents.core(next).view().quorum().failureTolerance, 1)
  }
})

replacement('dead voters are removed down to three, and vote again when they return', () => {
  const registers = start('abcde')
  const { agents } = registers
  agents.network.partition([...'abc'], [...'de'])
  agents.advance(6 * leaseMs)
  assert.equal([votersAt(agents, 'a'), votersAt(agents, 'd')], ['abc', 'abcde'])
  agents.network.partition([...'ab'], [...'cde'])
  for (const member of 'de') agents.network.heal('c', member)
  agents.advance(6 * leaseMs)
  assert.equal([writes(registers, 'a'), writes(registers, 'd')], [true, false])
  agents.network.healAll()
  agents.advance(2 * leaseMs)
  assert.is(votersAt(agents, 'd'), 'abcde')
})

replacement('a node without a vote takes the place of a dead voter in a full list', () => {
  const members = 'abcdefghijklmnopqrstuv'
  const { agents } = start(members)
  assert.is(votersAt(agents, 'v'), members.slice(0, limits.voters))
  agents.powerOff('a')
  agents.advance(2 * leaseMs)
  assert.is(votersAt(agents, 'v'), members.slice(1))
})

replacement('new machines that have elected each other do not displace the first voters', () => {
  const { agents } = start('abc')
  agents.network.partition([...'abc'], [...'pq'])
  for (const member of 'pq') agents.start(member)
  agents.advance(20 * second)
  assert.is(votersAt(agents, 'p'), 'pq')
  agents.network.healAll()
  agents.network.dial('p', 'a')
  for (let passed = 0; passed < 2 * leaseMs; passed += 250) {
    agents.advance(250)
    assert.match(votersAt(agents, 'a'), /^abc/)
  }
  assert.is(votersAt(agents, 'q'), 'abcpq')
})

for (const [former, areNamesTaken, elects] of [
  ['pq', false, true],
  ['pqrstuvwxy', true, true],
  ['pqrstuvwxy', false, false],
] as const)
  replacement(
    `an earlier release has left records of ${former}; names taken: ${areNamesTaken}`,
    () => {
      const nodeOf = (member: string) => ({ name: areNamesTaken ? 'a' : member })
      const earlier = start(former, { nodeOf }, second).agents
      const records = [...former].map((each) =>
        earlier.core(each).view().record(kinds.node.key(each)),
      )
      const registers = start('abc', {}, second)
      const { agents } = registers
      const message = { type: 'replicate', id: 1, records } as const
      agents.tell('a', { type: 'message-received', from: 'b', message })
      agents.advance(3 * retentionMs)
      assert.is(agents.core('a').view().quorum().elected, elects)
      assert.is(agents.core('a').view().minority(), undefined)
      if (!elects)
        for (const member of former) agents.ask('a', { type: 'forget-node', member, copies: null })
      agents.advance(second)
      assert.is(votersAt(agents, 'b'), 'abc')
      assert.ok(writes(registers, 'c'))
    },
  )

replacement.run()
