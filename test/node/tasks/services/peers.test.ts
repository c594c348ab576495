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

test('a stable port with a volume is listed throughout a restart of its instance', () => {
  const agents = new Agents()
  agents.start('a')
  agents.advance(5000)
  agents.stopTaskMs = 3000
  const ports = [{ name: 'http', stable: true }, { name: 'web' }]
  const submit = (command) =>
    agents.submit('a', {
      id: 'db',
      volumes: [{ name: 'data', size: 0 }],
      tasks: [{ name: 'main', process: { command: [command] }, ports }],
    })
  submit('old')
  agents.advance(20_000)
  const { http } = peersOf(agents.core('a').view(), 'db')
  submit('new')
  const whileStopping = []
  for (let step = 0; step < 200; step++) {
    agents.advance(50)
    const view = agents.core('a').view()
    const peers = peersOf(view, 'db')
    assert.is(peers.http, http)
    if (view.allocations().some(({ state }) => state === 'stopping')) whileStopping.push(peers)
  }
  assert.equal(whileStopping[0], { http })
  assert.equal(agents.running('db'), ['new'])
})

test.run()
