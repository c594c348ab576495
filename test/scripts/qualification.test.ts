import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { until } from '../../scripts/cluster/wait.ts'
import { Qualification, QualificationError } from '../../scripts/qualification/qualification.ts'

const test = suite('scripts/qualification')
let checkout = ''

const git = (line) => execFileSync('git', line.split(' '), { cwd: checkout, stdio: 'pipe' })
const commit = () =>
  git('-c user.name=test -c user.email=test@example.com commit --allow-empty -m step')
const part = (script) => ({ name: 'tests/one', command: ['sh', '-c', script] })
const results = (since) =>
  new Qualification(checkout, since).attemptsOf(part('')).map(({ hasPassed }) => hasPassed)

test.before.each(() => {
  checkout = mkdtempSync(join(tmpdir(), 'starling-qualification-'))
  writeFileSync(join(checkout, '.gitignore'), '.starling\n')
  git('init')
  git('add .')
  commit()
})

test.after.each(() => rmSync(checkout, { recursive: true }))

test('a later run finds every attempt, and the log of a failure', async () => {
  await new Qualification(checkout).run(part('echo broken >&2; exit 3'))
  assert.not(new Qualification(checkout).hasPassed(part('')))
  await new Qualification(checkout).run(part('true'))
  assert.equal(results(), [false, true])
  const [{ log }] = new Qualification(checkout).attemptsOf(part(''))
  assert.is(readFileSync(log, 'utf8'), 'broken\n')
})

test('an earlier commit counts only on request, and never hides a newer failure', async () => {
  await new Qualification(checkout).run(part('true'))
  commit()
  assert.equal([results(), results('HEAD~')], [[], [true]])
  await new Qualification(checkout).run(part('false'))
  assert.equal(results('HEAD~'), [false])
  assert.throws(
    () => results('unknown'),
    (error) => error instanceof QualificationError,
  )
})

test('a checkout that changes during a part gets no result', async () => {
  const error = await new Qualification(checkout).run(part('touch edit')).catch((error) => error)
  assert.instance(error, QualificationError)
  assert.equal(results(), [])
})

test('an interrupted part gets no result, even if it exits with 0', async () => {
  const interruption = new AbortController()
  const script = 'trap "exit 0" TERM; touch .starling/began; while :; do sleep 0.1; done'
  const run = new Qualification(checkout).run(part(script), interruption.signal)
  await until(() => existsSync(join(checkout, '.starling/began')), 'the part runs')
  interruption.abort()
  await run
  assert.equal(results(), [])
})

test.run()
