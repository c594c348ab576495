/** Gathers the jobs of several files and directories, with the values of `--var` and `--var-file`. */
import { readdirSync, statSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { type Command, InvalidArgumentError } from 'commander'
import { isPlainObject } from '../../protocol/base/schema.ts'
import type { GivenValues } from '../../protocol/input/job-options.ts'
import { attempt } from '../base/attempt.ts'
import { CommandFailure } from '../client/failure.ts'
import { readEnvFile } from '../compat/compose/project/env-file.ts'
import { UnreadableFile } from '../compat/shared/conversion.ts'
import { RequestProblem } from '../http/problem.ts'
import { readYaml } from '../http/yaml.ts'
import { collect } from './command.ts'
import { jobsIn, jobsMax, readInput, type WrittenJob } from './job-file.ts'

export interface ValueOptions {
  readonly var?: readonly string[]
  readonly varFile?: readonly string[]
}

export interface JobFile {
  readonly name: string
  readonly text: string
}

export function addValues<C extends Command>(verb: C): C {
  return verb
    .option('--var <name=value>', 'a value for an option of the job file; may be repeated', collect)
    .option(
      '--var-file <file>',
      'such values in a YAML, JSON or .env file; may be repeated',
      collect,
    )
}

export async function readJobFiles(
  paths: readonly string[],
  { varFile = [] }: ValueOptions,
): Promise<JobFile[]> {
  const names = paths.flatMap((path) => (isDirectory(path) ? filesIn(path, varFile) : path))
  if (names.length > jobsMax) throw tooMany()
  const files: JobFile[] = []
  for (const name of names) files.push({ name, text: await readInput(name) })
  return files
}

function tooMany(): CommandFailure {
  return new CommandFailure(`one command takes at most ${jobsMax} jobs`)
}

function isDirectory(path: string): boolean {
  // If this fails, reading the file reports the cause.
  return attempt(() => path !== '-' && statSync(path).isDirectory()) ?? false
}

function filesIn(directory: string, valueFiles: readonly string[]): string[] {
  const files = readdirSync(directory)
    .filter((name) => /\.(ya?ml|json)$/i.test(name) && !/^\.|\.vars\./.test(name))
    .map((name) => join(directory, name))
    .filter(
      (file) => !isDirectory(file) && !valueFiles.some((each) => resolve(each) === resolve(file)),
    )
  if (files.length > 0) return files.sort()
  throw new CommandFailure(`${directory} has no job files: *.yaml, *.yml or *.json`)
}

/** A later file of values overrides an earlier one, and `--var` overrides them all. */
export async function jobsOfFiles(
  files: readonly JobFile[],
  options: ValueOptions,
): Promise<WrittenJob[]> {
  const ofFlags = new Map(options.var?.map(assignmentOf))
  const ofFiles: [string, string][] = []
  for (const file of options.varFile ?? [])
    ofFiles.push(...valuesIn(file, await readInput(file, valuesBytesMax)))
  const given = new Map([...ofFiles, ...ofFlags])
  const jobs: WrittenJob[] = []
  for (const { name, text } of files)
    for (const each of jobsIn(name, text, given)) {
      const { id } = each.job
      const same = jobs.find(({ job }) => id !== undefined && job.id === id)
      if (same)
        throw new CommandFailure(`the job ${id} is in ${same.source?.placeOf('id')} and in ${name}`)
      if (jobs.push(each) > jobsMax) throw tooMany()
    }
  const declared = new Set(jobs.flatMap((each) => each.options ?? []))
  const known = declared.size === 0 ? '' : `; there are ${[...declared].join(', ')}`
  for (const name of [...given.keys()].filter((each) => !declared.has(each))) {
    const message = `no job declares ${name} in its \`options\`${known}`
    if (ofFlags.has(name)) throw new CommandFailure(`--var: ${message}`)
    // The file may also serve jobs that are not submitted now.
    process.stderr.write(`warning: --var-file: ${message}\n`)
  }
  return jobs
}

function assignmentOf(text: string): [string, string] {
  const [name, value] = text.split(/=(.*)/s, 2)
  if (name && value !== undefined) return [name, value]
  throw new InvalidArgumentError(`--var ${text}: must be name=value`)
}

const valuesBytesMax = 64 * 1024

function valuesIn(file: string, text: string): GivenValues {
  let values: unknown
  try {
    const isEnv = /\.env(\.|$)/i.test(basename(file)) && !/\.(ya?ml|json)$/i.test(file)
    if (isEnv)
      return readEnvFile(file, text, new Map(), (message) => {
        throw new CommandFailure(message)
      })
    values = readYaml(text, { merge: true }).asTexts() ?? {}
  } catch (error) {
    if (error instanceof RequestProblem) throw new CommandFailure(`${file}: ${error.message}`)
    throw error instanceof UnreadableFile ? new CommandFailure(error.message) : error
  }
  if (!isPlainObject(values))
    throw new CommandFailure(
      `${file} must have lines of \`name: value\`, or be named *.env for name=value`,
    )
  const pairs = Object.entries(values).filter(([name]) => !name.startsWith('x-'))
  const wrong = pairs.find(([, value]) => typeof value !== 'string')
  if (wrong)
    throw new CommandFailure(`${file}: ${wrong[0]} must be a string, a number or a boolean`)
  return new Map(pairs as [string, string][])
}
