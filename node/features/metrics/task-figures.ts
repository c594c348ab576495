/** The figures of the tasks of this node. Only its own agent knows what they use. */

import type { JobId } from '../../../protocol/base/id.ts'
import { jobOfRun } from '../../../protocol/records/job/job-id.ts'
import { bytesPerMib } from '../../tasks/runtime/runtime.ts'
import type { TaskUse } from '../../tasks/usage/own-usage.ts'
import type { Figure, Labels } from './family.ts'
import type { TaskTotal } from './task-totals.ts'

export interface OnNode {
  /** The name of this node. */
  readonly node: string
}

/** The runs of a job have its name, since each would otherwise leave series behind that nobody asks for again. */
export function labelsOfTotal({ job, slot, task, node }: TaskTotal & OnNode): Labels {
  return labelsOf(job, slot, task, node)
}

export function labelsOfUse({ allocation, task, node }: TaskUse & OnNode): Labels {
  return labelsOf(jobOfRun(allocation.job), allocation.slot, task.name, node)
}

function labelsOf(job: JobId, slot: number, task: string, node: string): Labels {
  return { job_name: job, slot, task, node }
}

/** They are there also while the task does not run. */
export const totalFigures: readonly Figure<TaskTotal>[] = [
  {
    name: 'task_cpu_seconds_total',
    help: 'CPU time of a task and of its predecessors, since the agent started',
    isCounter: true,
    read: ({ cpuSeconds }) => cpuSeconds,
  },
  {
    name: 'task_restarts_total',
    help: 'Restarts of a task after a failure, since the agent started',
    isCounter: true,
    read: ({ restarts }) => restarts,
  },
]

/** Those of several runs are added up. */
export const useFigures: readonly Figure<TaskUse>[] = [
  {
    name: 'task_memory_bytes',
    help: 'Memory that a task uses',
    read: ({ stats }) => stats && stats.memory * bytesPerMib,
  },
]
