/** The job of a task or of a task group: a batch that runs once, and only on the member that was offered. */
import type { JobId, MemberId } from '../base/id.ts'
import { isOutcomeUnknown, type Problem } from '../contract/request.ts'
import type { Change } from './changes.ts'
import { type Framework, put, type Task, taskName } from './records.ts'
import type { Room } from './room.ts'

/** The label whose value is the key of the job's framework. */
export const frameworkLabel = 'mesos.framework'

export interface Placing {
  readonly id: JobId
  readonly member: MemberId
  readonly labels?: { readonly [name: string]: string } | undefined
}

export function pinnedJob(framework: Framework, placing: Placing, tasks: readonly object[]) {
  const { id, member, labels } = placing
  return {
    ...{ id, type: 'batch', tasks, restart: { attempts: 0 } },
    labels: { ...labels, [frameworkLabel]: framework.key },
    ...pinnedTo(member),
    batch: { keep: '1h' },
  }
}

export function pinnedTo(member: MemberId) {
  return {
    constraints: [{ attribute: 'node.id', operator: '=', value: member }],
    // The holder decides when a task is lost, and the steward must not end the job before that.
    lostAfter: '336h',
    // The room was offered as free, so nothing is stopped for it.
    preempt: false,
    fixedCount: 'it belongs to a Mesos framework, which decides what runs',
  }
}

/** Returns a task that does nothing but take the room. */
export function idleTask(name: string, { resources, ports }: Room) {
  return {
    ...{ name, process: { command: ['sleep', '2147483647'] }, resources },
    ports: ports.map((host) => ({ name: `tcp${host}`, host })),
    // It needs less than this, whatever it asks for.
    limits: { memory: Math.max(16, resources.memory) },
    withoutEnv: ['services', 'token'],
  }
}

export function launching(spec: object, tasks: readonly Task[]): Change {
  return {
    documents: tasks.map((task) => put(taskName(task), task)),
    steps: [{ type: 'submit-job', spec, mode: 'create', ifMatch: null, copies: null }],
  }
}

/** Returns the state of a task whose launch was refused. `TASK_DROPPED` promises that it never starts. */
export function refusedState(problem: Problem): 'TASK_DROPPED' | 'TASK_UNKNOWN' {
  return isOutcomeUnknown(problem) ? 'TASK_UNKNOWN' : 'TASK_DROPPED'
}
