/** The runs of a schedule, as the Jobs of a CronJob. */
import { stampAt } from '../../../../protocol/base/id.ts'
import type { RunView } from '../../../../protocol/contract/view.ts'
import { hasOnlyRuns } from '../../../../protocol/records/job/job.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { uidOf } from '../../shared/uid.ts'
import { withDefaults } from '../objects/defaults.ts'
import { type KubeObject, type Named, ownedBy, timeAt } from '../objects/object.ts'
import { documentOf } from './documents.ts'
import type { State } from './state.ts'
import { templateOfVersion, type Workload, workloadsAt } from './workloads.ts'

export interface Run extends Workload {
  readonly run: RunView
  /** Somebody has deleted it, or it is older than the history of its CronJob goes back. */
  readonly isHidden: boolean
}

export function runsAt(state: State, stem: Named): Run[] {
  return workloadsAt(state, stem, hasOnlyRuns).flatMap((schedule) => runsOf(state, schedule))
}

/** Returns the runs of a schedule, the newest first. */
export function runsOf(state: State, schedule: Workload): Run[] {
  return state.once(`runs ${schedule.job.id}`, () => {
    const { spec, metadata } = schedule.object
    const left = { complete: spec.successfulJobsHistoryLimit, other: spec.failedJobsHistoryLimit }
    return state.view.runs(schedule.job.id).flatMap((run): Run[] => {
      const job = state.view.job(run.id)
      if (job === undefined || run.state === 'skipped') return []
      const object = jobOfRun(schedule.object, run, templateOfVersion(state, schedule, job.spec))
      const note = state.documents.get(
        documentOf('runs', { ...object.metadata, namespace: metadata.namespace! }),
      )
      const isOld =
        run.endedAt !== undefined && left[run.state === 'complete' ? 'complete' : 'other']-- <= 0
      const noted = state.stampOf(kinds.runs.key(schedule.job.id))
      const written = Math.max(stampAt(run.begunAt), note?.stamp ?? 0, noted)
      return [
        {
          job,
          object,
          run,
          written,
          content: undefined,
          isBehind: false,
          isHidden: isOld || !!note,
        },
      ]
    })
  })
}

/** Kubernetes names a Job after the minute for which it was scheduled. Our schedules can also name seconds. */
export function nameOfRun(
  cronJob: string,
  { id, scheduledAt }: Pick<RunView, 'id' | 'scheduledAt'>,
): string {
  if (scheduledAt === undefined) return `${cronJob}-${id.slice(id.indexOf('@') + 1).toLowerCase()}`
  return `${cronJob}-${Math.floor(scheduledAt / (scheduledAt % 60_000 === 0 ? 60_000 : 1000))}`
}

function jobOfRun(cronJob: KubeObject, run: RunView, template: object): KubeObject {
  const { metadata, spec } = cronJob.spec.jobTemplate
  const { name, namespace, uid } = cronJob.metadata
  const identity = {
    name: nameOfRun(name, run),
    namespace: namespace!,
    uid: uidOf(`${uid} ${run.id}`),
  }
  const origin = { creationTimestamp: timeAt(run.begunAt), ownerReferences: ownedBy(cronJob) }
  return withDefaults({
    ...{ apiVersion: 'batch/v1', kind: 'Job', spec: { ...spec, template } },
    metadata: { ...metadata, ...identity, ...origin, generation: 1 },
  })
}
