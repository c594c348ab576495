/** Turns the tasks of a recorded cluster into batch jobs of one slot, which run as long as the tasks did. */

import { gpusOf, type TraceMember, type TraceTask } from '../trace/trace.ts'
import type { Arrival, ArrivalSource } from './arrival.ts'
import { sleepCommand } from './job.ts'

export function traceArrivals(tasks: readonly TraceTask[], credit: string): ArrivalSource {
  let position = 0
  return {
    credit,
    next() {
      const task = tasks[position]
      position++
      return task === undefined ? undefined : arrivalOf(task)
    },
  }
}

function arrivalOf(task: TraceTask): Arrival {
  const runsUs = task.durationMs * 1000
  const main = {
    name: 'main',
    process: { command: sleepCommand(runsUs) },
    resources: { cpu: task.cpu, memory: task.memory, ...gpusOf(task) },
  }
  const constraints =
    task.models.length === 0
      ? []
      : [{ attribute: 'gpu-model', operator: 'like', value: task.models.join('|') }]
  return {
    atUs: task.arrivalMs * 1000,
    job: task.name,
    spec: { id: task.name, type: 'batch', count: 1, tasks: [main], constraints },
    runsUs: undefined,
  }
}

export function labelsOfMember({ model }: TraceMember): { readonly [key: string]: string } {
  return model === '' ? {} : { 'gpu-model': model }
}
