import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { stampAt } from '../../protocol/base/id.ts'
import type { Value } from '../../protocol/base/value.ts'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'
import { makeRecord } from '../../scripts/testbed/worlds/replicas.ts'

const leaving = suite('protocol leaving')
const second = 1000

/** Four agents with twelve slots between them. The disks are slower than the time that a farewell takes. */
function cluster(): Agents {
  const agents = new Agents({ diskMs: 400 })
  for (const member of ['a', 'b', 'c', 'd']) agents.start(member)
  agents.advance(10 * second)
  agents.submit('a', { id: 'web', count: 12 })
  agents.advance(30 * second)
  assert.is(agents.tasks().length, 12)
  assert.ok(agents.tasks().some((task) => task.endsWith('@d')))
  return agents
}

leaving(
  'an agent with a slow disk that keeps its tasks ends once all know that it comes back',
  () => {
    const agents = cluster()
    const [before, starts] = [agents.tasks(), agents.starts.length]
    agents.tell('d', { type: 'leave-requested', keepTasks: true })
    const { awayUntil } = agents.core('d').view().node('d')!.body!
    assert.is(awayUntil, agents.now + agents.config.awayMs)
    agents.advance(30 * second)
    assert.not(agents.network.isRunning('d'))
    agents.start('d')
    agents.advance(30 * second)
    assert.equal(agents.tasks(), before)
    assert.is(agents.starts.length, starts)
  },
)

leaving(
  'an agent with a slow disk that stops its tasks ends once all know that it has left',
  () => {
    const agents = cluster()
    agents.tell('d', { type: 'leave-requested', keepTasks: false })
    agents.advance(5 * second)
    assert.not(agents.network.isRunning('d'))
    for (const other of ['a', 'b', 'c'])
      assert.is(agents.core(other).view().memberState('d'), 'left')
  },
)

leaving('a departure that was heard and missed the disk ends with a restart', () => {
  const agents = cluster()
  const seesItLeave = (at: string) => agents.core(at).view().node('d')!.body!.isLeaving
  agents.fillDisk('d', true)
  agents.tell('d', { type: 'leave-requested', keepTasks: false })
  while (!seesItLeave('a') && agents.network.isRunning('d')) agents.advance(10)
  assert.ok(seesItLeave('a'))
  agents.kill('d')
  agents.start('d')
  agents.advance(10 * second)
  assert.equal(agents.members().filter(seesItLeave), [])
})

leaving('an agent does not correct the record of another one with the same id for ever', () => {
  const agents = cluster()
  const record = () => agents.core('d').view().node('d')!.body!
  const body = { ...record(), host: 'twin' } as unknown as Value
  const hosts = Array.from({ length: 20 }, (_, round) => {
    agents.advance(100)
    const [counter, stamp] = [2 ** 40 + 1000 * round, stampAt(agents.now + 1)]
    const records = [makeRecord({ author: 'd', key: 'node/d', counter, stamp, body })]
    const message = { type: 'introduce', isNew: false, records } as const
    agents.tell('d', { type: 'message-received', from: 'a', message })
    return record().host
  })
  assert.equal([hosts[0], hosts.at(-1)], ['d', 'twin'])
})

leaving('a node that leaves still says so after another change of its record', () => {
  const agents = cluster()
  const record = () => agents.core('d').view().node('d')!.body!
  const node = { ...record(), labels: { rack: 'new' } }
  agents.tell('d', { type: 'leave-requested', keepTasks: false })
  agents.tell('d', { type: 'node-changed', node })
  assert.equal([record().labels, record().isLeaving], [node.labels, true])
})

/** Lets some of four agents leave together. Returns the fewest healthy instances meanwhile, and how long it took. */
function leave(members: readonly string[], constraints: readonly object[] = []) {
  const agents = new Agents()
  for (const member of ['a', 'b', 'c', 'd']) agents.start(member)
  agents.advance(10 * second)
  const process = { command: ['sleep', '1000'] }
  const tasks = [{ name: 'main', process, ports: [{ name: 'http' }] }]
  const services = [{ name: 'web', port: 'http' }]
  agents.submit('a', { id: 'web', count: 8, services, tasks, constraints })
  agents.advance(30 * second)
  const healthy = () =>
    agents
      .core('a')
      .view()
      .service('web')!
      .endpoints.filter((each) => each.healthy).length
  assert.is(healthy(), 8)
  assert.ok(agents.tasks().some((task) => task.endsWith('@d')))
  const leftAt = agents.now
  let least = 8
  for (const member of members) agents.tell(member, { type: 'leave-requested', keepTasks: false })
  while (members.some((member) => agents.network.isRunning(member))) {
    agents.advance(10)
    least = Math.min(least, healthy())
  }
  return { least, tookMs: agents.now - leftAt }
}

leaving('the services of a node go on until others have taken over, and it ends as soon', () => {
  // Nobody can take over what may run only there, so its agent waits for nobody.
  const alone = leave(['d'], [{ attribute: 'node.name', operator: '=', value: 'd' }])
  assert.is(alone.least, 0)
  for (const members of [['d'], ['b', 'c', 'd']]) {
    const { least, tookMs } = leave(members)
    assert.is(least, 8)
    assert.ok(tookMs < alone.tookMs + 0.2 * second, `${tookMs} ms, not ${alone.tookMs}`)
  }
})

leaving('an agent whose disk is full leaves all the same', () => {
  const agents = cluster()
  agents.fillDisk('d', true)
  agents.tell('d', { type: 'leave-requested', keepTasks: true })
  agents.advance(5 * second)
  assert.not(agents.network.isRunning('d'))
})

leaving.run()
