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
  const agents = start('abc')
  const fields = { lostAfter: '1m', constraints: [{ attribute: 'node.name', operator: 'unique' }] }
  submit(agents, job('web', 3, fields), 15 * second)
  agents.powerOff('c')
  agents.advance(10 * second)
  submit(agents, job('web', 3, fields, 900), 45 * second)
  assert.is(stateOf(agents), 'running')
  agents.advance(12 * second)
  assert.is(stateOf(agents), 'successful')
})

const apart = { constraints: [{ attribute: 'node.name', operator: 'unique' }] }

function stableVersion(agents: Agents, at: string): string | undefined {
  return agents.core(at).view().record('job/web/proven')?.body.version
}

proof('the minority side of a network partition does not prove a version in some slots', () => {
  const agents = start('abc')
  submit(agents, job('web', 3, { ...apart, lostAfter: '0s' }), 20 * second)
  const first = stableVersion(agents, 'a')
  agents.network.silence('a')
  agents.advance(20 * second)
  submit(agents, job('web', 3, { ...apart, lostAfter: '0s', update: { minHealthy: 0 } }, 900))
  agents.advance(60 * second)
  assert.is(stableVersion(agents, 'a'), first)
  agents.network.healAll()
  agents.advance(120 * second)
  assert.is(stateOf(agents), 'successful')
})

proof('a version that is stable in all slots stays, although the other side saw it fail', () => {
  const agents = start('abc')
  const fields = { lostAfter: '0s', update: { order: 'stop-first' } }
  submit(agents, job('web', 1, fields), 20 * second)
  const old = running(agents, 'web')[0]!
  agents.submit(old.member, job('web', 1, fields, 900))
  agents.advance(second)
  agents.network.silence(old.member)
  const stateThere = () => agents.core(old.member).view().job('web')!.deployment!.state
  for (let round = 0; round < 120 && stateThere() === 'running'; round++) {
    for (const { id, member } of running(agents, 'web'))
      if (member === old.member && id !== old.id) agents.exit(member, id, 1)
    agents.advance(second)
  }
  assert.is(stateThere(), 'reverted')
  agents.advance(60 * second)
  agents.network.healAll()
  agents.advance(120 * second)
  assert.is(stateThere(), 'successful')
  const live = agents.core('a').view().allocations({ job: 'web' })
  assert.equal(
    live.filter(({ state }) => state === 'running').map(({ isCurrent }) => isCurrent),
    [true],
  )
})

proof('the first stable instance of a version does not displace an unseen stable version', () => {
  const agents = start('abc')
  const fields = { lostAfter: '0s', update: { parallel: 2 } }
  submit(agents, job('web', 2, fields, 200), second)
  agents.network.silence('a')
  submit(agents, job('web', 2, fields, 100), 0)
  const crashLastSlot = (seconds: number) => {
    for (let round = 0; round < seconds; round++) {
      for (const { member, isCurrent, body } of agents.core('a').view().allocations({ job: 'web' }))
        if (isCurrent && body.resources.cpu === 100 && body.slot === 1 && body.state === 'running')
          agents.exit(member, body.id, 1)
      agents.advance(second)
    }
  }
  crashLastSlot(60)
  assert.is.not(stableVersion(agents, 'a'), stableVersion(agents, 'b'))
  agents.network.healAll()
  crashLastSlot(240)
  assert.is(stateOf(agents), 'reverted')
})

proof.run()
