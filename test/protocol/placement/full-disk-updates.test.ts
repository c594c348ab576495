/** An update must not stop an instance for a successor that a node with a full disk would refuse. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { raise } from '../../../protocol/records/condition.ts'
import { nodeConditions } from '../../../protocol/records/node-conditions.ts'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const updates = suite('protocol/placement/full-disk-updates')
const second = 1000
const onA = { constraints: [{ attribute: 'node.name', operator: '=', value: 'a' }] }

function version(seconds: string, fields: object) {
  return {
    id: 'web',
    tasks: [{ name: 'main', process: { command: ['sleep', seconds] } }],
    ...fields,
  }
}

function setFull(agents: Agents, isFull: boolean): void {
  const { conditions: _, ...node } = agents.core('a').view().nodeBody('a')!
  const conditions = [raise(nodeConditions.diskFull, 'the disk refuses writes')]
  agents.fillDisk('a', isFull)
  agents.tell('a', { type: 'node-changed', node: { ...node, ...(isFull && { conditions }) } })
  agents.advance(5 * second)
}

function runOnFullDisk(fields: object): Agents {
  const agents = new Agents()
  for (const member of 'abc') agents.start(member)
  agents.advance(5 * second)
  agents.submit('b', version('1', { ...onA, ...fields }))
  agents.advance(15 * second)
  setFull(agents, true)
  return agents
}

for (const order of ['start-first', 'stop-first']) {
  const update = { order, minHealthy: 0 }

  updates(`${order}: the old version runs until its node has space for the new one`, () => {
    const agents = runOnFullDisk({ update })
    agents.submit('b', version('2', { update, ...onA }))
    agents.advance(30 * second)
    assert.equal(agents.running('web'), ['sleep 1'])
    setFull(agents, false)
    agents.advance(30 * second)
    assert.equal(agents.running('web'), ['sleep 2'])
  })

  updates(`${order}: the update goes on if another node can take the instance`, () => {
    const agents = runOnFullDisk({ update })
    agents.submit('b', version('2', { update }))
    agents.advance(30 * second)
    assert.equal(agents.running('web'), ['sleep 2'])
  })
}

updates('stop-first: the old version runs on while the only node for the new one is full', () => {
  const update = { order: 'stop-first', minHealthy: 0 }
  const onB = { constraints: [{ attribute: 'node.name', operator: '=', value: 'b' }] }
  const agents = runOnFullDisk({ update, ...onB })
  agents.submit('b', version('2', { update, ...onA }))
  agents.advance(30 * second)
  assert.equal(agents.running('web'), ['sleep 1'])
  setFull(agents, false)
  agents.advance(30 * second)
  assert.equal(agents.running('web'), ['sleep 2'])
})

updates('a system job keeps its old version on the full node, and the others go on', () => {
  const agents = runOnFullDisk({ type: 'system', constraints: [] })
  agents.submit('b', version('2', { type: 'system' }))
  agents.advance(60 * second)
  assert.equal(agents.running('web').sort(), ['sleep 1', 'sleep 2', 'sleep 2'])
  setFull(agents, false)
  agents.advance(30 * second)
  assert.equal(agents.running('web'), Array(3).fill('sleep 2'))
})

updates('an unstable instance that misses its deadline on a full disk names the disk', () => {
  const agents = runOnFullDisk({ update: { minHealthyTime: '30s', healthyDeadline: '60s' } })
  const [{ allocation }] = agents.starts
  agents.exit('a', allocation, 1)
  agents.advance(60 * second)
  assert.match(agents.core('b').view().allocation(allocation)!.body.reason!, /in time .* its disk/)
})

updates.run()
