/** `npm test` itself, as a process, over test files that are made up: what counts, and which get a second chance. */

import { spawnSync } from 'node:child_process'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { isSealed } from '../../scripts/testbed/sealed.ts'
import { retried } from '../../scripts/testing/retries.ts'
import { skipIf } from '../skip.ts'

const runner = suite('npm test')
const root = fileURLToPath(new URL('../..', import.meta.url))

const passes = "test('passes', () => {})"
const fails = "test('fails', () => { throw new Error('it always fails') })"
/** Leaves a file behind, by which the next run knows that it is not the first. */
const failsOnce = `test('fails once', () => {
  if (existsSync('been-here')) return
  writeFileSync('been-here', '')
  throw new Error('it fails once')
})`
const skips = "skipIf('there is no network', test)('is skipped', () => {})"

function fileOf(...tests: string[]): string {
  const imports = [
    "import { existsSync, writeFileSync } from 'node:fs'",
    "import { suite } from 'uvu'",
    `import { requiredInCi } from '${root}scripts/testbed/required-in-ci.ts'`,
    `import { skipIf } from '${root}test/skip.ts'`,
  ]
  return [...imports, "const test = suite('made up')", ...tests, 'test.run()'].join('\n')
}

type Files = { readonly [path: string]: string }

const command = [process.execPath, '--no-warnings', join(root, 'scripts/test.ts')]
const run = (files: Files, ...words: string[]) => runAmong(files, [...command, ...words])

/** Runs a program in a directory of its own, which has made-up test files, `npm test` and `.ci/run`. */
function runAmong(files: Files, [program, ...words]: string[]) {
  const directory = mkdtempSync(join(tmpdir(), 'starling-runner-'))
  try {
    symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'))
    const scripts = { test: command.map((word) => `'${word}'`).join(' ') }
    writeFileSync(join(directory, 'package.json'), JSON.stringify({ type: 'module', scripts }))
    cpSync(join(root, '.ci'), join(directory, '.ci'), { recursive: true })
    for (const [path, source] of Object.entries(files)) {
      const file = join(directory, 'test', path)
      mkdirSync(dirname(file), { recursive: true })
      writeFileSync(file, source)
    }
    const { status, stdout } = spawnSync(program!, words, {
      env: { ...process.env, STARLING_TEST_CI: undefined },
      cwd: directory,
      encoding: 'utf8',
    })
    return { status, out: stdout, lastLine: stdout.trimEnd().split('\n').at(-1) }
  } finally {
    rmSync(directory, { recursive: true })
  }
}

runner('all pass', () => {
  const files = { 'e2e/a.test.ts': fileOf(passes), 'protocol/b.test.ts': fileOf(passes, passes) }
  const { status, lastLine } = run(files)
  assert.equal([status, lastLine], [0, '3 passed, 0 failed'])
})

runner('a shared process runs the exit handlers of its files', () => {
  const cleansUp = "process.once('exit', () => writeFileSync('cleaned', ''))"
  const files = { 'protocol/a.test.ts': fileOf(cleansUp, passes) }
  const { status } = runAmong(files, ['sh', '-c', '"$@" && test -e cleaned', 'sh', ...command])
  assert.is(status, 0)
})

skipIf(!isSealed() && 'it needs a network namespace', runner)(
  'two files can hold the same port',
  () => {
    const holds = (own: string, other: string) =>
      fileOf(`test('listens', async () => {
      const { until } = await import('${root}scripts/cluster/wait.ts')
      const server = (await import('node:net')).createServer()
      server.listen(4600, '127.0.0.1', () => writeFileSync('${own}', '')).unref()
      await until(() => existsSync('${own}') && existsSync('${other}'), 'both listen', 120_000)
    })`)
    const { out, lastLine } = run({
      'e2e/a.test.ts': holds('a', 'b'),
      'e2e/b.test.ts': holds('b', 'a'),
    })
    assert.is(lastLine, '2 passed, 0 failed', out)
  },
)

const listed = [...retried.keys()][0].replace('test/', '')

runner('at most ten files are retried, and each exists', () => {
  assert.ok(retried.size <= 10)
  for (const file of retried.keys()) assert.ok(existsSync(join(root, file)), file)
})

runner('a listed file that fails once is flaky: the run passes, and shows the failure', () => {
  const { status, out, lastLine } = run({ [listed]: fileOf(passes, failsOnce) }, '--all')
  assert.equal([status, lastLine], [0, '2 passed, 0 failed, 1 flaky'])
  assert.match(out.split(`flaky: test/${listed}\n`)[1], 'it fails once')
})

runner('a listed file that fails twice has failed', () => {
  const files = { [listed]: fileOf(passes, fails), 'e2e/a.test.ts': fileOf(passes) }
  const { status, out, lastLine } = run(files, '--all')
  assert.equal([status, lastLine], [1, '2 passed, 1 failed'])
  assert.match(out, `FAIL test/${listed}`)
  assert.is(out.match(/^ +Total: /gm)?.length, 2, 'the output of both runs is there')
  assert.not.match(out, /flaky/)
})

runner('any other file has one try, also with real agents', () => {
  const { status, out, lastLine } = run({ 'e2e/once.test.ts': fileOf(passes, failsOnce) })
  assert.equal([status, lastLine], [1, '1 passed, 1 failed'])
  assert.match(out, /^FAIL test\/e2e\/once\.test\.ts[\s\S]*it fails once/m)
  assert.not.match(out, /flaky/)
})

runner('files that share a process have their own results, also if one ends the process', () => {
  const ends = "test('ends', () => { console.error('last words'); process.exit(3) })"
  const { out, lastLine } = run({
    'protocol/a.test.ts': fileOf(passes, passes),
    'protocol/b.test.ts': fileOf(ends),
    'protocol/c.test.ts': fileOf(passes, fails),
    'protocol/d.test.ts': fileOf(passes),
  })
  assert.is(lastLine, '4 passed, 2 failed')
  assert.match(out, /^FAIL test\/protocol\/b\.test\.ts[\s\S]*last words/m)
  assert.match(out, /^ok {3}test\/protocol\/d\.test\.ts {2}1 passed/m)
})

runner('what is skipped says why, and hides no failure', () => {
  const files = { 'e2e/a.test.ts': fileOf(skips), 'e2e/b.test.ts': fileOf(passes, skips) }
  const { status, out, lastLine } = run(files)
  assert.equal([status, lastLine], [0, '1 passed, 0 failed, 2 skipped'])
  assert.match(out, /^ +skipped: there is no network$/m)
  assert.is(run({ 'tidy.test.ts': fileOf(fails, skips) }).lastLine, '0 passed, 1 failed, 1 skipped')
})

runner('a file without tests has failed, and so has a run without files', () => {
  assert.is(run({ 'tidy.test.ts': fileOf() }).lastLine, '0 passed, 1 failed')
  const files = { 'e2e/a.test.ts': fileOf(passes), 'protocol/b.test.ts': fileOf(fails) }
  assert.is(run(files, 'e2e').lastLine, '1 passed, 0 failed')
  assert.is(run(files, 'nothing').status, 1)
})

runner('a suite that is skipped runs no hook, and counts each of its tests', () => {
  const whole = `const skipped = skipIf('there is no engine', test)
skipped.before(() => process.exit(3))
skipped.after(() => process.exit(3))
for (const name of ['a', 'b']) skipped(name, () => {})`
  assert.is(run({ 'a.test.ts': fileOf(whole) }).lastLine, '0 passed, 0 failed, 2 skipped')
})

const tiers = { 'a.test.ts': fileOf(passes, skips), 'e2e/cluster.test.ts': fileOf(passes, passes) }

runner('long files run with --long, with --all, and by their path', () => {
  assert.is(run(tiers).lastLine, '1 passed, 0 failed, 1 skipped')
  assert.is(run(tiers, '--long').lastLine, '2 passed, 0 failed')
  assert.is(run(tiers, '--all').lastLine, '3 passed, 0 failed, 1 skipped')
  assert.is(run(tiers, 'cluster').lastLine, '2 passed, 0 failed')
})

runner('CI runs each file once, and ends with the totals of both tiers', () => {
  const { status, out } = runAmong({ ...tiers, [listed]: fileOf(failsOnce) }, ['.ci/run'])
  assert.match(out, /\n1 skipped, 1 flaky\n4 passed, 0 failed\n$/)
  assert.is(status, 0)
})

runner('CI fails where it would skip what it must have, and still runs the long files', () => {
  const needsEngine = "skipIf(requiredInCi('no engine'), test)('needs it', () => {})"
  const files = { ...tiers, 'a.test.ts': fileOf(needsEngine) }
  assert.is(run(files).lastLine, '0 passed, 0 failed, 1 skipped')
  const { status, out, lastLine } = runAmong(files, ['.ci/run'])
  assert.equal([status, lastLine], [1, '2 passed, 1 failed'])
  assert.match(out, /CI must not skip these tests: no engine/)
})

runner.run()
