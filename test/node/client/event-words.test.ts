/** The sentences for events. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { describeEvent, type EventWords, type Naming } from '../../../node/client/event-words.ts'

const events = suite('client/event-words')

function wordsOf(type: string, fields: object, naming: Naming = 'short'): EventWords | undefined {
  return describeEvent({ id: '1', at: 0, type, job: 'shop/web', node: 'n1', ...fields }, naming)
}

function say(type: string, fields: object, naming?: Naming): string {
  const { state, subject, text } = wordsOf(type, fields, naming)!
  return `${state}: ${subject} ${text}`
}

const allocation = 'shop_web.2.1a2b3c4d'

events('each event has a subject, a text and a state', () => {
  const preempted = {
    allocation,
    state: 'complete',
    reason: 'for db',
    cause: { code: 'preempted' },
  }
  const cases: [type: string, fields: object, sentence: string][] = [
    ['job-changed', { change: 'deleted' }, 'working: shop/web was stopped on n1'],
    [
      'job-changed',
      { change: 'scaled', count: 3, reason: 'CPU' },
      'working: shop/web was scaled to 3: CPU',
    ],
    [
      'slot-waiting',
      { slot: 2, reason: 'quota' },
      'waiting: shop/web instance 2 is pending: quota',
    ],
    ['allocation-changed', preempted, 'waiting: shop/web instance 2 on n1 was stopped: for db'],
    ['member-changed', { state: 'alive', previous: null }, 'healthy: n1 joined'],
    ['member-changed', { state: 'suspect', previous: 'alive' }, 'waiting: n1 is suspect'],
    [
      'node-condition',
      { code: 'clock', isActive: true, reason: 'late' },
      'failing: n1 has the condition clock: late',
    ],
    [
      'node-condition',
      { code: 'clock', isActive: false },
      'healthy: n1 no longer has the condition clock',
    ],
    [
      'clock-changed',
      { aheadMs: -120_000 },
      'waiting: n1 has a clock that is 2 min behind the cluster time',
    ],
    ['secret-changed', { secret: 'db', change: 'set' }, 'working: db was set on n1'],
    [
      'rebalance-changed',
      { state: 'running', moves: 1 },
      'working: The rebalance started with 1 move',
    ],
    [
      'volume-replaced',
      { slot: 0, previous: 'v1', copyAgeMs: 5000 },
      'waiting: shop/web instance 0 lost the volume v1, and continues on n1 with a snapshot that was 5 s old',
    ],
  ]
  for (const [type, fields, sentence] of cases) assert.is(say(type, fields), sentence)
})

events('exact naming keeps the ids that commands take', () => {
  const healthy = { allocation, state: 'running', healthy: true }
  assert.is(
    say('allocation-changed', healthy, 'exact'),
    `healthy: shop/web instance 2 (${allocation}) on n1 is healthy`,
  )
  const failed = { version: '3-a4a47ecd', state: 'failed' }
  assert.is(say('deployment-changed', failed), 'failing: shop/web version 3 failed')
  assert.match(say('deployment-changed', failed, 'exact'), 'version 3-a4a47ecd failed')
})

events('the run of a schedule is named by its time, and its intermediate steps are minor', () => {
  const job = 'backup@20261217T030000Z'
  const run = { job, allocation: `${job}.0.1a2b3c4d` }
  assert.is(
    say('allocation-changed', { ...run, state: 'complete' }),
    'healthy: backup run of 03:00:00 UTC on n1 completed',
  )
  assert.ok(wordsOf('allocation-changed', { ...run, state: 'running' })!.isMinor)
})

events('an unknown type has no sentence', () => {
  assert.is(wordsOf('of-a-later-release', {}), undefined)
})

events('an instance whose task has exited is not described as started', () => {
  const event = {
    type: 'allocation-changed',
    job: 'a',
    allocation: 'a.0.1',
    node: 'n1',
    state: 'running',
    healthy: false,
  }
  assert.is(describeEvent(event, 'short').text, 'instance 0 on n1 is waiting for health checks')
})

events.run()
