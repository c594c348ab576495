/**
 * What becomes of public manifests: the jobs, and each warning and refusal. outcomes.txt has the list. After a change:
 * `REWRITE=1 node --no-warnings` and this file, and read the difference.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parseAllDocuments } from 'yaml'
import { convertManifest } from '../../../../../node/compat/kubernetes/translate/convert.ts'
import { check } from '../../../../../protocol/base/schema.ts'
import { submittedJobSchema } from '../../../../../protocol/placement/job/submission.ts'

const manifests = suite('doors/kubernetes/translate: public manifests')
const directory = new URL('../../../../../scripts/testbed/samples/manifests/', import.meta.url)
const outcomes = new URL('./outcomes.txt', import.meta.url)

function outcomeOf(file: string): string {
  const documents = parseAllDocuments(readFileSync(new URL(file, directory), 'utf8'))
  const { jobs, notes } = convertManifest(documents.map((each) => each.toJS()))
  const all = [...jobs.flatMap((each) => each.notes), ...notes]
  const isRefused = all.some(({ isRefusal }) => isRefusal)
  const said = all.map(
    ({ isRefusal, path, text }) => `${isRefusal ? 'refusal' : 'warning'} ${path}: ${text}`,
  )
  const lines = [...(isRefused ? [] : jobs.map(({ job }) => inWords(job))), ...new Set(said)]
  return [`${file} ${isRefused ? 'is refused' : 'is accepted'}`, ...lines].join('\n  ')
}

/** The job is read as it would be from the file that `starling convert` prints. */
function inWords(written: unknown): string {
  const checked = check(submittedJobSchema, JSON.parse(JSON.stringify(written)))
  if (!checked.ok) throw new Error(JSON.stringify(checked.issues))
  const { id, type, count, tasks, services, volumes = [] } = checked.value
  const parts = [
    `${type} ${id}${type === 'system' ? '' : ` × ${count}`}`,
    ...tasks.map(({ name, role = 'task' }) => `${role} ${name}`),
    ...services.map(({ name, listen, port }) => `${name}:${listen} → ${port}`),
    ...volumes.map(({ name, keep = 'slot' }) => `volume ${name} (${keep})`),
  ]
  return parts.join(', ')
}

manifests('each is accepted, or refused with what to change', () => {
  const now = `${readdirSync(directory).sort().map(outcomeOf).join('\n')}\n`
  if (process.env.REWRITE) writeFileSync(outcomes, now)
  assert.fixture(now, readFileSync(outcomes, 'utf8'))
})

manifests('nonsense is refused, and the value of a Secret is not shown', () => {
  const secret = { kind: 'Secret', metadata: { name: 'db' }, stringData: { password: 'hunter2' } }
  const policy = { kind: 'NetworkPolicy', metadata: { name: 'closed' } }
  const { notes } = convertManifest([null, 'text', { kind: 'List', items: [secret, policy] }])
  assert.equal(
    notes.map(({ place, isRefusal }) => [place, isRefusal]),
    [
      ['Secret db', undefined],
      ['NetworkPolicy closed', true],
      [undefined, true],
    ],
  )
  assert.not.match(JSON.stringify(notes), 'hunter2')
})

manifests.run()
