import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { check } from '../../../protocol/base/schema.ts'
import type { Value } from '../../../protocol/base/value.ts'
import { snapshotRecord } from '../../../protocol/contract/snapshot.ts'
import { missingDocument, secretsOf } from '../../../protocol/placement/job/documents.ts'
import { submittedJobSchema } from '../../../protocol/placement/job/submission.ts'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import { kinds, versionsKept } from '../../../protocol/records/kinds.ts'
import { secretName } from '../../../protocol/records/secret.ts'

const secret = suite('a secret')

secret('has a name like the id of a job', () => {
  const wrong = (name: string) => {
    const checked = check(secretName, name)
    return checked.ok ? undefined : checked.issues[0]!.message
  }
  for (const name of ['db', 'db-password', 'shop/db.password', 'shop/eu/db'])
    assert.is(wrong(name), undefined, name)
  for (const name of ['', 'DB', 'a b', '/db', 'shop/', 'shop//db', '7', 'shop/7', 'default/db'])
    assert.type(wrong(name), 'string', name)
})

const values: [value: unknown, complaint?: RegExp][] = [
  ['plain'],
  [{ secret: 'shop/db' }],
  [{ secret: 'Shop' }, /^tasks\[0\].env.A.secret must be lower-case/],
  [{ secret: 'db', key: 'x' }, /^tasks\[0\].env.A.key is not a known field/],
  [{ secrets: 'db' }, /^tasks\[0\].env.A must be a string, or \{ secret: NAME \}/],
  [{ 'starling.host': null }, /^tasks\[0\].env.A must be in quotes/],
  [['db'], /^tasks\[0\].env.A must be a string/],
]

secret('is named in the environment of a task', () => {
  for (const [value, complaint] of values) {
    const tasks = [{ name: 'main', process: { command: ['x'] }, env: { A: value } }]
    const checked = check(submittedJobSchema, { id: 'web', tasks })
    const said = checked.ok ? undefined : `${checked.issues[0]!.path} ${checked.issues[0]!.message}`
    if (complaint === undefined) assert.is(said, undefined)
    else assert.match(said ?? '', complaint)
    if (checked.ok) assert.equal(secretsOf(checked.value), value === 'plain' ? [] : ['shop/db'])
  }
})

secret('is only named in a snapshot, and its former values are not kept', () => {
  const key = kinds.secret.key('shop/db')
  const sealed = { key: 'k', text: 'x' }
  const written = { author: 'a', counter: 1, stamp: 1, replaces: null }
  const record = { ...written, key, signature: new Uint8Array(64), body: { sealed, setBy: 'a' } }
  assert.equal(snapshotRecord(record), { ...written, key, body: {} })
  assert.equal(snapshotRecord({ ...record, body: null }).body, null, 'a deletion stays one')
  const before = { sealed, valueId: 'one' }
  const named = snapshotRecord({ ...record, body: { ...record.body, valueId: 'two', before } })
  assert.equal(named.body, { valueId: 'two', before: { valueId: 'one' } })
  assert.is(versionsKept(key), 1)
  const tasks = [{ env: { A: { secret: 'shop/db' } } }] as unknown as JobSpec['tasks']
  const simulated = { read: () => ({ ...written, body: {} }) }
  assert.is(
    missingDocument({ spec: { tasks } }, simulated),
    undefined,
    'a simulated job does not wait for it',
  )
  const files = [{ path: 'a', text: '{starling.secret.shop/db}', onChange: 'restart' }]
  const spec = { tasks: [{ env: {}, files }] as unknown as JobSpec['tasks'] }
  const missingWith = (valueId: string) =>
    missingDocument(
      { spec, settings: { change: 'x', values: { [key]: valueId } } },
      { read: () => ({ ...named, body: named.body as Value }) },
    )
  assert.equal([missingWith('one'), missingWith('two')], [undefined, undefined])
  assert.is(missingWith('three')?.message, 'the earlier value of secret shop/db is not known here')
})

secret.run()
