/**
 * What becomes of public Compose files. Each block of public-files.txt has the fields of one, written anew and shorter,
 * and under `----` its outcome. `REWRITE=1` writes the outcomes anew, and the difference is for its reader to judge.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { StackJob } from '../../../../node/compat/compose/translate.ts'
import { check } from '../../../../protocol/base/schema.ts'
import { submittedJobSchema } from '../../../../protocol/placement/job/submission.ts'
import { translated } from './project.ts'

const files = suite('doors/compose/public-files')
const list = new URL('./public-files.txt', import.meta.url)
const beside = {
  '.env': 'PASSWORD=secret\nMEDIA=/mnt/films\n',
  'password.txt': 'secret',
  'proxy/nginx.conf': 'location / { proxy_pass http://backend:8000; }',
}

/** Such as `db at 5432, on n1, with the volume data`. */
function summaryOf({ job, isAtHome }: StackJob): string {
  const read = check(submittedJobSchema, job)
  if (!read.ok) throw new Error(JSON.stringify(read.issues))
  const { id, type, tasks, services, volumes = [] } = read.value
  const ports = tasks[0]!.ports.map(({ name, host }) => (host ? `${name} (${host})` : name))
  const names = [...new Set(services.map(({ name }) => name))]
  const reached = ports.length === 0 ? [] : `as ${names.join(', ')} at ${ports.join(', ')}`
  const parts = [reached, isAtHome ? 'on n1' : [], volumes.map(({ name }) => `volume ${name}`)]
  return `${type} ${[id, ...parts.flat()].join('; ')}`
}

function outcomeOf(text: string): string[] {
  const { jobs, notes } = translated({ ...beside, 'compose.yaml': text })
  const refusals = notes.filter(({ isRefusal }) => isRefusal)
  if (refusals.length > 0) return refusals.map(({ path, text }) => `refused: ${path}: ${text}`)
  return [
    ...jobs.map((job) => `runs: ${summaryOf(job)}`),
    ...notes.map(({ path, text }) => `warning: ${path}: ${text}`),
  ]
}

files('each of them runs, or is refused with a sentence that says what to change', () => {
  const golden = readFileSync(list, 'utf8')
  const blocks = golden.split(/^(?==== )/m).map((block) => block.split('----\n')[0]!.trimEnd())
  assert.ok(blocks.length >= 30)
  const found = blocks.map((block) =>
    [block, '----', ...outcomeOf(block.replace(/.*/, '')), ''].join('\n'),
  )
  if (process.env.REWRITE === '1') writeFileSync(list, found.join('\n'))
  else assert.fixture(found.join('\n'), golden)
})

files.run()
