/** What the `alert` checks of a job report. */
import { conditionOf } from '../../records/condition.ts'
import { hasAlertCheck } from '../../records/job/check.ts'
import type { Placed } from '../state/placed.ts'
import type { Job } from './job.ts'

/** Instances usually report the same about their service, so the first one is enough. */
export function serviceAlertOf({ spec }: Job, present: readonly Placed[]): string | undefined {
  if (!spec.tasks.some(hasAlertCheck)) return undefined
  for (const { body } of present)
    for (const task of body.state === 'running' ? body.tasks : []) {
      const alert = conditionOf(task, 'alert')
      if (alert !== undefined) return alert.message
    }
  return undefined
}
