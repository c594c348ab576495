/** Many writes at once share their lock messages. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Random } from '../../../protocol/base/random.ts'
import { absent, Registers } from '../../../scripts/testbed/worlds/registers.ts'

const batches = suite('protocol/coordination/lock-batches')

/** Creates so many keys at once through one agent. Returns who has got a batch. */
function createAtOnce(members: string[], count: number, quorum?: 'required'): string[] {
  const receivers = new Set<string>()
  const registers = new Registers({
    random: new Random(1),
    isQuiet: true,
    nodeOf: (member) => (member === 'old' ? { batchesLocks: false } : {}),
    onEffect(_, effect) {
      if (effect.type === 'send' && effect.message.type === 'lock-batch') receivers.add(effect.to)
    },
  })
  registers.quorum = quorum
  for (const member of members) registers.agents.start(member)
  registers.agents.advance(10_000)
  const writes = Array.from({ length: count }, (_, i) =>
    registers.write({ member: 'a', key: `key-${i}` }, 'x', absent),
  )
  registers.agents.advance(5000)
  assert.equal(new Set(writes.map(({ result }) => result)), new Set(['ok']))
  return [...receivers].sort()
}

batches('an older agent gets no batch', () => {
  assert.equal(createAtOnce(['a', 'b', 'old'], 30), ['a', 'b'])
})

for (const members of [['a'], ['a', 'b'], ['a', 'b', 'c']])
  batches(`${members.length} agents decide 200 quorum writes that arrive at once`, () => {
    assert.equal(createAtOnce(members, 200, 'required'), members.length > 1 ? members : [])
  })

batches.run()
