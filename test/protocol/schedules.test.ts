/**
 * Scheduled jobs in a whole cluster. Each scheduled time runs once, whoever is killed and whenever.
 * `STARLING_TEST_SEEDS=1..200` runs more histories.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Random } from '../../protocol/base/random.ts'
import type { Reply } from '../../protocol/contract/request.ts'
import { plainTime, timeIn } from '../../protocol/placement/timetable/compact-time.ts'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'
import { seedsOf } from './worlds/seeds.ts'

const schedules = suite('schedules')
const second = 1000
const members = ['a', 'b', 'c', 'd', 'e']

function begun(agents: Agents): Agents {
  for (const member of members) agents.start(member)
  agents.advance(5 * second)
  return agents
}

/** Each run takes `runMs`. It is every 10 s, if `fields` do not say otherwise. */
function tick(runMs: number, schedule: object = {}, fields: object = {}) {
  const tasks = [{ name: 'main', process: { command: ['crash', String(runMs), '0'] } }]
  const restart = { attempts: 0 }
  return {
    id: 'tick',
    type: 'batch',
    schedule: { every: '10s', ...schedule },
    restart,
    tasks,
    ...fields,
  }
}

function anyView(agents: Agents) {
  return agents.core(agents.network.running()[0]!).view()
}

/** By the seconds of the scheduled time since the start of the world: how late each start of its run was, in ms. */
function startsOf(agents: Agents, since: number): Map<number, number[]> {
  const found = new Map<number, number[]>()
  for (const { slot, ms } of agents.starts) {
    const at = timeIn(slot.slice('tick_'.length).split('.')[0]!)!
    const key = (at - since) / second
    found.set(key, [...(found.get(key) ?? []), ms - at])
  }
  return found
}

function isWithin(ms: number, from: number, time: number): boolean {
  return time >= from && time < from + ms
}

for (const seed of seedsOf(1, 4))
  schedules(`seed ${seed}: each time runs once while members are killed`, () => {
    const random = new Random(seed)
    const agents = begun(new Agents({ seed }))
    agents.submit('a', tick(50 + random.below(3000)))
    agents.advance(1 * second)
    const since = 10 * second * Math.ceil(agents.now / (10 * second))
    const kills: number[] = []
    while (kills.length < 5) {
      agents.advance(5 * second + random.below(40 * second))
      const steward = anyView(agents).why('tick')!.steward!
      const killed = random.below(3) > 0 ? steward : random.pick(agents.network.running())!
      kills.push(agents.now)
      agents.kill(killed)
      agents.advance(100 + random.below(15 * second))
      agents.start(killed)
    }
    // Nothing is under way 8 s after a scheduled time.
    agents.advance(20 * second - ((agents.now - since + 2 * second) % (10 * second)))
    const starts = startsOf(agents, since)
    for (let at = 0; since + (at + 5) * second < agents.now; at += 10) {
      const late = starts.get(at) ?? []
      // Its host was killed just as it was to begin, and nobody else knows whether it has.
      if (late.length === 0 && kills.some((ms) => isWithin(100, since + at * second, ms))) continue
      assert.is(late.length, 1, `the run of ${at} s began ${late.length} times`)
      assert.ok(late[0]! < 10 * second, `the run of ${at} s began ${late[0]} ms late`)
    }
    assert.ok(agents.areEqual())
  })

schedules('each side of a partition runs each time once, and the doubles are shown', () => {
  // The smaller side begins no run before its wait is over.
  const agents = begun(new Agents({ config: { isolatedWaitMs: 10 * second } }))
  agents.submit('a', tick(500))
  agents.advance(1 * second)
  const since = 10 * second * Math.ceil(agents.now / (10 * second))
  agents.advance(since + 2 * second - agents.now)
  agents.network.partition(['a', 'b'], ['c', 'd', 'e'])
  agents.advance(40 * second)
  agents.network.healAll()
  agents.advance(40 * second)
  const counts = [...startsOf(agents, since).values()].map((late) => late.length)
  assert.ok(
    counts.every((count) => count === 1 || count === 2),
    counts.join(' '),
  )
  assert.equal(counts.slice(-3), [1, 1, 1])
  const doubled = anyView(agents)
    .runs('tick')
    .filter((run) => run.isDoubled)
  assert.is(doubled.length, counts.filter((count) => count === 2).length)
  assert.ok(doubled.length > 0)
})

schedules('no run seems to have begun before its time, though clocks differ a little', () => {
  const agents = new Agents()
  for (const [i, member] of members.entries()) agents.start(member, {}, 20 * i - 40)
  agents.advance(5 * second)
  for (const id of ['one', 'two', 'three', 'four']) agents.submit('a', tick(500, {}, { id }))
  agents.advance(25 * second)
  const runs = ['one', 'two', 'three', 'four'].flatMap((id) => anyView(agents).runs(id))
  assert.ok(runs.length >= 8)
  for (const { id, begunAt, scheduledAt } of runs) assert.ok(begunAt >= scheduledAt!, id)
})

schedules('after a power cut only the newest of the missed times runs', () => {
  const agents = begun(new Agents())
  agents.submit('a', tick(500, { every: '1m', startDeadline: '10m' }))
  agents.advance(90 * second)
  for (const member of members) agents.powerOff(member)
  const before = agents.starts.length
  agents.advance(300 * second)
  for (const member of members) agents.start(member)
  agents.advance(20 * second)
  assert.is(agents.starts.length, before + 1)
})

const rules: [concurrency: string, most: number, states: string][] = [
  ['allow', 3, 'complete'],
  ['forbid', 1, 'complete'],
  ['replace', 1, 'cancelled'],
]

for (const [concurrency, most, state] of rules)
  schedules(`with ${concurrency}, up to ${most} runs of 25 s go on at the same time`, () => {
    const agents = begun(new Agents())
    agents.submit('a', tick(25 * second, { concurrency }))
    let seen = 0
    for (let ms = 0; ms < 90 * second; ms += 100) {
      agents.advance(100)
      seen = Math.max(seen, agents.tasks().length)
    }
    assert.is(seen, most)
    assert.is(anyView(agents).job('tick')!.schedule!.last!.state, state)
  })

/** The states of the runs, the oldest first; those that somebody has dispatched have a `by hand` behind them. */
function statesOf(agents: Agents): string[] {
  const runs = [...anyView(agents).runs('tick')].reverse()
  return runs.map(({ state, scheduledAt }) => (scheduledAt ? state : `${state} by hand`))
}

function saidBy(reply: Reply): string {
  return reply.ok ? reply.id : reply.problem.detail
}

/** Its scheduled runs begin at the full minute and take 25 s; the first has begun a second ago. */
function exclusive(concurrency: string): { agents: Agents; dispatch: (token: string) => string } {
  const agents = begun(new Agents())
  agents.submit('a', tick(25 * second, { every: '1m', concurrency }))
  agents.advance(60 * second - (agents.now % (60 * second)) + second)
  const dispatch = (token: string) => {
    agents.replies.length = 0
    agents.ask('c', { type: 'dispatch-job', job: 'tick', token, given: {}, copies: null })
    agents.advance(3 * second)
    return saidBy(agents.replies[0]!.reply)
  }
  return { agents, dispatch }
}

schedules(
  'with forbid, a run by hand is refused beside another one, and the schedule waits',
  () => {
    const { agents, dispatch } = exclusive('forbid')
    const [first] = anyView(agents).runs('tick')
    assert.match(dispatch('x'), `${first!.id} is still running, and tick allows one run at a time`)
    agents.advance(40 * second)
    const run = dispatch('x')
    assert.match(run, /^tick@[0-9a-f]{12}$/)
    assert.is(dispatch('x'), run, 'a dispatch that is repeated names the same run')
    assert.match(dispatch('y'), `${run} is still running`)
    assert.is(agents.tasks().length, 1)
    agents.advance(60 * second)
    assert.equal(statesOf(agents), ['complete', 'complete by hand'], 'the second time was skipped')
    agents.advance(20 * second)
    assert.equal(statesOf(agents).at(-1), 'running')
  },
)

schedules('with replace, a run by hand ends the one before, and has to make way itself', () => {
  const { agents, dispatch } = exclusive('replace')
  const run = dispatch('x')
  assert.equal(statesOf(agents), ['cancelled', 'running by hand'])
  dispatch('y')
  assert.is(agents.tasks().length, 1)
  const replaced = anyView(agents).job(run)!
  assert.equal([replaced.state, replaced.reason], ['cancelled', 'the next run takes its place'])
  agents.advance(30 * second)
  dispatch('z')
  agents.advance(25 * second)
  const begun = ['cancelled', 'cancelled by hand', 'complete by hand', 'cancelled by hand']
  assert.equal(statesOf(agents), [...begun, 'running'])
  assert.is(agents.tasks().length, 1)
})

schedules('of two runs that are dispatched in the same moment, one waits for the other', () => {
  const { agents } = exclusive('forbid')
  agents.advance(30 * second)
  for (const member of ['b', 'd'])
    agents.ask(member, {
      type: 'dispatch-job',
      job: 'tick',
      token: member,
      given: {},
      copies: null,
    })
  let most = 0
  for (let ms = 0; ms < 60 * second; ms += 100) {
    agents.advance(100)
    most = Math.max(most, agents.tasks().length)
  }
  assert.is(most, 1)
  assert.equal(statesOf(agents), ['complete', 'complete by hand', 'complete by hand'])
})

schedules('people pause it, run it now, and cancel a run', () => {
  const agents = begun(new Agents())
  const target = { job: 'tick', ifMatch: null, copies: null }
  agents.submit('a', tick(2000 * second, { every: '1h' }))
  agents.advance(1 * second)
  agents.ask('b', { type: 'pause-job', ...target, paused: true })
  agents.advance(3600 * second)
  assert.is(agents.starts.length, 0)
  assert.is(anyView(agents).job('tick')!.state, 'paused')
  agents.ask('c', { type: 'dispatch-job', job: 'tick', token: 'x', given: {}, copies: null })
  agents.ask('d', { type: 'pause-job', ...target, paused: false })
  agents.advance(10 * second)
  assert.is(agents.starts.length, 1, 'what was due in the pause is not made up for')
  agents.advance(3600 * second)
  const [run] = anyView(agents).runs('tick')
  assert.is(agents.starts.length, 2)
  agents.advance(10 * second)
  agents.ask('e', { type: 'cancel-job', ...target, job: run!.id })
  agents.advance(10 * second)
  const states = anyView(agents)
    .runs('tick')
    .map((each) => each.state)
  assert.equal(states, ['cancelled', 'complete'])
})

schedules(
  'a run goes on as it began when the schedule is changed, and ends when it is deleted',
  () => {
    const agents = begun(new Agents())
    agents.submit('a', tick(1000 * second, { every: '1m' }))
    agents.advance(61 * second)
    const changed = tick(2000 * second, { every: '10h' })
    agents.submit('b', changed)
    agents.advance(60 * second)
    assert.equal([...new Set(agents.starts.map(({ command }) => command))], ['crash 1000000 0'])
    assert.ok(agents.tasks().length > 0)
    agents.ask('c', { type: 'delete-job', job: 'tick', ifMatch: null, copies: null })
    agents.advance(10 * second)
    assert.equal(agents.tasks(), [])
  },
)

schedules('a run for which there is no room has failed at its deadline', () => {
  const agents = begun(new Agents())
  const tasks = [{ ...tick(500).tasks[0], resources: { cpu: 1_000_000 } }]
  agents.submit('a', tick(500, { every: '1m' }, { tasks }))
  agents.advance(130 * second)
  const { last } = anyView(agents).job('tick')!.schedule!
  assert.is(last?.state, 'failed')
  assert.match(last!.reason!, /could not begin before/)
  assert.is(agents.starts.length, 0)
})

for (const concurrency of ['allow', 'forbid'])
  schedules(
    `with ${concurrency}, a run that gets room just after its deadline ends for good`,
    () => {
      const agents = begun(new Agents())
      const since = 10 * second * Math.ceil((agents.now + 2 * second) / (10 * second))
      const [task] = tick(since + 9500 - agents.now).tasks
      const hog = { ...task, resources: { cpu: 4000 } }
      agents.submit('a', { ...tick(0), id: 'hog', schedule: undefined, count: 5, tasks: [hog] })
      agents.advance(second)
      agents.submit('a', tick(500, { concurrency }))
      agents.advance(since + 35 * second - agents.now)
      const states = anyView(agents)
        .runs('tick')
        .map(({ state }) => state)
      // With forbid, the next time finds this run still there.
      const later = concurrency === 'allow' ? 3 : 2
      assert.equal(states, [...Array(later).fill('complete'), 'failed'])
    },
  )

const changesOfTheHour: [what: string, from: string, begun: string[]][] = [
  ['runs right after the hour that is left out', '2026-03-28T23:00Z', ['2026-03-29T01:00:00Z']],
  ['runs once in the hour that comes twice', '2026-10-24T23:00Z', ['2026-10-25T00:30:00Z']],
]

for (const [what, from, begun] of changesOfTheHour)
  schedules(`02:30 in Berlin ${what}`, () => {
    const agents = new Agents({ startMs: Date.parse(from) })
    agents.start('a')
    const schedule = { every: undefined, cron: '30 2 * * *', timezone: 'Europe/Berlin' }
    agents.submit('a', tick(500, schedule))
    agents.advance(4 * 3600 * second)
    assert.equal(
      agents.starts.map(({ slot }) => plainTime(timeIn(slot.slice(5, -2))!)),
      begun,
    )
  })

schedules('runs that have ended leave little behind', () => {
  const agents = begun(new Agents())
  agents.submit('a', tick(100, { every: '1s' }))
  agents.advance(300 * second)
  const { records, tombstones } = anyView(agents).counts()
  assert.ok(agents.starts.length > 290)
  assert.ok(records < 200, `${records} records`)
  assert.is(tombstones, 0)
})

schedules.run()
