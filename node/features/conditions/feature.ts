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
    start() {
      nodeWatch.start()
      taskWatch.start()
      context.machine.follow(() => void taskWatch.lookAtAll())
      void taskWatch.lookAtAll()
    },
    stop() {
      nodeWatch.stop()
      taskWatch.stop()
    },
    conditions: () => nodeWatch.conditions(),
  }
}
