/** Readers of what an agent has put away and gets back: notes and logs on its disk, cursors, and certificates. */
import { auditEntryIn } from '../../node/api/auth/audit-log.ts'
import { noteSchema as localToken } from '../../node/api/auth/local-token.ts'
import { cacheSchema } from '../../node/client/agent-cache.ts'
import { contextsSchema } from '../../node/client/contexts.ts'
import { writesSchema } from '../../node/client/write-cache.ts'
import { rosterSchema } from '../../node/cluster/identity/roster.ts'
import { noteSchema as setAside } from '../../node/cluster/storage/set-aside.ts'
import { placeSchema } from '../../node/data/copied-directory.ts'
import { summarySchema } from '../../node/features/artifacts/store.ts'
import { endSchema } from '../../node/features/doctor/last-end.ts'
import { noteSchema as logCursors } from '../../node/features/exporters/logs/outbox.ts'
import { changeIn } from '../../node/features/exporters/webhooks/queue.ts'
import { contentOf } from '../../node/features/history/merge.ts'
import { entryIn } from '../../node/features/history/shapes.ts'
import { blocksIn } from '../../node/features/ingress/certificates/stored.ts'
import { noteSchema as upgrade } from '../../node/features/upgrade/note.ts'
import { givenSchema } from '../../node/features/variables/given-settings.ts'
import { digestsSchema } from '../../node/features/variables/secret-files.ts'
import { chainSchema } from '../../node/features/volumes/snapshot/manifest.ts'
import { page } from '../../node/http/page.ts'
import { RequestProblem } from '../../node/http/problem.ts'
import { imageSchema } from '../../node/tasks/runtime/docker/images/brought.ts'
import { verifiedSchema } from '../../node/tasks/runtime/docker/images/signatures.ts'
import { noteSchema as folderUsers } from '../../node/tasks/runtime/isolation/folder-users.ts'
import { allowedPathsSchema } from '../../node/tasks/runtime/policy/allowed-paths.ts'
import { decodeMoments } from '../../node/tasks/runtime/process/log/moments.ts'
import { holderSchema } from '../../node/tasks/runtime/resources/table.ts'
import { hideSecrets } from '../../node/tasks/runtime/secret-variables.ts'
import { parseRecord, takesAnyUser, wishesIn } from '../../node/tasks/runtime/task-directory.ts'
import { check, type Schema } from '../../protocol/base/schema.ts'
import { isWithin } from '../../protocol/records/job/job-id.ts'
import { samplesOf } from './schema-samples.ts'
import { accepted, json, ofAnswer, ofJson, ofText, oneOf, type Target } from './target.ts'

/** All these notes have one reader, which checks a file against its schema. */
const notes = new Map<unknown, Schema<unknown>>(
  Object.entries({
    ...{ place: placeSchema, roster: rosterSchema, end: endSchema, setAside, upgrade, localToken },
    ...{ given: givenSchema, digests: digestsSchema, tree: summarySchema, chain: chainSchema },
    ...{
      image: imageSchema,
      verified: verifiedSchema,
      loan: holderSchema,
      folderUsers,
      logCursors,
      allowedPaths: allowedPathsSchema,
      contexts: contextsSchema,
      agentCache: cacheSchema,
      writeCache: writesSchema,
    },
  }),
)

/** An input has the name of a note, and its content. */
function noteSamples(): unknown[] {
  return [...notes].map(([name, schema]) => {
    const sample = samplesOf(schema).at(-1)
    if (sample === undefined) throw new Error(`the note ${name} has no sample`)
    return [name, sample]
  })
}

function readNamedNote(input: unknown): unknown {
  const [name, note] = Array.isArray(input) ? input : []
  const schema = notes.get(name)
  return schema && accepted(check(schema, note))
}

const identity = { pid: 2, startTicks: 1 }
const record = {
  ...{ format: 1, allocation: 'a', task: 'b', bootId: 'c', wrapper: identity, command: identity },
  ...{ cgroups: [], ports: {}, env: {}, directory: '/', user: null, memory: 0, startedAt: 1 },
}
const records = [
  { ...record, cgroups: ['/a'], ports: { a: 1 }, env: { A: 'abcd' }, secretVariables: ['A'] },
  { ...record, user: { uid: 1, gid: 1 }, userName: 'a', mounts: ['a'] },
]

function readTaskState(text: string): unknown {
  const read = parseRecord(text)
  return read && [wishesIn(read), takesAnyUser(read), hideSecrets('abcd', read)]
}

const audited = {
  at: 1,
  who: 'a',
  id: 'b',
  from: '',
  method: 'PUT',
  path: '/',
  names: ['a/b'],
  status: 0,
}
const readAudited = (line: string) => auditEntryIn(line)?.names.some((name) => isWithin('a', name))

const stored = {
  event: { id: 'a.1', at: 1, type: 'task-failed', job: 'a/b', lines: ['x'] },
  key: 'k',
}
function readStored(line: string): string | undefined {
  const entry = entryIn(line)
  return entry && contentOf(entry.event)
}

const queued = [
  'a',
  { id: 'a', at: 1, first: null, body: '' },
  { id: 'a', at: 1, first: 'b', deathOf: 'c', excusedUntil: 2, body: '' },
]

const keys = [
  ['a', 1],
  ['a', 2],
  ['b', 1],
]
const pageAfter = (cursor?: string) => page(keys, (key) => key, { limit: 1, cursor }, String)

/** `toISOString` throws for a time that is no date. */
const readTimes = (bytes: Buffer) =>
  decodeMoments(bytes).map(({ time }) => new Date(time).toISOString())[0]

const block = (kind: string) => `-----BEGIN ${kind}-----\nMA==\n-----END ${kind}-----\n`

export const noteTargets: readonly Target[] = [
  ofJson('notes', noteSamples, readNamedNote),
  ofAnswer('task-state', records, readTaskState),
  ofAnswer('audit-log', [audited], readAudited),
  ofAnswer('event-history', [stored], readStored),
  ofAnswer('webhook-queue', queued, changeIn),
  {
    name: 'log-times',
    samples: () => [Buffer.from(Float64Array.of(1, 2, 3).buffer)],
    read: readTimes,
  },
  ofText('page-cursor', () => [pageAfter().cursor!], pageAfter, {
    isRefusal: oneOf(RequestProblem),
    format: {
      decode: (bytes) => json.decode(Buffer.from(bytes.toString(), 'base64url')),
      encode: (value) => Buffer.from(Buffer.from(json.encode(value)).toString('base64url')),
    },
  }),
  // What is inside of the blocks is read by node:crypto.
  ofText('pem', [block('CERTIFICATE') + block('EC PRIVATE KEY')], (text) =>
    [blocksIn(text)].find((blocks) => typeof blocks === 'object'),
  ),
]
