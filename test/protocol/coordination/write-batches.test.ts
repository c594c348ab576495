/** Concurrent writes share their messages, and overload causes no further ones. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { limits } from '../../../protocol/base/limits.ts'
import { Random } from '../../../protocol/base/random.ts'
import { decodeMessage, encodeMessage } from '../../../protocol/contract/codec.ts'
import { writeMessages } from '../../../protocol/contract/coordination.ts'
import { withWriteBatches } from '../../../protocol/coordination/write-batches.ts'
import { absent, Registers } from '../../../scripts/testbed/worlds/registers.ts'
import { makeRecord } from '../../../scripts/testbed/worlds/replicas.ts'

const batches = suite('protocol/coordination/write-batches')
const ofWrites = [...Object.keys(writeMessages), 'write-batch', 'replicated']
const partsOf = (message) => message.messages ?? [message]
const resultsOf = (writes) => [...new Set(writes.map((each) => each.problem ?? each.result))]

function start(members = ['a', 'b', 'c'], init = {}) {
  const sent = []
  const published = []
  const registers = new Registers({
    isQuiet: true,
    nodeOf: (member) => (member === 'old' ? { batchesWrites: false } : {}),
    onEffect(_, effect) {
      if (effect.type === 'send' && ofWrites.includes(effect.message.type)) sent.push(effect)
      if (effect.type === 'publish') published.push(...effect.broadcast.records)
    },
    ...init,
  })
  registers.quorum = undefined
  const { agents } = registers
  for (const member of members) agents.start(member)
  agents.advance(10_000)
  published.length = 0
  const create = (count: number) =>
    Array.from({ length: count }, () =>
      registers.write({ member: 'a', key: `key-${registers.history.length}` }, 'x', absent),
    )
  const batchReceivers = () =>
    [...new Set(sent.filter(({ message }) => message.messages).map(({ to }) => to))].sort()
  return { registers, agents, sent, published, create, batchReceivers }
}

batches('an older agent gets no batch', () => {
  const { agents, create, batchReceivers } = start(['a', 'b', 'old'])
  const writes = create(30)
  agents.advance(5000)
  assert.equal(resultsOf(writes), ['ok'])
  assert.equal(batchReceivers(), ['a', 'b'])
})

for (const members of [['a'], ['a', 'b'], ['a', 'b', 'c']])
  batches(`${members.length} agents decide 200 quorum writes that arrive at once`, () => {
    const { registers, agents, create, batchReceivers } = start(members, { random: new Random(1) })
    registers.quorum = 'required'
    const writes = create(200)
    agents.advance(5000)
    assert.equal(resultsOf(writes), ['ok'])
    assert.equal(batchReceivers(), members.length > 1 ? members : [])
  })

batches('concurrent quorum writes succeed whenever one voter falls silent', () => {
  for (const afterMs of [0, 3, 10, 30]) {
    const { registers, agents, create } = start(undefined, { random: new Random(afterMs) })
    registers.quorum = 'required'
    const writes = create(20)
    agents.advance(afterMs)
    agents.network.partition(['a', 'b'], ['c'])
    writes.push(...create(20))
    agents.advance(10_000)
    assert.equal(resultsOf(writes), ['ok'], `after ${afterMs} ms`)
  }
})

batches('a single write takes one round trip for both locks, and one for its copy', () => {
  const { agents, create } = start()
  for (let i = 0; i < 10; i++) {
    const [write] = create(1)
    agents.advance(500)
    assert.is(write.result, 'ok')
    assert.ok(write.end - write.start < 5 * agents.network.latencyMs)
  }
})

batches('a round of writes shares its messages, and each record crosses each link once', () => {
  const { agents, create, sent, published } = start()
  const [first, ...round] = create(1 + limits.writesPerRound)
  agents.advance(1000)
  assert.equal(resultsOf(round), ['ok'])
  assert.ok(sent.length <= 14, `${sent.length} messages`)
  const keysOf = (records) => records.map(({ key }) => key.split('/')[1])
  for (const peer of ['b', 'c']) {
    const parts = sent.filter(({ to }) => to === peer).flatMap(({ message }) => partsOf(message))
    const keys = keysOf(parts.flatMap(({ records = [] }) => records))
    assert.equal(keys.filter((key) => key !== first.key).sort(), round.map(({ key }) => key).sort())
  }
  assert.equal(keysOf(published), [first.key])
})

batches('writes are broadcast after all if a node does not confirm its copy', () => {
  let isDeaf = false
  const isLost = (from, to) => isDeaf && from === 'a' && to === 'c'
  const { registers, agents, published } = start(undefined, { isLost })
  isDeaf = true
  for (let i = 0; i < 10; i++) registers.write({ member: 'a', key: `key-${i}` }, 'x')
  agents.advance(1500)
  assert.equal(resultsOf(registers.history), ['ok'])
  assert.is(published.filter(({ key }) => key.includes('key-')).length, 10)
})

batches(
  'writes above the limit are refused at once, and the others cost no more than before',
  () => {
    const { agents, create, sent } = start()
    const writes = create(limits.guardedWrites + 100)
    assert.equal(resultsOf(writes.slice(limits.guardedWrites)), ['overloaded'])
    agents.advance(2000)
    assert.equal(resultsOf(writes.slice(0, limits.guardedWrites)), ['ok'])
    assert.ok(sent.length < limits.guardedWrites / 8, `${sent.length} messages`)
  },
)

batches('slow answers make rounds larger', () => {
  const messagesWith = (diskMs) => {
    const { agents, create, sent } = start(undefined, { diskMs })
    const writes = []
    for (let i = 0; i < 300; i++) {
      writes.push(...create(1))
      agents.advance(20)
    }
    agents.advance(5000)
    assert.equal(resultsOf(writes), ['ok'])
    return sent.length
  }
  const [slow, slower] = [messagesWith(80), messagesWith(320)]
  assert.ok(slower < slow && slower < 300 / 2, `${slow} and ${slower} messages`)
})

batches('silent arbiters get a bounded number of claims', () => {
  const { agents, create, sent } = start()
  agents.network.partition(['a'], ['b', 'c'])
  const writes = create(600)
  agents.advance(1550)
  const scopes = sent.flatMap(({ message }) => partsOf(message)).map(({ scope }) => scope)
  assert.is(new Set(scopes).size, limits.unansweredLocks)
  agents.network.healAll()
  agents.advance(10_000)
  assert.equal(resultsOf(writes), ['ok'])
})

for (const members of [
  ['a', 'b', 'c'],
  ['a', 'b', 'c', 'd', 'old'],
])
  batches(`rounds of ${members.length} agents race for the same keys without a deadlock`, () => {
    for (let seed = 1; seed <= 3; seed++) {
      const random = new Random(seed)
      const { registers, agents } = start(members, { seed, random, diskMs: random.below(150) })
      for (let i = 0; i < 200; i++) {
        const member = members[random.below(members.length)]
        const key = `counter-${random.below(12)}`
        const seen = registers.held(member, key)
        registers.write({ member, key }, String(Number(seen.value) + 1), seen)
        if (random.chance(1, 10)) agents.advance(random.below(200))
      }
      agents.advance(9000)
      for (const [key, writes] of Map.groupBy(registers.history, ({ key }) => key)) {
        const count = (result) => writes.filter((write) => write.result === result).length
        assert.is(count('ok') + count('mismatch'), writes.length, `seed ${seed}: all are decided`)
        for (const member of members)
          assert.is(registers.held(member, key).value, String(count('ok')), `seed ${seed}`)
      }
    }
  })

batches('a release keeps its records if their copy goes in another batch', () => {
  const body = 'x'.repeat(limits.messageBytes / 20)
  const records = Array.from({ length: 30 }, (_, i) =>
    makeRecord({ author: 'a', counter: i + 1, key: `k/${i}`, body }),
  )
  const effects = [
    { type: 'replicate', id: 1, records: records.slice(0, 15) },
    ...records.map((record, id) => ({ type: 'lock-release', scope: 's', id, records: [record] })),
  ].map((message) => ({ type: 'send', to: 'b', message }))
  const released = []
  for (const { message } of withWriteBatches(effects, () => true)) {
    assert.ok(decodeMessage(encodeMessage(message)).ok)
    const carried = []
    for (const part of partsOf(message)) {
      carried.push(...part.records)
      if (part.type === 'lock-release' && carried.includes(records[part.id])) released.push(part.id)
    }
  }
  assert.equal(released, [...records.keys()])
})

batches.run()
