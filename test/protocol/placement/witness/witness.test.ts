/** What a witness answers to hosts that want to begin a scheduled run. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { scheduledRunId } from '../../../../protocol/placement/job/scheduled-run.ts'
import { Agents } from '../../../../scripts/testbed/worlds/agents.ts'

const witness = suite('the witness of a run')
const minute = 60_000

/** Half a minute after the first scheduled time. */
function begun(resources: object): { agents: Agents; run: string } {
  const agents = new Agents()
  for (const member of ['a', 'b', 'c']) agents.start(member)
  const due = minute * Math.ceil((agents.now + 40_000) / minute)
  agents.advance(due - minute / 2 - agents.now)
  const tasks = [{ name: 'main', process: { command: ['sleep', '1000'] }, resources }]
  agents.submit('a', { id: 'tick', type: 'batch', schedule: { every: '1m' }, tasks })
  agents.advance(minute)
  return { agents, run: scheduledRunId('tick', due) }
}

/** Another host wants to begin slot 0 of the run, and has been asked before anybody had begun it. */
function asked(agents: Agents, run: string) {
  const allocation = `${run.replace('@', '_')}.0.00000000`
  const request = { job: run, slot: 0, allocation, tries: 0, records: [] }
  const message = { type: 'begin-request', ...request } as const
  const event = { type: 'message-received', from: 'c', message } as const
  const effects = agents.core('b').step(event, agents.now)
  const answers = effects.flatMap((effect) =>
    effect.type === 'send' && effect.message.type === 'begin-response' ? [effect.message] : [],
  )
  assert.is(answers.length, 1)
  return answers[0]!
}

witness('lets no second host begin a run, and names the first', () => {
  const { agents, run } = begun({ cpu: 100 })
  const [start] = agents.starts
  const { mayBegin, refusal, records } = asked(agents, run)
  assert.equal([mayBegin, records.length], [false, 1])
  assert.match(refusal!, start!.allocation)
})

witness('lets a run begin that nobody has begun, but not after its deadline', () => {
  const { agents, run } = begun({ cpu: 1_000_000 })
  assert.is(asked(agents, run).mayBegin, true)
  agents.advance(minute)
  const { mayBegin, refusal } = asked(agents, run)
  assert.is(mayBegin, false)
  assert.match(refusal!, 'could not begin before')
})

witness('lets nobody begin a run of which it does not know', () => {
  const { agents } = begun({ cpu: 100 })
  const { mayBegin, refusal } = asked(agents, scheduledRunId('tick', 0))
  assert.equal([mayBegin, refusal], [false, null], 'it may hear of it at any moment')
})

witness('lets no run of a schedule that forbids it begin beside an earlier one', () => {
  // Each node has room for one run, so the fourth has to wait.
  const { agents } = begun({ cpu: 3000 })
  agents.advance(3 * minute)
  const [waiting] = agents.core('a').view().runs('tick')
  assert.is(agents.starts.length, 3)
  assert.is(asked(agents, waiting!.id).mayBegin, true)
  const { spec } = agents.core('a').view().job('tick')!
  agents.submit('a', { ...spec, schedule: { every: '1m', concurrency: 'forbid' } })
  agents.advance(1000)
  const { mayBegin, refusal } = asked(agents, waiting!.id)
  assert.equal([mayBegin, refusal], [false, null], 'it may once the others have ended')
})

witness('nor beside one that somebody has dispatched', () => {
  const { agents } = begun({ cpu: 3000 })
  for (const token of ['x', 'y'])
    agents.ask('a', { type: 'dispatch-job', job: 'tick', token, given: {}, copies: null })
  agents.advance(minute)
  const [waiting] = agents.core('a').view().runs('tick')
  const { spec } = agents.core('a').view().job('tick')!
  agents.submit('a', { ...spec, schedule: { every: '1m', concurrency: 'forbid' } })
  agents.advance(1000)
  const [scheduled] = agents.starts
  agents.exit(scheduled!.at, scheduled!.allocation, 0)
  agents.advance(1000)
  assert.is(agents.starts.length, 3)
  assert.is(asked(agents, waiting!.id).mayBegin, false)
})

witness.run()
