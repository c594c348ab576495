/** Which instances the logs of a job come from. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { presentOf } from '../../../node/api/lines/instances.ts'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'
import { bad, good, second } from '../../protocol/worlds/service.ts'

const test = suite('api/present-instances')

test('a version that has failed is among them, until somebody submits another', () => {
  const agents = new Agents()
  agents.start('a', { disk: 100 })
  agents.advance(5 * second)
  const statesWith = (task: object) => {
    const volumes = [{ name: 'data', size: 10 }]
    agents.submit('a', { id: 'db', volumes, tasks: [{ name: 'main', ...task }] })
    agents.advance(30 * second)
    const view = agents.core('a').view()
    return presentOf(view, 'db', view.allocations({ job: 'db' })).map(({ state }) => state)
  }
  assert.equal(statesWith(good('1')), ['running'])
  assert.equal(statesWith(bad), ['running', 'failed'])
  assert.equal(statesWith(good('2')), ['running'])
})

test.run()
