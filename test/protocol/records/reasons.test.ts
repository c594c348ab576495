/** How reasons are stored, and how those of older and later agents are read. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { limits } from '../../../protocol/base/limits.ts'
import { check } from '../../../protocol/base/schema.ts'
import {
  answeredReason,
  causeOf,
  causeSchema,
  readReason,
  reasonFields,
  withReason,
} from '../../../protocol/records/cause.ts'
import { olderReason, type ReasonKind } from '../../../protocol/records/older-reasons.ts'
import * as catalogue from '../../../protocol/records/reasons.ts'

const test = suite('reasons')

const scaled = { code: 'scaled-down', count: 2, message: 'any words' } as const

test('no code is in two groups of the catalogue', () => {
  const { stopCodes, failureCodes, exitCodes, startCodes, refusalCodes, waitCodes } = catalogue
  const groups = [stopCodes, failureCodes, exitCodes, startCodes, refusalCodes, waitCodes]
  assert.equal(groups.flatMap(Object.keys), Object.keys(catalogue.reasonCodes))
})

test('a record has the message once, and the code decides whatever the message says', () => {
  const stored = reasonFields(scaled)
  assert.is(JSON.stringify(stored).split(scaled.message).length, 2)
  assert.equal(readReason('stop', stored), scaled)
  const misleading = { code: 'stopped-by-user', message: 'a new version replaces it' } as const
  assert.equal(readReason('stop', reasonFields(misleading)), misleading)
  assert.equal(withReason(stored, null), { reason: null })
})

test('a code does not count after an older agent has changed the message', () => {
  const stored = reasonFields(scaled)
  assert.is(readReason('stop', { ...stored, reason: 'its job is gone' }).code, 'job-deleted')
  assert.is(readReason('stop', { ...stored, reason: 'other words' }).code, 'unknown')
  assert.is(readReason('stop', { ...stored, reason: null }), undefined)
})

test('the codes and facts of a later release are kept, up to a limit', () => {
  const later = { code: 'eclipse', moon: { phase: 0 }, message: 'it is dark' }
  const stored = reasonFields(later as unknown as catalogue.Reason)
  const read = check(causeSchema, stored.cause)
  assert.ok(read.ok)
  assert.equal(readReason('stop', { reason: stored.reason, cause: read.value }), later)
  assert.not.ok(check(causeSchema, { ...stored.cause, moon: 'x'.repeat(limits.causeLength) }).ok)
  assert.not.ok(check(causeSchema, { ...stored.cause, count: 'two' }).ok)
})

test('facts that other nodes would reject are not written', () => {
  const cause = causeOf({ code: 'constraint-unmet', value: 'x'.repeat(5000), message: 'long' })
  assert.equal(Object.keys(cause), ['code', 'checksum'])
})

test('a client reads the answer of an older agent', () => {
  assert.is(answeredReason('stop', 'lost with n1', undefined)?.code, 'node-lost')
  assert.is(answeredReason('stop', 'lost with n1', scaled), scaled)
  assert.is(answeredReason('stop', undefined, undefined), undefined)
})

const secretNotSet = 'secret db is not set: `starling secret set db` sets it'
const variableNotSet = 'variable a/b is not set: `starling vars set a/b=VALUE` sets it'

const older: [kind: ReasonKind, message: string, code: string, facts?: object][] = [
  ['stop', 'main: exited with 1', 'task-failed', { task: 'main' }],
  ['stop', 'replaced by web.0.00000001', 'duplicate', { allocation: 'web.0.00000001' }],
  ['stop', 'lost with n1', 'node-lost', { node: 'n1' }],
  ['task', 'exited with 3 while the agent was away', 'ended-unobserved'],
  ['task', 'not running when the agent came back', 'ended-unobserved'],
  [
    'task',
    'its http check for readiness (checks[1]) fails: 503',
    'check-failed',
    { check: 'http' },
  ],
  ['task', 'image a:1 could not be pulled: not found', 'image-missing'],
  ['task', 'secret db cannot be opened on this node: its key file lacks key 1', 'secret-sealed'],
  ['task', 'variable env has no key A: add it there, or make it optional', 'bundle-refused'],
  ['task', 'drained from n1', 'drain-deadline', { node: 'n1' }],
  ['deployment', 'slot 2 has failed 2 times: main: exited with 1', 'instance-failed', { slot: 2 }],
  ['placement', 'declined: draining', 'declined', { detail: 'draining' }],
  [
    'placement',
    `${secretNotSet}; ${variableNotSet}; and 3 more`,
    'config-missing',
    { secrets: ['db'], variables: ['a/b'], more: 3 },
  ],
  // What users have named is not mistaken for Starling's words.
  ['task', 'there is no program ./resize-image', 'command-missing'],
  ['task', 'there is no program ./rotate-secret', 'command-missing'],
  ['task', 'there is no program x: out of memory', 'command-missing'],
  ['task', 'its tcp check failed: the agent was away', 'check-failed', { check: 'tcp' }],
  ['task', 'its afterStart command has failed: exited with 1: out of memory', 'unknown'],
  ['stop', 'deadline-mail: exited with 1', 'task-failed', { task: 'deadline-mail' }],
  ['stop', 'main: its job is gone', 'task-failed', { task: 'main' }],
  ['stop', 'ports: exited with 1', 'task-failed', { task: 'ports' }],
  ['stop', 'it runs only if deadline succeeds, and that has failed', 'skipped'],
  [
    'placement',
    'label.a = b: is x, cpu: needs 1, 0 free',
    'constraint-unmet',
    { attribute: 'label.a', operator: '=', value: 'b', actual: 'x, cpu: needs 1, 0 free' },
  ],
]

for (const [kind, message, code, facts] of older)
  test(`an older agent wrote "${message}"`, () => {
    assert.equal(olderReason(kind, message), { code, message, ...facts })
  })

test.run()
