/** Quorum writes of whole cores (guarantee S12). `node scripts/trial.ts linearizable-sim` checks more seeds. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Random } from '../../../protocol/base/random.ts'
import { isSameChange } from '../../../protocol/replication/conflicts/subject.ts'
import { drawHistory } from '../../../scripts/testbed/worlds/quorum-history.ts'
import { absent, type Operation, Registers } from '../../../scripts/testbed/worlds/registers.ts'

const quorum = suite('protocol/coordination/quorum-writes')

function start(members: string, init = {}): Registers {
  const registers = new Registers(init)
  for (const member of members) registers.agents.start(member)
  registers.agents.advance(10_000)
  return registers
}

function finished(registers: Registers, operation: Operation): Operation {
  registers.agents.advance(12_000)
  return operation
}

quorum('a minority refuses at once, and the refused write never takes effect', () => {
  const registers = start('abcde')
  const { agents } = registers
  const first = finished(registers, registers.write({ member: 'a', key: 'x' }, 'first'))
  agents.network.partition(['a', 'b'], ['c', 'd', 'e'])
  agents.advance(20_000)
  const refused = finished(registers, registers.write({ member: 'a', key: 'x' }, 'minority', first))
  assert.equal([refused.problem, refused.end - refused.start], ['no-quorum', 0])
  assert.is(finished(registers, registers.read({ member: 'b', key: 'x' })).problem, 'no-quorum')
  const taken = finished(registers, registers.write({ member: 'c', key: 'x' }, 'majority', first))
  assert.is(taken.result, 'ok')
  agents.network.healAll()
  agents.advance(60_000)
  for (const member of 'abcde') assert.is(registers.held(member, 'x').value, 'majority')
})

quorum('a write survives the death of all voters directly after its answer', () => {
  const registers = start('abc')
  const { agents } = registers
  const write = registers.write({ member: 'a', key: 'x' }, 'kept', absent)
  assert.ok(agents.network.until(() => write.result === 'ok', 5000, 1))
  for (const member of 'abc') agents.powerOff(member)
  for (const member of 'bc') agents.start(member)
  agents.advance(20_000)
  assert.is(finished(registers, registers.read({ member: 'b', key: 'x' })).value, 'kept')
})

quorum('a quorum write that loses to a plain write is reported as a conflict', () => {
  const registers = start('abc')
  const { agents } = registers
  finished(registers, registers.write({ member: 'a', key: 'x' }, 'first'))
  agents.network.partition(['a'], ['b', 'c'])
  agents.advance(20_000)
  assert.is(finished(registers, registers.write({ member: 'b', key: 'x' }, 'quorum')).result, 'ok')
  registers.quorum = undefined
  finished(registers, registers.write({ member: 'a', key: 'x' }, 'plain'))
  agents.network.healAll()
  agents.advance(60_000)
  for (const member of 'abc')
    assert.equal(
      agents
        .core(member)
        .view()
        .conflicts()
        .map(({ value }) => value),
      ['quorum'],
    )
})

/** Returns directly after the answer. */
function answered(registers: Registers, operation: Operation): Operation {
  assert.ok(registers.agents.network.until(() => operation.end > operation.start, 12_000, 1))
  return operation
}

/** The node a has just written x, and still has its tenure. A message takes 10 ms. */
function withTenure(init = {}) {
  const registers = start('abc', init)
  finished(registers, registers.write({ member: 'a', key: 'other' }, 'chooses the voters'))
  const write = (member: string, value: string, expected?: Operation) =>
    answered(registers, registers.write({ member, key: 'x' }, value, expected))
  return { registers, write, first: write('a', 'first') }
}

quorum('a write that follows at the same agent takes one round trip', () => {
  const { write, first } = withTenure()
  const second = write('a', 'second', first)
  const roundTrips = ({ start, end }: Operation) => Math.floor((end - start) / 20)
  assert.ok(roundTrips(first) >= 3)
  assert.equal([second.result, roundTrips(second)], ['ok', 1])
  assert.is(write('a', 'stale', first).result, 'mismatch')
})

quorum('a tenure ends when another agent wants the lock, which then sees its writes', () => {
  const { registers, write, first } = withTenure()
  const second = write('a', 'second', first)
  registers.quorum = undefined
  const third = write('b', 'third', second)
  assert.is(third.result, 'ok')
  assert.ok(third.end - third.start < 80)
})

quorum('a write with a tenure turns to the other voter if one fails', () => {
  for (const failed of 'bc') {
    const { registers, write, first } = withTenure()
    registers.agents.powerOff(failed)
    assert.is(write('a', 'second', first).result, 'ok')
  }
})

quorum('a write with a tenure survives the death of all voters', () => {
  for (const survivors of ['ab', 'ac', 'bc']) {
    const { registers, write, first } = withTenure()
    write('a', 'second', first)
    for (const member of 'abc') registers.agents.powerOff(member)
    for (const member of survivors) registers.agents.start(member)
    registers.agents.advance(20_000)
    const read = registers.read({ member: survivors[1], key: 'x' })
    assert.is(finished(registers, read).value, 'second')
  }
})

/** Only a and b have the write `chosen`. The voter b has just got `next`, and waits for its disk. */
function votingAhead() {
  const { registers, write } = withTenure({ diskMs: 5, random: new Random(1) })
  const { agents } = registers
  agents.network.partition(['a', 'b'], ['c'])
  const isAhead = () => agents.core('b').parts.replica.hasUnapplied
  // Gossip often brings a write sooner than the next request does.
  for (let i = 0; i < 50; i++) {
    const chosen = write('a', `chosen ${i}`)
    const next = registers.write({ member: 'a', key: 'x' }, `next ${i}`, chosen)
    agents.network.until(() => next.result === 'ok' || isAhead(), 100, 1)
    if (isAhead()) return { registers, chosen, next }
  }
  throw new Error('no vote went ahead of the replica')
}

quorum('a voter applies the write before the accepted one when its vote is on the disk', () => {
  const { registers, chosen, next } = votingAhead()
  assert.is.not(registers.held('b', 'x').value, chosen.value)
  assert.is(answered(registers, next).result, 'ok')
  assert.is(registers.held('b', 'x').value, chosen.value)
})

quorum('a voter that fails during its vote keeps the write before it', () => {
  for (let ms = 0; ms < 10; ms++) {
    const { registers, chosen, next } = votingAhead()
    const { agents } = registers
    agents.powerOff('a')
    agents.advance(ms)
    agents.powerOff('b')
    agents.network.healAll()
    agents.start('b')
    agents.advance(20_000)
    const { value } = finished(registers, registers.read({ member: 'c', key: 'x' }))
    assert.ok([chosen.value, next.value].includes(value), `${value} after ${ms} ms`)
  }
})

quorum('a node becomes a voter while one agent writes without a pause', () => {
  const { registers, write } = withTenure()
  const { agents } = registers
  agents.joining.add('d')
  agents.start('d')
  const voters = () => agents.core('a').parts.placement.strictSlots.voters.recorded()
  for (let i = 0; i < 1000 && voters().length < 4; i++) {
    assert.is(write('a', `v${i}`).result, 'ok')
    agents.advance(30)
  }
  assert.equal(voters(), [...'abcd'])
})

quorum('a quorum write and a plain write of the same count are the same change', () => {
  const chosen = { count: 1, byQuorum: true }
  assert.equal(
    [1, 2].map((count) => isSameChange('job/web/count', chosen, { count })),
    [true, false],
  )
})

quorum('slow disks do not make the choice of the first voters begin again', () => {
  const diskMs = 300
  for (const member of 'abc') {
    const registers = start('abc', { diskMs })
    const write = finished(registers, registers.write({ member, key: 'x' }, '1'))
    assert.is(write.result, 'ok')
    assert.ok(write.end - write.start < 11 * diskMs, `${write.end - write.start} ms`)
  }
})

quorum('a single node is its own quorum', () => {
  const registers = start('a')
  assert.is(finished(registers, registers.write({ member: 'a', key: 'x' }, '1')).result, 'ok')
})

quorum(
  'a voter of an earlier release prevents required quorum writes, but not optional ones',
  () => {
    const nodeOf = (member: string) => (member === 'c' ? { coordinates: false } : {})
    const registers = start('abc', { nodeOf })
    const call = { member: 'a', key: 'x' }
    assert.is(finished(registers, registers.write(call, '1', absent)).problem, 'no-quorum')
    registers.quorum = 'if-supported'
    assert.is(finished(registers, registers.write(call, '2', absent)).result, 'ok')
  },
)

/** Necessary conditions of linearizability that need no search. */
function violationsOf(operations: readonly Operation[]): string[] {
  const done = operations.filter(({ result }) => result === 'ok')
  const refused = operations.filter(({ result }) => result === 'failed' || result === 'mismatch')
  return done.flatMap((one) => {
    const others = done.filter((other) => other !== one && other.key === one.key)
    const seen = one.op === 'read' ? one.value : one.expect
    if (!seen) return []
    if (refused.some(({ op, value }) => op !== 'read' && value === seen))
      return `${seen} was refused, and took effect`
    if (one.op === 'cas' && others.some(({ expect }) => expect === seen))
      return `two writes have replaced ${seen}`
    const firstSeenAt = Math.min(...others.flatMap(({ value, end }) => (value === seen ? end : [])))
    const isStale = others.some(
      ({ value, expect, start, end }) =>
        value !== seen && end < one.start && (start > firstSeenAt || expect === seen),
    )
    return isStale ? `${seen} was seen after it had been replaced` : []
  })
}

quorum('histories with faults and voter changes have no stale read and no lost update', () => {
  // In seed 217, the author of a write and the node that replaced it both get old disks.
  const histories = [1, 2, 3, 4, 217].map(drawHistory)
  // About every third history has no voter change.
  for (let seed = 5; seed < 20 && histories.every(({ generations }) => generations < 2); seed++)
    histories.push(drawHistory(seed))
  for (const { operations, hasRecovered, conflicts, faults } of histories) {
    assert.equal(violationsOf(operations), [], faults.join())
    assert.equal([hasRecovered, conflicts], [true, 0], faults.join())
    assert.ok(operations.filter(({ result }) => result === 'ok').length > 20)
  }
  assert.ok(histories.some(({ generations }) => generations > 1))
})

quorum('the same check finds the lost update of conditional writes in a partition', () => {
  const registers = start('abc')
  registers.quorum = undefined
  const first = finished(registers, registers.write({ member: 'a', key: 'x' }, 'first'))
  registers.agents.network.partition(['a'], ['b', 'c'])
  registers.agents.advance(20_000)
  for (const member of 'ab')
    finished(registers, registers.write({ member, key: 'x' }, member, first))
  assert.match(violationsOf(registers.history).join(), 'two writes have replaced first')
})

quorum.run()
