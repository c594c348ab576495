/**
 * Schedules that follow other jobs, in a whole cluster. `STARLING_TEST_SEEDS=1..200` runs more histories.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Random } from '../../protocol/base/random.ts'
import type { RunView } from '../../protocol/contract/view.ts'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'
import { seedsOf } from './worlds/seeds.ts'

const chains = suite('chains of schedules')
const second = 1000

/** Its runs take `runMs`, and end with `exitCode`. */
function job(id: string, schedule: object, runMs = 500, exitCode = 0) {
  const command = ['crash', String(runMs), String(exitCode)]
  const tasks = [{ name: 'main', process: { command } }]
  return { id, type: 'batch', schedule, restart: { attempts: 0 }, tasks }
}

/** 100 ms after a full minute. */
function started(seed = 1): Agents {
  const agents = new Agents({ seed })
  for (const member of ['a', 'b', 'c', 'd', 'e']) agents.start(member)
  agents.advance(5 * second)
  agents.advance(60 * second - (agents.now % (60 * second)) + 100)
  return agents
}

function anyView(agents: Agents) {
  return agents.core(agents.network.running()[0]!).view()
}

/** How often each run of the job has begun, by the seconds of its time since the start. */
function beginsOf(agents: Agents, id: string): Map<string, number> {
  const begins = new Map<string, number>()
  for (const { slot } of agents.starts) {
    const [of, time] = slot.split('.')[0]!.split('_')
    if (of === id) begins.set(time!, (begins.get(time!) ?? 0) + 1)
  }
  return begins
}

const timeOf = ({ id }: Pick<RunView, 'id'>) => id.split('@')[1]!
const statesOf = (agents: Agents, id: string) =>
  anyView(agents)
    .runs(id)
    .map(({ state }) => state)
    .reverse()

for (const seed of seedsOf(1, 4))
  chains(`seed ${seed}: each complete run is followed once while members are killed`, () => {
    const random = new Random(seed)
    const agents = started(seed)
    agents.submit('a', job('report', { after: ['import'], startDeadline: '1m' }))
    agents.submit('b', job('import', { every: '10s' }, 50 + random.below(3000)))
    const ended = new Map<string, RunView['state']>()
    const note = () => {
      for (const run of anyView(agents).runs('import')) ended.set(timeOf(run), run.state)
    }
    for (let kills = 0; kills < 5; kills++) {
      agents.advance(5 * second + random.below(40 * second))
      const steward = anyView(agents).why(random.pick(['import', 'report'])!)!.steward!
      const killed = random.below(3) > 0 ? steward : random.pick(agents.network.running())!
      note()
      agents.kill(killed)
      agents.advance(100 + random.below(15 * second))
      agents.start(killed)
    }
    agents.advance(30 * second)
    note()
    const begins = beginsOf(agents, 'report')
    const complete = [...ended].filter(([, state]) => state === 'complete').map(([time]) => time)
    assert.ok(complete.length > 10)
    const late = complete.slice(0, -1).filter((time) => begins.get(time) !== 1)
    // A host that was killed just as it was to begin the run may have left it undone.
    const failed = anyView(agents)
      .runs('report')
      .filter(({ state }) => state === 'failed')
      .map(timeOf)
    assert.equal(
      late.filter((time) => !failed.includes(time)),
      [],
    )
    for (const [time, count] of begins) {
      assert.is(count, 1, `the run of ${time} began ${count} times`)
      assert.is(ended.get(time), 'complete', `the run of ${time} followed one that is not complete`)
    }
    assert.ok(agents.areEqual())
  })

for (const seed of seedsOf(1, 2))
  chains(`seed ${seed}: each run of two jobs is followed once while agents are frozen`, () => {
    const random = new Random(seed)
    const agents = started(seed)
    agents.submit('a', job('report', { after: ['import', 'clean'], when: 'any-succeeded' }, 100))
    agents.submit('b', job('import', { every: '10s' }, 50 + random.below(14 * second)))
    agents.submit('b', job('clean', { every: '20s' }, 50 + random.below(14 * second)))
    const states = new Map<string, RunView['state']>()
    const frozen = new Set<string>()
    const note = () => {
      for (const id of ['import', 'clean', 'report'])
        for (const run of anyView(agents).runs(id)) states.set(run.id, run.state)
    }
    for (let times = 0; times < 6; times++) {
      agents.advance(5 * second + random.below(40 * second))
      note()
      const { steward } = anyView(agents).why(random.pick(['import', 'clean', 'report'])!)!
      for (const task of agents.tasks())
        if (task.endsWith(`@${steward}`)) frozen.add(task.split('.')[0]!.replace('_', '@'))
      agents.sleep(steward!, 2 * second + random.below(20 * second))
      agents.advance(10 * second)
      note()
    }
    for (const id of ['import', 'clean'])
      agents.ask('a', { type: 'pause-job', job: id, ifMatch: null, copies: null, paused: true })
    agents.advance(40 * second)
    note()
    const reports = [...states.keys()].filter((id) => id.startsWith('report@')).length
    const complete = [...states].filter(
      ([id, state]) => state === 'complete' && !/^report/.test(id),
    )
    // What is given up with its node, and is complete after all, may come too late to be followed.
    const certain = complete.filter(([id]) => !frozen.has(id)).length
    assert.ok(reports >= certain && reports <= complete.length, `${certain} → ${reports}`)
    assert.ok([...beginsOf(agents, 'report').values()].every((count) => count === 1))
  })

chains('a run waits for a new one of each job, and has the time of the last', () => {
  const agents = started()
  agents.submit('a', job('report', { after: ['hourly', 'daily'] }))
  agents.submit('a', job('hourly', { every: '10s' }))
  agents.advance(15 * second)
  const note = () => anyView(agents).why('report')!.note
  assert.is(note(), 'the next run is waiting for a complete run of daily (which does not exist)')
  agents.submit('b', job('daily', { every: '1m' }, 4 * second))
  agents.advance(2 * second)
  assert.is(note(), 'the next run is waiting for a complete run of daily')
  agents.advance(180 * second)
  const daily = [...beginsOf(agents, 'daily').keys()]
  assert.is(daily.length, 3)
  assert.equal([...beginsOf(agents, 'report').keys()], daily)
})

chains('a chain of three, whose first failure stops the rest and starts what mends it', () => {
  const agents = started()
  agents.submit('a', job('third', { after: ['second'] }))
  agents.submit('b', job('second', { after: ['first'] }))
  agents.submit('c', job('mend', { after: ['first', 'second'], when: 'any-failed' }))
  agents.submit('d', job('any', { after: ['first', 'second'], when: 'any-succeeded' }))
  agents.submit('e', job('first', { every: '1m' }))
  agents.advance(70 * second)
  const counts = () =>
    ['first', 'second', 'third', 'any', 'mend'].map((id) => beginsOf(agents, id).size)
  assert.equal(counts(), [1, 1, 1, 2, 0])
  agents.submit('e', job('first', { every: '1m' }, 500, 3))
  agents.advance(60 * second)
  assert.equal(counts(), [2, 1, 1, 2, 1])
  assert.equal(statesOf(agents, 'first'), ['complete', 'failed'])
})

chains('a run by hand is followed, too, also that of a job without a schedule', () => {
  const agents = started()
  const upload = { ...job('upload', {}), schedule: undefined, parameters: {} }
  agents.submit('a', upload)
  agents.submit('b', job('report', { after: ['upload'] }))
  agents.advance(10 * second)
  for (const token of ['x', 'y']) {
    agents.ask('c', { type: 'dispatch-job', job: 'upload', token, given: {}, copies: null })
    agents.advance(5 * second)
    agents.kill('a')
    agents.advance(10 * second)
    agents.start('a')
    agents.advance(10 * second)
  }
  assert.equal(statesOf(agents, 'report'), ['complete', 'complete'])
  agents.advance(200 * second)
  assert.is(statesOf(agents, 'report').length, 2, 'each is followed once')
})

chains('runs by hand that end at the same time on several nodes are all followed', () => {
  const agents = started()
  agents.submit('a', { ...job('upload', {}), schedule: undefined, parameters: {} })
  agents.submit('b', job('report', { after: ['upload'] }))
  agents.advance(5 * second)
  for (let round = 1; round <= 4; round++) {
    for (const member of ['a', 'b', 'c', 'd'])
      agents.ask(member, {
        ...{ type: 'dispatch-job', job: 'upload', given: {}, copies: null },
        token: `${member}${round}`,
      })
    agents.advance(8 * second)
    assert.is(statesOf(agents, 'report').length, 4 * round)
  }
})

chains('while it is paused nothing is followed, and with forbid one run goes on at a time', () => {
  const agents = started()
  agents.submit('a', job('report', { after: ['import'], concurrency: 'forbid' }, 15 * second))
  agents.submit('a', job('import', { every: '10s' }))
  agents.advance(61 * second)
  assert.equal(statesOf(agents, 'report'), ['complete', 'complete', 'running'])
  const pause = { type: 'pause-job', job: 'report', ifMatch: null, copies: null } as const
  agents.ask('b', { ...pause, paused: true })
  agents.advance(30 * second)
  agents.ask('b', { ...pause, paused: false })
  agents.advance(5 * second)
  assert.is(statesOf(agents, 'report').length, 3)
  agents.advance(10 * second)
  assert.equal(statesOf(agents, 'report').at(-1), 'running')
})

const refused: [what: object, says: RegExp][] = [
  [{ schedule: { after: ['self'] } }, /would wait for itself: self → self$/],
  [{ schedule: { after: ['report'] }, id: 'import' }, /itself: import → report → import$/],
  [
    { schedule: { after: ['web'] } },
    /^schedule.after\[0\] names web, which does not run to completion$/,
  ],
  [{ schedule: { after: ['once'] } }, /once: write after: \{ jobs: \[once\] \}$/],
  [{ after: { jobs: ['import'] } }, /repeatedly: write schedule: \{ after: \[import\] \}/],
  [{ needs: ['import'] }, /^needs\[0\] names import, which has no instances itself$/],
  [{ schedule: { after: ['import'], every: '1m' } }, /must have one of cron, every and after$/],
  [{ schedule: { after: ['import'], timezone: 'UTC' } }, /timezone has no effect with after$/],
  [{ schedule: { every: '1m', when: 'any-failed' } }, /when applies to the jobs in after/],
]

chains('what cannot be followed is refused, and the message says what to write', () => {
  const agents = started()
  agents.submit('a', job('import', { every: '10s' }))
  agents.submit('a', job('report', { after: ['import'] }))
  agents.submit('a', { id: 'web' })
  agents.submit('a', { ...job('once', {}), schedule: undefined })
  agents.advance(second)
  for (const [fields, says] of refused) {
    agents.replies.length = 0
    agents.submit('a', { id: 'self', type: 'batch', ...fields })
    const [answer] = agents.replies
    assert.ok(answer && !answer.reply.ok, JSON.stringify(fields))
    const { detail, issues = [] } = answer.reply.problem
    const [issue] = issues
    assert.match(issue ? `${issue.path} ${issue.message}` : detail, says)
  }
})

chains.run()
