import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { knowsNodes } from '../../../../node/features/discovery/known-nodes.ts'
import { Agents } from '../../../../scripts/testbed/worlds/agents.ts'

const test = suite('discovery/known-nodes')

function cluster() {
  const agents = new Agents({ isQuiet: true })
  for (const member of ['m1', 'm2', 'm3']) agents.start(member)
  agents.advance(60_000)
  return agents
}

/** Returns the view of m1 after its start, before it has heard from another agent. */
function restart(agents) {
  agents.kill('m1')
  agents.network.partition(['m1'], ['m2', 'm3'])
  agents.start('m1')
  agents.advance(20)
  return agents.core('m1').view()
}

test('an agent whose journal has all nodes as present need not wait', () => {
  assert.ok(knowsNodes(restart(cluster()), 'stale'))
})

test('a node that has just returned is not taken for down', () => {
  const agents = cluster()
  agents.kill('m2')
  agents.advance(60_000)
  const rollBack = agents.copyDisk('m1')
  agents.start('m2')
  agents.advance(5000)
  assert.is(agents.core('m1').view().memberState('m2'), 'alive')
  rollBack()
  const view = restart(agents)
  assert.is(view.memberState('m2'), 'down')
  assert.not.ok(knowsNodes(view, 'stale'))
  agents.network.healAll()
  agents.advance(30_000)
  assert.ok(knowsNodes(agents.core('m1').view(), 'stale'))
})

test('a node that stays down is waited for only until another agent has answered', () => {
  const agents = cluster()
  agents.kill('m2')
  agents.advance(60_000)
  const view = restart(agents)
  assert.not.ok(knowsNodes(view, 'stale'))
  assert.ok(knowsNodes(view, 'complete'))
})

test.run()
