/** What a node finds when it returns after the retention times. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { findGoneNodes } from '../../node/api/find.ts'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'

const absence = suite('protocol/long-absence')

const day = 40_000

function cluster(): Agents {
  const config = { memberRetentionMs: day, tombstoneTtlMs: day }
  const agents = new Agents({ config, startMs: 1_700_000_000_000 })
  for (const member of 'abc') agents.start(member)
  agents.advance(20_000)
  return agents
}

for (const type of ['service', 'system'])
  for (const outage of ['a power failure', 'a network partition'])
    absence(`a deleted ${type} job does not run after ${outage}`, () => {
      const agents = cluster()
      const constraints = [{ attribute: 'node.name', operator: '=', value: 'c' }]
      agents.submit('a', { id: 'gone', type, constraints })
      agents.advance(20_000)
      if (outage === 'a power failure') agents.powerOff('c')
      else agents.network.silence('c')
      agents.ask('a', { type: 'delete-job', job: 'gone', ifMatch: null, copies: null })
      agents.advance(3 * day)
      agents.network.healAll()
      if (outage === 'a power failure') agents.start('c')
      assert.ok(agents.network.until(() => agents.areEqual(), 60_000))
      agents.advance(10_000)
      assert.equal(agents.running('gone'), [])
      if (type === 'service') assert.is(agents.starts.length, 1)
    })

absence('a missing node gets a certificate, and can be labelled', () => {
  const agents = cluster()
  agents.powerOff('c')
  agents.advance(3 * day)
  agents.ask('a', { type: 'certify-nodes', isPruning: false, copies: null })
  agents.ask('a', { type: 'label-node', member: 'c', labels: { rack: '1' }, copies: null })
  agents.advance(1000)
  for (const key of ['certificate/c', 'labels/c'])
    assert.ok(agents.core('b').view().record(key), key)
})

absence(
  'a job becomes a singleton only after a node that was shut down long ago is forgotten',
  () => {
    const agents = cluster()
    agents.submit('a', { id: 'ledger' })
    agents.advance(20_000)
    agents.tell('c', { type: 'leave-requested', keepTasks: false })
    agents.advance(10_000)
    agents.kill('c')
    agents.advance(5 * day)
    const runsStrictly = () =>
      agents
        .core('a')
        .view()
        .allocations({ job: 'ledger' })
        .some(({ body }) => body.isStrict && body.state === 'running')
    agents.submit('a', { id: 'ledger', singleton: true })
    assert.not(agents.network.until(runsStrictly, 60_000))
    const [member] = findGoneNodes(agents.core('a').view(), 'c')
    agents.ask('a', { type: 'forget-node', member, copies: null })
    assert.ok(agents.network.until(runsStrictly, 60_000))
  },
)

absence.run()
