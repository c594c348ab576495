/** When whole agents call a new version successful. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Agents } from '../../../../scripts/testbed/worlds/agents.ts'
import { job, running, second, start, submit } from '../contention/scarce.ts'

const proof = suite('protocol/placement/steward/proof')

function stateOf(agents: Agents): string {
  return agents.core(agents.network.running()[0]!).view().job('web')!.deployment!.state
}

proof('a stop-first version that crashes in its last slot is reverted', () => {
  const agents = start('ab')
  const update = { order: 'stop-first' }
  submit(agents, job('web', 2, { update }), 15 * second)
  const old = running(agents, 'web').map(({ id }) => id)
  submit(agents, job('web', 2, { update }, 900))
  for (let round = 0; round < 120 && stateOf(agents) === 'running'; round++) {
    for (const { id, member } of running(agents, 'web'))
      if (id.startsWith('web.1.') && !old.includes(id)) agents.exit(member, id, 1)
    agents.advance(second)
  }
  assert.is(stateOf(agents), 'reverted')
})

proof('a roll-out is complete as soon as its last slot is found to fit nowhere', () => {
  const agents = start('ab')
  const fields = { lostAfter: '1m', constraints: [{ attribute: 'node.name', operator: 'unique' }] }
  submit(agents, job('web', 2, fields), 15 * second)
  agents.powerOff(running(agents, 'web').find(({ id }) => id.startsWith('web.1.'))!.member)
  agents.advance(10 * second)
  submit(agents, job('web', 2, fields, 900), 45 * second)
  assert.is(stateOf(agents), 'running')
  agents.advance(12 * second)
  assert.is(stateOf(agents), 'successful')
})

proof.run()
