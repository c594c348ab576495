/** A voter that starts from an old copy of its disk does not vote on what it has forgotten. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { defaultConfig } from '../../../protocol/base/config.ts'
import type { Agents } from '../../../scripts/testbed/worlds/agents.ts'
import { Registers } from '../../../scripts/testbed/worlds/registers.ts'

const votes = suite('protocol/placement/old-disk-votes')
const second = 1000
const { leaseMs } = defaultConfig

function start(members: string): Registers {
  const registers = new Registers({ startMs: Date.UTC(2026, 0) })
  for (const member of members) registers.agents.start(member)
  registers.agents.advance(20 * second)
  write(registers, 'old')
  return registers
}

function write(registers: Registers, value: string): void {
  const operation = registers.write({ member: 'a', key: 'x' }, value)
  registers.agents.advance(12 * second)
  assert.is(operation.result, 'ok')
}

/** Returns undefined without a quorum. */
function read(registers: Registers, member: string): string | undefined {
  const operation = registers.read({ member, key: 'x' })
  registers.agents.advance(5 * second)
  return operation.result === 'ok' ? operation.value : undefined
}

/** The returned function restarts the node from an old copy of its disk. */
function snapshot(agents: Agents, member: string): () => void {
  const restore = agents.copyOldDisk(member)
  return () => {
    agents.kill(member)
    restore()
    agents.start(member)
  }
}

/** a and b decide something without c. Then b loses it, and reaches only c. */
function loseVote(decide: (registers: Registers) => void): Registers {
  const registers = start('abc')
  const { agents } = registers
  const restore = snapshot(agents, 'b')
  agents.network.partition([...'ab'], ['c'])
  agents.advance(leaseMs)
  decide(registers)
  agents.network.cut('a', 'b')
  agents.network.heal('b', 'c')
  restore()
  return registers
}

votes('it is no part of a quorum, also after a long time and a restart', () => {
  const registers = loseVote((each) => write(each, 'new'))
  const { agents } = registers
  for (let life = 0; life < 2; life++) {
    for (const member of 'bc'.repeat(8)) assert.is(read(registers, member), undefined)
    agents.kill('b')
    agents.start('b')
  }
  assert.match(JSON.stringify(agents.replies.at(-1)), 'b has started from an old disk')
  agents.network.healAll()
  agents.advance(4 * leaseMs)
  agents.powerOff('a')
  assert.is(read(registers, 'c'), 'new', 'it votes again')
})

votes('it grants no second lease', () => {
  const on = (value: string) => ({
    id: 'one',
    singleton: true,
    constraints: [{ attribute: 'node.name', operator: '=', value }],
  })
  const { agents } = loseVote(({ agents }) => {
    agents.submit('a', on('a'), 1)
    agents.submit('c', on('c'), 1)
    agents.advance(5 * second)
    assert.equal(agents.tasks(), ['one.0@a'])
  })
  assert.not.ok(agents.network.until(() => agents.tasks().includes('one.0@c'), 3 * leaseMs))
  agents.network.healAll()
  agents.advance(4 * leaseMs)
  assert.is(agents.tasks().length, 1)
})

votes('an operator can give up the voter that knows more', () => {
  const registers = loseVote((each) => write(each, 'new'))
  const { agents } = registers
  agents.powerOff('a')
  agents.submit('c', { id: 'one', singleton: true })
  agents.advance(2 * leaseMs)
  assert.match(agents.core('c').view().why('one').slots[0].reason, /^b has .* old disk.*forget/)
  agents.ask('c', { type: 'forget-node', member: 'a', copies: null })
  agents.advance(second)
  assert.is(read(registers, 'c'), 'old')
  agents.advance(2 * leaseMs)
  assert.is(agents.tasks().length, 1)
})

for (const [members, restored] of [
  ['ab', 'b'],
  ['abc', 'bc'],
] as const)
  votes(`${members} recover by themselves from old disks of ${restored}`, () => {
    const registers = start(members)
    const { agents } = registers
    const restores = [...restored].map((member) => snapshot(agents, member))
    write(registers, 'new')
    for (const restore of restores) restore()
    agents.advance(second)
    assert.is(read(registers, 'b'), 'new')
    agents.submit('a', { id: 'one', singleton: true })
    agents.advance(4 * leaseMs)
    assert.is(agents.tasks().length, 1)
    for (const member of restored)
      assert.not.ok(agents.journalKeys(member).includes('voter-rolled-back'))
  })

for (const [latencyMs, diskMs] of [
  [70, 2],
  [100, 2],
  [200, 2],
  [10, 60],
  [10, 150],
])
  votes(`it gets its vote back with ${latencyMs} ms of latency and ${diskMs} ms per write`, () => {
    const registers = new Registers({ startMs: Date.UTC(2026, 0), isQuiet: true, diskMs })
    const { agents } = registers
    Object.assign(agents.network, { latencyMs })
    for (const member of 'abc') agents.start(member)
    agents.advance(40 * second)
    write(registers, 'old')
    snapshot(agents, 'b')()
    agents.advance(leaseMs)
    assert.ok(agents.journalKeys('b').includes('voter-rolled-back'))
    agents.advance(4 * leaseMs)
    assert.not.ok(agents.journalKeys('b').includes('voter-rolled-back'))
    agents.powerOff('c')
    write(registers, 'new')
  })

votes.run()
