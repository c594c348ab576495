/** Examines the machine and its running tasks for problems in the kernel, Docker and the network. */
import type { Context, Feature } from '../../api/feature.ts'
import type { RuntimeFailure } from '../../tasks/runtime/runtime.ts'
import { NodeWatch } from './node-watch.ts'
import { TaskWatch } from './task-watch.ts'

export function conditionsFeature(context: Context): Feature {
  const nodeWatch = new NodeWatch(context)
  const taskWatch = new TaskWatch(context)
  return {
    taskHooks: {
      checkFailing: (ref) => taskWatch.lookAt(ref),
      startFailed({ task }, error) {
        const { code } = error as RuntimeFailure
        if (task.docker && (code === 'start-failed' || code === 'network-failed'))
          nodeWatch.engine.enqueue()
      },
    },
    controllers: [nodeWatch.kernel, nodeWatch.engine, taskWatch.controller],
    start() {
      context.machine.follow(() => taskWatch.controller.enqueue('all'))
      taskWatch.controller.enqueue('all')
    },
    conditions: () => nodeWatch.conditions(),
  }
}
