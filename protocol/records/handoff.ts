/** A task's `handoff` command prepares a planned stop. The allocation's record says how far that is. */
import { type Infer, literal, natural, object, optional, text } from '../base/schema.ts'
import type { JobSpec } from './job/job.ts'
import { roleOf } from './job/role.ts'
import type { TaskSpec } from './job/task.ts'
import { hasKeptVolumes } from './job/volume.ts'

export const handoffMessageMax = 200

export const handoffSchema = object(
  {
    /** `cancel` follows a removal that is no longer wanted. */
    action: literal('restart', 'remove', 'cancel'),
    /** Of a removal: how many instances remain. */
    count: optional(natural),
    /** `pending` until the command has ended for the first time. */
    state: literal('pending', 'working', 'refused', 'done'),
    /** The last line of the command's output. */
    message: optional(text({ max: handoffMessageMax })),
  },
  { keepUnknown: true },
)

export type Handoff = Infer<typeof handoffSchema>

export function handoffTaskOf(spec: Pick<JobSpec, 'tasks'> | undefined): TaskSpec | undefined {
  return spec?.tasks.find(({ handoff }) => handoff !== undefined)
}

/** For a person: `handoff (remove) refused: a topic has 3 replicas`. */
export function describeHandoff({ action, state, message }: Handoff): string {
  const subject = `handoff (${action})${state === 'working' ? '' : ` ${state}`}`
  return message ? `${subject}: ${message}` : subject
}

/** An instance that is replaced while it runs stops as a duplicate, and that must never wait. */
export function checkHandoff(
  job: Pick<JobSpec, 'type' | 'tasks' | 'update' | 'volumes' | 'singleton'>,
  path: string,
  complain: (path: string, message: string) => void,
): void {
  const stopsFirst = job.update.order !== 'start-first' || job.singleton || hasKeptVolumes(job)
  for (const [i, task] of job.tasks.entries()) {
    if (task.handoff === undefined) continue
    const field = `${path}[${i}].handoff`
    if (job.type !== 'service') complain(field, 'is only for a job with type: service')
    else if (roleOf(task) !== 'main') complain(field, 'is only for a main task')
    else if (task !== handoffTaskOf(job)) complain(field, 'is allowed in only one task')
    else if (!stopsFirst) complain(field, 'needs a persistent volume, or update.order: stop-first')
  }
}
