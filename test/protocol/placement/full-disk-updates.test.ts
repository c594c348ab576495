/** Updates and restarts of a service on a node whose disk is full. */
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
  agents.submit('b', version('1', { ...fields, ...onA }))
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

updates('a restart that lacks space says so, and uses no attempt', () => {
  const agents = runOnFullDisk({ restart: { attempts: 1 } })
  const task = () => agents.core('b').view().allocations({ job: 'web' }).at(-1)!.body.tasks[0]!
  const [running] = agents.tasks((id) => id)
  agents.startRefusal = { code: 'space-missing', detail: 'no space left on device' }
  agents.exit('a', running!.split('@')[0]!, 1)
  agents.advance(30 * second)
  assert.is(task().cause?.code, 'space-missing')
  agents.startRefusal = undefined
  agents.advance(2 * second)
  assert.equal([agents.tasks((id) => id), task().restarts], [[running], 1])
})

updates.run()
