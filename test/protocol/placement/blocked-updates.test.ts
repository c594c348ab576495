/** An update that could not start must not stop the instances that run. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const test = suite('blocked updates')
const job = (version, task = {}, more = {}) => ({
  id: 'logs',
  type: 'system',
  tasks: [{ name: 'main', process: { command: [version] }, ...task }],
  ...more,
})
const port = (host) => ({ ports: [{ name: 'http', host }] })
const volume = (size) => ({ volumes: [{ name: 'data', size }] })

function clusterWith(...specs) {
  const agents = new Agents({ isQuiet: true })
  for (const member of 'abc')
    agents.start(member, { cpu: member === 'a' ? 1000 : 4000, disk: 1000 })
  agents.advance(5000)
  const submit = (...all) => {
    for (const spec of all) agents.submit('a', spec)
    agents.advance(60_000)
  }
  submit(...specs)
  return { agents, submit, view: agents.core('a').view() }
}

for (const [resource, update] of Object.entries({
  cpu: job('new', { resources: { cpu: 9000 } }),
  gpu: job('new', { resources: { gpu: 1 } }),
  cores: job('new', { resources: { cores: 1 } }),
  disk: job('new', {}, volume(9000)),
}))
  test(`a system job keeps its old version if no node has enough ${resource}`, () => {
    const { agents, submit, view } = clusterWith(job('old'))
    assert.match(view.plan(update, null).slots.at(-1).waitsFor, resource)
    submit(update)
    assert.equal(agents.running('logs'), ['old', 'old', 'old'])
    assert.match(view.why('logs').note, 'is too small')
    assert.match(view.startObstacle('logs', 'a'), 'too small')

    const [{ body }] = view.allocations({ job: 'logs' })
    agents.ask('a', { type: 'stop-allocation', allocation: body.id })
    agents.advance(20_000)
    assert.equal([view.job('logs').healthy, view.job('logs').count], [2, 3])
  })

test('a system job leaves a small node once its new version is stable on a larger one', () => {
  const { agents, view } = clusterWith(job('old'))
  agents.submit('a', job('new', { resources: { cpu: 2000 } }))
  agents.advance(5000)
  assert.equal(agents.running('logs'), ['new', 'old', 'old'])
  agents.advance(60_000)
  assert.equal(agents.running('logs'), ['new', 'new'])
  assert.is(view.job('logs').count, 2)
})

for (const type of ['system', 'service']) {
  const constraints = [{ attribute: 'node.name', operator: '=', value: 'b' }]
  const on = (id, host) => job(`${host}`, port(host), { id, type, constraints, ...volume(10) })

  test(`an update of a ${type} job waits for its new port`, () => {
    const { agents, submit, view } = clusterWith(on('one', 7001), on('two', 7002))
    submit(on('one', 7002))
    assert.equal(agents.running('one'), ['7001'])
    assert.match(JSON.stringify(view.why('one')), 'port 7002')
    submit(on('two', 7001))
    assert.equal([agents.running('one'), agents.running('two')], [['7002'], ['7001']])
  })
}

test.run()
