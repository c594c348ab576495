import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { stampAt } from '../../protocol/base/id.ts'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'

const retirer = suite('records of nodes that are gone')

const day = 120_000
const config = { memberRetentionMs: day, tombstoneTtlMs: day }
const on = (value: string) => [{ attribute: 'node.name', operator: '=', value }]

function cluster(nodeOf = (_member: string) => ({})): Agents {
  const agents = new Agents({ config, startMs: 1_700_000_000_000, nodeOf })
  for (const member of 'abcde') agents.start(member)
  agents.advance(10_000)
  agents.submit('a', { id: 'web', constraints: on('e') })
  agents.ask('a', { type: 'label-node', member: 'e', labels: { rack: '1' }, copies: null })
  agents.advance(20_000)
  return agents
}

/** The kinds of the records about e. */
function recordsOfE(agents: Agents, at = 'a'): string[] {
  assert.ok(agents.network.until(() => agents.areEqual(), 60_000))
  const keys = [...agents.core(at).view().records()].map(({ key }) => key.split('/'))
  return [...new Set(keys.filter(([, id]) => id === 'e').map(([kind]) => kind))]
}

function forgetE(agents: Agents): void {
  agents.advance(30_000)
  agents.ask('a', { type: 'forget-node', member: 'e', copies: null })
  agents.advance(2 * day)
}

retirer('a forgotten node leaves nothing, and a stale replica does not bring it back', () => {
  const agents = cluster()
  agents.kill('d')
  agents.powerOff('e')
  forgetE(agents)
  assert.equal(recordsOfE(agents), [])
  agents.start('d')
  agents.advance(10_000)
  assert.equal(recordsOfE(agents, 'd'), [])
})

retirer('a missing node stays listed until another one takes its name', () => {
  const agents = cluster((member) => (member === 'f' ? { name: 'e' } : {}))
  agents.powerOff('e')
  agents.advance(3 * day)
  assert.equal(recordsOfE(agents), ['labels', 'node'])
  agents.joining.add('f')
  agents.start('f')
  agents.advance(day)
  assert.equal(recordsOfE(agents), ['labels'])
})

retirer('a removed node that was only cut off returns with its running task', () => {
  const agents = cluster()
  agents.network.partition([...'abcd'], ['e'])
  forgetE(agents)
  assert.is(agents.core('a').view().record('node/e'), undefined)
  assert.ok(agents.core('e').view().record('node/a'), 'the minority removes nothing')
  agents.kill('d')
  agents.network.healAll()
  agents.advance(day)
  assert.equal(recordsOfE(agents), ['alloc', 'node'])
  assert.is(agents.starts.length, 1)
  agents.kill('e')
  agents.advance(10_000)
  agents.start('d')
  agents.advance(10_000)
  assert.equal(recordsOfE(agents, 'd'), ['alloc', 'node'], 'the old removal no longer counts')
})

retirer(
  'a node that is retired in the second of its last write describes itself again afterwards',
  () => {
    const agents = cluster()
    agents.advance(1000 - (agents.now % 1000))
    const secondEnds = stampAt(agents.now + 1000)
    agents.submit('e', { id: 'other', constraints: on('e') })
    agents.advance(200)
    // A sweep can come after the records of a returning node, and before the news that it is alive.
    for (const member of 'abcd')
      agents.core(member).parts.replica.retire('e', 'allocations', agents.now)
    agents.submit('e', { id: 'third', constraints: on('e') })
    agents.advance(60_000)
    const { replica } = agents.core('a').parts
    assert.is(agents.core('a').view().allocations({ member: 'e' }).length, 3)
    assert.ok(replica.get('node/e').stamp >= secondEnds, 'the node record ends the retirement')
  },
)

const needs = {
  'a volume': { volumes: [{ name: 'data', size: 0 }] },
  'batch work': { type: 'batch' },
  'an instance that is not lost yet': { lostAfter: '1h' },
}

for (const [name, spec] of Object.entries(needs))
  retirer(`a node with ${name} keeps its records`, () => {
    const agents = cluster()
    agents.submit('a', { id: 'needed', constraints: on('e'), ...spec })
    agents.advance(20_000)
    assert.is(agents.running('needed').length, 1)
    agents.powerOff('e')
    forgetE(agents)
    assert.ok(['alloc', 'node'].every((kind) => recordsOfE(agents).includes(kind)))
  })

retirer('nothing is removed while an earlier release is present', () => {
  const agents = cluster((member) => ({ hasCausalContext: member !== 'b' }))
  agents.powerOff('e')
  forgetE(agents)
  assert.ok(recordsOfE(agents).includes('node'))
})

retirer.run()
