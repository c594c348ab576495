/** When a task of an instance runs: as what the instance is for, or before, beside or after that. */
import { choice, type Infer } from '../../base/schema.ts'

export const roleSchema = choice({
  main: "the instance's primary workload",
  prepare:
    'runs to completion before the other tasks, once per new volume and never on a used one. It runs again if it ' +
    'fails or is interrupted',
  init: 'runs to completion before the main tasks, once per instance and again after a node reboot',
  sidecar: 'runs beside the main tasks and stops after them. A batch job does not wait for it',
  last: 'runs after all other tasks have exited, even if the instance is stopped. It is killed after its `stopGrace`',
})

export type TaskRole = Infer<typeof roleSchema>

/** A task in the spec of a job, or in the record of an allocation. */
export interface WithRole {
  readonly role?: TaskRole | undefined
}

export function roleOf({ role = 'main' }: WithRole): TaskRole {
  return role
}

/** Those run one after the other, in the order of the list, before the main tasks start. */
export function isAhead(task: WithRole): boolean {
  return task.role === 'prepare' || task.role === 'init'
}

/** Whether the task runs at the same time as the main tasks. */
export function isBeside(task: WithRole): boolean {
  return !isAhead(task) && task.role !== 'last'
}
