/** A version that asks for less keeps the room and the quota of the old one until it has proved itself. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../../../scripts/testbed/worlds/agents.ts'
import { second, setQuota } from './scarce.ts'

const room = suite('protocol/placement/contention/revert-room')

function job(id: string, memory: number, fields = {}) {
  const main = { name: 'main', process: { command: [id] }, resources: { memory, cpu: 10 } }
  const update = { minHealthyTime: '20s' }
  return { id, tasks: [main], update, restart: { attempts: 0 }, ...fields }
}

function sizes(agents: Agents, id: string): number[] {
  const all = agents.core('a').view().allocations({ job: id })
  return all.filter(({ state }) => state === 'running').map(({ body }) => body.resources.memory)
}

const volumes = [{ name: 'data', size: 100 }]
const pinned = [{ attribute: 'node.id', operator: '=', value: 'a' }]
const stopFirst = { minHealthyTime: '20s', order: 'stop-first' }
const cases = {
  'a volume on a full node': { memory: 1000, fields: { volumes } },
  'a constraint on a full node': {
    memory: 1000,
    fields: { constraints: pinned, update: stopFirst },
  },
  'a volume under a quota': { memory: 8000, limit: 1000, fields: { volumes } },
  'a singleton under a quota': { memory: 8000, limit: 1000, fields: { singleton: true } },
  'a plain service under a quota': { memory: 8000, limit: 1000, fields: {} },
}

/** `shop/db` shrinks from 600 to 200 MiB, while slots of `shop/w` wait. */
function shrink({ memory, limit, fields }): Agents {
  const agents = new Agents({ seed: 1 })
  agents.start('a', { memory, disk: 1000 })
  agents.advance(20 * second)
  if (limit !== undefined) setQuota(agents, 'shop', { limit: { memory: limit } })
  agents.submit('a', job('shop/db', 600, fields))
  agents.advance(60 * second)
  agents.submit('a', job('shop/w', 200, { count: 6 }))
  agents.advance(10 * second)
  agents.submit('a', job('shop/db', 200, fields))
  agents.advance(10 * second)
  assert.ok(sizes(agents, 'shop/db').includes(200))
  return agents
}

for (const [name, setting] of Object.entries(cases)) {
  room(`${name}: a revert finds its room`, () => {
    const agents = shrink(setting)
    for (let i = 0; i < 60; i++) {
      const all = agents.core('a').view().allocations({ job: 'shop/db' })
      for (const { state, body } of all)
        if (state === 'running' && body.resources.memory === 200) agents.exit('a', body.id, 3)
      agents.advance(2 * second)
    }
    assert.equal(sizes(agents, 'shop/db'), [600])
    assert.is(sizes(agents, 'shop/w').length, 2)
  })

  room(`${name}: others get the room once the version has proved itself`, () => {
    const agents = shrink(setting)
    assert.is(sizes(agents, 'shop/w').length, 2)
    agents.advance(20 * second)
    assert.equal(sizes(agents, 'shop/db'), [200])
    assert.is(sizes(agents, 'shop/w').length, 4)
  })
}

for (const [name, { memory, limit, fields }] of Object.entries(cases))
  for (const how of ['automatic', 'manual'])
    room(`${name}: each instance finds room in the ${how} rollback`, () => {
      const agents = new Agents({ seed: 1 })
      agents.start('a', { memory: 2 * memory, disk: 1000 })
      agents.advance(20 * second)
      if (limit !== undefined) setQuota(agents, 'shop', { limit: { memory: 2 * limit } })
      const update = { ...stopFirst, parallel: 3, minHealthy: 0 }
      const db = (size: number, more = {}) =>
        job('shop/db', size, { ...fields, count: 3, update: { ...update, ...more } })
      agents.submit('a', db(600, { parallel: 1 }))
      agents.advance(60 * second)
      agents.submit('a', job('shop/w', 200, { count: 9 }))
      agents.advance(10 * second)
      agents.submit('a', db(200))
      agents.advance(10 * second)
      assert.equal(sizes(agents, 'shop/db'), [200, 200, 200])
      if (how === 'manual') agents.submit('a', db(600, { parallel: 1 }))
      else {
        const all = agents.core('a').view().allocations({ job: 'shop/db' })
        agents.exit('a', all.find(({ state }) => state === 'running')!.body.id, 3)
      }
      agents.advance(120 * second)
      assert.equal(sizes(agents, 'shop/db'), [600, 600, 600])
      assert.is(sizes(agents, 'shop/w').length, 1)
    })

for (const then of [600, 300])
  room(`a quota holds when a version that kept no room is replaced by ${then} MiB`, () => {
    const agents = new Agents({ seed: 1 })
    agents.start('a', { memory: 8000 })
    agents.advance(20 * second)
    setQuota(agents, 'shop', { limit: { memory: 2000 } })
    agents.submit('a', job('shop/db', 600, { count: 3 }))
    agents.advance(60 * second)
    agents.submit('a', job('shop/w', 200, { count: 5 }))
    const update = { ...stopFirst, parallel: 3, minHealthy: 0, keepsTrying: true }
    agents.submit('a', job('shop/db', 200, { count: 3, update }))
    agents.advance(15 * second)
    assert.is(sizes(agents, 'shop/w').length, 5)
    agents.submit('a', job('shop/db', then, { count: 3 }))
    agents.advance(200 * second)
    assert.equal(sizes(agents, 'shop/db').sort(), then === 600 ? [200, 200, 600] : [300, 300, 300])
  })

room('a revert restores an instance of a folder whose limit was lowered', () => {
  const agents = new Agents({ seed: 1 })
  agents.start('a', { memory: 8000, disk: 1000 })
  agents.advance(20 * second)
  agents.submit('a', job('shop/db', 600, { volumes }))
  agents.submit('a', job('shop/w', 200))
  agents.advance(60 * second)
  setQuota(agents, 'shop', { limit: { memory: 700 } })
  agents.submit('a', job('shop/db', 200, { volumes }))
  agents.advance(10 * second)
  const all = agents.core('a').view().allocations({ job: 'shop/db' })
  agents.exit('a', all.find(({ state }) => state === 'running')!.body.id, 3)
  agents.advance(60 * second)
  assert.equal(sizes(agents, 'shop/db'), [600])
})

room('a pinned job keeps the room of all instances that it replaces at once', () => {
  const agents = new Agents({ seed: 1 })
  agents.start('a', { memory: 2000 })
  agents.advance(20 * second)
  const update = { ...stopFirst, parallel: 3, minHealthy: 0 }
  const db = (size: number) => {
    const spec = job('shop/db', size, { count: 3, constraints: pinned, update })
    return { ...spec, tasks: [{ ...spec.tasks[0], stopDelay: '3s' }] }
  }
  agents.submit('a', db(600))
  agents.advance(60 * second)
  agents.submit('a', job('shop/w', 200, { count: 9 }))
  agents.submit('a', db(200))
  agents.advance(10 * second)
  agents.submit('a', db(600))
  agents.advance(120 * second)
  assert.equal(sizes(agents, 'shop/db'), [600, 600, 600])
})

room('a job that halves its size and doubles its count stays within its quota', () => {
  const agents = new Agents({ seed: 1 })
  agents.start('a', { memory: 8000 })
  agents.advance(20 * second)
  setQuota(agents, 'shop', { limit: { memory: 800 } })
  agents.submit('a', job('shop/w', 400, { count: 2 }))
  agents.advance(60 * second)
  agents.submit('a', job('shop/w', 200, { count: 4 }))
  agents.advance(120 * second)
  assert.equal(sizes(agents, 'shop/w'), [200, 200, 200, 200])
})

room.run()
