/** `jobs`, `history` and `export`: the jobs, and what each is and was. */

import type { Command } from 'commander'
import type { BriefJob, Job } from '../api/jobs.ts'
import type { Change } from '../api/past-jobs.ts'
import type { Client } from '../client/client.ts'
import { CommandFailure } from '../client/failure.ts'
import { type CommonOptions, print, printJson, reading } from './command.ts'
import { jobPath, readFolder } from './names.ts'
import { stateCell, stateName } from './text/colour.ts'
import { followed } from './text/runs.ts'
import { type Cell, clockTime, table, zonedTime } from './text/table.ts'

export function addJobs(program: Command): void {
  reading(program, 'jobs [jobs...]', 'List jobs').act(
    async (client, names: string[], options: CommonOptions) => {
      const items: BriefJob[] = []
      for (const name of names.length === 0 ? [undefined] : names)
        items.push(...(await listJobs(client, name, options.json !== true)))
      if (options.json) return printJson({ items })
      const isNamed = names.some((name) => !name.endsWith('/'))
      const shown = isNamed ? items : items.filter((job) => !isPastRun(job))
      const past = items.length - shown.length
      print(showJobs(shown, names.join(', ')))
      if (past > 0)
        print(`\n${past} past run${past === 1 ? ' is' : 's are'} hidden; use --json to list all\n`)
    },
  )
  reading(program, 'history <job>', 'List the versions of a job').act(
    async (client, job: string, options: CommonOptions) => {
      const items = await client.list<Change>(`${jobPath(job)}/history`)
      if (options.json) printJson({ items })
      else print(showHistory(items))
    },
  )
  reading(
    program,
    'export <job> [version]',
    'Print a job, or an earlier version of it, as a job file',
  ).act(async (client, job: string, wanted: string | undefined, options: CommonOptions) => {
    if (wanted !== undefined) return await exportVersion(client, job, wanted, options)
    const { spec, version, deployment } = await client.get<Job>(jobPath(job))
    const runs = deployment?.runs
    if (runs !== undefined)
      process.stderr.write(`version ${version} failed; exporting the running version ${runs}\n`)
    if (options.json) printJson(runs === undefined ? spec : await specOf(client, job, runs))
    else print(String((await client.ask({ path: `${jobPath(job)}/file` })).body))
  })
}

/** `wanted` is a version or its number. Like a rollback, the result has the job's current count. */
async function exportVersion(
  client: Client,
  job: string,
  wanted: string,
  { json }: CommonOptions,
): Promise<void> {
  const changes = await client.list<Change>(`${jobPath(job)}/history`)
  const specs = changes.filter(isVersion)
  const found = specs.find(({ version }) => version === wanted || version.startsWith(`${wanted}-`))
  if (found === undefined) {
    const kept = specs.map(({ version }) => version).join(', ')
    throw new CommandFailure(
      `${job} has no version ${wanted}; available versions: ${kept || 'none'}`,
    )
  }
  if (json) {
    const { spec } = await client.get<Job>(jobPath(job))
    return printJson({ ...(found.value as Job['spec']), count: spec.count })
  }
  print(await client.get<string>(`${jobPath(job)}/file`, { version: found.version }))
}

/** Scaling or deleting a job creates no version. */
function isVersion({ field, deleted }: Pick<Change, 'field' | 'deleted'>): boolean {
  return field === 'spec' && !deleted
}

export async function specOf(client: Client, job: string, version: string): Promise<unknown> {
  const changes = await client.list<Change>(`${jobPath(job)}/history`)
  return changes.find((each) => each.version === version)?.value
}

async function listJobs(
  client: Client,
  name: string | undefined,
  brief: boolean,
): Promise<BriefJob[]> {
  if (name === undefined || name.endsWith('/'))
    return await client.list<BriefJob>('/v1/jobs', { folder: name && readFolder(name), brief })
  const job = await client.get<Job>(jobPath(name))
  if (job.spec.parameters === undefined && job.spec.schedule === undefined) return [job]
  // Each run that was dispatched is a job.
  const batches = await client.list<BriefJob>('/v1/jobs', { type: 'batch', brief })
  return [job, ...batches.filter(({ runOf }) => runOf === name)]
}

/** Runs that were dispatched are kept for a day, and would hide the jobs. Those that have failed are news. */
function isPastRun({ runOf, state }: BriefJob): boolean {
  return runOf !== undefined && (state === 'complete' || state === 'cancelled')
}

function showJobs(jobs: readonly BriefJob[], folders: string): string {
  if (jobs.length === 0 && folders !== '') return `no jobs in ${folders}\n`
  if (jobs.length === 0) return 'no jobs; `starling run FILE` submits one\n'
  const counted = ['COUNT', 'RUNNING', 'HEALTHY', 'WAITING', 'COMPLETE']
  const heads = ['JOB', 'TYPE', 'STATE', ...counted, 'VERSION']
  const hasSchedule = jobs.some(({ schedule }) => schedule !== undefined)
  const rows = jobs.map((job) => [
    job.id,
    job.type,
    stateCell(job.state),
    job.autoscale ? `${job.count} (${job.autoscale.min}-${job.autoscale.max})` : String(job.count),
    ...[job.running, job.healthy, job.waiting].map(String),
    job.type === 'batch' ? String(job.complete) : '-',
    versionCell(job),
    ...(hasSchedule ? scheduleCells(job) : []),
  ])
  return table([...heads, ...(hasSchedule ? ['NEXT RUN', 'LAST RUN'] : [])], rows)
}

function scheduleCells(job: BriefJob): Cell[] {
  const { schedule } = job
  if (schedule === undefined) return ['', '']
  const { nextAt, last } = schedule
  const next = nextAt === undefined ? (followed(job) ?? '-') : zonedTime(nextAt)
  return [next, last === undefined ? '-' : stateCell(last.state)]
}

/** The newest version. What runs may be another one, so it says where its roll-out stands until it is through. */
function versionCell({ version, deployment, state }: BriefJob): string {
  const isThrough = deployment === undefined || deployment.state === 'successful'
  if (isThrough || state === 'pending') return version
  return `${version} (${deployment.state === 'running' ? 'rolling out' : stateName(deployment.state)})`
}

function showHistory(changes: readonly Change[]): string {
  const rows = changes.map(({ at, node, field, version, outcome, deleted, value }) => [
    clockTime(at),
    node,
    deleted ? 'deleted' : field === 'count' ? `count ${value}` : 'spec',
    isVersion({ field, deleted }) ? version : '-',
    outcome,
  ])
  return table(['TIME', 'NODE', 'CHANGE', 'VERSION', 'OUTCOME'], rows)
}
