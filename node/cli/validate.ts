/** `validate` checks job files without an agent. */

import type { Command } from 'commander'
import { canonicalLength } from '../../protocol/base/bytes.ts'
import { limits } from '../../protocol/base/limits.ts'
import { check, type Issue } from '../../protocol/base/schema.ts'
import type { Value } from '../../protocol/base/value.ts'
import { submittedJobSchema } from '../../protocol/placement/job/submission.ts'
import { jobWarnings } from '../api/job-warnings.ts'
import { CommandFailure, Refusal } from '../client/failure.ts'
import { allNotes } from '../compat/shared/conversion.ts'
import { formatOfText } from '../http/job-file/format-of-text.ts'
import { withStandInChecksums } from './auto-checksums.ts'
import { print, printJson } from './command.ts'
import { placed, type WrittenJob } from './job-file.ts'
import {
  addValues,
  type JobFile,
  jobsOfFiles,
  readJobFiles,
  type ValueOptions,
} from './job-files.ts'
import { checkRelations, resolveSiblings } from './job-relations.ts'

interface ValidateOptions extends ValueOptions {
  readonly json?: boolean
}

export function addValidate(program: Command): void {
  addValues(program.command('validate <files...>'))
    .description('Check job files or Compose files, without an agent')
    .option('--json', 'print the jobs as they would be submitted')
    .action(validate)
}

async function validate(paths: readonly string[], options: ValidateOptions): Promise<void> {
  const files = await readJobFiles(paths, options)
  const isStack = files.every(isCompose)
  if (isStack && (options.var ?? options.varFile))
    throw new CommandFailure('--var and --var-file are for job files; a Compose file reads .env')
  const items = isStack ? await validStack(files) : await validJobs(files, options)
  if (options.json) printJson({ items })
  else for (const { id } of items) print(`${id} is valid\n`)
}

export function isCompose({ text }: JobFile): boolean {
  return formatOfText(text) === 'compose'
}

/** Prints the warnings, and throws the errors. */
export async function validJobs(
  files: readonly JobFile[],
  options: ValueOptions,
): Promise<WrittenJob['job'][]> {
  const jobs = await resolveSiblings(await jobsOfFiles(files, options))
  const failures = jobs.flatMap(({ job, source }) => {
    const checked = check(submittedJobSchema, withStandInChecksums(job))
    const issues = checked.ok ? sizeIssues(checked.value) : checked.issues
    return issues.length === 0
      ? []
      : placed(source, new Refusal('the job is not valid', issues), job)
  })
  if (failures.length === 1) throw failures[0]
  if (failures.length > 1)
    throw new CommandFailure(
      `${failures.length} jobs are not valid`,
      failures.flatMap(({ details }) => details),
    )
  checkRelations(jobs, [])
  for (const { job } of jobs)
    for (const warning of jobWarnings(undefined, withStandInChecksums(job)))
      process.stderr.write(`warning: ${job.id}: ${warning}\n`)
  return jobs.map(({ job }) => job)
}

/** Later files override earlier ones. What needs the mesh is valid, because no cluster is asked. */
export async function validStack(
  files: readonly JobFile[],
  home?: string,
): Promise<WrittenJob['job'][]> {
  const { linesOf, projectOf, tell } = await import('./compat/project.ts')
  const { translateStack } = await import('../compat/compose/translate.ts')
  const input = files.find(({ name }) => name === '-')?.text
  const project = await projectOf({ file: files.map(({ name }) => name), input })
  const stack = translateStack(project, { hasMesh: true, home })
  const notes = allNotes(stack)
  const refusals = notes.filter(({ isRefusal }) => isRefusal)
  if (refusals.length > 0) throw new CommandFailure('the stack is not valid', linesOf(refusals))
  for (const line of linesOf(notes)) tell(`warning: ${line}`)
  return stack.jobs.map(({ job }) => job)
}

function sizeIssues(spec: unknown): Issue[] {
  if (canonicalLength(spec as Value) <= limits.recordBodyBytes) return []
  return [{ path: '', message: `the job is over ${limits.recordBodyBytes} bytes` }]
}
