/** A node that reaches nobody is slow to do what cannot be undone, and does it after a stated wait. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const isolation = suite('protocol/placement/isolation')
const second = 1000
const minute = 60 * second

function cluster(members: string, startMs?: number): Agents {
  const agents = new Agents({ seed: 2, startMs })
  for (const member of members) agents.start(member, { memory: 1024 })
  agents.advance(5 * second)
  return agents
}

function tasksOf(name: string, memory = 32) {
  return [{ name: 'main', process: { command: [name] }, resources: { memory } }]
}

/** Returns a function that lists the slots that have started on the member since this call. */
function startsOn(agents: Agents, member: string): () => string[] {
  const before = agents.starts.length
  return () => agents.starts.slice(before).flatMap(({ at, slot }) => (at === member ? slot : []))
}

function bootWithoutNetwork(agents: Agents, member: string, others: string): void {
  for (const other of others) agents.network.cut(member, other)
  agents.start(member)
}

const noteOf = (agents: Agents, member: string, job: string): string =>
  agents.core(member).view().why(job)!.note ?? ''

function withOldState(members: string, off: string, startMs?: number): Agents {
  const agents = cluster(members, startMs)
  agents.submit('a', { id: 'gone', count: members.length })
  agents.submit('a', { id: 'purge', type: 'batch', schedule: { every: '1m' } })
  agents.advance(15 * second)
  for (const member of off) agents.powerOff(member)
  for (const job of ['gone', 'purge'])
    agents.ask('a', { type: 'delete-job', job, ifMatch: null, copies: null })
  agents.advance(10 * minute)
  return agents
}

isolation('a node that boots without a network starts only its own service instances', () => {
  const agents = withOldState('abc', 'c')
  const starts = startsOn(agents, 'c')
  bootWithoutNetwork(agents, 'c', 'ab')
  agents.advance(2 * minute)
  assert.is(starts().length, 1)
  assert.match(starts()[0]!, /^gone/)
  for (const job of ['gone', 'purge'])
    assert.match(noteOf(agents, 'c', job), /c has not reached its cluster .* until 1970-/)
  agents.network.healAll()
  agents.advance(2 * minute)
  assert.is(starts().length, 1)
  assert.equal(agents.tasks(), [])
})

isolation('two of five that boot together know no more than one', () => {
  const agents = withOldState('abcde', 'de')
  const before = agents.starts.length
  for (const member of 'de') bootWithoutNetwork(agents, member, 'abc')
  agents.advance(2 * minute)
  assert.is(agents.starts.length - before, 2)
})

for (const off of ['e', 'de'])
  isolation(`a clock that was lost in the boot does not end the wait of ${off}`, () => {
    const agents = withOldState('abcde', off, Date.UTC(2030, 0))
    const before = agents.starts.length
    for (const member of off) {
      agents.setClock(member, -600 * minute)
      bootWithoutNetwork(agents, member, 'abcde'.replace(off, ''))
    }
    agents.advance(2 * minute)
    assert.is(agents.starts.length - before, off.length)
    agents.advance(2 * minute)
    assert.ok(agents.starts.length - before > off.length, 'the wait ends')
  })

isolation('in an even split, no side starts scheduled runs before the wait is over', () => {
  const agents = cluster('abcd')
  agents.submit('a', { id: 'pay', type: 'batch', schedule: { every: '1m' } })
  agents.advance(15 * second)
  for (const one of 'ab') for (const other of 'cd') agents.network.cut(one, other)
  const before = agents.starts.length
  agents.advance(2 * minute)
  assert.is(agents.starts.length, before)
  agents.advance(3 * minute)
  assert.ok(agents.starts.length > before)
})

isolation('the last node takes a new job at once, and all old ones after the wait', () => {
  const agents = cluster('abc')
  agents.submit('a', { id: 'web', count: 3, tasks: tasksOf('web') })
  agents.advance(15 * second)
  for (const member of 'abc') agents.powerOff(member)
  agents.start('c')
  agents.advance(20 * second)
  agents.submit('c', { id: 'new', tasks: tasksOf('new') })
  agents.advance(second)
  assert.is(agents.running('new').length, 1)
  assert.is(agents.running('web').length, 1)
  agents.advance(agents.config.isolatedWaitMs - 20 * second)
  assert.is(agents.running('web').length, 3)
})

isolation('a node that boots next to the only survivor does not wait', () => {
  const agents = cluster('abcde')
  agents.submit('a', { id: 'w', count: 5, tasks: tasksOf('w', 400) })
  agents.advance(15 * second)
  for (const member of 'bcde') agents.powerOff(member)
  agents.advance(4 * minute)
  agents.start('b')
  agents.advance(20 * second)
  assert.is(agents.running('w').length, 4)
  assert.not.match(noteOf(agents, 'b', 'w'), /has not reached/)
})

for (const stop of ['shutdown', 'power cut'])
  isolation(`after a ${stop}, a majority does not repeat the runs of the last node`, () => {
    const agents = cluster('abc')
    const turnOff = (member: string) =>
      stop === 'shutdown'
        ? agents.tell(member, { type: 'leave-requested', keepTasks: false })
        : agents.powerOff(member)
    agents.submit('a', {
      id: 'pay',
      type: 'batch',
      schedule: { every: '1m' },
      restart: { attempts: 0 },
    })
    agents.advance(15 * second)
    for (const member of 'bc') turnOff(member)
    agents.advance(5 * minute - (agents.now % minute) + 5 * second)
    turnOff('a')
    agents.advance(10 * second)
    assert.ok(agents.starts.some(({ at }) => at === 'a'))
    for (const member of 'bc') agents.start(member)
    agents.advance(minute)
    const note = noteOf(agents, 'b', 'pay')
    agents.start('a')
    const before = agents.starts.length
    agents.advance(70 * second)
    const slots = agents.starts.map(({ slot }) => slot)
    assert.equal(slots, [...new Set(slots)])
    assert.ok(slots.length > before, 'the schedule goes on')
    assert.match(note, /was off, .* until 1970-/)
  })

isolation('a node that restarts next to one that stayed up runs batches at once', () => {
  const agents = cluster('abc')
  agents.submit('a', {
    id: 'pay',
    type: 'batch',
    schedule: { every: '1m' },
    restart: { attempts: 0 },
  })
  agents.advance(15 * second)
  for (const member of 'ab') agents.powerOff(member)
  agents.advance(5 * second)
  agents.start('b')
  agents.advance(10 * second)
  assert.not.match(noteOf(agents, 'b', 'pay'), /waits for/)
})

isolation('a batch is not begun again after a reboot before the others are heard', () => {
  const agents = cluster('abc')
  agents.submit('a', { id: 'once', type: 'batch' })
  agents.advance(15 * second)
  const host = agents.starts[0]!.at
  agents.powerOff(host)
  agents.advance(20 * second)
  const next = agents.starts[1]!
  agents.exit(next.at, next.allocation, 0)
  bootWithoutNetwork(agents, host, 'abc'.replace(host, ''))
  agents.advance(minute)
  agents.network.healAll()
  agents.advance(minute)
  assert.is(agents.starts.length, 2)
})

isolation('a cluster of one node does not wait, also if it was larger', () => {
  const agents = cluster('ab')
  agents.tell('b', { type: 'leave-requested', keepTasks: false })
  agents.advance(5 * second)
  agents.submit('a', { id: 'tick', type: 'batch', schedule: { every: '10s' } })
  agents.advance(second)
  agents.powerOff('a')
  const starts = startsOn(agents, 'a')
  agents.start('a')
  agents.advance(15 * second)
  assert.ok(starts().length > 0)
})

function withScarceRoom(): Agents {
  const agents = cluster('abc')
  const constraints = [{ attribute: 'node.name', operator: 'unique' }]
  agents.ask('a', { type: 'set-preemption', isOn: true, copies: null })
  const work = { type: 'batch', priority: 20, constraints, tasks: tasksOf('work', 500) }
  agents.submit('a', { id: 'work', count: 3, ...work })
  agents.advance(2 * second)
  agents.submit('a', { id: 'web', count: 3, priority: 80, tasks: tasksOf('web', 400) })
  agents.advance(15 * second)
  return agents
}

isolation('nothing is preempted while the switch is off for a minute', () => {
  const agents = withScarceRoom()
  const before = agents.tasks()
  for (const member of 'abc') agents.network.silence(member)
  agents.advance(minute)
  assert.equal(agents.tasks(), before)
  assert.match(noteOf(agents, 'a', 'web'), /a reaches too few other nodes/)
  agents.network.healAll()
  agents.advance(30 * second)
  assert.equal(agents.tasks(), before)
})

isolation('the last node preempts after the wait', () => {
  const agents = withScarceRoom()
  for (const member of 'bc') agents.powerOff(member)
  agents.advance(agents.config.isolatedWaitMs + 20 * second)
  assert.is(agents.running('web').length, 2)
})

isolation('the loss of one node of three preempts at once', () => {
  const agents = withScarceRoom()
  agents.powerOff('c')
  agents.advance(6 * second)
  assert.is(agents.running('web').length, 3)
})

isolation('an isolated node replaces services at once, but repeats no batch and no run', () => {
  const agents = cluster('abc')
  agents.submit('a', { id: 'web', count: 3 })
  agents.submit('a', { id: 'work', type: 'batch', count: 3 })
  agents.submit('a', { id: 'tick', type: 'batch', schedule: { every: '30s' } })
  agents.advance(15 * second)
  const starts = startsOn(agents, 'c')
  agents.network.silence('c')
  agents.advance(15 * second)
  assert.is(starts().length, 2)
  agents.advance(2 * minute)
  assert.ok(
    starts().every((slot) => slot.startsWith('web')),
    starts().join(),
  )
  agents.advance(2 * minute)
  assert.ok(starts().some((slot) => slot.startsWith('tick')))
})

isolation.run()
