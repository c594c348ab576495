/** A new version counts once it has proved itself. Until then a slot falls back to the last one that did. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'

const proving = suite('proving')

const good = ['sleep', '1000']
const crashes = ['crash', '3000', '7']
/** It never proves itself: it has no port for its check. */
const unfit = [
  {
    name: 'main',
    process: { command: ['sleep', '1'] },
    ports: [{ name: 'http' }],
    checks: [{ type: 'tcp', port: 'http', grace: '5s' }],
  },
]

function spec(command: readonly string[], change: object = {}) {
  return { id: 'web', count: 3, tasks: [{ name: 'main', process: { command } }], ...change }
}

/** Three members that run the good version, which has proved itself. */
function cluster(change: object = {}, members = ['a', 'b', 'c']): Agents {
  const agents = new Agents()
  for (const member of members) agents.start(member)
  agents.advance(3000)
  agents.submit('a', spec(good, change))
  agents.advance(15_000)
  assert.is(agents.core('a').view().job('web')!.proven, 3)
  return agents
}

/** The slots that run the good version. */
function served(agents: Agents): string[] {
  const view = agents.core(agents.network.running()[0]!).view()
  const specHash = view.job('web')!.version
  return view
    .allocations({ job: 'web' })
    .filter(({ state, body }) => state === 'running' && body.version !== specHash)
    .map(({ body }) => String(body.slot))
    .filter((slot, i, all) => all.indexOf(slot) === i)
    .sort()
}

proving('a version that crashes after a while replaces nothing, with two at a time either', () => {
  for (const parallel of [1, 2]) {
    const agents = cluster({ update: { parallel } })
    agents.submit('b', spec(crashes, { update: { parallel } }))
    for (let second = 0; second < 180; second++) {
      agents.advance(1000)
      assert.equal(served(agents), ['0', '1', '2'], `after ${second} s`)
    }
    const { state, reason } = agents.core('c').view().job('web')!.deployment!
    assert.is(state, 'reverted')
    assert.match(reason ?? '', /exited with 7/)
  }
})

proving('with stop-first it costs one slot a moment, once, until it is submitted again', () => {
  const update = { order: 'stop-first' }
  const agents = cluster({ update })
  agents.submit('b', spec(crashes, { update }))
  const tries = () => agents.starts.filter(({ command }) => command.startsWith('crash')).length
  agents.advance(60_000)
  const before = tries()
  assert.ok(before > 0)
  assert.equal(served(agents), ['0', '1', '2'])
  agents.advance(600_000)
  assert.is(tries(), before, 'what serves is not stopped again for it')
  agents.submit('b', spec(crashes, { update }))
  agents.advance(5000)
  assert.ok(tries() > before, 'whoever submits it again means to try it again')
})

proving('a slot that is lost while the new version fails gets the old one back', () => {
  const agents = cluster()
  agents.submit('b', spec(crashes))
  agents.advance(20_000)
  for (const { body } of agents.core('a').view().allocations({ job: 'web' }))
    agents.ask('a', { type: 'stop-allocation', allocation: body.id })
  agents.advance(10_000)
  assert.equal(served(agents), ['0', '1', '2'], 'each was stopped by hand')
  agents.powerOff('c')
  agents.advance(20_000)
  assert.equal(served(agents), ['0', '1', '2'], 'a node died')
  for (const member of ['a', 'b']) agents.powerOff(member)
  agents.advance(5000)
  for (const member of ['a', 'b']) agents.start(member)
  agents.advance(60_000)
  assert.equal(served(agents), ['0', '1', '2'], 'all lost their power')
})

proving(
  'a version that proves itself and crashes soon after does not displace the good one for ever',
  () => {
    const agents = cluster()
    agents.submit('b', spec(['crash', '15000', '7']))
    agents.advance(600_000)
    const restored = agents.starts.filter(({ command }) => command === good.join(' ')).length - 3
    assert.ok(restored <= 6, `good instances were started again ${restored} times`)
    for (let i = 0; i < 60; i++) {
      agents.advance(1000)
      assert.equal(served(agents), ['0', '1', '2'])
    }
  },
)

proving('a node can be drained while a release fails', () => {
  for (const command of [crashes, ['sleep', '1']]) {
    const agents = cluster()
    agents.submit('a', spec(command, command === crashes ? {} : { tasks: unfit }))
    agents.advance(12_000)
    for (const member of ['b', 'c']) {
      agents.ask('a', { type: 'drain-node', member, draining: true, copies: null })
      const isEmpty = () => !agents.tasks().some((task) => task.endsWith(`@${member}`))
      assert.ok(agents.network.until(isEmpty, 120_000), `${member} is drained: ${agents.tasks()}`)
      assert.equal(served(agents), ['0', '1', '2'])
      agents.ask('a', { type: 'drain-node', member, draining: false, copies: null })
    }
  }
})

proving('with a fixed port, and a node lost, one slot changes at a time', () => {
  const ports = [{ name: 'http', host: 80 }]
  const on = (command: readonly string[]) => ({
    id: 'web',
    count: 4,
    tasks: [{ name: 'main', process: { command }, ports }],
  })
  const agents = new Agents()
  for (const member of ['a', 'b', 'c', 'd']) agents.start(member)
  agents.advance(3000)
  agents.submit('a', on(good))
  agents.advance(15_000)
  assert.is(agents.tasks().length, 4)
  agents.powerOff('d')
  agents.advance(15_000)
  agents.submit('a', on(['sleep', '2000']))
  for (let i = 0; i < 4000; i++) {
    agents.advance(20)
    assert.ok(agents.tasks().length >= 2, `${agents.tasks()}`)
  }
  const { proven } = agents.core('a').view().job('web')!
  assert.is(proven, 3)
})

proving('nothing is stopped for a version that would fit nowhere', () => {
  const large = { resources: { memory: 1_000_000 } }
  const nowhere = [{ attribute: 'zone', operator: '=', value: 'moon' }]
  for (const order of ['start-first', 'stop-first'])
    for (const [change, because] of [
      [{ tasks: [{ name: 'main', process: { command: good }, ...large }] }, /memory: needs/],
      [{ constraints: nowhere }, /zone = moon/],
    ] as const) {
      const agents = cluster({ update: { order } })
      agents.submit('a', { ...spec(good), update: { order }, ...change })
      agents.advance(120_000)
      assert.is(agents.tasks().length, 3)
      assert.is(agents.starts.length, 3)
      assert.match(agents.core('b').view().why('web')!.note ?? '', because)
    }
})

proving('a cure is tried where the old version cannot run any more', () => {
  const agents = new Agents()
  agents.start('a', { memory: 1000 })
  agents.start('b', { memory: 4000 })
  agents.advance(3000)
  const asking = (memory: number) => ({
    id: 'web',
    tasks: [{ name: 'main', process: { command: good }, resources: { memory } }],
  })
  agents.submit('a', asking(3000))
  agents.advance(15_000)
  agents.powerOff('b')
  agents.advance(20_000)
  assert.equal(agents.tasks(), [])
  agents.submit('a', asking(500))
  agents.advance(20_000)
  assert.equal(agents.tasks(), ['web.0@a'])
})

proving('a drain moves a slot once the new one has proved itself', () => {
  const agents = cluster()
  const [slot, from] = agents.tasks()[0]!.split('@')
  agents.ask('a', { type: 'drain-node', member: from!, draining: true, copies: null })
  agents.advance(9000)
  assert.ok(agents.tasks().includes(`${slot}@${from}`), 'the old one runs beside it')
  assert.is(agents.tasks().filter((task) => task.startsWith(slot!)).length, 2)
  agents.advance(30_000)
  assert.not(agents.tasks().some((task) => task.endsWith(`@${from}`)))
})

proving('with stop-first a drain never runs two of a slot', () => {
  const agents = cluster({ update: { order: 'stop-first' } })
  agents.ask('a', { type: 'drain-node', member: 'b', draining: true, copies: null })
  for (let i = 0; i < 6000; i++) {
    agents.advance(5)
    const slots = agents.tasks().map((task) => task.split('@')[0])
    assert.is(new Set(slots).size, slots.length, agents.tasks().join())
  }
  assert.is(agents.tasks().length, 3)
  assert.not(agents.tasks().some((task) => task.endsWith('@b')))
})

proving('a machine that was off and is back does not start what others have taken over', () => {
  for (const order of ['start-first', 'stop-first']) {
    const agents = cluster({ update: { order } })
    const slots = () => agents.tasks().map((task) => task.split('@')[0])
    agents.powerOff('b')
    agents.advance(8000)
    const before = agents.tasks()
    assert.is(before.length, 3)
    agents.start('b')
    for (let i = 0; i < 2000; i++) {
      agents.advance(20)
      assert.is(new Set(slots()).size, slots().length, `${order}: ${agents.tasks()}`)
    }
    assert.equal(agents.tasks(), before)
  }
})

proving('nor is it stopped where no other node has room', () => {
  const agents = new Agents()
  agents.start('a', { memory: 1000 })
  agents.start('b', { memory: 4000 })
  agents.advance(3000)
  const tasks = [{ name: 'main', process: { command: good }, resources: { memory: 3000 } }]
  agents.submit('a', { id: 'web', update: { order: 'stop-first' }, tasks })
  agents.advance(15_000)
  agents.ask('a', { type: 'drain-node', member: 'b', draining: true, copies: null })
  agents.advance(60_000)
  assert.equal(agents.tasks(), ['web.0@b'])
})

proving('a system job changes one node at a time, and stops at the first that fails', () => {
  const system = { type: 'system', count: 1 }
  const members = ['a', 'b', 'c', 'd']
  const agents = new Agents()
  for (const member of members) agents.start(member)
  agents.advance(3000)
  agents.submit('a', spec(good, system))
  agents.advance(15_000)
  agents.submit('b', spec(crashes, system))
  agents.advance(120_000)
  const bad = new Set(
    agents.starts.filter(({ command }) => command !== good.join(' ')).map((x) => x.at),
  )
  assert.is(bad.size, 1)
  agents.submit('b', spec(['sleep', '2000'], system))
  agents.advance(60_000)
  assert.is(agents.core('a').view().job('web')!.proven, 4)
})

proving.run()
