/** A start that is refused before the task begins is no attempt of a batch. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../../../scripts/testbed/worlds/agents.ts'

const test = suite('a delayed start')

for (const code of ['service-unavailable', 'service-unknown', 'registry-unavailable'])
  test(`${code} costs no attempt, also across a restart of the agent`, () => {
    const agents = new Agents({ isQuiet: true })
    agents.start('n1')
    agents.advance(20_000)
    agents.startRefusal = { code, detail: 'it is down' }
    agents.submit('n1', { id: 'report', type: 'batch', restart: { attempts: 0 } })
    agents.advance(2500)
    agents.kill('n1')
    agents.advance(1000)
    agents.start('n1')
    agents.advance(40_000)
    agents.startRefusal = undefined
    agents.advance(6000)
    const allocations = agents.core('n1').view().allocations({ job: 'report' })
    assert.equal(
      allocations.map(({ state, body }) => [state, body.tries]),
      [['running', 1]],
    )
  })

test.run()
