/** Tasks that ask for much more, or for less, than they use. */

import { frameworkLabel } from '../../../protocol/frameworks/launch.ts'
import { conditionOf } from '../../../protocol/records/condition.ts'
import type { TaskSpec } from '../../../protocol/records/job/task.ts'
import { limitsOf } from '../../../protocol/records/job/task-limits.ts'
import type { Job } from '../../api/jobs.ts'
import type { Use } from '../../api/usage.ts'
import type { Advice, Observed } from './advice.ts'

/** A job that has been watched for less time may just have had nothing to do. */
const watchedMs = 60 * 60_000
/** Room above the highest use, since the next hour may be busier. */
const headroom = 1.3
/** Less than this is not worth a person's time: MiB and millicores in the whole cluster. */
const worth = { memory: 256, cpu: 500 }
/** So much beyond its request an instance takes from its neighbours before that is told. */
const harmful = { memory: 64, cpu: 500 }
const steps = { memory: 16, cpu: 50 }
const names = { memory: 'memory', cpu: 'CPU' }

type Asking = Pick<Job, 'id' | 'spec'>
type Peak = NonNullable<Use['most']>
type Resource = keyof typeof worth

/** What is known of one task in all instances of its job. */
interface Watched {
  readonly job: string
  /** Left out if the job has only one. */
  readonly task: string | undefined
  readonly asked: TaskSpec['resources']
  readonly highest: { readonly [resource in Resource]: number }
  /** What may be changed. */
  readonly open: readonly Resource[]
  readonly instances: number
  readonly evidence: string
}

export function adviseOnRequests(
  {
    jobs,
    uses,
    allocations,
  }: Pick<Observed, 'uses' | 'allocations'> & { readonly jobs: readonly Asking[] },
  now: number,
): Advice[] {
  const byJob = Map.groupBy(uses, ({ job }) => job)
  const allocationsByJob = Map.groupBy(allocations, ({ job }) => job)
  return jobs.flatMap((job) =>
    job.spec.tasks.flatMap((task) => {
      if (wasKilled(task, allocationsByJob.get(job.id) ?? [])) return afterKill(job, task)
      const watched = watch(job, task, byJob.get(job.id) ?? [], now)
      return watched === undefined
        ? []
        : [...tooMuch(watched), ...tooLittle(watched), ...nearLimit(watched, task)]
    }),
  )
}

/** Only a kill at the present limit counts. */
function wasKilled(task: TaskSpec, allocations: Observed['allocations']): boolean {
  const { memory } = limitsOf(task)
  return allocations.some(({ current, tasks = [] }) => {
    const status = tasks.find(({ name }) => name === task.name)
    if (status === undefined || memory === 0) return false
    if (status.cause?.code === 'out-of-memory' && status.cause.limit === memory) return true
    return current && conditionOf(status, 'oom-kill') !== undefined
  })
}

function afterKill({ id: job, spec }: Asking, task: TaskSpec): Advice[] {
  if (spec.labels[frameworkLabel] !== undefined) return []
  const { memory } = limitsOf(task)
  const subject = { job, task: spec.tasks.length === 1 ? undefined : task.name }
  return [
    {
      kind: 'asks-too-little',
      say: `${subjectOf(subject)} was OOM-killed.`,
      evidence: `The task exceeded its memory limit of ${memory} MiB by an unknown amount.`,
      ...toChange(subject, ['memory'], () => 2 * memory),
    },
  ]
}

function watch({ id, spec }: Asking, task: TaskSpec, uses: readonly Use[], now: number) {
  const isAlone = spec.tasks.length === 1
  const peakIn = (use: Use) =>
    isAlone ? use.most : use.tasks?.find(({ name }) => name === task.name)?.most
  const peaks = uses.flatMap((use): Peak | [] => peakIn(use) ?? [])
  const instances = peaks.filter(({ since }) => now - since >= watchedMs).length
  if (instances === 0) return undefined
  // A young instance that has used more counts, too.
  const most = (of: Resource) => Math.max(...peaks.map((peak) => peak[of]))
  const [asked, highest] = [task.resources, { cpu: most('cpu'), memory: most('memory') }]
  const hours = Math.floor((now - Math.min(...peaks.map(({ since }) => since))) / 3_600_000)
  const evidence =
    `In the last ${hours === 1 ? 'hour' : `${hours} hours`}, the peak usage of an instance was ` +
    `${Math.round(highest.memory)} of ${asked.memory} MiB and ${Math.round(highest.cpu)} of ${asked.cpu} ` +
    'millicores.'
  const name = isAlone ? undefined : task.name
  return {
    job: id,
    task: name,
    asked,
    highest,
    open: adjustable(spec, task),
    instances: peaks.length,
    evidence,
  }
}

/**
 * An autoscaler keeps the use at a part of the request, so each change of that would call for the next. A task with
 * cores of its own has no use for `cpu`, and a tolerant one is meant to take what is idle.
 */
function adjustable({ autoscale, labels }: Job['spec'], { resources }: TaskSpec): Resource[] {
  // A framework of Mesos sizes its own tasks, and those on its executors use nothing in their own jobs.
  if (labels[frameworkLabel] !== undefined) return []
  const hasCpu = resources.cores === undefined && resources.latency !== 'tolerant'
  const all: Resource[] = hasCpu ? ['memory', 'cpu'] : ['memory']
  return all.filter((each) => autoscale?.[each] === undefined)
}

function tooMuch(watched: Watched): Advice[] {
  const { asked, highest, instances } = watched
  const enough = (of: Resource) => roundUp(highest[of] * headroom, steps[of])
  const freed = (of: Resource) => (asked[of] - enough(of)) * instances
  const which = watched.open.filter((each) => freed(each) >= worth[each])
  if (which.length === 0) return []
  const frees = (of: Resource) => (which.includes(of) ? freed(of) : 0)
  return [
    {
      kind: 'asks-too-much',
      say: `${subjectOf(watched)} requests more ${inWords(which)} than it uses.`,
      evidence: watched.evidence,
      ...toChange(watched, which, enough),
      frees: { cpu: frees('cpu'), memory: frees('memory') },
    },
  ]
}

function tooLittle(watched: Watched): Advice[] {
  const { asked, highest } = watched
  const which = watched.open.filter(
    (each) => highest[each] > asked[each] * 1.5 && highest[each] - asked[each] >= harmful[each],
  )
  if (which.length === 0) return []
  return [
    {
      kind: 'asks-too-little',
      say: `${subjectOf(watched)} uses more ${inWords(which)} than it requests.`,
      evidence: `${watched.evidence} A full node gives it only what it requests.`,
      ...toChange(watched, which, (of) => roundUp(highest[of], steps[of])),
    },
  ]
}

/** One that uses far more than it asks for has been told so already. */
function nearLimit(watched: Watched, task: TaskSpec): Advice[] {
  const { highest, open } = watched
  const most = limitsOf(task).memory
  const isTold = tooLittle(watched).some(({ change }) => change?.memory !== undefined)
  if (isTold || most === 0 || highest.memory < 0.9 * most || !open.includes('memory')) return []
  return [
    {
      kind: 'asks-too-little',
      say: `${subjectOf(watched)} has nearly reached its limit of ${most} MiB.`,
      evidence: `${watched.evidence} It is killed at the limit.`,
      ...toChange(watched, ['memory'], (of) => roundUp(highest[of] * headroom, steps[of])),
    },
  ]
}

function toChange(
  { job, task }: Pick<Watched, 'job' | 'task'>,
  which: readonly Resource[],
  amountOf: (resource: Resource) => number,
): Pick<Advice, 'job' | 'todo' | 'change'> {
  const amounts = which.map((each) => `${amountOf(each)} ${each === 'cpu' ? 'millicores' : 'MiB'}`)
  const change = Object.fromEntries(which.map((each) => [each, amountOf(each)]))
  return {
    job,
    todo: `Request ${amounts.join(' and ')}.`,
    change: { ...change, ...(task && { task }) },
  }
}

function subjectOf({ job, task }: Pick<Watched, 'job' | 'task'>): string {
  return task === undefined ? job : `The task ${task} of ${job}`
}

function inWords(resources: readonly Resource[]): string {
  return resources.map((each) => names[each]).join(' and ')
}

function roundUp(value: number, step: number): number {
  return Math.max(step, Math.ceil(value / step) * step)
}
