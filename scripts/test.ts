/**
 * `npm test`: runs the test files but the long ones. With `--long` it runs only those, with `--all` both kinds, and
 * with other arguments all whose path contains one. A failed file that testing/retries.ts lists runs once more,
 * alone. Ends with the line `N passed, N failed`. As root, all runs in a network namespace without a default route.
 */

import { spawnSync } from 'node:child_process'
import { globSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { hasCommit, installDependencies } from './cluster/earlier-commit.ts'
import { enterSealedNetwork, isSealed } from './testbed/sealed.ts'
import { inOrder, isReal, isShared, nextFile } from './testing/plan.ts'
import { retried } from './testing/retries.ts'
import { endSharedProcesses, runInSharedProcess } from './testing/shared-process.ts'
import { cpuSecondsOfEnded, type Result, runTestFile } from './testing/test-file.ts'
import { isLong } from './testing/tiers.ts'

/** Calls `done` with each result as it comes. */
async function runAll(files: readonly string[], done: (result: Result) => void): Promise<void> {
  const waiting = inOrder(files)
  const running = new Map<string, Promise<void>>()
  while (waiting.length > 0 || running.size > 0) {
    const file = nextFile(waiting, [...running.keys()], availableParallelism())
    if (file === undefined) {
      await Promise.race(running.values())
      continue
    }
    waiting.splice(waiting.indexOf(file), 1)
    const start = isShared(file) ? runInSharedProcess(file) : runTestFile(file, !isReal(file))
    const run = start.then((result) => {
      running.delete(file)
      done(result)
    })
    running.set(file, run)
  }
}

/** What fails alone, too, has failed. */
async function runAgain(first: Result): Promise<Result> {
  const second = await runTestFile(first.file, false)
  if (second.failed > 0) {
    report({ ...second, output: `${first.output.trimEnd()}\n\nand alone:\n${second.output}` })
  } else {
    report(second)
    process.stdout.write(`flaky: ${first.file}\n${first.output.trimEnd()}\n\n`)
  }
  return second
}

function report(result: Result): void {
  const { file, passed, failed, skipped, seconds, cpuSeconds, output } = result
  const counts = `${passed} passed${skipped > 0 ? `, ${skipped} skipped` : ''}`
  const verdict = failed === 0 ? 'ok  ' : 'FAIL'
  const times = `${seconds.toFixed(1)} s, ${cpuSeconds.toFixed(1)} s of CPU`
  process.stdout.write(`${verdict} ${file}  ${counts}, ${times}\n`)
  if (failed > 0) process.stdout.write(`${output.trimEnd()}\n\n`)
  for (const line of new Set(output.match(/^skipped: .*$/gm)))
    process.stdout.write(`     ${line}\n`)
}

function isChosen(file: string, filter: string | undefined): boolean {
  if (filter === undefined) return !isLong(file)
  if (filter === '--long') return isLong(file)
  return filter === '--all' || file.includes(filter)
}

const [filter, ...more] = process.argv.slice(2)
const files = globSync('test/**/*.test.ts').filter((file) =>
  [filter, ...more].some((each) => isChosen(file, each)),
)
// These programs are large, so only a run that needs them gets them. It must do that before it leaves the network.
if (!isSealed() && files.some((file) => isLong(file) && file.includes('e2e/kubernetes/')))
  spawnSync('scripts/testbed/install-kubernetes.sh', { stdio: ['ignore', 'ignore', 'inherit'] })
// This fills Go's module cache, from which the test builds the checker.
if (!isSealed() && files.includes('test/scripts/linearizable.test.ts'))
  spawnSync('go', ['mod', 'download'], {
    cwd: 'scripts/trials/linearizable/checker',
    stdio: ['ignore', 'ignore', 'inherit'],
  })
// The upgrade tests run each release with its own dependencies.
if (!isSealed() && files.some((file) => file.startsWith('test/e2e/upgrade/')))
  for (const release of readdirSync('test/compatibility/releases').filter(hasCommit))
    installDependencies(release)
enterSealedNetwork()
// Commands in tests must not use the developer's contexts, or fill the cache in the home directory.
const config = mkdtempSync(join(tmpdir(), 'starling-config-'))
process.once('exit', () => rmSync(config, { recursive: true, force: true }))
process.env.XDG_CONFIG_HOME = config
process.env.STARLING_DISCOVER = 'off'
delete process.env.STARLING_CONTEXT
if (filter === undefined || filter === '--long') process.env.PROPERTY_SEED ??= '1'
const results: Result[] = []
const toRepeat: Result[] = []
await runAll(files, (result) => {
  if (result.failed > 0 && retried.has(result.file)) {
    toRepeat.push(result)
    process.stdout.write(
      `     ${result.file} failed, and runs again at the end: ${retried.get(result.file)}\n`,
    )
  } else {
    results.push(result)
    report(result)
  }
})
let flaky = 0
for (const first of toRepeat) {
  const second = await runAgain(first)
  results.push(second)
  if (second.failed === 0) flaky += 1
}
await endSharedProcesses()

const sum = (of: (result: Result) => number) => results.reduce((total, each) => total + of(each), 0)
const [passed, failed, skipped] = [
  sum((each) => each.passed),
  sum((each) => each.failed),
  sum((each) => each.skipped),
]
if (filter === undefined)
  process.stdout.write('`npm test -- --long` runs the long files, and `--all` both\n')
process.stdout.write(`${cpuSecondsOfEnded().toFixed(0)} s of CPU\n`)
for (const { file, output } of results.filter((each) => each.failed > 0)) {
  const [first = ''] = / FAIL .*\n.*/.exec(output) ?? []
  process.stdout.write(`failed: ${file}${first.slice(0, 400)}\n`)
}
const others = Object.entries({ skipped, flaky })
  .filter(([, count]) => count > 0)
  .map(([name, count]) => `, ${count} ${name}`)
process.stdout.write(`${passed} passed, ${failed} failed${others.join('')}\n`)
process.exitCode = files.length === 0 || failed > 0 ? 1 : 0
