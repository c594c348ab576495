import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const disks = suite('old disks')

function cluster(): Agents {
  const agents = new Agents({ startMs: 1_700_000_000_000 })
  for (const member of 'abc') agents.start(member)
  agents.advance(10_000)
  return agents
}

function restart(agents: Agents, whileOff = () => {}): void {
  agents.kill('c')
  agents.advance(2000)
  whileOff()
  agents.start('c')
  agents.advance(20_000)
}

function set(agents: Agents, changes: object): void {
  agents.ask('c', { type: 'set-variables', changes, copies: null })
  agents.advance(3000)
}

const isReported = (agents: Agents) => agents.core('a').view().node('c').body.wasRolledBack === true

const lostWork = {
  'a write': (agents) => set(agents, { x: 'new' }),
  'a start': (agents) => restart(agents),
  'an instance': (agents) => {
    agents.submit('a', { id: 'all', type: 'system' })
    agents.advance(20_000)
  },
}

for (const [name, work] of Object.entries(lostWork)) {
  disks(`a disk that lacks ${name} is reported until the next start`, () => {
    const agents = cluster()
    const restore = agents.copyDisk('c')
    work(agents)
    restart(agents, restore)
    assert.ok(isReported(agents))
    assert.is(agents.core('c').parts.replica.disk, 'current')
    restart(agents)
    assert.not(isReported(agents))
  })

  disks(`a crash after ${name} is not reported`, () => {
    const agents = cluster()
    work(agents)
    restart(agents)
    assert.not(isReported(agents))
  })
}

disks('it is found after restarts without peers, and no write of either history is lost', () => {
  const agents = cluster()
  set(agents, { edited: 'old', deleted: 'old' })
  const restore = agents.copyDisk('c')
  restart(agents)
  set(agents, { edited: 'new', deleted: null, added: 'new' })
  agents.network.partition(['a', 'b'], ['c'])
  restart(agents, restore)
  for (let i = 1; i <= 12; i++) set(agents, { alone: `${i}` })
  for (let i = 0; i < 2; i++) restart(agents)
  agents.network.healAll()
  agents.advance(30_000)
  assert.ok(isReported(agents) && agents.areEqual())
  const values = ['edited', 'deleted', 'added', 'alone'].map(
    (name) => agents.core('c').view().variable(name)?.value,
  )
  assert.equal(values, ['new', undefined, 'new', '12'])
})

const constraints = [{ attribute: 'node.id', operator: '=', value: 'c' }]

disks('it is found if the agent restarts before it knows the time', () => {
  const agents = cluster()
  agents.submit('a', { id: 'work', type: 'batch', restart: { attempts: 0 }, constraints })
  while (!agents.journalKeys('c').some((key) => key.includes('work.0'))) agents.advance(1)
  const restore = agents.copyDisk('c')
  agents.advance(20_000)
  agents.powerOff('c')
  restore()
  agents.network.partition(['a', 'b'], ['c'])
  agents.start('c')
  agents.advance(10_000)
  agents.kill('c')
  agents.start('c')
  agents.advance(3000)
  agents.network.healAll()
  agents.advance(20_000)
  assert.equal([isReported(agents), agents.starts.length], [true, 1])
})

disks('a batch keeps its last try if the peers show that the newer disk has not used it', () => {
  const agents = cluster()
  agents.submit('a', { id: 'work', type: 'batch', restart: { attempts: 1 }, constraints })
  agents.advance(5000)
  const restore = agents.copyDisk('c')
  set(agents, { x: 'new' })
  agents.powerOff('c')
  restore()
  agents.start('c')
  agents.advance(60_000)
  assert.ok(isReported(agents))
  assert.equal([agents.starts.length, agents.tasks()], [2, ['work.0@c']])
})

disks('an old disk does not report a write that the node itself has replaced', () => {
  const agents = cluster()
  set(agents, { x: 'old' })
  const restore = agents.copyDisk('c')
  restart(agents)
  set(agents, { x: 'new' })
  for (let i = 0; i < 10; i++) {
    agents.ask('a', { type: 'set-variables', changes: { x: `${i}` }, copies: null })
    agents.advance(200)
  }
  restart(agents, restore)
  assert.equal(agents.core('a').view().keys('conflict/'), [])
})

disks.run()
