/**
 * Makes more tasks out of a trace, to fill a cluster as in the experiments of the FGD paper (see baseline/fgd.ts). Only
 * the machines with GPUs count. To the tasks of the trace come others, drawn from it, until together they ask for a
 * given share of the GPUs. At 130 % the cluster is full with every scheduler.
 */
import { invariant } from '../../protocol/base/invariant.ts'
import type { Random } from '../../protocol/base/random.ts'
import { type Demand, deviceMilli, type TraceMember } from './trace.ts'

export function gpuMilliOf({ devices, shareMilli }: Demand): number {
  return devices * shareMilli
}

export function withGpus(members: readonly TraceMember[]): TraceMember[] {
  return members.filter(({ devices }) => devices > 0)
}

export function gpuCapacityMilli(members: readonly TraceMember[]): number {
  return members.reduce((sum, { devices }) => sum + devices * deviceMilli, 0)
}

/**
 * Returns tasks that together ask for `upToMilli`, in random order. If the trace asks for more, all of them are drawn.
 */
export function inflate<D extends Demand>(
  tasks: readonly D[],
  upToMilli: number,
  random: Random,
): D[] {
  const asked = tasks.reduce((sum, task) => sum + gpuMilliOf(task), 0)
  invariant(asked > 0, 'no task of the trace asks for a GPU, so no number of them fills the GPUs')
  const all = asked <= upToMilli ? [...tasks] : []
  for (let demand = asked <= upToMilli ? asked : 0; demand < upToMilli;) {
    const task = random.pick(tasks)!
    all.push(task)
    demand += gpuMilliOf(task)
  }
  return random.shuffle(all)
}
