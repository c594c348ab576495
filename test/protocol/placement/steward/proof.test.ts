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

proof('a version that only a cut-off node found stable replaces no healthy instance', () => {
  const agents = start('abc')
  const constraints = [{ attribute: 'node.name', operator: 'unique' }]
  const fields = { constraints, lostAfter: '0s', update: { parallel: 3 } }
  submit(agents, job('web', 3, fields), 20 * second)
  submit(agents, job('web', 3, fields, 900), second / 2)
  agents.network.silence('a')
  const onOthers = () =>
    agents
      .core('b')
      .view()
      .allocations({ job: 'web' })
      .filter(({ member, state }) => member !== 'a' && state === 'running')
  for (let round = 0; round < 240; round++) {
    for (const { member, body } of onOthers())
      if (body.resources.cpu === 900) agents.exit(member, body.id, 1)
    agents.advance(second)
  }
  const states = ['a', 'b'].map((each) => agents.core(each).view().job('web')!.deployment!.state)
  assert.equal(states, ['successful', 'reverted'])
  const healthy = onOthers().map(({ body }) => body.id)
  agents.network.healAll()
  agents.advance(120 * second)
  assert.equal([stateOf(agents), onOthers().map(({ body }) => body.id)], ['failed', healthy])
})

proof.run()
