/** Released agents decide by sentences and write no codes. They and this release have to understand each other. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { check } from '../../../protocol/base/schema.ts'
import { newsOf } from '../../../protocol/frameworks/observe.ts'
import type { Task } from '../../../protocol/frameworks/records.ts'
import { withdrawn } from '../../../protocol/placement/contention/claims.ts'
import {
  type Candidate,
  describeRefusal,
  portIsTaken,
  type Refusal,
} from '../../../protocol/placement/fit/feasibility.ts'
import { endOfBatch } from '../../../protocol/placement/job/batch-end.ts'
import { missingDocument } from '../../../protocol/placement/job/documents.ts'
import type { Job } from '../../../protocol/placement/job/job.ts'
import {
  changedReason,
  drainDeadlineReason,
  goneReason,
  isPreemption,
  madeWayForChange,
  madeWayForUpdate,
  preemptedReason,
  reasonOf,
  scaledReason,
  stopCodeOf,
  wasScaledAway,
} from '../../../protocol/placement/job/stop-reasons.ts'
import { forReceiver, stopRequestSchema } from '../../../protocol/placement/state/message.ts'
import type { AllocationBody } from '../../../protocol/records/allocation.ts'
import { type ReasonFields, reasonFields } from '../../../protocol/records/cause.ts'
import { olderReason, type ReasonKind } from '../../../protocol/records/older-reasons.ts'
import type { Reason } from '../../../protocol/records/reasons.ts'
import { shownStopReason } from '../../../protocol/records/shown-reason.ts'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const test = suite('reasons in a cluster with older agents')

const free = { cpu: 1100, memory: 512, disk: 0, gpu: 0 }
const node = { name: 'n1', labels: { zone: 'b' }, policy: {} }
const candidate = {
  member: 'm1',
  state: 'alive',
  node,
  draining: false,
  free,
} as unknown as Candidate
const refusing = (refusal: Refusal) =>
  describeRefusal(refusal, candidate, { cpu: 2500, memory: 4096, disk: 0, gpu: 0 })
const needsSecret = { spec: { tasks: [{ env: { A: { secret: 'db' } } }] } } as unknown as Job
const lateBatch = { stamp: 0, spec: { type: 'batch', batch: { deadline: '1m' } } } as Job

/** Do not change a sentence here while a release that decides by it can share a cluster with this one. */
const pinned: [kind: ReasonKind, reason: Reason, sentence: string][] = [
  ['stop', reasonOf('update'), 'a new version replaces it'],
  ['stop', reasonOf('drain'), 'its node is draining'],
  ['stop', reasonOf('leave'), 'the node is leaving'],
  ['stop', reasonOf('move'), 'its volumes go to another node'],
  ['stop', reasonOf('rebalance'), 'a rebalance moves it to another node'],
  ['stop', reasonOf('constraints'), 'its node no longer meets the constraints of the job'],
  ['stop', changedReason, 'the job was changed'],
  ['stop', goneReason, 'its job is gone'],
  ['stop', scaledReason(2), 'the job was scaled to 2'],
  ['stop', drainDeadlineReason('n1'), 'drained from n1'],
  ['stop', preemptedReason('db', 'priority'), 'preempted for db, which has a higher priority'],
  [
    'stop',
    endOfBatch(lateBatch, () => true)!.reason,
    'the job took longer than its deadline of 1m',
  ],
  [
    'placement',
    missingDocument(needsSecret, { read: () => undefined })!,
    'secret db is not set: `starling secret set db` sets it',
  ],
  ['placement', withdrawn, 'room has come free elsewhere'],
  ['placement', refusing('cpu'), 'cpu: needs 2500, 1100 free, memory: needs 4096, 512 free'],
  ['placement', refusing('docker'), 'runtime: has no docker'],
  ['placement', refusing('draining'), 'draining'],
  ['placement', refusing('cordoned'), 'cordoned'],
  ['placement', refusing('suspect'), 'suspect'],
  ['placement', portIsTaken(80), 'port 80: is taken by another allocation'],
  [
    'placement',
    refusing({ attribute: 'label.role', operator: 'like', value: 'db' }),
    'label.role like db: is not set',
  ],
  [
    'placement',
    refusing({ attribute: 'label.zone', operator: 'unique' }),
    'label.zone unique: is b',
  ],
]

for (const [kind, reason, sentence] of pinned)
  test(`"${sentence}" is still written, and means the same without its code`, () => {
    assert.is(reason.message, sentence)
    assert.equal(olderReason(kind, sentence), reason)
  })

/** The reason as this release stores it, and as an older one does. */
function bothForms(reason: Reason): ReasonFields[] {
  return [reasonFields(reason), { reason: reason.message }]
}

test('a pinned reason is shown in plain words, whichever release stored it', () => {
  for (const stored of bothForms(reasonOf('update')))
    assert.equal(shownStopReason(stored), { code: 'updated', message: 'replaced by a new version' })
  for (const stored of bothForms(scaledReason(2)))
    assert.equal(shownStopReason(stored), scaledReason(2))
})

test('placement decides the same with a code and without', () => {
  const rows: [reason: Reason, update: boolean, change: boolean, scaled: boolean][] = [
    [reasonOf('update'), true, true, false],
    [reasonOf('drain'), false, true, false],
    [reasonOf('move'), false, true, false],
    [reasonOf('rebalance'), false, true, false],
    [reasonOf('constraints'), false, true, false],
    [reasonOf('leave'), false, false, false],
    [drainDeadlineReason('n1'), false, false, false],
    [scaledReason(0), false, false, true],
  ]
  for (const [reason, ...expected] of rows)
    for (const body of bothForms(reason)) {
      const decided = [madeWayForUpdate(body), madeWayForChange(body), wasScaledAway(body)]
      assert.equal(decided, expected, reason.message)
    }
  const cause = preemptedReason('db', 'borrowed')
  assert.ok(isPreemption({ state: 'complete', reason: cause.message, cause }))
  assert.ok(isPreemption({ state: 'complete', reason: cause.message }))
  assert.not.ok(isPreemption({ state: 'failed', reason: `main: ${cause.message}` }))
})

test('a Mesos framework hears the same with a code and without', () => {
  const rows: [reason: Reason, exitCode: number | null, isStopped: boolean, told: string][] = [
    [{ code: 'exited', message: 'exited with 3' }, 3, false, 'TASK_FAILED'],
    [
      { code: 'out-of-memory', message: 'killed by SIGKILL: out of memory (64 MiB)' },
      137,
      false,
      'TASK_FAILED REASON_CONTAINER_LIMITATION_MEMORY',
    ],
    [
      { code: 'ended-unobserved', message: 'not running when the agent came back' },
      null,
      false,
      'TASK_GONE REASON_AGENT_RESTARTED',
    ],
    [
      { code: 'command-missing', message: 'there is no program ./x: out of memory' },
      null,
      false,
      'TASK_FAILED REASON_CONTAINER_LAUNCH_FAILED',
    ],
    [reasonOf('leave'), 143, true, 'TASK_GONE REASON_AGENT_REMOVED'],
    [drainDeadlineReason('n1'), 143, true, 'TASK_KILLED REASON_AGENT_DRAINING'],
  ]
  for (const [reason, exitCode, isStopped, told] of rows)
    for (const fields of bothForms(reason)) {
      const tasks = [{ name: 'main', state: 'exited', startedAt: 1, exitCode, ...fields }]
      const own = isStopped ? fields : { reason: `main: ${reason.message}` }
      const body = { state: 'failed', tasks, ...own } as unknown as AllocationBody
      const options = { now: 2, tellsKilling: false }
      const end = newsOf({ part: 'main' } as Task, body, undefined, options).at(-1)!
      assert.is([end.state, end.reason ?? []].flat().join(' '), told)
    }
})

test('a message is shortened to its limit, and has a cause only for a node that accepts one', () => {
  const long = reasonFields({ code: 'rebalance-failed', message: 'x'.repeat(600) })
  const request = { type: 'stop-request', allocation: 'web.0.00000001', ...long } as const
  const sent = forReceiver(request, { hasReasonCodes: true })
  assert.ok(check(stopRequestSchema, sent).ok)
  assert.is(stopCodeOf(sent), 'rebalance-failed')
  for (const receiver of [{}, undefined])
    assert.equal(Object.keys(forReceiver(request, receiver)), ['type', 'allocation', 'reason'])
})

/** Makes a send stop requests and refusals to b. Returns the types of the messages to b that had a cause. */
function causesSentTo(isOlder: boolean): string[] {
  const agents = new Agents()
  for (const member of ['a', 'b']) agents.start(member)
  agents.advance(5000)
  const { hasReasonCodes: _, ...older } = agents.core('b').view().node('b')!.body!
  if (isOlder) agents.tell('b', { type: 'node-changed', node: older })
  const types = new Set<string>()
  const tell = agents.tell.bind(agents)
  agents.tell = (member, event) => {
    if (member === 'b' && event.type === 'message-received' && 'cause' in event.message)
      types.add(event.message.type)
    tell(member, event)
  }
  const onB = [{ attribute: 'node.name', operator: '=', value: 'b' }]
  const onA = [{ attribute: 'node.name', operator: '=', value: 'a' }]
  const withPort = {
    name: 'main',
    process: { command: ['sleep'] },
    ports: [{ name: 'p', host: 80 }],
  }
  // The ring gives some of these jobs to each steward. Node a declines all but one that wants its port.
  for (let i = 0; i < 8; i++) {
    agents.submit('a', { id: `stopped${i}`, constraints: onB })
    agents.submit('a', { id: `declined${i}`, constraints: onA, tasks: [withPort] })
  }
  agents.advance(20_000)
  const [first] = agents.core('a').view().allocations({ job: 'stopped0' })
  agents.ask('a', { type: 'stop-allocation', allocation: first!.body.id })
  const tasks = [{ name: 'main', process: { command: ['sleep', '2'] } }]
  for (let i = 1; i < 8; i++)
    agents.submit('a', {
      id: `stopped${i}`,
      constraints: onB,
      tasks,
      update: { order: 'stop-first' },
    })
  agents.advance(20_000)
  const ended = agents.core('a').view().allocations({ member: 'b' })
  const codes = new Set(ended.flatMap(({ body }) => body.cause?.code ?? []))
  assert.equal([...codes].sort(), ['stopped-by-user', 'updated'])
  return [...types].sort()
}

test('an older agent gets no message with a cause, which it would reject', () => {
  assert.equal(causesSentTo(false), ['place-response', 'stop-request'])
  assert.equal(causesSentTo(true), [])
})

test.run()
