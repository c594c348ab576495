/** A node that corrects its time writes its records again. No running instance may lose its record by that. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'

const test = suite('wrong clocks with shards')
const jobs = ['one', 'two', 'three', 'four']

/** These nodes run the jobs apart from a, b and c, with clocks that are five minutes ahead. */
function startAhead(members) {
  const agents = new Agents({ startMs: 1_800_000_000_000, nodeOf: () => ({ holdsShards: true }) })
  for (const member of members) agents.start(member, {}, 300_000)
  agents.advance(4000)
  agents.ask('d', { type: 'set-shard-holders', holders: 2, copies: null })
  agents.advance(2000)
  for (const id of jobs) agents.submit('d', { id })
  agents.advance(15_000)
  for (const member of members) for (const other of 'abc') agents.network.cut(member, other)
  for (const member of 'abc') agents.start(member)
  agents.advance(4000)
  return agents
}

function assertAllKnown(agents, expected) {
  const running = agents.tasks((id) => id).map((task) => task.split('@'))
  assert.equal(running.map(([id]) => id.split('.')[0]).sort(), expected.toSorted())
  for (const [id, member] of running) assert.ok(agents.core(member).view().allocation(id), id)
  for (const job of agents.core('a').view().jobs()) assert.is(job.healthy, 1, job.id)
}

test('sharded records stay in their shard', () => {
  const agents = startAhead('d')
  agents.network.healAll()
  agents.advance(60_000)
  assertAllKnown(agents, jobs)
})

test('a list from the wrong time ends no newer instance when its holder returns', () => {
  const agents = startAhead('de')
  agents.kill('e')
  agents.network.healAll()
  agents.advance(60_000)
  agents.submit('a', {
    id: 'late',
    constraints: [{ attribute: 'node.id', operator: '=', value: 'd' }],
  })
  agents.advance(300_000)
  agents.setClock('e', 0)
  agents.start('e')
  agents.advance(90_000)
  assertAllKnown(agents, [...jobs, 'late'])
})

test('a record from the wrong time does not revive an instance that has ended', () => {
  const agents = startAhead('de')
  agents.kill('e')
  agents.network.healAll()
  agents.advance(60_000)
  for (const id of jobs) agents.submit('a', { id, count: 0 })
  agents.advance(300_000)
  agents.setClock('e', 0)
  agents.start('e')
  agents.advance(90_000)
  for (const id of jobs) agents.submit('a', { id, count: 1 })
  agents.advance(30_000)
  assertAllKnown(agents, jobs)
})

test.run()
