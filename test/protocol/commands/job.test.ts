/** What becomes of a command about a job, by what its member knows, as a table. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CommandOf, Facts, Outcome } from '../../../protocol/commands/command.ts'
import { decide } from '../../../protocol/commands/rules.ts'
import type { Command } from '../../../protocol/contract/request.ts'
import type { Job } from '../../../protocol/placement/job/job.ts'
import { specHashOf } from '../../../protocol/placement/job/spec-hash.ts'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import type { ReplicaRecord } from '../../../protocol/replication/store/record.ts'
import { spec } from '../worlds/machine.ts'

const test = suite('commands about a job')

/**
 * `web` is there with 3 slots, and `scaled` with 7 of which its spec does not know; a `gone` job was deleted at
 * generation 6; `everywhere` is a system job; each slot of `kafka` has an address.
 */
const jobs = new Map(
  [
    jobOf('web'),
    { ...jobOf('scaled'), count: 7 },
    jobOf('everywhere', { type: 'system' }),
    jobOf('kafka', { slotAddresses: true }),
    jobOf('voters', { fixedCount: 'install another one' }),
  ].map((job) => [job.id, job]),
)

function jobOf(id: string, changes: object = {}): Job {
  const made = spec({ id, ...changes })
  const stamps = { stamp: 5, born: 5 }
  const version = { version: '2-a', generation: 2, specHash: specHashOf(made) }
  return { id, ...version, count: made.count, spec: made, ...stamps }
}

function recordOf(key: string, body: unknown): ReplicaRecord {
  const dot = { author: 'a', counter: 1 }
  return {
    ...dot,
    key,
    stamp: 5,
    replaces: null,
    body,
    signature: new Uint8Array(),
  } as ReplicaRecord
}

function versions(key: string): ReplicaRecord[] {
  if (key === kinds.spec.key('gone')) {
    const earlier = { generation: 6, born: 1, spec: spec({ id: 'gone' }) }
    return [recordOf(key, null), recordOf(key, earlier)]
  }
  const job = kinds.spec.isKindOf(key) && jobs.get(kinds.spec.idsOf(key)[0])
  return job ? [recordOf(key, { generation: job.generation, born: job.born, spec: job.spec })] : []
}

const facts: Facts = {
  isQuarantined: () => false,
  self: 'a',
  job: (id) => jobs.get(id),
  jobs: () => jobs.values(),
  allocationsOf: () => [],
  runsUnderWay: () => [],
  allocation: () => undefined,
  volumes: { ofJob: () => [], lastOf: () => undefined, recoveredOf: () => [] },
  isMember: () => true,
  isPresent: () => true,
  allowsPlacesOf: () => true,
  record: (key) => versions(key)[0],
  keys: () => [],
  versions,
  stamp: () => 99,
  reservations: () => [],
  scheduleLag: () => 0,
}

/** `write spec 3 born 99, count 5`, `confirm`, or the code of a refusal. */
function describe(outcome: Outcome): string {
  if ('problem' in outcome) return `${outcome.problem.code}: ${outcome.problem.detail}`
  if ('confirm' in outcome) return 'confirm'
  if (!('writes' in outcome)) return 'nothing'
  const written = outcome.writes.map(({ key, body }) => {
    const name = key.split('/').at(-1)
    if (body === null) return `no ${name}`
    const { generation, born, count } = body as { [field: string]: unknown }
    return count === undefined ? `${name} ${generation} born ${born}` : `${name} ${count}`
  })
  return `write ${written.join(', ')}`
}

type Submit = CommandOf<'submit-job'>

const submit = (mode: Submit['mode'], job: Partial<JobSpec>, ifMatch: string | null = null) =>
  ({ type: 'submit-job', mode, spec: spec(job), ifMatch, copies: null }) as const
const uncounted = (mode: Submit['mode'], job: Partial<JobSpec> = {}) => {
  const { count: _, ...rest } = spec({ ...job, id: 'scaled' })
  return { ...submit(mode, {}), spec: rest }
}
const scale = (job: string, count: unknown, ifMatch: string | null = null) =>
  ({ type: 'scale-job', job, count, ifMatch, copies: null }) as const
const remove = (job: string, ifMatch: string | null = null) =>
  ({ type: 'delete-job', job, ifMatch, copies: null }) as const

const decisions: [what: string, command: Command, outcome: string | RegExp][] = [
  ['a new job', submit('create', { id: 'new' }), 'write spec 1 born 99'],
  ['a new job in place of one', submit('replace', { id: 'new' }), 'not-found: no job new'],
  ['a name that was deleted', submit('create', { id: 'gone' }), 'write no count, spec 7 born 99'],
  ['the same again', submit('create', {}), 'confirm'],
  ['another content', submit('create', { priority: 9 }), /^exists: job web exists at version 2-a/],
  ['another content, replaced', submit('replace', { priority: 9 }), 'write spec 3 born 5'],
  ['another count', submit('upsert', { count: 5 }), 'write spec 3 born 5, count 5'],
  ['no count for a scaled job', uncounted('upsert', { priority: 9 }), 'write spec 3 born 5'],
  ['no count, and nothing else new', uncounted('create'), 'confirm'],
  [
    'the count of before the scale',
    submit('upsert', { id: 'scaled' }),
    'write spec 3 born 5, count 3',
  ],
  ['the version that was seen', submit('replace', { priority: 9 }, '2-a'), 'write spec 3 born 5'],
  [
    'an older version',
    submit('replace', {}, '1-a'),
    /^version-mismatch: the version of job web is 2-a.*not 1-a$/,
  ],
  ['a scale', scale('web', 5), 'write count 5'],
  ['a scale to what it is', scale('web', 3), 'confirm'],
  [
    'a scale to more slots than can have addresses',
    scale('kafka', 257),
    'invalid: with slotAddresses a job has at most 256 instances',
  ],
  [
    'a scale of a fixed count',
    scale('voters', 5),
    'invalid: voters cannot be scaled: install another one',
  ],
  ['a scale to nonsense', scale('web', -1), 'invalid: the count is not valid'],
  ['a scale of a system job', scale('everywhere', 2), /^invalid: a system job runs on every node/],
  ['a scale of no job', scale('new', 2), 'not-found: no job new'],
  ['a scale of an older version', scale('web', 5, '1-a'), /^version-mismatch/],
  ['a deletion', remove('web'), 'write no spec'],
  ['a deletion of an older version', remove('web', '1-a'), /^version-mismatch/],
  ['a deletion of no job', remove('gone'), 'not-found: no job gone'],
]

for (const [what, command, outcome] of decisions)
  test(what, () => {
    const decided = describe(decide(command, facts))
    if (typeof outcome === 'string') assert.is(decided, outcome)
    else assert.match(decided, outcome)
  })

test.run()
