/** Examines the machine and its running tasks for problems in the kernel, Docker and the network. */
import type { Context, Feature } from '../../api/feature.ts'
import { NodeWatch } from './node-watch.ts'
import { TaskWatch } from './task-watch.ts'

export interface ConditionsFeature extends Feature {
  readonly nodeWatch: NodeWatch
  readonly taskWatch: TaskWatch
}

export function conditionsFeature(context: Context): ConditionsFeature {
  const nodeWatch = new NodeWatch(context)
  const taskWatch = new TaskWatch(context)
  return {
    nodeWatch,
    taskWatch,
    controllers: [nodeWatch.kernel, nodeWatch.engine, taskWatch.controller],
    start() {
      context.machine.follow(() => taskWatch.controller.enqueue('all'))
      taskWatch.controller.enqueue('all')
    },
    conditions: () => nodeWatch.conditions(),
  }
}
