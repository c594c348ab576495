/** A guarded document and a variable in one write, as for a ConfigMap. Only the document is in the scope. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Random } from '../../../protocol/base/random.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'
import { injectFaults, repair } from '../../../scripts/testbed/worlds/random-faults.ts'

const joint = suite('protocol/coordination/joint-writes')
const name = 'test:setting'

/** One client writes at random agents, often faster than gossip. Returns what each agent has in the end. */
function write(seed: number, quorum: 'required' | undefined, meanwhile) {
  const random = new Random(seed)
  let stamp = 0
  let sent = 0
  let acknowledged = 0
  let isStopped = false
  const held = (member: string) => agents.core(member).view().record(kinds.document.key(name))
  const next = (after: number) => {
    const member = random.pick(agents.network.running())
    if (isStopped || after !== sent) return
    const value = String(++sent)
    // A killed agent never answers.
    agents.network.after(3000, () => next(after + 1))
    if (member === undefined) return
    agents.ask(member, {
      type: 'write-together',
      documents: [{ name, body: { text: value }, ifStamp: stamp }],
      steps: [{ type: 'set-variables', changes: { setting: value }, copies: null }],
      copies: null,
      quorum,
    })
  }
  const agents = new Agents({
    seed,
    random,
    startMs: 1_700_000_000_000,
    onEffect: (member, effect) => {
      if (effect.type !== 'reply') return
      if (effect.reply.ok) acknowledged++
      stamp = Math.max(stamp, held(member)?.stamp ?? 0)
      const after = sent
      agents.network.after(random.chance(2, 3) ? 0 : random.below(1500), () => next(after))
    },
  })
  for (let i = 0; i < 3 + (seed % 3); i++) agents.start(`n${i}`)
  agents.advance(10_000)
  next(0)
  meanwhile(agents, random)
  isStopped = true
  for (let i = 0; i < 2; i++) {
    repair(agents)
    agents.advance(60_000)
  }
  assert.ok(acknowledged > 0, `seed ${seed}`)
  return agents.network.running().map((member) => {
    const view = agents.core(member).view()
    const document = kinds.document.read(held(member)!.body)!.text
    return { document, variable: view.variable('setting')!.value, conflicts: view.conflicts() }
  })
}

for (const quorum of [undefined, 'required'] as const)
  joint(`${quorum ? 'quorum' : 'conditional'} writes in a healthy cluster give no conflict`, () => {
    for (let seed = 1; seed <= 3; seed++)
      for (const each of write(seed, quorum, (agents) => agents.advance(20_000))) {
        assert.is(each.variable, each.document, `seed ${seed}`)
        assert.equal(each.conflicts, [], `seed ${seed}`)
      }
  })

joint('after quorum writes under faults, the variable is that of the document', () => {
  for (let seed = 1; seed <= 15; seed++)
    for (const each of write(seed, 'required', injectFaults)) {
      assert.is(each.variable, each.document, `seed ${seed}`)
      assert.equal(each.conflicts, [], `seed ${seed}`)
    }
})

joint('a voter leaves out related records that do not fit beside its accepted batch', () => {
  const sent = []
  const agents = new Agents({ onEffect: (_, each) => each.type === 'send' && sent.push(each) })
  const names = Array.from({ length: 20 }, (_, i) => `part-${i}`)
  const changes = Object.fromEntries(names.map((each) => [each, 'x'.repeat(16_000)]))
  for (const member of 'abc') agents.start(member)
  agents.advance(10_000)
  agents.ask('a', {
    type: 'write-together',
    documents: [{ name, body: { text: '1' }, ifStamp: 0 }],
    steps: [{ type: 'set-variables', changes, copies: null }],
    copies: null,
    quorum: 'required',
  })
  agents.advance(5000)
  const [prepare, accept] = ['prepare', 'accept'].map(
    (phase) => sent.findLast(({ message }) => message.phase === phase).message,
  )
  const answer = (message) => {
    sent.length = 0
    agents.tell('b', { type: 'message-received', from: 'a', message })
    agents.advance(50)
    return sent.find((each) => each.message.type === 'quorum-response').message
  }
  // The prepare was made before the write, so it lacks all of its records.
  assert.is(answer(prepare).records.length, 1 + names.length)

  const { stamp, author, counter } = accept.batch[0]
  const base = [{ key: kinds.document.key(name), newest: { stamp, author, counter } }]
  const batch = accept.batch.map((each) => ({
    ...each,
    stamp: each.stamp + 100,
    counter: each.counter + 100,
  }))
  assert.ok(answer({ ...accept, base, batch }).isYes)
  const { accepted, records } = answer(prepare)
  assert.is(accepted.batch.records.length, 1 + names.length)
  assert.equal(
    records.map(({ key }) => key),
    [kinds.document.key(name)],
  )
})

joint.run()
