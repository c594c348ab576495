/** A batch as a whole: how many of its slots run at the same time, and when it ends although not all is done. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Config } from '../../protocol/base/config.ts'
import { Random } from '../../protocol/base/random.ts'
import { dispatchIssues } from '../../protocol/placement/job/dispatch.ts'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'
import { waitOutQuarantines } from './worlds/quarantine.ts'

const batches = suite('batches')

const members = ['a', 'b', 'c', 'd', 'e']
const second = 1000

class Batch {
  readonly agents: Agents

  constructor(seed = 1, config: Partial<Config> = {}) {
    this.agents = new Agents({ seed, config })
    for (const member of members) this.agents.start(member)
    this.agents.advance(3 * second)
  }

  submit(job: object, runMs = 2 * second): void {
    const tasks = [{ name: 'main', process: { command: ['crash', String(runMs), '0'] } }]
    this.agents.submit('a', { id: 'count', type: 'batch', tasks, ...job })
  }

  cancel(): void {
    this.agents.ask('a', { type: 'cancel-job', job: 'count', ifMatch: null, copies: null })
  }

  get job() {
    return this.agents.core('a').view().job('count')!
  }

  get state(): string {
    const { state, complete, failed, reason } = this.job
    return `${state}, ${complete} complete, ${failed} failed${reason ? `: ${reason}` : ''}`
  }
}

batches('so many run at the same time as may, the lowest first', () => {
  const batch = new Batch()
  batch.submit({ count: 7, batch: { parallelism: 2 } })
  let most = 0
  for (let i = 0; i < 400; i++) {
    batch.agents.advance(50)
    most = Math.max(most, batch.agents.tasks().length)
    if (i === 20) assert.is(batch.job.state, 'running')
  }
  assert.is(most, 2)
  assert.is(batch.state, 'complete, 7 complete, 0 failed')
  const order = batch.agents.starts.map(({ slot }) => Number(slot.split('.')[1]))
  assert.equal(order, [0, 1, 2, 3, 4, 5, 6])
})

batches(
  'its deadline ends it, even if the steward dies, and whoever submits it again goes on',
  () => {
    for (const [i, member] of members.slice(1).entries()) {
      const batch = new Batch(i)
      const job = { count: 6, batch: { parallelism: 3, deadline: '5s' } }
      batch.submit(job, 3 * second)
      batch.agents.advance(4500)
      batch.agents.kill(member)
      batch.agents.advance(20 * second)
      const there = batch.agents.tasks().filter((task) => !task.endsWith(`@${member}`))
      assert.equal(there, [])
      assert.match(
        batch.state,
        /^failed, 3 complete, 3 failed: the job took longer than its deadline/,
      )
      batch.agents.start(member)
      batch.agents.advance(10 * second)
      const before = batch.agents.starts.length
      batch.submit({ ...job, batch: { ...job.batch, deadline: '60s' } }, 3 * second)
      batch.agents.advance(30 * second)
      assert.is(batch.state, 'complete, 6 complete, 0 failed')
      assert.is(batch.agents.starts.length, before + 3, 'what was complete is not repeated')
    }
  },
)

batches('one with a task that does not end goes on, and says which task it is', () => {
  const batch = new Batch()
  const task = (name: string, ...command: string[]) => ({ name, process: { command } })
  const tasks = [task('main', 'crash', '2000', '0'), task('side', 'sleep', '1000')]
  batch.submit({ tasks })
  const why = () => batch.agents.core('b').view().why('count')!
  batch.agents.advance(second)
  assert.is(why().note, undefined)
  batch.agents.advance(5 * second)
  assert.match(
    why().note!,
    /all tasks to finish: in instance 0 main has ended, side still runs; .*`role: sidecar`$/,
  )
  assert.is(why().slots[0]!.reason, 'main has ended, side still runs')
  assert.is(batch.state, 'running, 0 complete, 0 failed')
})

batches('one that is cancelled stops, and can still be seen; submitted again it goes on', () => {
  const batch = new Batch()
  batch.submit({ count: 4, batch: { parallelism: 2 } })
  batch.agents.advance(3 * second)
  batch.cancel()
  batch.agents.advance(2 * second)
  assert.equal(batch.agents.tasks(), [])
  assert.is(batch.state, 'cancelled, 2 complete, 2 failed: the job was cancelled')
  batch.agents.advance(20 * second)
  batch.submit({ count: 4, batch: { parallelism: 2 } })
  batch.agents.advance(20 * second)
  assert.is(batch.state, 'complete, 4 complete, 0 failed')
  batch.cancel()
  batch.agents.advance(second)
  const { reply } = batch.agents.replies.at(-1)!
  assert.match(reply.ok ? '' : reply.problem.detail, /has already ended/)
})

const minute = 60 * second
/** In these tests deletions are remembered for 16 minutes, and not for a day. */
const config = { tombstoneTtlMs: 16 * minute, endedRetentionMs: minute }

/** How many records about jobs there are, deletions among them. */
function jobRecords(agents: Agents): number {
  const keys = [...agents.core('a').view().records()].map(({ key }) => key)
  return keys.filter((key) => key.startsWith('job/') || key.startsWith('alloc/')).length
}

batches('it stays for a while after its end, and then nothing is left of it', () => {
  const batch = new Batch(1, config)
  batch.submit({ count: 3, batch: { keep: '16m' } })
  batch.agents.advance(15 * minute)
  assert.is(batch.state, 'complete, 3 complete, 0 failed')
  assert.is(batch.agents.core('b').view().allocations({ job: 'count' }).length, 3)
  batch.agents.advance(4 * minute)
  assert.is(batch.job, undefined)
  assert.equal([jobRecords(batch.agents), batch.agents.areEqual()], [0, true])
  assert.is(batch.agents.starts.length, 3)
})

batches('whoever was away does not bring it back, and its work is not begun again', () => {
  for (const keep of ['1m', '20m'])
    for (const away of [2, 14, 17, 40]) {
      const batch = new Batch(away, config)
      const { agents } = batch
      batch.submit({ count: 3, restart: { attempts: 0 }, batch: { keep } })
      agents.advance(5 * second)
      agents.powerOff('c')
      agents.advance(away * minute)
      agents.start('c')
      agents.advance(22 * minute)
      const what = `kept for ${keep}, away for ${away} min`
      assert.is(agents.starts.length, 3, what)
      assert.equal([batch.job, agents.areEqual()], [undefined, true], what)
    }
})

batches('what somebody has submitted in another half of the cluster is not deleted', () => {
  const batch = new Batch(1, config)
  const { agents } = batch
  batch.submit({ count: 3, batch: { keep: '3m' } })
  agents.advance(2 * minute)
  agents.network.partition(['a', 'b'], ['c', 'd', 'e'])
  agents.advance(20 * second)
  batch.submit({ count: 4, batch: { keep: '1h' } })
  agents.advance(5 * minute)
  agents.network.healAll()
  agents.advance(minute)
  assert.is(batch.state, 'complete, 4 complete, 0 failed')
  assert.ok(agents.areEqual())
})

class Dispatches extends Batch {
  constructor(seed = 1, config: Partial<Config> = {}) {
    super(seed, config)
    const process = { command: ['crash', '1000', '0', '{starling.parameter.date}'] }
    const parameters = { required: ['date'], optional: ['note'] }
    this.submit({ parameters, batch: { keep: '2m' }, tasks: [{ name: 'main', process }] })
    this.agents.advance(second)
  }

  /** Resolves with the id of the run, or with what is wrong. */
  dispatch(at: string, token: string, given: object = { parameters: { date: 'today' } }): string {
    const command = { type: 'dispatch-job', job: 'count', token, given, copies: null } as const
    const { replies } = this.agents
    const earlier = replies.length
    this.agents.ask(at, command)
    for (let i = 0; i < 50 && replies.length === earlier; i++) this.agents.advance(50)
    const { reply } = replies[earlier]!
    if (reply.ok) return reply.id
    const issues = reply.problem.issues?.map(({ path, message }) => `${path} ${message}`)
    return issues?.join('; ') || reply.problem.detail
  }
}

batches('one with parameters runs when it is dispatched, and stays', () => {
  const batch = new Dispatches(1, config)
  assert.equal([batch.job.state, batch.agents.starts.length], ['ready', 0])
  const ids = [batch.dispatch('a', '1'), batch.dispatch('b', '2')]
  assert.is(new Set(ids).size, 2)
  batch.agents.advance(5 * second)
  assert.equal(
    batch.agents.starts.map(({ command }) => command),
    Array(2).fill('crash 1000 0 today'),
  )
  const view = batch.agents.core('c').view()
  assert.equal(
    ids.map((id) => view.job(id)?.state),
    ['complete', 'complete'],
  )
  batch.agents.advance(3 * minute)
  assert.equal(
    view.jobs().map(({ id }) => id),
    ['count'],
  )
})

batches('what a job does not take is refused', () => {
  const batch = new Dispatches()
  const date = 'today'
  const table: [object, RegExp][] = [
    [{}, /^parameters.date is required$/],
    [{ parameters: { date, size: '1' } }, /^parameters.size is not known; there are date, note$/],
    [{ parameters: { date: 'a b' } }, /^parameters.date is substituted into the job.*_DATE$/],
    [{ parameters: { date, note: 'a "b" $c' } }, /^count@[0-9a-f]{12}$/],
    [{ parameters: { date }, payload: '?' }, /^payload must be up to 16 KiB in base64$/],
  ]
  for (const [given, expected] of table) assert.match(batch.dispatch('a', '1', given), expected)
  assert.match(batch.dispatch('a', '1'), /was already dispatched with different inputs/)
})

batches('a required parameter may have the name of a property of all objects', () => {
  const spec = { id: 'count', tasks: [], parameters: { required: ['constructor'] } }
  assert.equal(dispatchIssues(spec, {}), [
    { path: 'parameters.constructor', message: 'is required' },
  ])
})

/** A client that got no answer asks another agent. Some of them die, or are in the other half of the cluster. */
batches('however often a dispatch is repeated, and whoever dies, its work is begun once', () => {
  for (let seed = 1; seed <= 8; seed++) {
    const batch = new Dispatches(seed)
    const { agents } = batch
    const random = new Random(seed)
    const ids = new Set<string>()
    for (let i = 0; i < 6; i++) {
      const at = agents.network.running()[random.below(agents.network.running().length)]!
      ids.add(batch.dispatch(at, `token ${seed}`))
      agents.advance(random.below(1500))
      const member = members[1 + random.below(members.length - 1)]!
      if (agents.network.running().includes(member)) agents.kill(member)
      else agents.start(member)
    }
    agents.advance(30 * second)
    assert.equal([ids.size, agents.starts.length], [1, 1], `seed ${seed}`)
  }
})

/** Members die and come back while the batch runs. Member `a` stays. */
batches('whatever happens to members, no more run at the same time than may', () => {
  for (let seed = 1; seed <= 10; seed++) {
    const batch = new Batch(seed)
    const { agents } = batch
    const random = new Random(seed)
    batch.submit({ count: 12, batch: { parallelism: 3 }, restart: { attempts: 20 } })
    for (let i = 0; i < 300; i++) {
      agents.advance(100)
      const member = members[1 + random.below(members.length - 1)]!
      if (i % 20 === 0 && agents.network.running().includes(member)) agents.powerOff(member)
      else if (i % 10 === 0 && !agents.network.running().includes(member)) agents.start(member)
      assert.ok(agents.tasks().length <= 3, `seed ${seed}: ${agents.tasks()}`)
    }
    agents.advance(60 * second)
    waitOutQuarantines(agents, members[0]!)
    assert.is(batch.state, 'complete, 12 complete, 0 failed', `seed ${seed}`)
  }
})

batches.run()
