/** A task's `handoff` command prepares a planned stop. The allocation's record says how far that is. */
import { type Infer, literal, natural, object, optional, text } from '../../base/schema.ts'
import type { JobSpec } from './job.ts'
import { roleOf } from './role.ts'
import type { TaskSpec } from './task.ts'
import { hasKeptVolumes } from './volume.ts'

export const handoffMessageMax = 200

const handoffFields = {
  /** `cancel` follows a removal that is no longer wanted. */
  action: literal('restart', 'remove', 'cancel'),
  /** Of a removal: how many instances remain. */
  count: optional(natural),
  /** `pending` until the first run has ended. `interrupted` if the instance ended during a removal. */
  state: literal('pending', 'working', 'refused', 'done', 'interrupted'),
  /** The last line of the command's output. */
  message: optional(text({ max: handoffMessageMax })),
}

export const handoffSchema = object(handoffFields, { keepUnknown: true })

export type Handoff = Infer<typeof handoffSchema>

export function handoffTaskOf(spec: Pick<JobSpec, 'tasks'> | undefined): TaskSpec | undefined {
  return spec?.tasks.find(({ handoff }) => handoff !== undefined)
}

/** For a person: `handoff (remove) refused: a topic has 3 replicas`. */
export function describeHandoff({ action, state, message }: Handoff): string {
  const subject = `handoff (${action})${state === 'working' ? '' : ` ${state}`}`
  return message ? `${subject}: ${message}` : subject
}

export const openHandoffSchema = object({
  ...handoffFields,
  slot: natural,
  /** For a person. */
  text: text({ max: 1024 }),
})

export type OpenHandoff = Infer<typeof openHandoffSchema>

export function handoffOfSlot(slot: number, handoff: Handoff): OpenHandoff {
  return { ...handoff, slot, text: `instance ${slot}: ${describeHandoff(handoff)}` }
}

/** Whether a scale-down makes no progress. */
export function isStuck({ action, state }: Handoff): boolean {
  return action === 'remove' && (state === 'refused' || state === 'interrupted')
}

/** An instance that is replaced while it runs stops as a duplicate, and that must never wait. */
export function checkHandoff(
  job: Pick<JobSpec, 'type' | 'tasks' | 'update' | 'volumes' | 'singleton' | 'autoscale'>,
  path: string,
  complain: (path: string, message: string) => void,
): void {
  const stopsFirst =
    job.type === 'system' ||
    job.update.order !== 'start-first' ||
    job.singleton ||
    hasKeptVolumes(job)
  for (const [i, task] of job.tasks.entries()) {
    if (task.handoff === undefined) continue
    const field = `${path}[${i}].handoff`
    if (job.type === 'batch') complain(field, 'is not for a batch job')
    else if (roleOf(task) !== 'main') complain(field, 'is only for a main task')
    else if (task !== handoffTaskOf(job)) complain(field, 'is allowed in only one task')
    else if (!stopsFirst) complain(field, 'needs a persistent volume, or update.order: stop-first')
    else if (job.update.parallel > 1) complain(field, 'needs update.parallel: 1')
    else if (job.autoscale) complain(field, 'cannot be combined with autoscale')
  }
}
