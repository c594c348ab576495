/** What an edit of a running job does to its instances. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'

const edits = suite('edits of a job')
const second = 1000
const minute = 60 * second

const names = ['a', 'b', 'c', 'd']
const matching = (value: string) => [{ attribute: 'node.name', operator: 'like', value }]
const unique = [{ attribute: 'node.name', operator: 'unique' }]

function running(job: object): Agents {
  const agents = new Agents({ seed: 5 })
  for (const name of names) agents.start(name)
  agents.advance(5 * second)
  change(agents, job)
  return agents
}

function change(agents: Agents, job: object): void {
  agents.submit('a', { id: 'web', count: 3, ...job })
  agents.advance(2 * minute)
}

function idsOf(agents: Agents): string[] {
  const all = agents.core('b').view().allocations({ job: 'web' })
  return all
    .filter(({ state }) => state === 'running')
    .map(({ member, body }) => `${body.id}@${member}`)
}

edits('constraints that all instances satisfy restart none', () => {
  const agents = running({})
  const before = idsOf(agents)
  assert.is(before.length, 3)
  for (const constraints of [matching('a|b|c|d'), [...matching('?'), ...unique], []]) {
    change(agents, { constraints })
    assert.equal(idsOf(agents), before)
    assert.is(agents.core('c').view().job('web')?.deployment?.state, 'successful')
  }
})

edits('an instance gets a guard when its job becomes strict, and loses it afterwards', () => {
  const agents = running({})
  const before = idsOf(agents)
  change(agents, { singleton: true })
  const strict = idsOf(agents)
  assert.is(strict.length, 3)
  assert.not(strict.some((id) => before.includes(id)))
  change(agents, {})
  assert.not(idsOf(agents).some((id) => strict.includes(id)))
})

edits('an instance whose node no longer satisfies them moves, and no other', () => {
  const agents = running({ constraints: unique })
  const [first, ...others] = idsOf(agents)
  const node = first!.split('@')[1]!
  const rest = names.filter((name) => name !== node).join('|')
  agents.submit('a', { id: 'web', count: 3, constraints: [...unique, ...matching(rest)] })
  agents.advance(second)
  const { proven, deployment } = agents.core('b').view().job('web')!
  assert.equal(
    [proven, deployment?.state],
    [2, 'running'],
    'whoever waits for it waits for the move',
  )
  agents.advance(minute)
  assert.is(agents.core('b').view().job('web')?.deployment?.state, 'successful')
  const after = idsOf(agents)
  assert.equal(after.slice(1), others)
  assert.is.not(after[0], first)
  assert.not.ok(after[0]?.endsWith(`@${node}`))
})

edits('instances that a new rule about each other forbids are placed again', () => {
  const agents = running({ constraints: matching('a') })
  assert.is(idsOf(agents).filter((each) => each.endsWith('@a')).length, 3)
  change(agents, { constraints: unique })
  const nodes = idsOf(agents).map((each) => each.split('@')[1])
  assert.is(new Set(nodes).size, 3)
})

edits('a roll-back to tasks that still run restarts nothing, whatever the constraints were', () => {
  const agents = running({})
  change(agents, { constraints: matching('a|b|c|d') })
  const before = idsOf(agents)
  const tasks = [{ name: 'main', process: { command: ['crash', '500', '7'] } }]
  agents.submit('a', { id: 'web', count: 3, tasks })
  agents.advance(minute)
  assert.is(agents.core('c').view().job('web')?.deployment?.state, 'reverted')
  agents.ask('b', { type: 'roll-back-job', job: 'web', version: null, ifMatch: null, copies: null })
  agents.advance(minute)
  assert.equal(idsOf(agents), before)
  assert.equal(agents.core('c').view().job('web')?.spec.constraints, matching('a|b|c|d'))
})

edits.run()
