import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Allocation } from '../../../node/api/allocations.ts'
import type { Deployment } from '../../../node/api/deployments.ts'
import { harmless } from '../../../node/console/data/outside-text.ts'
import type { Facts } from '../../../node/console/job/facts.ts'
import { failedOf, lastOf } from '../../../node/console/job/failure.ts'
import { headline } from '../../../node/console/job/headline.ts'
import {
  chooseInstance,
  listInstances,
  readCount,
  successorOf,
} from '../../../node/console/job/instances.ts'
import { factsOfTask } from '../../../node/console/job/task-facts.ts'
import { findingsOf, type Slot } from '../../../node/console/jobs/refusals.ts'
import { jobSchema } from '../../../protocol/records/job/job.ts'

const jobPage = suite('job page')

const resources = { cpu: 100, memory: 64, disk: 0, gpu: 0 }
const spec = jobSchema.read(
  { id: 'web', type: 'service', count: 2, tasks: [{ name: 'main', process: { command: ['a'] } }] },
  '',
  [],
)

function allocation(slot: number, changes: Partial<Allocation> = {}): Allocation {
  return {
    ...{ id: `web.${slot}.${changes.version ?? 1}`, job: 'web', slot, node: 'n1', nodeId: '1' },
    ...{ host: null, version: '1-a', current: true, state: 'running', healthy: true },
    ...{
      comingUp: false,
      proven: true,
      resources,
      ports: {},
      tasks: [],
      createdAt: 0,
      failures: 0,
    },
    ...changes,
  }
}

function deployment(version: string, state: Deployment['state']): Deployment {
  return { job: 'web', version, state, node: 'n1', nodeId: '1', at: 0 }
}

/** A service with two instances that are well, and what differs from that. */
function service({
  job,
  ...others
}: Partial<Omit<Facts, 'job'>> & { job?: Partial<Facts['job']> }) {
  const placed = (slot: number): Slot => ({
    ...{ slot, state: 'placed', node: 'n1', nodeId: '1', candidates: [] },
  })
  const facts: Facts = {
    job: {
      ...{ id: 'web', type: 'service', count: 2, version: '1-a', state: 'running', live: 2 },
      ...{
        running: 2,
        healthy: 2,
        comingUp: 0,
        troubled: 0,
        proven: 2,
        waiting: 0,
        complete: 0,
        failed: 0,
        priority: 50,
      },
      ...{ labels: {}, services: ['web'], checked: true, resources, spec },
      ...job,
    },
    allocations: [allocation(0), allocation(1)],
    why: { job: 'web', steward: null, slots: [0, 1].map(placed) },
    deployments: [deployment('1-a', 'successful')],
    ...others,
  }
  return { facts, instances: listInstances(facts, 0) }
}

jobPage('says that all is well', () => {
  const { facts, instances } = service({})
  assert.is(headline(facts, instances).say, '2 of 2 instances healthy.')
  assert.equal(
    instances.map(({ name, state }) => [name, state]),
    [
      ['0', 'healthy'],
      ['1', 'healthy'],
    ],
  )
})

jobPage('says what a waiting slot lacks', () => {
  const cause = {
    code: 'insufficient-resources',
    shortages: [{ resource: 'memory', needs: 2048, free: 500 }],
    message: 'memory: needs 2048, 500 free',
  }
  const refusal = cause.message
  const candidates = [
    { node: 'n1', nodeId: '1', refusal, cause },
    {
      node: 'n2',
      nodeId: '2',
      refusal: 'draining',
      cause: { code: 'node-draining', message: 'draining' },
    },
    { node: 'n3', nodeId: '3', refusal, cause },
  ]
  const waiting = { slot: 1, state: 'waiting', candidates } as const
  const why = { job: 'web', steward: null, slots: [waiting] }
  const job = { healthy: 1, waiting: 1 }
  const { facts, instances } = service({ job, why, allocations: [allocation(0)] })
  const { state, say, more } = headline(facts, instances)
  assert.is(state, 'waiting')
  assert.is(say, 'Instance 1 is pending.')
  assert.equal(more, [
    'No node fits: 2 nodes with insufficient memory (2 GiB needed, at most 500 MiB free), 1 node draining.',
    '1 of 2 instances available.',
  ])
  assert.equal(findingsOf(waiting)[0], {
    say: 'with insufficient memory',
    detail: '2 GiB needed, at most 500 MiB free',
    count: 2,
    fits: false,
  })
})

jobPage('names all that a job asks too much of', () => {
  const refusal = 'cpu: needs 9000, 4000 free, memory: needs 9216, 4096 free'
  const shortages = [
    { resource: 'cpu', needs: 9000, free: 4000 },
    { resource: 'memory', needs: 9216, free: 4096 },
  ]
  const cause = { code: 'insufficient-resources', shortages, message: refusal } as const
  const [finding] = findingsOf({ candidates: [{ node: 'n1', nodeId: '1', refusal, cause }] })
  assert.is(finding?.say, 'with insufficient CPU and memory')
  assert.is(
    finding?.detail,
    '9 cores needed, at most 4 cores free; 9 GiB needed, at most 4 GiB free',
  )
})

jobPage('shows once what a program has written at each of its starts', () => {
  assert.equal(lastOf('No module named x\nNo module named x\n\n\u001b[31mend\n'), [
    'No module named x',
    'end',
  ])
})

jobPage('finds what has failed of a version that was taken back', () => {
  const failed = allocation(0, { id: 'bad', version: '2-b', state: 'failed', healthy: false })
  const { facts, instances } = service({
    job: { version: '2-b', deployment: { ...deployment('2-b', 'reverted'), runs: '1-a' } },
    allocations: [failed, allocation(0), allocation(1)],
  })
  assert.is(failedOf(facts, instances)?.id, 'bad')
  assert.is(failedOf(service({}).facts, service({}).instances), undefined)
})

jobPage('takes only a whole number of instances', () => {
  const wrong = ['', '-1', '2.5', 'abc', '1e3', '10001']
  assert.equal(
    wrong.map(readCount),
    wrong.map(() => undefined),
  )
  assert.equal(['0', ' 12 ', '10000'].map(readCount), [0, 12, 10_000])
})

jobPage('opens the next shell in what has taken the place of an instance', () => {
  const { instances } = service({})
  const [first, second] = instances
  assert.is(successorOf(first, instances), undefined, 'it still runs')
  const replaced = service({ allocations: [allocation(0, { id: 'new' }), allocation(1)] }).instances
  assert.is(successorOf(first, replaced)?.id, 'new')
  assert.is(successorOf(first, [second!])?.id, second!.id)
  assert.is(successorOf(first, []), undefined)
})

jobPage('says which instance holds up a new version, and what it answers', () => {
  const trouble = 'main: its http check fails: 503'
  const bad = allocation(0, { version: '2-b', healthy: false, proven: false, trouble })
  const old = [0, 1].map((slot) => allocation(slot, { current: false }))
  const { facts, instances } = service({
    job: { version: '2-b', deployment: deployment('2-b', 'running') },
    allocations: [bad, ...old],
    deployments: [deployment('2-b', 'running'), deployment('1-a', 'successful')],
  })
  const { state, say, more } = headline(facts, instances)
  assert.is(state, 'failing')
  assert.is(say, 'Version 2 is stuck: instance 0 is unhealthy.')
  assert.equal(more.slice(0, 2), [`${trouble}.`, '2 of 2 instances available.'])
  assert.equal(
    instances.map(({ version }) => version),
    ['2-b', '1-a', '1-a'],
  )
})

jobPage('calls a check that fails at first a start, and no failure', () => {
  const trouble = 'main: its http check fails: ECONNREFUSED'
  const late = { healthy: false, proven: false, trouble }
  const say = (changes: Partial<Allocation>) => {
    const allocations = [allocation(0), allocation(1, { ...late, ...changes })]
    const { facts, instances } = service({ job: { healthy: 1, comingUp: 1 }, allocations })
    const { state, say } = headline(facts, instances)
    return [state, say]
  }
  assert.equal(say({ comingUp: true }), ['working', '1 instance starting.'])
  assert.equal(say({ comingUp: false }), ['failing', 'Instance 1 is failing.'])
})

jobPage('says that some have no room, even if others fail', () => {
  const failing = allocation(0, { healthy: false, proven: false, trouble: 'main: exited with 1' })
  const waiting = [1, 2].map((slot): Slot => ({ slot, state: 'waiting', candidates: [] }))
  const { facts, instances } = service({
    job: { count: 3, healthy: 0, waiting: 2 },
    why: { job: 'web', steward: null, slots: waiting },
    allocations: [failing],
  })
  assert.is(headline(facts, instances).say, 'Instance 0 is failing, 2 instances are pending.')
})

jobPage('says nothing of a roll-out while a job is scaled to zero', () => {
  const { facts, instances } = service({
    job: { count: 0, healthy: 0, proven: 0, deployment: deployment('2-b', 'running') },
    why: { job: 'web', steward: null, slots: [] },
    allocations: [],
    deployments: [deployment('2-b', 'running'), deployment('1-a', 'successful')],
  })
  const { state, say } = headline(facts, instances)
  assert.equal([state, say], ['gone', 'Scaled to zero.'])
})

jobPage('shows a slot that is tried again with its last failure', () => {
  const failed = allocation(0, { state: 'failed', healthy: false, reason: 'main: exited with 3' })
  const slot: Slot = { slot: 0, state: 'backing-off', until: 30_000, candidates: [] }
  const { instances } = service({
    allocations: [failed],
    why: { job: 'web', steward: null, slots: [slot] },
  })
  assert.equal(
    instances.map(({ state, text }) => [state, text]),
    [['failing', 'main: exited with 3; retrying in 30 s']],
  )
})

jobPage('makes text of strangers harmless', () => {
  assert.is(harmless('\u001b[31mred\u001b[0m\n\tend'), 'red\n\tend')
  assert.is(harmless('a\u202eb\u0007'), 'a␦b␦')
  assert.is(harmless('x'.repeat(2_000_000)).length, 4001)
})

jobPage('goes on with the instance that somebody looks at, whatever becomes of the others', () => {
  const { instances } = service({})
  const first = chooseInstance(instances, null, undefined)!
  assert.is(first.name, '0')
  const failing = allocation(1, { healthy: false, trouble: 'exited with 3' })
  const worse = service({ allocations: [allocation(0), failing] }).instances
  assert.is(chooseInstance(worse, null, undefined)?.name, '1', 'the worst at first')
  assert.is(chooseInstance(worse, null, first)?.name, '0')
  const replaced = [allocation(0, { id: 'web.0.new' }), failing]
  const after = service({ allocations: replaced }).instances
  assert.is(chooseInstance(after, first.id, first)?.id, 'web.0.new')
})

jobPage('names the image, the reservation, the limit and the command of a check', () => {
  const checks = [
    { type: 'command', command: ['pg_isready', '-q'], for: 'readiness', interval: '5s' },
  ]
  const task = {
    name: 'main',
    docker: { image: 'db:1' },
    resources,
    limits: { memory: 256 },
    checks,
  }
  assert.equal(factsOfTask(jobSchema.read({ id: 'db', tasks: [task] }, '', []).tasks[0]!), [
    ['Image', 'db:1'],
    ['CPU', '0.1 cores reserved, no limit'],
    ['Memory', '64 MiB reserved, limit 256 MiB'],
    ['Readiness check', 'pg_isready -q, every 5s'],
  ])
})

jobPage.run()
