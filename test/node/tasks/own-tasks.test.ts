import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { longestStopMs } from '../../../node/tasks/own-tasks.ts'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const own = suite('own tasks')

own('an agent that leaves waits for the delay before the stop signal, and for the grace', () => {
  const agents = new Agents()
  agents.start('a')
  agents.advance(10_000)
  const process = { command: ['sleep', '1000'] }
  const task = { name: 'main', process, ports: [{ name: 'http' }], stopGrace: '5s' }
  agents.submit('a', { id: 'plain', tasks: [task] })
  agents.advance(10_000)
  assert.is(longestStopMs(agents.core('a').view()), 5000)
  const services = [{ name: 'web', port: 'http' }]
  agents.submit('a', { id: 'web', tasks: [task], services })
  agents.advance(10_000)
  assert.is(longestStopMs(agents.core('a').view()), 12_000, 'and for open requests')
})

own('an agent that leaves waits for the sidecars, and for each of the last tasks', () => {
  const agents = new Agents()
  agents.start('a')
  agents.advance(10_000)
  const process = { command: ['sleep', '1000'] }
  const tasks = [
    { name: 'main', process, stopGrace: '5s' },
    { name: 'other', process, stopGrace: '3s' },
    { name: 'ship', role: 'sidecar', process, stopGrace: '2s' },
    { name: 'clean', role: 'last', process, stopGrace: '20s' },
    { name: 'report', role: 'last', process, stopGrace: '10s' },
  ]
  agents.submit('a', { id: 'group', tasks })
  agents.advance(10_000)
  assert.is(longestStopMs(agents.core('a').view()), 37_000)
})

own.run()
