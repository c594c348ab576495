/** Keeps the cgroup limits of tasks. They send no events. Only the agent knows them, so this runs there. */
import type { Context } from '../../api/feature.ts'
import { Controller } from '../../base/controller/controller.ts'
import { Slices } from '../../base/slices.ts'
import { runningTasks } from '../../tasks/usage/own-usage.ts'
import type { Repair } from './item.ts'

const resyncMs = 10_000

export function taskLimits(
  { view, runtimes }: Context,
  report: (repair: Repair) => void,
): Controller {
  const reconcile = async (): Promise<void> => {
    let failure: unknown
    const slices = new Slices()
    for (const { allocation, task } of runningTasks(view())) {
      const ref = { allocation: allocation.id, task: task.name }
      try {
        for (const name of await runtimes.repairLimits(ref))
          report({ type: 'repair', kind: 'cgroups', what: `${name} of ${allocation.job}` })
      } catch (error) {
        failure = error
      }
      await slices.pauseIfDue()
    }
    if (failure !== undefined) throw failure
  }
  return new Controller({
    name: 'task-limits',
    startDelayMs: resyncMs,
    resyncMs,
    backoff: { firstMs: resyncMs, maxMs: resyncMs },
    reconcile,
  })
}
