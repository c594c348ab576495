/**
 * `run` submits jobs, and `plan` shows what that would do. Before `run` changes a job that is there already, it shows
 * the same plan and asks.
 */

import { type Command, Option } from 'commander'
import { awaitedBy } from '../../protocol/records/job/dependencies.ts'
import type { JobSpec } from '../../protocol/records/job/job.ts'
import { idProblem } from '../../protocol/records/job/job-id.ts'
import type { Job } from '../api/jobs.ts'
import type { Plan } from '../api/plan.ts'
import type { Written } from '../api/shapes.ts'
import type { Client } from '../client/client.ts'
import { Refusal } from '../client/failure.ts'
import { pauseEnds, reasonsToWait } from '../client/plan-words.ts'
import { nodeCount } from '../client/units.ts'
import { exampleNamed, exampleNames } from '../http/job-file/examples.ts'
import { formatOfText } from '../http/job-file/format-of-text.ts'
import { type QuickOptions, quickJob, quickOptions } from '../http/job-file/quick-job.ts'
import { readAmount } from './amounts.ts'
import { withCurrentChecksums, withKnownChecksums } from './auto-checksums.ts'
import {
  type CommonOptions,
  clientOf,
  collect,
  print,
  printJson,
  reading,
  readNumber,
} from './command.ts'
import { requireConsent } from './confirm.ts'
import { askAbout, type WrittenJob } from './job-file.ts'
import {
  addValues,
  type JobFile,
  jobsOfFiles,
  readJobFiles,
  type ValueOptions,
} from './job-files.ts'
import { checkRelations, resolveSiblings } from './job-relations.ts'
import { jobPath } from './names.ts'
import { type QuorumOptions, quorumOption, quorumQuery, refuseQuorum } from './quorum.ts'
import { showPlan } from './text/plan.ts'
import { addWaiting, type WaitOptions } from './wait.ts'
import { howToRepeat, waitForJob } from './wait-job.ts'

export interface SubmitOptions extends CommonOptions, QuorumOptions, WaitOptions {
  yes?: boolean
  /** Another name of `yes`. */
  replace?: boolean
  checkVersion?: string
  copies?: number
}

interface RunOptions extends SubmitOptions, QuickOptions, ValueOptions {
  example?: string
}

export function addRun(program: Command): void {
  const verb = reading(
    program,
    'run [words...]',
    'Submit or update a job, from a job file, a Compose file or flags',
  )
  addWaiting(addValues(verb), 'wait until the job is stable, or until a batch job has ended')
    .usage(
      '[options] <file or directory>...\n       starling run [options] --id <name> -- <command> [arguments]',
    )
    .option('-y, --yes', 'update an existing job without confirmation')
    .option('--replace', 'the same as --yes')
    .option(
      '--check-version <version>',
      'submit only if the job still has this version or version number; 0 for a new job',
    )
    .option(
      '--copies <number>',
      'nodes that must store the job before it is acknowledged',
      readNumber,
    )
    .addOption(quorumOption())
    .option('--id <name>', 'create a job of one task from flags, without a file')
    .option('--type <type>', 'service, batch or system')
    .option('--count <number>', 'the number of instances', readNumber)
    .option('--attempts <number>', 'how often a batch job may be retried; 0 for never', readNumber)
    .option('--docker <image>', 'run a container instead of a process')
    .option('--cpu <millicores>', 'CPU of each instance, such as 500 or 0.5', (text) =>
      readAmount('millicores', text),
    )
    .option('--memory <MiB>', 'memory of each instance, such as 512 or 1Gi', (text) =>
      readAmount('MiB', text),
    )
    .option('--env <NAME=value>', 'an environment variable; may be repeated', collect)
    .option(
      '--secret <NAME=secret>',
      'an environment variable from a secret; may be repeated',
      collect,
    )
    .option(
      '--port <name[:container]>',
      'a port: {starling.port.<name>}, or $PORT_<NAME> for a shell; may be repeated',
      collect,
    )
    .addOption(
      new Option('--example <type>', 'print a job file to start from').choices(exampleNames),
    )
    .action(async (words: string[], options: RunOptions, command: Command) => {
      if (options.example !== undefined) return print(exampleNamed(options.example))
      const client = clientOf(options, command)
      if (options.id !== undefined)
        return submitAll(client, [jobOf(words, options, command)], options)
      const files = await readJobFiles(pathsOf(words, options, command), options)
      if (!isCompose(files, options, command)) {
        const jobs = withCount(await jobsOfFiles(files, options), options, command)
        const resolved = await resolveSiblings(jobs, client)
        return submitAll(client, await withCurrentChecksums(resolved, client), options)
      }
      const { name: file, text: input } = files[0]!
      if ((options.count ?? options.checkVersion) !== undefined)
        command.error(
          `error: --count and --check-version are for jobs, and ${file} is a Compose file`,
        )
      refuseQuorum(options, 'a Compose file')
      await (await import('./compat/up.ts')).up(client, { ...options, file: [file], input })
    })
  addPlan(program)
}

function addPlan(program: Command): void {
  addValues(
    reading(program, 'plan <files...>', 'Show what `run` would change, without changing it'),
  ).action(async (paths: string[], options: CommonOptions & ValueOptions, command: Command) => {
    const client = clientOf(options, command)
    const files = await readJobFiles(paths, options)
    const { name: file, text: input } = files[0]!
    if (isCompose(files, options, command))
      return (await import('./compat/up.ts')).up(client, {
        ...options,
        file: [file],
        input,
        dryRun: true,
      })
    const jobs = await resolveSiblings(await jobsOfFiles(files, options), client)
    for (const plan of await askPlans(client, await withKnownChecksums(jobs, client)))
      if (options.json) printJson(plan)
      else print(showPlan(plan))
  })
}

function isCompose(files: readonly JobFile[], options: ValueOptions, command: Command): boolean {
  if (files.length > 1 || formatOfText(files[0]!.text) !== 'compose') return false
  if (options.var ?? options.varFile)
    command.error('error: --var and --var-file are for job files; a Compose file reads .env')
  return true
}

function jobOf(words: string[], options: RunOptions, command: Command): WrittenJob {
  if (options.var ?? options.varFile)
    command.error('error: --var and --var-file are for job files, and not for --id')
  if (words.length === 0 && options.docker === undefined)
    command.error('error: --id needs a command: starling run --id web -- python3 -m http.server')
  return { job: quickJob(words, options) }
}

function pathsOf(words: string[], options: RunOptions, command: Command): string[] {
  if (words.length === 0)
    command.error('error: specify files, a directory, - for standard input, or --id')
  const ignored = quickOptions.find((name) => options[name] !== undefined)
  if (ignored !== undefined)
    command.error(`error: --${ignored} requires --id; set it in the job file instead`)
  return words
}

function withCount(jobs: WrittenJob[], { count }: RunOptions, command: Command): WrittenJob[] {
  if (count === undefined) return jobs
  if (jobs.length > 1)
    command.error(`error: --count is for one job, and ${command.args.join(' ')} has several`)
  return jobs.map((each) => ({ ...each, job: { ...each.job, count } }))
}

/**
 * Of several jobs, none is submitted unless all are valid. Jobs that are there already are changed only if somebody has
 * agreed to what that does. `prepare` is called after that, and before the first job is submitted.
 */
export async function submitAll(
  client: Client,
  jobs: readonly WrittenJob[],
  options: SubmitOptions,
  /** Runs after the consent. Resolves with the jobs that it has scaled, and their versions. */
  prepare?: () => Promise<ReadonlyMap<string, string>>,
): Promise<void> {
  const plans = await askPlans(client, jobs, options.checkVersion)
  const changed = plans.filter(({ effect }) => effect === 'change')
  if (changed.length > 0 && !options.yes && !options.replace) {
    const question =
      changed.length === 1 ? 'Update this job?' : `Update these ${changed.length} jobs?`
    await requireConsent(changed.map(showPlan).join('\n'), question)
  }
  const scaled = await prepare?.()
  for (const [i, job] of jobs.entries()) {
    // A new job may no longer wait for what its first plan has missed.
    const plan = plans[i]!
    const version = scaled && (plan.effect === 'create' ? '0' : scaled.get(plan.job))
    await submit(client, job, version ? await askPlan(client, job, version) : plan, options)
  }
  if (options.wait) for (const { job } of plans) await waitForJob(client, job, options)
}

/** A job that somebody else has changed since it was planned is refused. */
export async function submit(
  client: Client,
  given: WrittenJob,
  plan: Plan,
  options: SubmitOptions,
): Promise<void> {
  const { effect, revision } = plan
  const query = { w: options.copies, upsert: effect === 'change', ...quorumQuery(options) }
  const headers = effect === 'change' ? { 'if-match': `"${revision}"` } : {}
  const { body } = await askAbout(given, () =>
    client.ask({ method: 'POST', path: '/v1/jobs', query, headers, body: given.job }),
  )
  const written = body as Written
  if (options.json) return printJson(written)
  const made = { create: 'submitted', change: 'updated', none: 'unchanged' }
  const where = nodeCount(written.copies)
  print(`${written.id} ${made[effect]}: version ${written.version}, stored on ${where}\n`)
  if (plan.endsPause) print(`${pauseEnds(plan)}\n`)
  // Whoever was asked about a change has seen the notes with the plan.
  const isUnseen = effect === 'create' || (effect === 'change' && (options.yes || options.replace))
  if (isUnseen) for (const note of plan.notes) print(`${note}\n`)
  for (const warning of written.warnings ?? [])
    if (effect === 'none' || !plan.notes.includes(warning))
      process.stderr.write(`warning: ${warning}\n`)
  for (const reason of reasonsToWait(plan)) print(`${written.id} is pending: ${reason}\n`)
  if (effect !== 'create') await tellIfOver(client, written.id)
}

/** A batch that has ended is not run again by submitting it again. Its user has to be told so. */
async function tellIfOver(client: Client, id: string): Promise<void> {
  const job = await client.get<Job>(jobPath(id))
  if (job.type !== 'batch') return
  if (job.state === 'complete')
    print(`${id} already completed; to run it again, run \`starling stop ${id}\` first\n`)
  if (job.state === 'failed')
    print(`${id} already failed and was not restarted: ${howToRepeat(job)}\n`)
}

/** All jobs are checked, also together, before anything is known of the first. */
export async function askPlans(
  client: Client,
  jobs: readonly WrittenJob[],
  version?: string,
): Promise<Plan[]> {
  const plans: Plan[] = []
  for (const job of jobs) plans.push(await askPlan(client, job, version))
  if (jobs.length > 1) await checkTogether(client, jobs)
  return plans
}

/** An agent knows nothing of the jobs that are still to be submitted, so it sees no circle that they make. */
async function checkTogether(client: Client, jobs: readonly WrittenJob[]): Promise<void> {
  if (jobs.every(({ job }) => awaitedBy(job as unknown as JobSpec).length === 0)) return
  const held = (await client.list<Job>('/v1/jobs')).map(({ spec }) => spec)
  checkRelations(jobs, held)
}

/** `version` is the one that the job has to have now. */
async function askPlan(client: Client, given: WrittenJob, version?: string): Promise<Plan> {
  const { job } = given
  const headers = version === undefined ? {} : { 'if-match': `"${version}"` }
  const answer = await askAbout(given, async () => {
    const problem = typeof job.id === 'string' ? idProblem(job.id) : 'is required'
    if (problem !== undefined)
      throw new Refusal('the job is not valid', [{ path: 'id', message: problem }])
    const path = `${jobPath(String(job.id))}/plan`
    return client.ask({ method: 'POST', path, body: job, headers })
  })
  return answer.body as Plan
}
