import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { peersOf } from '../../../../node/tasks/services/peers.ts'
import { Agents } from '../../../../scripts/testbed/worlds/agents.ts'

const test = suite('services/peers')

test('a system job lists the instance of every node, although all have slot 0', () => {
  const agents = new Agents()
  for (const member of 'abc') agents.start(member)
  agents.advance(5000)
  const task = { name: 'main', process: { command: ['serve'] }, ports: [{ name: 'http' }] }
  agents.submit('a', { id: 'each', type: 'system', tasks: [task] })
  agents.advance(5000)
  const { http } = peersOf(agents.core('a').view(), 'each')
  assert.is(new Set(http.split(',')).size, 3)
  assert.is(peersOf(agents.core('c').view(), 'each').http, http)
})

test.run()
