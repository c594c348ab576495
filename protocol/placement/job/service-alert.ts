/** What the `alert` and `service` checks of a job report. */
import { conditionOf } from '../../records/condition.ts'
import { hasAlertCheck, hasServiceCheck } from '../../records/job/check.ts'
import type { Placed } from '../state/placed.ts'
import type { Job } from './job.ts'

export function serviceAlertOf(job: Job, present: readonly Placed[]): string | undefined {
  return reportedAlertOf(job, present) ?? missingPrimaryOf(job, present)
}

/** Standbys are healthy, so the job looks well although its services lead nowhere. */
function missingPrimaryOf({ spec }: Job, present: readonly Placed[]): string | undefined {
  if (!spec.tasks.some(hasServiceCheck)) return undefined
  const healthy = present.filter(({ body }) => body.state === 'running' && body.healthy)
  if (healthy.length === 0 || healthy.some(({ body }) => !body.isStandby)) return undefined
  return 'all healthy instances are standbys, so none gets traffic'
}

/** Instances usually report the same about their service, so the first one is enough. */
function reportedAlertOf({ spec }: Job, present: readonly Placed[]): string | undefined {
  if (!spec.tasks.some(hasAlertCheck)) return undefined
  for (const { body } of present)
    for (const task of body.state === 'running' ? body.tasks : []) {
      const alert = conditionOf(task, 'alert')
      if (alert !== undefined) return alert.message
    }
  return undefined
}
