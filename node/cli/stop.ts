/**
 * `stop` deletes a job, or all jobs of a folder, and ends what runs of them. `cancel` ends a batch and keeps it, with
 * its results and logs. `start` brings back what was stopped lately.
 */
import type { Command } from 'commander'
import type { Allocation } from '../api/allocations.ts'
import type { Run } from '../api/batches.ts'
import type { BriefJob } from '../api/jobs.ts'
import type { StoppedJob, StoppedJobWithSpec } from '../api/past-jobs.ts'
import type { Written } from '../api/shapes.ts'
import type { Volume } from '../api/volumes.ts'
import { succeeds } from '../base/attempt.ts'
import { named } from '../base/named.ts'
import type { Client } from '../client/client.ts'
import { CommandFailure, ignoreStatus } from '../client/failure.ts'
import { type CommonOptions, print, printJson, reading, talking } from './command.ts'
import { isConfirmed } from './confirm.ts'
import { jobPath, pathOf, readFolder } from './names.ts'
import { hasEnded } from './ps.ts'
import { type QuorumOptions, quorumOption, quorumQuery, refuseQuorum } from './quorum.ts'
import { clockTime, table } from './text/table.ts'
import { addWaiting, type WaitOptions, waitUntilStopped } from './wait.ts'
import { waitForJob } from './wait-job.ts'

interface StopOptions extends CommonOptions, QuorumOptions, WaitOptions {
  allocation?: boolean
  kill?: boolean
  yes?: boolean
}

type StartOptions = CommonOptions & WaitOptions & QuorumOptions

export function addStop(program: Command): void {
  const what = 'Stop and delete jobs'
  const verb = talking(program, 'stop <jobs...>', what)
  addWaiting(verb, 'wait until all instances have stopped')
    .option('--allocation', 'stop allocations instead of jobs; they are rescheduled')
    .option('--kill', 'kill the tasks without a grace period, even if they are already stopping')
    .option('-y, --yes', 'delete the jobs of a folder without confirmation')
    .addOption(quorumOption())
    .act(async (client, names: string[], options: StopOptions) => {
      if (options.allocation) refuseQuorum(options, '--allocation')
      if (options.allocation) await stopAllocations(client, names, options)
      else await stopJobs(client, names, options)
    })
  addCancel(program)
  addStart(program)
}

async function stopJobs(
  client: Client,
  names: readonly string[],
  options: StopOptions,
): Promise<void> {
  const folders = names.filter((name) => name.endsWith('/'))
  const within = folders.length > 0 ? await chooseFolders(client, folders, options) : []
  const named = names.filter((name) => !name.endsWith('/')).map((id) => ({ id }))
  const jobs = [...named, ...within]
  await deleteJobs(client, jobs, options)
  const ids = jobs.map(({ id }) => id)
  for (const job of options.kill ? ids : []) {
    const all = await client.list<Allocation>('/v1/allocations', { job })
    const left = all.filter((each) => !hasEnded(each)).map(({ id }) => id)
    await stopAllocations(client, left, options)
  }
  if (options.wait) await waitUntilStopped(client, names.join(', '), ids, options.timeout)
}

function addCancel(program: Command): void {
  addWaiting(
    talking(program, 'cancel <job>', 'Cancel a batch job, and keep its results and logs').addOption(
      quorumOption(),
    ),
    'wait until all instances have stopped',
  ).act(async (client, id: string, options: CommonOptions & WaitOptions & QuorumOptions) => {
    await client.post(`${jobPath(id)}/cancel`, undefined, quorumQuery(options))
    print(`${id} cancelled\n`)
    if (options.wait) await waitUntilStopped(client, id, [id], options.timeout)
  })
}

function addStart(program: Command): void {
  const what = 'Restart a recently stopped job, or list such jobs'
  addWaiting(
    reading(program, 'start [job]', what).addOption(quorumOption()),
    'wait until the job is stable, or until a batch job has ended',
  ).act(async (client, id: string | undefined, options: StartOptions) => {
    if (id === undefined) refuseQuorum(options, 'a list')
    if (id === undefined) return listStopped(client, options)
    const { spec } = await client.get<StoppedJobWithSpec>(pathOf('stopped-jobs', id))
    const answer = await client.post<Written>('/v1/jobs', spec, quorumQuery(options))
    if (options.json) printJson(answer)
    else print(`${id} started: version ${answer.version}\n`)
    if (options.wait) await waitForJob(client, id, options)
  })
}

async function listStopped(client: Client, { json }: CommonOptions): Promise<void> {
  const items = await client.list<StoppedJob>('/v1/stopped-jobs')
  if (json) return printJson({ items })
  const rows = items.map(({ id, type, count, stoppedAt, node }) => [
    ...[id, type, String(count), clockTime(stoppedAt), node],
  ])
  const heads = ['JOB', 'TYPE', 'COUNT', 'STOPPED', 'NODE']
  print(rows.length === 0 ? 'no recently stopped jobs\n' : table(heads, rows))
}

/** A job to delete. With a version it is deleted only if nobody has changed it since. */
type Doomed = Pick<BriefJob, 'id'> & Partial<Pick<BriefJob, 'version'>>

async function stopAllocations(
  client: Client,
  ids: readonly string[],
  { kill }: StopOptions,
): Promise<void> {
  for (const id of ids) {
    await client.post(`${pathOf('allocations', id)}/stop`, undefined, { kill })
    print(`${id} ${kill ? 'killed' : 'is stopping'}\n`)
  }
}

/** All jobs in the folders, once a person at the terminal has agreed to lose them. */
async function chooseFolders(
  client: Client,
  folders: readonly string[],
  options: StopOptions,
): Promise<Doomed[]> {
  const jobs: BriefJob[] = []
  for (const folder of folders) {
    const query = { folder: readFolder(folder), brief: true }
    const within = await client.list<BriefJob>('/v1/jobs', query)
    if (within.length === 0) throw new CommandFailure(`no jobs in ${folder}`)
    jobs.push(...within)
  }
  const rows = jobs.map(({ id, type, running }) => [id, type, String(running)])
  const plan = table(['JOB', 'TYPE', 'RUNNING'], rows)
  const question = 'Stop and delete these jobs?'
  if (options.yes || (await isConfirmed(plan, question))) return jobs
  throw new CommandFailure('no jobs were stopped')
}

/** A job that cannot be deleted does not keep the others. */
async function deleteJobs(
  client: Client,
  jobs: readonly Doomed[],
  options: QuorumOptions,
): Promise<void> {
  const failures: CommandFailure[] = []
  for (const { id, version } of jobs)
    try {
      const runs = await runsUnderWay(client, id)
      const headers = version === undefined ? {} : { 'if-match': `"${version}"` }
      await client.ask({
        method: 'DELETE',
        path: jobPath(id),
        headers,
        query: quorumQuery(options),
      })
      print(`${id} stopped${(await hasVolumes(client, id)) ? '; volumes kept' : ''}\n`)
      if (runs.length > 0) print(`${id}: active runs stopped: ${named(runs)}\n`)
    } catch (error) {
      if (!(error instanceof CommandFailure)) throw error
      if (await isStopping(client, id)) print(`${id} is already stopping\n`)
      else failures.push(error)
    }
  if (jobs.length === 1 && failures.length === 1) throw failures[0]
  if (failures.length > 0)
    throw new CommandFailure(
      `${failures.length} of ${jobs.length} jobs could not be stopped`,
      failures.map(({ message }) => message),
    )
}

async function hasVolumes(client: Client, job: string): Promise<boolean> {
  // The job is already stopped, so an error here must not fail the command.
  const volumes = await client.list<Volume>('/v1/volumes', { job }).catch(() => [])
  return volumes.some(({ state }) => state !== 'deleted')
}

/** Whether the job is gone, but not yet all that ran of it. */
async function isStopping(client: Client, job: string): Promise<boolean> {
  if (await succeeds(client.get(jobPath(job)))) return false
  return !(await client.list<Allocation>('/v1/allocations', { job })).every(hasEnded)
}

/** The runs of the job that have not ended, if it has runs. */
async function runsUnderWay(client: Client, job: string): Promise<string[]> {
  // A job that the agent cannot read has no list, and can still be deleted.
  const runs = (await client.list<Run>(`${jobPath(job)}/runs`).catch(ignoreStatus(404))) ?? []
  return runs.filter(({ state }) => state === 'pending' || state === 'running').map(({ id }) => id)
}
