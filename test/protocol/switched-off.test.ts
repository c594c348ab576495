/**
 * Three agents that are all off for a long time, and start again in every order. What was deleted before stays deleted,
 * though not all of them had heard of it. An hour is 25 s here, so a tombstone lives for 10 min.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'

const switchedOff = suite('all are switched off')

const second = 1000
const hour = 25 * second
const members = ['n1', 'n2', 'n3']
const orders = ['n1 n2 n3', 'n1 n3 n2', 'n2 n1 n3', 'n2 n3 n1', 'n3 n1 n2', 'n3 n2 n1']
const anyVersion = { ifMatch: null, copies: null }

/** The job and the secret `kept` are there, and `gone` was deleted while those members were off. */
function clusterWithout(absent: readonly string[]): Agents {
  const agents = new Agents({ config: { tombstoneTtlMs: 24 * hour } })
  for (const member of members) agents.start(member)
  agents.advance(4 * second)
  for (const name of ['gone', 'kept']) add(agents, name)
  assertHeld(agents, ['gone', 'kept'])
  for (const member of absent) agents.powerOff(member)
  agents.advance(5 * second)
  agents.ask('n1', { type: 'delete-job', job: 'gone', ...anyVersion })
  agents.ask('n1', { type: 'delete-secret', name: 'gone', ...anyVersion })
  assertHeld(agents, ['kept'])
  return agents
}

function add(agents: Agents, name: string): void {
  const sealed = { key: 'key', text: name }
  agents.submit('n1', { id: name })
  agents.ask('n1', {
    type: 'set-secret',
    name,
    sealed,
    valueId: 'a',
    ...anyVersion,
    mode: 'upsert',
  })
}

function switchOff(agents: Agents): void {
  for (const member of agents.network.running()) agents.powerOff(member)
}

function assertHeld(agents: Agents, names: readonly string[]): void {
  const expected = JSON.stringify(names)
  const isHeldAt = (member: string) => {
    const view = agents.core(member).view()
    const jobs = view.jobs().map(({ id }) => id)
    const secrets = view.secrets().map(({ name }) => name)
    return [jobs, secrets].every((held) => JSON.stringify(held.sort()) === expected)
  }
  const isRunning = () =>
    JSON.stringify(agents.tasks().map((task) => task.split('.')[0])) === expected
  const isHeld = () => agents.areEqual() && isRunning() && agents.network.running().every(isHeldAt)
  assert.ok(agents.network.until(isHeld, 60 * second), `not just ${names}: ${agents.tasks()}`)
}

for (const absent of [['n3'], ['n2', 'n3']])
  for (const offHours of [26, 50])
    for (const apartHours of [0, 5, 20])
      switchedOff(
        `without ${absent} at the deletion, off for ${offHours} h, started ${apartHours} h apart`,
        () => {
          for (const order of orders) {
            const agents = clusterWithout(absent)
            agents.advance(hour)
            switchOff(agents)
            agents.advance(offHours * hour)
            for (const member of order.split(' ')) {
              agents.start(member)
              agents.advance(apartHours * hour)
            }
            agents.advance(5 * second)
            assertHeld(agents, ['kept'])
          }
        },
      )

switchedOff('what the last one up was given while it was alone is still there', () => {
  for (const order of orders) {
    const agents = clusterWithout(['n2', 'n3'])
    add(agents, 'new')
    agents.advance(hour)
    switchOff(agents)
    agents.advance(50 * hour)
    for (const member of order.split(' ')) {
      agents.start(member)
      agents.advance(5 * hour)
    }
    assertHeld(agents, ['kept', 'new'])
  }
})

switchedOff.run()
