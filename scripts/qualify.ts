/** `node scripts/qualify.ts`: see the usage. */

import { relative } from 'node:path'
import { table } from '../node/cli/text/table.ts'
import { root } from './cluster/checkout.ts'
import { commandLine, wrongUsage } from './command-line.ts'
import { partsOf } from './qualification/parts.ts'
import { type Part, Qualification, QualificationError } from './qualification/qualification.ts'

const usage = `node scripts/qualify.ts [--since COMMIT] [--table] [PART...]

Runs all tests, fuzzers, the soak test and the acceptance tests on the current commit, and prints one table. It skips
the parts that have passed, so a second run resumes. It needs root, and what \`node scripts/trial.ts --help\` lists.

  PART...          run only these, even if they have passed. A group such as fuzz selects all of its parts
  --since COMMIT   also count results from COMMIT on. After a fix, name the parts that it touches
  --table          run nothing

Exit codes: 0 all parts have passed, 1 one has failed or has not run, 2 wrong usage or a changed checkout
`

const { values, positionals } = commandLine(usage, {
  allowPositionals: true,
  options: { since: { type: 'string' }, table: { type: 'boolean' } },
})

function selected(qualification: Qualification, parts: readonly Part[]): Part[] {
  if (values.table) return []
  if (positionals.length === 0) return parts.filter((part) => !qualification.hasPassed(part))
  return positionals.flatMap((word) => {
    const named = parts.filter(({ name }) => name === word || name.startsWith(`${word}/`))
    return named.length > 0 ? named : wrongUsage(usage, `there is no part ${word}`)
  })
}

function rowOf(qualification: Qualification, part: Part): string[] {
  const attempts = qualification.attemptsOf(part)
  const last = attempts.at(-1)
  if (last === undefined) return [part.name, 'not run']
  const failed = attempts.filter(({ hasPassed }) => !hasPassed)
  return [
    part.name,
    last.hasPassed ? 'passed' : 'FAILED',
    last.commit.slice(0, 8),
    String(last.seconds),
    String(failed.length),
    failed.length > 0 ? relative('.', failed.at(-1)!.log) : '',
  ]
}

async function qualify(): Promise<boolean> {
  const qualification = new Qualification(root, values.since)
  const parts = partsOf(qualification.commit)
  const interruption = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.on(signal, () => interruption.abort())
  for (const part of selected(qualification, parts)) {
    if (interruption.signal.aborted) break
    process.stderr.write(`Running ${part.name}\n`)
    await qualification.run(part, interruption.signal)
  }
  const heading = ['PART', 'RESULT', 'COMMIT', 'SECONDS', 'FAILURES', 'LAST FAILURE']
  process.stdout.write(
    table(
      heading,
      parts.map((part) => rowOf(qualification, part)),
    ),
  )
  return parts.every((part) => qualification.hasPassed(part))
}

try {
  process.exitCode = (await qualify()) ? 0 : 1
} catch (error) {
  if (!(error instanceof QualificationError)) throw error
  wrongUsage(usage, error.message)
}
