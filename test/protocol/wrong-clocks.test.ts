/** Whole agents on machines whose clocks are wrong, from the start or from some moment on. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'

const clocks = suite('wrong clocks')

const second = 1000
const minute = 60 * second
const hour = 60 * minute
const day = 24 * hour
const year = 365 * day
/** In 2027. */
const startMs = 1_800_000_000_000

const wrong: readonly [name: string, aheadMs: number][] = [
  ['five minutes ahead', 5 * minute],
  ['two years ahead', 2 * year],
  ['a minute and a half behind', -1.5 * minute],
  ['three days behind', -3 * day],
  ['in 1970', -57 * year],
]

function cluster(...members: string[]): Agents {
  const agents = new Agents({ startMs })
  for (const member of members) agents.start(member)
  agents.advance(4 * second)
  return agents
}

/** Jobs of one slot each, submitted there. */
function submitMany(agents: Agents, at: string, prefix: string, count: number): string[] {
  const ids = Array.from({ length: count }, (_, i) => `${prefix}${i}`)
  for (const id of ids) agents.submit(at, { id })
  return ids
}

function jobsAt(agents: Agents, member: string): string[] {
  return agents
    .core(member)
    .view()
    .jobs()
    .map(({ id }) => id)
    .sort()
}

/** Each slot runs once, everywhere that is what is known, and all hold the same. */
function isAtRest(agents: Agents, jobs: readonly string[]): boolean {
  const running = agents.tasks().map((task) => task.split('@')[0])
  const expected = jobs.map((job) => `${job}.0`).sort()
  return (
    JSON.stringify(running) === JSON.stringify(expected) &&
    agents.areEqual() &&
    agents.network.running().every((member) => {
      const views = agents.core(member).view().jobs()
      return views.length === jobs.length && views.every(({ healthy }) => healthy === 1)
    })
  )
}

function assertRest(agents: Agents, jobs: readonly string[], withinMs: number): void {
  if (agents.network.until(() => isAtRest(agents, jobs), withinMs)) return
  const seen = agents.network.running().map((member) => `${member}: ${jobsAt(agents, member)}`)
  assert.unreachable(`not at rest:\n${seen.join('\n')}\nrunning: ${agents.tasks()}`)
}

for (const [name, aheadMs] of wrong) {
  clocks(`who joins with a clock ${name} holds nobody up, and is heard`, () => {
    const agents = cluster('a', 'b', 'c')
    agents.start('d', {}, aheadMs)
    agents.advance(3 * second)
    const jobs = submitMany(agents, 'a', 'm', 12)
    assertRest(agents, jobs, 10 * second)
    assertRest(agents, [...jobs, ...submitMany(agents, 'd', 'n', 6)], 10 * second)
  })

  clocks(`of two, who joins with a clock ${name} follows the other`, () => {
    const agents = cluster('a')
    const jobs = submitMany(agents, 'a', 'm', 3)
    agents.advance(second)
    agents.start('b', {}, aheadMs)
    agents.advance(3 * second)
    assertRest(agents, [...jobs, ...submitMany(agents, 'b', 'n', 3)], 15 * second)
  })

  clocks(
    `what was submitted to one alone with a clock ${name} is known to those whom it meets`,
    () => {
      const agents = new Agents({ startMs })
      agents.start('d', {}, aheadMs)
      agents.advance(2 * second)
      const jobs = submitMany(agents, 'd', 'alone', 3)
      agents.advance(5 * second)
      for (const member of ['a', 'b', 'c']) agents.network.cut(member, 'd')
      for (const member of ['a', 'b', 'c']) agents.start(member)
      agents.advance(4 * second)
      jobs.push(...submitMany(agents, 'a', 'm', 3))
      agents.advance(2 * second)
      agents.network.healAll()
      assertRest(agents, jobs, 40 * second)
    },
  )

  clocks(`a clock that is set to ${name} for a while changes nothing`, () => {
    const agents = cluster('a', 'b', 'c', 'd')
    const jobs = submitMany(agents, 'a', 'm', 8)
    assertRest(agents, jobs, 10 * second)
    for (const job of jobs.splice(0, 4))
      agents.ask('b', { type: 'delete-job', job, ifMatch: null, copies: null })
    assertRest(agents, jobs, 10 * second)
    agents.setClock('d', aheadMs)
    jobs.push(...submitMany(agents, 'd', 'n', 3))
    assertRest(agents, jobs, 10 * second)
    agents.advance(5 * second)
    agents.setClock('d', 0)
    jobs.push(...submitMany(agents, 'd', 'o', 3))
    assertRest(agents, jobs, 10 * second)
  })

  clocks(`an agent that is restarted while its clock is ${name} goes on as before`, () => {
    const agents = cluster('a', 'b', 'c', 'd')
    const jobs = submitMany(agents, 'a', 'm', 8)
    assertRest(agents, jobs, 10 * second)
    for (const job of jobs.splice(0, 4))
      agents.ask('b', { type: 'delete-job', job, ifMatch: null, copies: null })
    assertRest(agents, jobs, 10 * second)
    agents.setClock('d', aheadMs)
    agents.kill('d')
    agents.start('d')
    agents.advance(3 * second)
    assertRest(agents, [...jobs, ...submitMany(agents, 'd', 'n', 3)], 20 * second)
  })
}

/** Jobs of one cluster, four of them deleted again. */
function cluster4(agents: Agents): string[] {
  const jobs = submitMany(agents, 'a', 'm', 8)
  assertRest(agents, jobs, 10 * second)
  for (const job of jobs.splice(0, 4))
    agents.ask('b', { type: 'delete-job', job, ifMatch: null, copies: null })
  assertRest(agents, jobs, 10 * second)
  return jobs
}

function timeIsRight(agents: Agents): boolean {
  return agents.network
    .running()
    .every((member) => Math.abs(agents.core(member).view().time() - agents.now) < 2 * second)
}

for (const [name, aheadMs] of wrong) {
  clocks(
    `a whole site that started with clocks ${name} goes on when they are set, and who joins is heard`,
    () => {
      const agents = new Agents({ startMs })
      for (const member of ['a', 'b', 'c']) agents.start(member, {}, aheadMs)
      agents.advance(4 * second)
      const jobs = cluster4(agents)
      for (const member of ['a', 'b', 'c']) {
        agents.advance(3 * second)
        agents.setClock(member, 0)
      }
      agents.advance(90 * second)
      // Together they go forward only.
      assert.is(timeIsRight(agents), aheadMs < 0)
      assertRest(agents, jobs, 10 * second)
      agents.start('d', {}, 0)
      agents.advance(3 * second)
      assertRest(agents, [...jobs, ...submitMany(agents, 'd', 'n', 3)], 20 * second)
    },
  )

  clocks(
    `a whole site with clocks ${name} is restarted with the right ones, at once and one by one`,
    () => {
      const agents = new Agents({ startMs })
      for (const member of ['a', 'b', 'c']) agents.start(member, {}, aheadMs)
      agents.advance(4 * second)
      const jobs = cluster4(agents)
      for (const member of ['a', 'b', 'c']) agents.kill(member)
      agents.advance(minute)
      for (const member of ['a', 'b', 'c']) agents.start(member, {}, 0)
      agents.advance(12 * second)
      jobs.push(...submitMany(agents, 'c', 'n', 3))
      assertRest(agents, jobs, 20 * second)
      for (const member of ['a', 'b', 'c']) {
        agents.kill(member)
        agents.start(member, {}, 0)
        agents.advance(5 * second)
      }
      agents.start('d', {}, 0)
      agents.advance(3 * second)
      assertRest(agents, [...jobs, ...submitMany(agents, 'd', 'o', 3)], 20 * second)
    },
  )

  clocks(
    `a journal of a clock ${name} is read with the right one, alone and then with others`,
    () => {
      const agents = new Agents({ startMs })
      agents.start('d', {}, aheadMs)
      agents.advance(2 * second)
      const jobs = submitMany(agents, 'd', 'alone', 4)
      assertRest(agents, jobs, 5 * second)
      const [gone = ''] = jobs.splice(0, 1)
      agents.ask('d', { type: 'delete-job', job: gone, ifMatch: null, copies: null })
      agents.advance(second)
      agents.kill('d')
      agents.advance(second)
      agents.start('d', {}, 0)
      agents.advance(15 * second)
      assertRest(agents, jobs, 5 * second)
      for (const member of ['a', 'b', 'c']) agents.network.cut(member, 'd')
      for (const member of ['a', 'b', 'c']) agents.start(member)
      agents.advance(4 * second)
      jobs.push(...submitMany(agents, 'a', 'm', 3))
      agents.advance(2 * second)
      agents.network.healAll()
      assertRest(agents, jobs, 40 * second)
      assertRest(agents, [...jobs, ...submitMany(agents, 'd', 'n', 3)], 20 * second)
    },
  )
}

clocks('a machine that stood still for hours comes back to the time of the others', () => {
  for (const aheadMs of [0, 5 * minute, -2 * hour]) {
    const agents = cluster('a', 'b', 'c', 'd')
    const jobs = cluster4(agents)
    agents.sleep('d', 2 * hour)
    agents.setClock('d', aheadMs)
    agents.advance(3 * second)
    assertRest(agents, [...jobs, ...submitMany(agents, 'd', 'n', 3)], 40 * second)
    assert.ok(timeIsRight(agents))
    const said = agents.core('a').view().node('d')?.body?.clockAheadMs
    assert.is(Math.round((said ?? 0) / minute), aheadMs / minute)
  }
})

clocks('a machine that is alone and slept follows its clock, once that has been steady', () => {
  const agents = new Agents({ startMs })
  agents.start('a')
  agents.advance(4 * second)
  agents.sleep('a', 8 * hour)
  assert.not(timeIsRight(agents))
  agents.advance(2 * minute)
  assert.ok(timeIsRight(agents))
  assertRest(agents, submitMany(agents, 'a', 'm', 3), 5 * second)
})

clocks('who goes away for a moment is waited for, whatever its clock says', () => {
  for (const [, aheadMs] of wrong) {
    const agents = cluster('a', 'b', 'c')
    agents.start('d', {}, aheadMs)
    agents.advance(5 * second)
    const jobs = submitMany(agents, 'a', 'm', 12)
    assertRest(agents, jobs, 10 * second)
    const before = agents.tasks()
    assert.ok(before.some((task) => task.endsWith('@d')))
    agents.tell('d', { type: 'leave-requested', keepTasks: true })
    agents.advance(second)
    agents.kill('d')
    agents.advance(30 * second)
    agents.start('d')
    assertRest(agents, jobs, 10 * second)
    assert.equal(agents.tasks(), before)
    agents.tell('d', { type: 'leave-requested', keepTasks: true })
    agents.advance(second)
    agents.powerOff('d')
    agents.advance(90 * second)
    assertRest(agents, jobs, 10 * second)
  }
})

/** As a board does that has no battery for its clock, and begins with the time at which it went off. */
const offMs = 40 * minute
for (const [name, aheadMs] of [...wrong, ['as when it went off', -offMs] as const])
  clocks(
    `who was off when jobs were deleted, and comes back with a clock ${name}, has no say`,
    () => {
      const agents = new Agents({ startMs, config: { tombstoneTtlMs: 10 * minute } })
      for (const member of ['a', 'b', 'c', 'd']) agents.start(member)
      agents.advance(4 * second)
      const jobs = submitMany(agents, 'a', 'm', 6)
      assertRest(agents, jobs, 10 * second)
      agents.powerOff('d')
      agents.advance(5 * second)
      for (const job of jobs.splice(0, 3))
        agents.ask('b', { type: 'delete-job', job, ifMatch: null, copies: null })
      agents.advance(offMs)
      agents.start('d', {}, aheadMs)
      assertRest(agents, jobs, 40 * second)
      agents.advance(minute)
      assertRest(agents, jobs, second)
    },
  )

clocks(
  'a member that followed its wrong clock while it was alone comes back to the cluster',
  () => {
    const agents = cluster('a', 'b', 'c')
    agents.start('d', {}, 2 * year)
    const jobs = submitMany(agents, 'a', 'm', 6)
    assertRest(agents, jobs, 20 * second)
    agents.network.partition(['d'], ['a', 'b', 'c'])
    agents.advance(2 * minute)
    agents.network.healAll()
    assertRest(agents, jobs, minute)
  },
)

clocks('a member that is cut off does not follow its own machine', () => {
  const agents = cluster('a', 'b', 'c')
  agents.setClock('c', 2 * year)
  agents.advance(second)
  agents.network.partition(['c'], ['a', 'b'])
  agents.advance(2 * minute)
  assert.ok(agents.core('c').view().time() < startMs + hour)
})

clocks('a machine that was known to be ahead is not believed after a restart', () => {
  const agents = cluster('a', 'b', 'c')
  agents.setClock('c', 2 * year)
  agents.advance(second)
  agents.network.partition(['c'], ['a', 'b'])
  agents.kill('c')
  agents.start('c', {}, 2 * year)
  agents.advance(20 * second)
  assert.ok(agents.core('c').view().time() < startMs + hour)
})

clocks('a member that starts alone with a clock far ahead deletes no ended batch', () => {
  const agents = cluster('a', 'b', 'c')
  agents.submit('a', { id: 'once', type: 'batch' })
  agents.advance(5 * second)
  const [{ member, body }] = agents.core('a').view().allocations()
  agents.exit(member, body.id, 0)
  agents.advance(2 * minute)
  agents.powerOff('c')
  agents.network.partition(['c'], ['a', 'b'])
  agents.start('c', {}, 2 * year)
  agents.advance(5 * minute)
  assert.equal(jobsAt(agents, 'c'), ['once'])
  agents.network.healAll()
  agents.advance(minute)
  for (const each of ['a', 'b', 'c']) assert.equal(jobsAt(agents, each), ['once'])
})

for (const [name, aheadMs] of wrong)
  clocks(`room that gets free on a member that has started ${name} is used`, () => {
    const agents = cluster('a', 'b', 'c')
    const tasks = [{ name: 'main', process: { command: ['sleep'] }, resources: { cpu: 3000 } }]
    agents.submit('a', { id: 'old', count: 3, tasks })
    agents.advance(20 * second)
    agents.kill('c')
    agents.start('c', {}, aheadMs)
    agents.advance(20 * second)
    agents.ask('a', { type: 'delete-job', job: 'old', ifMatch: null, copies: null })
    agents.advance(5 * second)
    const steward = (id: string) => agents.core('a').view().stewardOf(id)
    const id = ['new0', 'new1', 'new2', 'new3'].find((each) => steward(each) !== 'c')!
    agents.submit('a', { id, count: 3, tasks })
    agents.advance(10 * second)
    assert.is(agents.running(id).length, 3)
  })

clocks('a write survives if both of its holders take a wrong time after a restart', () => {
  const agents = cluster('a', 'b', 'c')
  agents.powerOff('c')
  agents.advance(10 * second)
  agents.submit('a', { id: 'web' })
  agents.advance(5 * second)
  for (const member of 'ab') agents.powerOff(member)
  agents.network.partition(['a', 'b'], ['c'])
  agents.start('a', {}, 2 * year)
  agents.advance(15 * second)
  for (const member of 'bc') agents.start(member)
  agents.advance(15 * second)
  agents.network.healAll()
  agents.advance(2 * minute)
  for (const member of 'abc') assert.equal(jobsAt(agents, member), ['web'], member)
})

for (const isRestarted of [false, true])
  clocks(
    `a real outage counts if the machines are behind the cluster, restart: ${isRestarted}`,
    () => {
      const agents = new Agents({ startMs, config: { tombstoneTtlMs: 10 * minute } })
      for (const member of 'abc') agents.start(member, {}, hour)
      agents.advance(4 * second)
      for (const id of ['kept', 'deleted']) agents.submit('a', { id })
      agents.advance(10 * second)
      for (const member of 'abc') agents.setClock(member, 0)
      agents.advance(10 * second)
      agents.powerOff('c')
      agents.ask('a', { type: 'delete-job', job: 'deleted', ifMatch: null, copies: null })
      agents.advance(25 * minute)
      if (isRestarted) {
        agents.kill('a')
        agents.start('a')
        agents.advance(30 * second)
      }
      agents.start('c')
      agents.advance(minute)
      for (const member of 'abc') assert.equal(jobsAt(agents, member), ['kept'], member)
    },
  )

clocks('a member whose peers were shut down deletes no ended batch by its own clock', () => {
  const agents = cluster('a', 'b', 'c')
  agents.submit('a', { id: 'once', type: 'batch' })
  agents.advance(5 * second)
  const [{ member, body }] = agents.core('a').view().allocations()
  agents.exit(member, body.id, 0)
  agents.advance(10 * second)
  for (const each of ['a', 'b']) agents.tell(each, { type: 'leave-requested', keepTasks: false })
  agents.advance(20 * second)
  agents.setClock('c', 2 * year)
  agents.advance(5 * minute)
  assert.equal([agents.network.running(), jobsAt(agents, 'c')], [['c'], ['once']])
})

clocks.run()
