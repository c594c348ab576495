/** A network partition of any length heals, because a missing node is sought until it leaves or is forgotten. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents, type AgentsInit } from '../../scripts/testbed/worlds/agents.ts'

const partitions = suite('protocol/long-partitions')
const second = 1000
const retentionMs = 30 * second

function start(members: string, init: AgentsInit = {}): Agents {
  const agents = new Agents({ ...init, config: { memberRetentionMs: retentionMs } })
  for (const member of members) agents.start(member)
  agents.advance(20 * second)
  return agents
}

function missingAt(agents: Agents, member: string): string {
  const view = agents.core(member).view()
  return view
    .nodes()
    .flatMap(({ id, isMissing }) => (isMissing ? id : []))
    .join('')
}

function assertHeals(agents: Agents): void {
  agents.network.healAll()
  agents.advance(40 * second)
  const running = agents.network.running()
  for (const member of running)
    assert.is(agents.core(member).view().counts().members.alive, running.length)
  assert.ok(agents.areEqual())
}

for (const restarted of ['', 'ab', 'abcd'])
  partitions(`two halves meet after the retention, with restarts of "${restarted}"`, () => {
    const agents = start('abcd')
    agents.network.partition([...'ab'], [...'cd'])
    agents.advance(3 * retentionMs)
    for (const member of restarted) {
      agents.kill(member)
      agents.start(member)
    }
    agents.advance(2 * retentionMs)
    assert.equal([missingAt(agents, 'a'), missingAt(agents, 'c')], ['cd', 'ab'])
    assert.equal(agents.core('a').view().minority(), { reached: 2, total: 4 })
    assertHeals(agents)
  })

partitions('nodes that have joined one side meanwhile find the other side', () => {
  const agents = start('abcd')
  agents.network.partition([...'abpq'], [...'cd'])
  agents.advance(2 * retentionMs)
  for (const member of 'pq') agents.start(member)
  agents.advance(20 * second)
  for (const member of 'ab') agents.kill(member)
  agents.advance(2 * retentionMs)
  assert.is(missingAt(agents, 'p'), 'abcd')
  assertHeals(agents)
})

partitions('missing nodes share a few greetings, and those that are gone for good get none', () => {
  let greeted: string[] = []
  const agents = start('abcdefghi', {
    onEffect(_member, effect) {
      if (effect.type === 'send' && 'fghi'.includes(effect.to)) greeted.push(effect.to)
    },
  })
  agents.tell('i', { type: 'leave-requested', keepTasks: false })
  agents.advance(5 * second)
  for (const member of 'fgh') agents.powerOff(member)
  agents.advance(20 * second)
  agents.ask('a', { type: 'forget-node', member: 'h', copies: null })
  agents.advance(2 * retentionMs)
  agents.start('p')
  agents.advance(10 * second)
  greeted = []
  agents.advance(30 * agents.config.lostGreetingIntervalMs)
  assert.equal([missingAt(agents, 'a'), missingAt(agents, 'p')], ['fg', 'fg'])
  assert.equal([...new Set(greeted)].sort(), [...'fg'])
  assert.ok(greeted.length <= 3 * 30, `${greeted.length} greetings`)
  assert.is(agents.journalKeys('a').filter((key) => key.startsWith('member/')).length, 6)
})

partitions.run()
