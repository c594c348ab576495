import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { UpgradeBody } from '../../../protocol/records/upgrade.ts'
import { progressOf, upgradeIn, upgradeOpenMs } from '../../../protocol/upgrade/progress.ts'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'
import { nodeOf, nodesOf, upgrade } from './nodes.ts'

const progress = suite('the progress of an upgrade')

const late = { begunAt: -upgradeOpenMs }

/** Each row has the nodes, the state of the upgrade, who may begin, and what is special about the upgrade. */
const rules: { [rule: string]: [string, string, string, Partial<UpgradeBody>?] } = {
  'the canary begins alone': ['a, b, c', 'running', 'b', { parallel: 3 }],
  'the others wait while it tries': ['a, b trying 2.0.0, c', 'running', '', { parallel: 3 }],
  'they follow one at a time': ['a, b well, c', 'running', 'a'],
  'or several': ['a, b well, c, d fetching', 'running', 'a c', { parallel: 3 }],
  'a failure stops all': ['a, b well, c failed', 'failed', ''],
  'also if its node has left since': ['a, b failed left', 'failed', ''],
  'an earlier failure does not': ['a, b failed earlier', 'running', 'b'],
  'a canary that is down is waited for': ['a, b down', 'running', ''],
  'so is a node that went down in its trial': [
    'a, b well, c trying down',
    'running',
    '',
    { parallel: 3 },
  ],
  'and one that went down after it': ['a, b well down', 'running', ''],
  'a node that was down before is passed over': ['a down, b well, c', 'running', 'c'],
  'it does not keep the upgrade from being complete': ['a down, b well', 'complete', ''],
  'a node that is busy with an earlier upgrade is waited for': [
    'a trying earlier, b',
    'running',
    '',
  ],
  'unless it is down': ['a trying earlier down, b', 'running', 'b'],
  'a word of a later version counts as work': ['a, b well, c unheard-of', 'running', ''],
  'a version that somebody has installed by hand stays': ['a 3.0.0, b well 1.0.0', 'complete', ''],
  'an agent that cannot replace itself is left out': ['a manual, b well', 'complete', ''],
  'only the canary may be asked for': ['a, b well', 'complete', '', { isCanaryOnly: true }],
  'nobody begins after a cancellation': ['a, b well', 'cancelled', '', { isCancelled: true }],
  'nobody begins after a day': ['a, b well', 'expired', '', late],
  'what was complete stays so': ['a well, b well', 'complete', '', late],
  'nobody begins in place of a canary that has left': ['a, b left', 'running', ''],
}

for (const [rule, [nodes, state, next, special]] of Object.entries(rules))
  progress(rule, () => {
    const found = progressOf({ ...upgrade, ...special }, nodesOf(nodes), 0)
    assert.equal([found.state, found.next.join(' ')], [state, next])
  })

progress(
  'in any order of events all nodes are done, the canary first, and never too many at once',
  async () => {
    const law = (parallel: number, choices: number[]) => {
      const states = new Map([...'abcdef'].map((id) => [id, '']))
      const at = (state: string) => [...states.keys()].filter((id) => states.get(id) === state)
      for (const choice of choices) {
        const nodes = [...states].map(([id, state]) => nodeOf(`${id} ${state}`))
        const { next, state } = progressOf({ ...upgrade, parallel }, nodes, 0)
        const moves = [...next, ...at('trying')]
        assert.is(moves.length === 0, state === 'complete')
        const id = moves[choice % moves.length]
        if (id !== undefined) states.set(id, states.get(id) === '' ? 'trying' : 'well')
        assert.ok(at('trying').length <= parallel)
        assert.ok(states.get('b') === 'well' || at('').length === 5)
      }
      assert.is(at('well').length, 6)
    }
    const choices = fc.array(fc.nat(), { minLength: 13, maxLength: 13 })
    await fc.assert(fc.property(fc.integer({ min: 1, max: 6 }), choices, law))
  },
)

for (const [state, tasks] of [['trying', 1] as const, ['well', 2] as const])
  progress(`20 s after the crash of an agent that is ${state}, its slot has ${tasks} tasks`, () => {
    const agents = new Agents()
    for (const member of 'abc') agents.start(member)
    agents.advance(3000)
    agents.ask('a', { type: 'set-upgrade', upgrade, copies: null })
    agents.submit('a', { id: 'web' })
    agents.advance(3000)
    assert.equal(upgradeIn(agents.core('c').view()), upgrade)
    const host = agents.tasks()[0]!.at(-1)!
    const { body } = agents.core(host).view().node(host)!
    const { installation } = nodeOf(`${host} ${state}`).body
    agents.tell(host, { type: 'node-changed', node: { ...body!, installation } })
    agents.advance(1000)
    agents.kill(host)
    agents.advance(20_000)
    assert.is(agents.tasks().length, tasks)
    agents.advance(60_000)
    assert.is(agents.tasks().length, 2)
  })

progress.run()
