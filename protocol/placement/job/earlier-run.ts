/**
 * Whether the runs of a job are in each other's way. With `forbid` and `replace` no two of them go on at the same time,
 * whether their schedule or a person let them begin. Who begins one in the same moment as another cannot know of it. So
 * the younger one waits.
 */
import { isEnded } from '../../records/allocation.ts'
import type { AwaitedJob, OtherJobs } from './dependencies.ts'
import type { Job } from './job.ts'

/** Whether only one run of the job may go on at a time. */
export function isExclusive({ spec }: Pick<Job, 'spec'>): boolean {
  return (spec.schedule?.concurrency ?? 'allow') !== 'allow'
}

/** Whether something of the run goes on, or is still to be done. */
export function isUnderWay(run: Job, others: Pick<OtherJobs, 'resultOf' | 'presentOf'>): boolean {
  if (run.count === 0 || run.endedAt !== undefined || run.scheduled?.end !== undefined) return false
  if (others.resultOf(run) === undefined) return true
  return others.presentOf(run.id).some(({ body }) => !isEnded(body.state))
}

/** Why the run does not begin yet, if another one has to end first. */
export function awaitedRun(run: Job, others: OtherJobs): AwaitedJob | undefined {
  const of = run.spec.run && others.job(run.spec.run.job)
  if (of === undefined || !isExclusive(of)) return undefined
  const earlier = others
    .runsOf(of.id)
    .find((each) => isOlder(each, run) && isUnderWay(each, others))
  return (
    earlier && {
      code: 'waiting-for-job',
      job: earlier.id,
      message: `waiting for job ${earlier.id} to finish`,
    }
  )
}

function isOlder(a: Job, b: Job): boolean {
  return a.born < b.born || (a.born === b.born && a.id < b.id)
}
