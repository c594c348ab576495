/** Jobs that wait for others, on whole cores. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'

const dependencies = suite('protocol dependencies')
const second = 1000
const minute = 60 * second

/** A batch that takes two seconds. */
const batch = (id: string, after?: object, exitCode = 0) => ({
  id,
  type: 'batch',
  restart: { attempts: 0 },
  ...(after && { after }),
  tasks: [{ name: 'main', process: { command: ['crash', '2000', String(exitCode)] } }],
})

function started(diskMs?: number): Agents {
  const agents = new Agents({ seed: 8, ...(diskMs && { diskMs }) })
  for (const member of ['a', 'b', 'c']) agents.start(member)
  agents.advance(5 * second)
  return agents
}

const startsOf = (agents: Agents) => agents.starts.map(({ slot }) => slot.split('.')[0])
const noteOn = (agents: Agents, job: string) => agents.core('b').view().why(job)!.note

dependencies('a diamond runs in order, whatever the order of the submissions', () => {
  const agents = started()
  agents.submit('c', batch('d', { jobs: ['b', 'c'] }))
  agents.submit('b', batch('b', { jobs: ['a'] }))
  agents.submit('a', batch('c', { jobs: ['a'] }))
  agents.advance(5 * second)
  assert.equal(startsOf(agents), [])
  assert.is(noteOn(agents, 'b'), 'waiting for job a, which does not exist')
  agents.submit('b', batch('a'))
  agents.advance(second)
  assert.is(noteOn(agents, 'b'), 'waiting for job a to finish')
  agents.advance(10 * second)
  const order = startsOf(agents)
  assert.equal([order[0], order.slice(1, 3).sort(), order[3]], ['a', ['b', 'c'], 'd'])
  assert.is(order.length, 4)
})

dependencies(
  'a job of a chain begins when the one before it has ended, however much is told',
  () => {
    const agents = started(20)
    const length = 60
    const tasks = [{ name: 'main', process: { command: ['crash', '5', '0'] } }]
    for (let i = 1; i <= length; i++)
      agents.submit('abc'[i % 3]!, {
        id: `l${i}`,
        type: 'batch',
        after: { jobs: [`l${i - 1}`] },
        tasks,
      })
    agents.advance(second)
    agents.submit('a', { id: 'l0', type: 'batch', tasks })
    agents.advance(10 * second)
    const begins = agents.starts.map(({ ms }) => ms)
    assert.is(begins.length, length + 1)
    // 20 ms for the start, 5 ms for the work, 20 ms for each of two writes, and 5 ms for each of two messages.
    const usualMs = (begins.at(-1)! - begins[0]!) / length
    assert.ok(usualMs < 76, `each takes ${usualMs} ms`)
  },
)

dependencies(
  'a failed batch holds those after it, and starts those that wait for a failure',
  () => {
    const agents = started()
    agents.submit('a', batch('bad', undefined, 3))
    agents.submit('a', batch('good'))
    agents.submit('a', batch('next', { jobs: ['good', 'bad'] }))
    agents.submit('a', batch('any', { jobs: ['good', 'bad'], when: 'any-succeeded' }))
    agents.submit('a', batch('mend', { jobs: ['good', 'bad'], when: 'any-failed' }))
    agents.advance(minute)
    assert.equal(startsOf(agents).sort(), ['any', 'bad', 'good', 'mend'])
    assert.is(noteOn(agents, 'next'), 'skipped: it runs only if bad succeeds, and that has failed')
    agents.submit('a', batch('later', { jobs: ['nightly'] }))
    agents.submit('a', { ...batch('nightly'), schedule: { every: '24h' } })
    agents.advance(10 * second)
    assert.match(noteOn(agents, 'later')!, /nightly, which runs .*: write schedule: .*nightly\]/)
  },
)

dependencies('a job is skipped once it cannot begin any more, and begins if that changes', () => {
  const agents = started()
  const stateOf = (id: string) => {
    const { state, reason, waiting } = agents.core('b').view().job(id)!
    return reason === undefined ? state : `${state} (${waiting} waiting): ${reason}`
  }
  agents.submit('a', batch('good'))
  agents.submit('a', batch('bad', undefined, 3))
  agents.submit('a', batch('alarm', { jobs: ['good'], when: 'any-failed' }))
  agents.submit('a', batch('next', { jobs: ['bad'] }))
  agents.submit('a', batch('last', { jobs: ['next'] }))
  agents.advance(second)
  assert.equal(['alarm', 'next', 'last'].map(stateOf), ['pending', 'pending', 'pending'])
  agents.advance(10 * second)
  assert.equal(['alarm', 'next', 'last'].map(stateOf), [
    'skipped (0 waiting): it runs only if good fails, and that has succeeded',
    'skipped (0 waiting): it runs only if bad succeeds, and that has failed',
    'skipped (0 waiting): it runs only if next succeeds, and that was skipped',
  ])
  agents.submit('a', { ...batch('bad'), tasks: batch('good').tasks })
  agents.advance(second)
  assert.is(stateOf('next'), 'pending')
  agents.advance(20 * second)
  assert.equal(['next', 'last'].map(stateOf), ['complete', 'complete'])
  agents.advance(25 * 60 * minute)
  assert.equal(agents.core('b').view().jobs(), [])
})

dependencies('a service begins once what it needs is healthy, and then goes on without', () => {
  const agents = started()
  const service = (id: string, more: object = {}) => ({
    ...{ id, ...more },
    tasks: [{ name: 'main', process: { command: ['sleep', '1000'] } }],
  })
  agents.submit('a', service('web', { needs: ['db'], count: 2 }))
  agents.advance(10 * second)
  assert.equal(startsOf(agents), [])
  agents.submit('b', service('db'))
  agents.advance(minute)
  assert.equal(startsOf(agents), ['db', 'web', 'web'])
  agents.ask('a', { type: 'delete-job', job: 'db', ifMatch: null, copies: null })
  agents.advance(10 * second)
  const [lost] = agents.core('a').view().allocations({ job: 'web' })
  agents.ask('a', { type: 'stop-allocation', allocation: lost!.body.id })
  agents.advance(minute)
  assert.is(agents.core('a').view().job('web')!.healthy, 2)
})

dependencies('a job that would wait for itself is refused, with the way', () => {
  const agents = started()
  agents.submit('a', batch('x', { jobs: ['z'] }))
  agents.submit('a', batch('y', { jobs: ['x'] }))
  agents.advance(second)
  agents.replies.length = 0
  agents.submit('a', batch('z', { jobs: ['y'] }))
  agents.submit('a', batch('self', { jobs: ['self'] }))
  const said = agents.replies.map(({ reply }) => (reply.ok ? 'accepted' : reply.problem.detail))
  assert.equal(said, [
    'the job would wait for itself: z → y → x → z',
    'the job would wait for itself: self → self',
  ])
})

dependencies('a plan says which jobs come first, until they have', () => {
  const agents = started()
  const waitsFor = (after: object) => {
    const plan = agents.core('b').view().plan(batch('next', after), null)
    return 'problem' in plan ? plan.problem.detail : plan.slots[0]!.waitsFor
  }
  assert.is(waitsFor({ jobs: ['one', 'two'] }), 'depends on jobs one, two')
  agents.submit('a', batch('one'))
  agents.advance(second)
  assert.is(waitsFor({ jobs: ['one'] }), 'depends on job one')
  agents.advance(10 * second)
  assert.is(waitsFor({ jobs: ['one'] }), undefined)
})

dependencies('a plan does not hide behind another job that no node fits', () => {
  const constraints = [{ attribute: 'node.name', operator: '=', value: 'nowhere' }]
  const job = { ...batch('next', { jobs: ['one'] }), constraints }
  const plan = started().core('b').view().plan(job, null)
  assert.match('problem' in plan ? plan.problem.detail : plan.slots[0]!.waitsFor!, /nowhere/)
})

dependencies.run()
