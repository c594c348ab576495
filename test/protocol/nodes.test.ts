/** What people say about nodes while their agents run: cordons and labels. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'

const nodes = suite('protocol nodes')
const second = 1000
const minute = 60 * second

function started(): Agents {
  const agents = new Agents({ seed: 5 })
  for (const member of ['a', 'b', 'c']) agents.start(member)
  agents.advance(5 * second)
  return agents
}

const sleeping = [{ name: 'main', process: { command: ['sleep', '1000'] } }]

function placesOf(agents: Agents, job: string): string[] {
  const found = agents.core('a').view().allocations({ job })
  return found.flatMap(({ state, member }) => (state === 'running' ? [member] : [])).sort()
}

nodes('a cordoned node keeps what it runs and gets no more, until it is in use again', () => {
  const agents = started()
  const constraints = [{ attribute: 'node.id', operator: '=', value: 'b' }]
  agents.submit('a', { id: 'old', constraints, tasks: sleeping })
  agents.advance(minute)
  agents.ask('a', { type: 'cordon-node', member: 'b', cordoned: true, copies: null })
  agents.advance(second)
  agents.submit('a', { id: 'new', constraints, tasks: sleeping })
  agents.advance(minute)
  assert.equal([placesOf(agents, 'old'), placesOf(agents, 'new')], [['b'], []])
  const why = agents.core('c').view().why('new')!.slots[0]!.candidates
  assert.is(why.find(({ member }) => member === 'b')!.refusal, 'cordoned')
  agents.ask('c', { type: 'cordon-node', member: 'b', cordoned: false, copies: null })
  agents.advance(minute)
  assert.equal(placesOf(agents, 'new'), ['b'])
})

nodes('a drain ends, also if the agent that is asked has not heard of it', () => {
  const agents = started()
  const drain = { type: 'drain-node', member: 'c', copies: null } as const
  agents.network.partition(['a'], ['b', 'c'])
  agents.ask('a', { ...drain, draining: true })
  agents.advance(10 * second)
  agents.ask('b', { ...drain, draining: false })
  agents.advance(second)
  agents.network.healAll()
  agents.advance(minute)
  for (const member of ['a', 'c'])
    assert.is(agents.core(member).view().node('c')!.draining, false, `says ${member}`)
})

nodes('a cordon ends a drain: what the node has not lost by then stays', () => {
  const agents = started()
  const restart = { attempts: 0 }
  agents.submit('a', { id: 'once', type: 'batch', restart, tasks: sleeping })
  agents.advance(5 * second)
  const [member] = placesOf(agents, 'once')
  const target = { member: member!, copies: null }
  agents.ask('a', { type: 'drain-node', draining: true, deadlineMs: 20 * second, ...target })
  agents.advance(10 * second)
  const view = agents.core('a').view()
  const { drainUntil, instances } = view.node(member!)!
  assert.is(Math.round((drainUntil! - view.time()) / second), 10)
  assert.is(instances, 1)
  agents.ask('a', { type: 'cordon-node', cordoned: true, ...target })
  agents.advance(minute)
  assert.equal(placesOf(agents, 'once'), [member])
  const { draining, cordoned } = agents.core('a').view().node(member!)!
  assert.equal({ draining, cordoned }, { draining: false, cordoned: true })
})

nodes('a label that somebody sets or takes away moves work, and outlasts the agent', () => {
  const agents = started()
  const label = (labels: object) =>
    agents.ask('a', { type: 'label-node', member: 'c', labels, copies: null })
  agents.submit('a', {
    id: 'db',
    constraints: [{ attribute: 'disk', operator: '=', value: 'ssd' }],
    tasks: sleeping,
  })
  agents.advance(10 * second)
  assert.equal(placesOf(agents, 'db'), [])
  label({ disk: 'ssd', zone: 'x' })
  agents.advance(10 * second)
  assert.equal(placesOf(agents, 'db'), ['c'])
  agents.kill('c')
  agents.start('c')
  agents.advance(minute)
  assert.equal(agents.core('a').view().node('c')!.body!.labels, { disk: 'ssd', zone: 'x' })
  assert.equal(placesOf(agents, 'db'), ['c'])
  label({ zone: null })
  agents.advance(10 * second)
  assert.equal(agents.core('b').view().node('c')!.body!.labels, { disk: 'ssd' })
})

nodes.run()
