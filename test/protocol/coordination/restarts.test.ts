/** What voters keep of quorum writes through crashes and long outages. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { QuorumRequest, QuorumResponse } from '../../../protocol/contract/coordination.ts'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'
import { type Operation, Registers } from '../../../scripts/testbed/worlds/registers.ts'

const restarts = suite('protocol/coordination/restarts')
const tombstoneTtlMs = 240_000
const init = { startMs: 1_700_000_000_000, config: { tombstoneTtlMs, deletedTtlMs: 10_000 } }

function answered({ agents }: Registers, operation: Operation): Operation {
  assert.ok(agents.network.until(() => operation.end > operation.start, 12_000, 1))
  return operation
}

/** Returns directly after the answer to the last write of x, which is in no replica on a disk yet. */
function afterWrites(values: readonly string[]): Registers {
  const registers = new Registers(init)
  for (const member of 'abc') registers.agents.start(member)
  answered(registers, registers.write({ member: 'a', key: 'other' }, 'chooses the voters'))
  for (const value of values) {
    registers.agents.advance(30_000)
    assert.is(answered(registers, registers.write({ member: 'a', key: 'x' }, value)).result, 'ok')
  }
  return registers
}

/** Returns what a quorum read gives at each member. */
function valuesOf(registers: Registers): string[] {
  return [...'abc'].map((member) => {
    const { result, value } = answered(registers, registers.read({ member, key: 'x' }))
    return result === 'ok' ? value : result
  })
}

for (const values of [['created'], ['first', 'changed'], ['first', '']])
  restarts(`a long outage of all voters keeps the last write of [${values}]`, () => {
    const registers = afterWrites(values)
    const { agents } = registers
    for (const member of 'abc') agents.powerOff(member)
    agents.advance(3 * tombstoneTtlMs)
    agents.network.healAll()
    for (const member of 'abc') agents.start(member)
    agents.advance(20_000)
    assert.equal(valuesOf(registers), Array(3).fill(values.at(-1)))
  })

const outages = {
  'have an old tombstone': { upMs: 0.6 * tombstoneTtlMs, offMs: 0 },
  'have removed the tombstone': { upMs: 2.5 * tombstoneTtlMs, offMs: 0 },
  'were off too': { upMs: 5000, offMs: 3 * tombstoneTtlMs },
}

for (const [name, { upMs, offMs }] of Object.entries(outages))
  for (const values of [['created'], ['first', 'changed']])
    restarts(`a voter does not undo a deletion of [${values}] if the others ${name}`, () => {
      const registers = afterWrites(values)
      const { agents } = registers
      agents.powerOff('c')
      agents.advance(20_000)
      assert.is(answered(registers, registers.write({ member: 'a', key: 'x' }, '')).result, 'ok')
      agents.advance(upMs)
      if (offMs > 0) for (const member of 'ab') agents.powerOff(member)
      agents.advance(offMs)
      agents.network.healAll()
      for (const member of offMs > 0 ? 'abc' : 'c') agents.start(member)
      agents.advance(20_000)
      assert.equal(valuesOf(registers), ['', '', ''])
      assert.not.ok(agents.core('c').parts.coordinator.acceptor.hasUndecided(agents.now))
    })

for (const outage of ['powerOff', 'silence'])
  for (const reader of 'ac')
    restarts(`no read at ${reader} finds a forgotten deletion undone after ${outage} of c`, () => {
      const registers = afterWrites(['first'])
      const { agents } = registers
      agents.advance(5000)
      if (outage === 'powerOff') agents.powerOff('c')
      else agents.network.silence('c')
      agents.advance(20_000)
      assert.is(answered(registers, registers.write({ member: 'a', key: 'x' }, '')).result, 'ok')
      agents.advance(2.5 * tombstoneTtlMs)
      agents.network.healAll()
      if (outage === 'powerOff') agents.start('c')
      const reads = Array.from({ length: 3000 }, () => {
        agents.advance(10)
        return registers.read({ member: reader, key: 'x' })
      })
      const values = reads.flatMap(({ result, value }) => (result === 'ok' ? value : []))
      assert.equal([...new Set(values)], [''])
    })

restarts('a voter that has promised for a new voter list refuses the old one after a crash', () => {
  const responses: QuorumResponse[] = []
  const agents = new Agents({
    ...init,
    onEffect: (_member, effect) => {
      if (effect.type === 'send' && effect.message.type === 'quorum-response')
        responses.push(effect.message)
    },
  })
  const listAt = (member: string) =>
    agents.core(member).parts.placement.strictSlots.voters.current()
  for (const member of 'abc') agents.start(member)
  agents.advance(10_000)
  agents.ask('a', { type: 'read-latest', key: 'variable/x', quorum: 'required' })
  agents.advance(5000)
  const before = listAt('a')
  agents.network.partition(['a', 'b', 'd'], ['c'])
  agents.joining.add('d')
  agents.start('d')
  assert.ok(agents.network.until(() => listAt('a').members.length === 4, 120_000))
  const promises = ({ generation, record }, round: number): boolean => {
    const message: QuorumRequest = {
      type: 'quorum-request',
      scope: '/variable/x',
      id: round,
      phase: 'prepare',
      ballot: { generation, round, by: 'a', life: 1 },
      base: [{ key: 'variable/x' }],
      records: [record],
    }
    const response = () => responses.find(({ id }) => id === round)
    agents.tell('c', { type: 'message-received', from: 'a', message })
    assert.ok(agents.network.until(() => response() !== undefined, 1000, 1))
    return response().isYes
  }
  const round = agents.now
  assert.ok(promises(before, round))
  assert.ok(promises(listAt('a'), round + 1))
  agents.powerOff('c')
  agents.start('c')
  agents.advance(1000)
  assert.not.ok(promises(before, round + 60_000))
})

restarts.run()
