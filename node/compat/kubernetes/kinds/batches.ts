/** Jobs and CronJobs: batches, and batches with a schedule. */

import { readReason } from '../../../../protocol/records/cause.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import {
  condition,
  type Fields,
  type KubeObject,
  namedBy,
  referenceTo,
  timeAt,
  timeOf,
} from '../objects/object.ts'
import { forbidden } from '../objects/refusals.ts'
import { documentOf } from '../store/documents.ts'
import { allocationsOf, instancesOf, isOver } from '../store/instances.ts'
import { type Run, runsAt, runsOf } from '../store/runs.ts'
import type { State } from '../store/state.ts'
import { jobStems, parseKey } from '../store/stems.ts'
import type { Plan } from '../store/submit.ts'
import type { Workload } from '../store/workloads.ts'
import { age, containers, selector, since } from './columns.ts'
import type { Held, Resource } from './resource.ts'
import { type HeldWorkload, heldWorkload, workloadKind } from './workload-kind.ts'

const ownJobs = workloadKind('batch/v1', 'Job', 'jobs', jobStatus)

export const jobs: Resource = {
  ...ownJobs,
  columns: [
    [
      'Status',
      ({ status, spec }) =>
        status.conditions?.at(-1).type ?? (spec.suspend ? 'Suspended' : 'Running'),
    ],
    [
      'Completions',
      ({ spec, status }) => `${status.succeeded ?? 0}/${spec.completions ?? spec.parallelism}`,
    ],
    ['Duration', durationOf],
    ...[age, ...containers, selector],
  ],
  objectsAt(state, stem) {
    const runs = runsAt(state, stem).filter(({ isHidden }) => !isHidden)
    return [
      ...ownJobs.objectsAt(state, stem),
      ...runs.map((run) => heldWorkload(state, run, jobStatus(run, state))),
    ]
  },
  write(state, object, held) {
    if (runOf(held) === undefined) return ownJobs.write(state, object, held)
    throw forbidden(jobs, object.metadata.name, 'it is a run of a CronJob, so change that one')
  },
  remove: (state, held, how) =>
    runOf(held) ? removeRun(state, runOf(held)!) : ownJobs.remove(state, held, how),
  async gone(recent) {
    // A schedule forgets its oldest run whenever it notes a new one.
    if ((await recent.changed(kinds.runs)).length > 0) return undefined
    const runs = await recent.reading.flatMap(jobStems(recent.state(), undefined), (key, state) =>
      runsAt(state, parseKey(key)).map(({ object }) => namedBy(object)),
    )
    return [...(await ownJobs.gone(recent)), ...runs]
  },
}

function runOf(held: Held | undefined): Run | undefined {
  const workload = (held as HeldWorkload | undefined)?.workload
  return workload !== undefined && 'run' in workload ? (workload as Run) : undefined
}

/** The schedule keeps the result of the run, so a note hides it. */
function removeRun(state: State, { run, object }: Run): Plan {
  const note = {
    object: { apiVersion: object.apiVersion, kind: object.kind, metadata: object.metadata },
    isHidden: true,
  }
  const cancel = { type: 'cancel-job', job: run.id, ifMatch: null, copies: null } as const
  return {
    documents: state.put(documentOf('runs', namedBy(object)), note),
    steps: run.endedAt ? [] : [cancel],
  }
}

function durationOf({ status }: KubeObject, now: number): string {
  const end = status.conditions?.at(-1).lastTransitionTime
  return since(status.startTime, end === undefined ? now : Date.parse(end))
}

function jobStatus(workload: Workload, state: State): Fields {
  const { job, object, written } = workload
  const run = 'run' in workload ? (workload as Run).run : undefined
  const outcome = object.spec.suspend ? 'pending' : (run?.state ?? job.state)
  const all = allocationsOf(state, job.id).filter(({ isCurrent }) => isCurrent)
  const stamps = all.map(({ member, body }) => state.stampOf(kinds.allocation.key(member, body.id)))
  const at = run?.endedAt
    ? timeAt(run.endedAt)
    : timeOf(stamps.length === 0 ? written : Math.max(...stamps))
  // With `Never` Kubernetes has a failed pod for each try, where one pod tries again here.
  const tasks =
    object.spec.template.spec.restartPolicy === 'Never' ? all.flatMap(({ body }) => body.tasks) : []
  const repeated = tasks.reduce(
    (sum, { role = 'main', restarts }) => sum + (role === 'main' ? restarts : 0),
    0,
  )
  const counts = {
    active: instancesOf(state, workload).filter((each) => !isOver(each)).length,
    succeeded: job.complete,
    failed:
      Math.max(
        job.failed,
        all.filter((each) => each.state === 'failed' && !each.body.preemptedFor).length,
      ) + repeated,
  }
  const status = {
    ...Object.fromEntries(Object.entries(counts).filter(([, count]) => count > 0)),
    ...{ ready: job.healthy, startTime: object.metadata.creationTimestamp },
  }
  const ended = (types: readonly string[], why: Fields) =>
    types.map((type) => condition(type, true, at, { lastProbeTime: at, ...why }))
  if (outcome === 'complete')
    return {
      ...status,
      completionTime: at,
      conditions: ended(['SuccessCriteriaMet', 'Complete'], {}),
    }
  if (!['failed', 'cancelled', 'skipped'].includes(outcome)) return status
  const last = all.findLast(({ body }) => body.reason)
  const cause = run?.cause ?? job.cause ?? (last && readReason('stop', last.body))
  const message = cause?.message ?? ''
  const reason =
    cause?.code === 'deadline-exceeded'
      ? 'DeadlineExceeded'
      : outcome === 'failed'
        ? 'BackoffLimitExceeded'
        : 'Cancelled'
  return { ...status, conditions: ended(['FailureTarget', 'Failed'], { reason, message }) }
}

export const cronJobs: Resource = {
  ...workloadKind('batch/v1', 'CronJob', 'cronjobs', (workload, state) => {
    const runs = runsOf(state, workload)
    const { namespace } = workload.object.metadata
    const active = runs.filter(({ run, isHidden }) => run.endedAt === undefined && !isHidden)
    const [last, success] = [runs[0]?.run, runs.find(({ run }) => run.state === 'complete')?.run]
    return {
      ...(active.length > 0 && {
        active: active.map(({ object }) => ({ ...referenceTo(object), namespace })),
      }),
      ...(last && { lastScheduleTime: timeAt(last.scheduledAt ?? last.begunAt) }),
      ...(success && { lastSuccessfulTime: timeAt(success.endedAt!) }),
    }
  }),
  shortNames: ['cj'],
  columns: [
    ['Schedule', ({ spec }) => spec.schedule],
    ['Timezone', ({ spec }) => spec.timeZone ?? '<none>'],
    ['Suspend', ({ spec }) => (spec.suspend ? 'True' : 'False')],
    ['Active', ({ status }) => status.active?.length ?? 0],
    [
      'Last Schedule',
      ({ status: { lastScheduleTime: at } }, now) => (at ? since(at, now) : '<none>'),
    ],
    ...[age, ...containers, selector],
  ],
}
