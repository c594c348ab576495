/** Schedules on machines that started with clocks two hours ahead, which somebody then sets right. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const lag = suite('schedule lag')

const second = 1000
const minute = 60 * second
const hour = 60 * minute
const startMs = Date.parse('2026-12-22T17:10:00Z')
const members = ['a', 'b', 'c']

function begun(aheadMs: number): Agents {
  const agents = new Agents({ startMs })
  for (const member of members) agents.start(member, {}, aheadMs)
  agents.advance(4 * second)
  return agents
}

function submit(agents: Agents, schedule: object, fields: object = {}): void {
  const tasks = [{ name: 'main', process: { command: ['crash', '500', '0'] } }]
  const restart = { attempts: 0 }
  agents.submit('a', { id: 'job', type: 'batch', schedule, restart, tasks, ...fields })
}

function setClocks(agents: Agents, aheadMs: number, which = members): void {
  for (const member of which) {
    agents.advance(second)
    agents.setClock(member, aheadMs)
  }
}

function advanceTo(agents: Agents, time: string): void {
  agents.advance(Date.parse(`2026-12-22T${time}Z`) - agents.now)
}

/** The right times at which runs began, in minutes, with the times that they were for. */
function startsOf(agents: Agents): string[] {
  return agents.starts.map(({ ms, slot }) => {
    const [, hours, minutes, seconds] = /T(..)(..)(..)Z/.exec(slot)!
    return `${new Date(ms).toISOString().slice(11, 16)} for ${hours}:${minutes}:${seconds}`
  })
}

function nextOf(agents: Agents, member = 'a'): string {
  const { nextAt } = agents.core(member).view().job('job')!.schedule!
  return new Date(nextAt!).toISOString().slice(11, 16)
}

const corrected: [what: string, schedule: object, correctedAt: string, until: string, string[]][] =
  [
    [
      'runs at its time, though it was submitted later by the clocks of then',
      { cron: '0 18 * * *' },
      '17:13',
      '18:20',
      ['18:00 for 18:00:00'],
    ],
    [
      'does not run a second time on a day on which it was early',
      { cron: '20 19 * * *' },
      '17:30',
      '19:40',
      ['17:20 for 19:20:00'],
    ],
    [
      'keeps its rhythm, and gives no run the name of an earlier one',
      { every: '30m' },
      '18:10',
      '20:40',
      [
        '17:30 for 19:30:00',
        '18:00 for 20:00:00',
        '18:30 for 18:30:00',
        '19:00 for 19:00:00',
        '19:30 for 19:30:01',
        '20:00 for 20:00:01',
        '20:30 for 20:30:00',
      ],
    ],
  ]

for (const [what, schedule, correctedAt, until, starts] of corrected)
  lag(`once the clocks are right, ${JSON.stringify(schedule)} ${what}`, () => {
    const agents = begun(2 * hour)
    submit(agents, schedule)
    advanceTo(agents, correctedAt)
    setClocks(agents, 0)
    advanceTo(agents, until)
    assert.equal(startsOf(agents), starts)
    assert.ok(agents.starts.every(({ ms }) => ms % minute < 2 * second))
    const [newest] = agents.core('a').view().runs('job')
    assert.ok(Math.abs(newest!.begunAt - agents.starts.at(-1)!.ms) < 2 * second)
  })

lag('it stays right when agents are restarted, and when others join', () => {
  const agents = begun(2 * hour)
  submit(agents, { cron: '0 18 * * *' })
  agents.advance(2 * minute)
  setClocks(agents, 0)
  agents.advance(2 * minute)
  const look = (moment: string) => {
    for (let i = 0; i < 10; i++) {
      agents.advance(second)
      for (const member of agents.network.running())
        if (agents.core(member).view().job('job') !== undefined)
          assert.is(nextOf(agents, member), '18:00', `${member}, ${moment}`)
    }
  }
  for (const member of members) {
    agents.kill(member)
    agents.start(member)
    look(`after a restart of ${member}`)
  }
  for (const member of members) agents.kill(member)
  for (const member of members) agents.start(member, {}, 2 * hour)
  look('while all machines have started with wrong clocks again')
  setClocks(agents, 0)
  agents.start('d', {}, 2 * hour)
  look('after a member with a wrong clock has joined')
  agents.start('e', {}, 0)
  look('after a member with a right clock has joined')
  advanceTo(agents, '18:10')
  assert.equal(startsOf(agents), ['18:00 for 18:00:00'])
})

lag('clocks that are set back by mistake and then right again make no run begin twice', () => {
  const agents = begun(0)
  submit(agents, { cron: '0 18 * * *' })
  advanceTo(agents, '18:10')
  setClocks(agents, -2 * hour)
  agents.advance(10 * minute)
  assert.is(nextOf(agents), '18:00')
  setClocks(agents, 0)
  advanceTo(agents, '20:20')
  assert.equal(startsOf(agents), ['18:00 for 18:00:00'])
  assert.is(Math.round(agents.core('a').view().job('job')!.schedule!.nextAt! / hour) % 24, 18)
})

lag('neither a minority nor half a minute changes anything', () => {
  const agents = begun(0)
  submit(agents, { cron: '0 18 * * *' })
  agents.advance(2 * minute)
  setClocks(agents, -2 * hour, ['a'])
  agents.advance(5 * minute)
  setClocks(agents, -2 * hour, ['b'])
  agents.advance(30 * second)
  setClocks(agents, 0, ['b'])
  advanceTo(agents, '18:10')
  assert.equal(startsOf(agents), ['18:00 for 18:00:00'])
})

lag('a pause ends, and a run is too late, by the clocks as well', () => {
  const agents = begun(2 * hour)
  const [task] = [{ name: 'main', process: { command: ['true'] }, resources: { cpu: 1_000_000 } }]
  submit(agents, { cron: '0 18 * * *', startDeadline: '5m' }, { tasks: [task] })
  setClocks(agents, 0)
  agents.advance(2 * minute)
  const target = { job: 'job', ifMatch: null, copies: null }
  agents.ask('b', { type: 'pause-job', ...target, paused: true })
  advanceTo(agents, '17:50')
  agents.ask('b', { type: 'pause-job', ...target, paused: false })
  advanceTo(agents, '18:04')
  const runs = () => agents.core('a').view().runs('job')
  assert.equal([runs().length, runs()[0]?.state], [1, 'pending'])
  advanceTo(agents, '18:06')
  assert.is(runs()[0]!.reason, 'it could not begin before 2026-12-22T18:05:00Z')
})

lag('only the machine whose clock is still wrong is told so', () => {
  const agents = begun(2 * hour)
  setClocks(agents, 0, ['a', 'b'])
  agents.advance(2 * minute)
  const wrong = () =>
    agents
      .core('c')
      .view()
      .nodes()
      .map(({ clockAheadMs }) => Math.round(clockAheadMs / hour))
  assert.equal(wrong(), [0, 0, 2])
  setClocks(agents, 0, ['c'])
  agents.advance(5 * second)
  assert.equal(wrong(), [0, 0, 0])
})

lag('the wrong clock of an earlier life does not make right clocks look wrong', () => {
  const agents = begun(0)
  agents.setClock('b', -2 * hour)
  agents.advance(10 * second)
  agents.kill('b')
  agents.start('b', {}, 0)
  agents.advance(15 * second)
  const shown = agents.core('b').view().nodes()
  assert.equal(
    shown.map(({ clockAheadMs }) => clockAheadMs),
    [0, 0, 0],
  )
})

lag.run()
