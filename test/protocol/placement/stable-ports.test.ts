/** Stable ports in whole clusters: a slot keeps their numbers, wherever it runs. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const ports = suite('protocol/placement/stable-ports')
const second = 1000

function service(id: string, version: number, port: object) {
  const process = { command: ['sleep', `100${version}`] }
  const tasks = [{ name: 'main', process, ports: [{ name: 'api', ...port }, { name: 'ui' }] }]
  return { id, count: 2, tasks, update: { minHealthyTime: '1s' } }
}

function cluster(members: string[], isOneMachine = false): Agents {
  const agents = new Agents({ isOneMachine })
  for (const member of members) agents.start(member, { disk: 10 })
  agents.advance(5 * second)
  agents.submit('a', service('db', 1, { stable: true }))
  agents.advance(20 * second)
  return agents
}

/** By slot: the number of each port, and where the slot runs. */
function held(agents: Agents): { api: number; ui: number; at: string }[] {
  const running = agents.core('a').view().allocations({ job: 'db' })
  return running
    .filter(({ state }) => state === 'running')
    .map(({ member, body }) => ({ api: body.ports.api!, ui: body.ports.ui!, at: member }))
}

ports('a slot keeps the number when its node is lost, in a drain and in a roll-out', () => {
  const agents = cluster(['a', 'b', 'c', 'd'])
  const before = held(agents)
  const numbers = before.map(({ api }) => api)
  const moves = [
    () => agents.powerOff(before.find(({ at }) => at !== 'a')!.at),
    () => agents.ask('a', { type: 'drain-node', member: 'a', draining: true, copies: null }),
    () => agents.submit('a', service('db', 2, { stable: true })),
  ]
  for (const move of moves) {
    const last = held(agents)
    move()
    agents.advance(60 * second)
    const now = held(agents)
    assert.equal(
      now.map(({ api }) => api),
      numbers,
    )
    assert.not.equal(
      now.map(({ ui }) => ui),
      last.map(({ ui }) => ui),
      'the other port is free',
    )
  }
})

ports('on one node the old instance makes way for the new one', () => {
  const agents = cluster(['a'])
  const numbers = held(agents).map(({ api }) => api)
  agents.submit('a', service('db', 2, { stable: true }))
  agents.advance(60 * second)
  assert.equal(
    held(agents).map(({ api }) => api),
    numbers,
  )
  assert.is(agents.starts.length, 4)
})

ports('agents of one machine never have a number at the same time, and none waits for it', () => {
  const moves: ((agents: Agents, member: string) => unknown)[] = [
    (agents) => agents.submit('a', service('db', 2, { stable: true })),
    (agents, member) =>
      agents.ask('a', { type: 'drain-node', member, draining: true, copies: null }),
    (agents, member) => agents.tell(member, { type: 'leave-requested', keepTasks: false }),
  ]
  for (const move of moves) {
    const agents = cluster(['a', 'b', 'c'], true)
    const before = held(agents)
    const numbers = before.map(({ api }) => api)
    const starts = agents.starts.length
    move(agents, before.find(({ at }) => at !== 'a')!.at)
    for (let i = 0; i < 400; i++) {
      agents.advance(50)
      const taken = held(agents).map(({ api }) => api)
      assert.is(new Set(taken).size, taken.length)
    }
    assert.ok(agents.starts.length > starts, 'something has moved')
    assert.equal(
      held(agents).map(({ api }) => api),
      numbers,
    )
  }
})

ports('volumes remember the numbers of a job that was stopped for long', () => {
  const agents = cluster(['a', 'b'])
  const withData = { ...service('db', 2, { stable: true }), volumes: [{ name: 'data', size: 1 }] }
  agents.submit('a', withData)
  agents.advance(60 * second)
  const numbers = held(agents).map(({ api }) => api)
  agents.ask('a', { type: 'delete-job', job: 'db', ifMatch: null, copies: null })
  agents.advance(2 * 3600 * second)
  assert.is(agents.core('a').view().allocations({ job: 'db' }).length, 0)
  agents.submit('a', withData)
  agents.advance(60 * second)
  assert.equal(
    held(agents).map(({ api }) => api),
    numbers,
  )
})

ports('a slot runs on no node where its number is taken, and says so', () => {
  const agents = cluster(['a', 'b'])
  const [first, other] = held(agents)
  assert.is.not(first!.at, other!.at)
  const lost = first!.at === 'a' ? other! : first!
  const rival = { ...service('rival', 1, { host: lost.api }), count: 1 }
  const here = [{ attribute: 'node.name', operator: '=', value: 'a' }]
  agents.submit('a', { ...rival, constraints: here })
  agents.advance(20 * second)
  agents.powerOff(lost.at)
  agents.advance(60 * second)
  assert.is(held(agents).length, 1)
  const slots = agents.core('a').view().why('db')!.slots
  const [waiting] = slots.filter(({ member }) => member === undefined)
  assert.match(waiting!.candidates[0]!.refusal!, `port ${lost.api}: is taken by another allocation`)
  const planned = agents
    .core('a')
    .view()
    .plan(service('db', 2, { stable: true }), null)
  const waits = 'slots' in planned ? planned.slots.flatMap(({ waitsFor }) => waitsFor ?? []) : []
  assert.match(waits.join(), `port ${lost.api}: is taken by another allocation`)
  agents.ask('a', { type: 'delete-job', job: 'rival', ifMatch: null, copies: null })
  agents.advance(60 * second)
  assert.equal(
    held(agents)
      .map(({ api }) => api)
      .sort(),
    [first!.api, other!.api].sort(),
  )
})

ports.run()
