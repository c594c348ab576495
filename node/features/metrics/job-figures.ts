/**
 * The figures of jobs. Of each job only its steward tells, so the number of series does not grow with the number of
 * agents, and `sum` over all agents counts no job twice. The runs of a job count with it: each has a name of its own,
 * and would leave series behind that nobody asks for again.
 */

import type { JobId } from '../../../protocol/base/id.ts'
import type { ClusterView, JobView } from '../../../protocol/contract/view.ts'
import { measures } from '../../../protocol/placement/contention/use.ts'
import { isLive } from '../../../protocol/records/allocation.ts'
import { jobOfRun } from '../../../protocol/records/job/job-id.ts'
import { jobAsList } from '../../api/whole-cluster.ts'
import { metricLimits } from '../../base/limits.ts'
import { flatMapInSlices, forEachInSlices } from '../../base/slices.ts'
import type { Figure, Labels } from './family.ts'

/** A job, or all runs of one. */
export interface JobFigures {
  readonly id: JobId
  readonly type: JobView['spec']['type']
  readonly jobs: readonly JobView[]
  readonly restarts: number
  /** Undefined for a job without one. */
  readonly schedule: JobView['schedule']
}

/** Prometheus calls what it scrapes a `job`, and would rename a label of that name. */
export function labelsOfJob({ id, type }: JobFigures): Labels {
  return { job_name: id, type }
}

type Count = 'count' | 'running' | 'healthy' | 'waiting' | 'complete' | 'failed' | 'minHealthy'

function sum(count: Count): (of: JobFigures) => number {
  return ({ jobs }) => jobs.reduce((total, job) => total + job[count], 0)
}

function onlyOf(types: readonly JobFigures['type'][], read: (of: JobFigures) => number) {
  return (of: JobFigures) => (types.includes(of.type) ? read(of) : undefined)
}

function inSeconds(ms: number | undefined): number | undefined {
  return ms === undefined ? undefined : ms / 1000
}

export const jobFigures: readonly Figure<JobFigures>[] = [
  { name: 'job_wanted', help: 'Instances that the job should have', read: sum('count') },
  { name: 'job_running', help: 'Running instances', read: sum('running') },
  { name: 'job_healthy', help: 'Running instances that are healthy', read: sum('healthy') },
  { name: 'job_waiting', help: 'Instances that are waiting to be placed', read: sum('waiting') },
  {
    name: 'job_restarts',
    help: 'Task restarts of the current instances',
    read: ({ restarts }) => restarts,
  },
  {
    name: 'job_min_healthy',
    help: 'Instances that must stay healthy: update.minHealthy',
    read: onlyOf(['service', 'system'], sum('minHealthy')),
  },
  {
    name: 'job_max_wanted',
    help: 'The maximum instance count for autoscaling: autoscale.max',
    read: ({ jobs }) => jobs[0]?.spec.autoscale?.max,
  },
  {
    name: 'job_complete',
    help: 'Instances of a batch job that succeeded',
    read: onlyOf(['batch'], sum('complete')),
  },
  {
    name: 'job_failed',
    help: 'Instances of a batch job that failed permanently',
    read: onlyOf(['batch'], sum('failed')),
  },
  {
    name: 'job_next_run_timestamp_seconds',
    help: 'When the next run of a schedule is due',
    read: ({ schedule }) => inSeconds(schedule?.nextAt),
  },
  {
    name: 'job_last_success_timestamp_seconds',
    help: 'The scheduled time of the last run that succeeded',
    read: ({ schedule }) => inSeconds(schedule?.lastSuccessAt),
  },
  {
    name: 'job_overdue_seconds',
    help: 'For how long a scheduled run has been due, without a success since then',
    read: ({ schedule }) => inSeconds(schedule?.overdueMs),
  },
]

export interface ReadJobs {
  readonly jobs: readonly JobFigures[]
  /** So many are over the limit. */
  readonly leftOut: number
}

/** The jobs that this member is the steward of. Those that still have work come first. */
export async function readJobs(view: ClusterView): Promise<ReadJobs> {
  const mine = await flatMapInSlices(view.jobIds(), (id) =>
    view.stewardOf(jobOfRun(id)) === view.self ? [id] : [],
  )
  const groups = Map.groupBy(mine, jobOfRun)
  const [working, done]: [JobFigures[], JobFigures[]] = [[], []]
  let found = 0
  await forEachInSlices(groups, ([id, ids]) => {
    if (working.length === metricLimits.jobs) return void found++
    const jobs = ids.flatMap((each) => jobAsList(view, each))
    if (jobs.length === 0) return
    found++
    const counted = jobs.flatMap((job) => withInstances(view, job))
    const restarts = counted.reduce((sum, job) => sum + restartsOf(view, job), 0)
    const { schedule } = jobs.find((job) => job.id === id) ?? {}
    const list = counted.every(({ state }) => ended.has(state)) ? done : working
    if (list.length < metricLimits.jobs)
      list.push({ id, type: jobs[0]!.spec.type, jobs: counted, restarts, schedule })
  })
  const jobs = [...working, ...done].slice(0, metricLimits.jobs)
  return { jobs, leftOut: found - jobs.length }
}

/**
 * A job that is dispatched or has a schedule has no instances of its own. Of the scheduled runs count those that go on
 * and the last one that has ended, so a failure is told until the next run has done better.
 */
function withInstances(view: ClusterView, job: JobView): JobView[] {
  if (job.schedule === undefined) return job.spec.parameters === undefined ? [job] : []
  const { last } = job.schedule
  return view
    .runs(job.id)
    .filter(({ scheduledAt }) => scheduledAt !== undefined)
    .filter(({ id, endedAt }) => endedAt === undefined || id === last?.id)
    .flatMap(({ id }) => view.job(id) ?? [])
}

/** One member tells of each folder, as of each job. A limit of 0 counts as full. */
export function quotaRatios(view: ClusterView): { [folder: string]: number } {
  const ratios = view.quotas().quotas.flatMap(({ folder, limit, used }) => {
    if (limit === undefined || view.stewardOf(folder) !== view.self) return []
    const named = measures.filter((each) => limit[each] !== undefined)
    return [[folder, Math.max(0, ...named.map((of) => (limit[of] ? used[of] / limit[of] : 1)))]]
  })
  return Object.fromEntries(ratios)
}

const ended: ReadonlySet<JobView['state']> = new Set(['complete', 'cancelled', 'skipped'])

function restartsOf(view: ClusterView, { id }: JobView): number {
  return view
    .allocations({ job: id })
    .filter(({ state }) => state !== 'lost' && isLive(state))
    .flatMap(({ body }) => body.tasks)
    .reduce((sum, { restarts }) => sum + restarts, 0)
}
