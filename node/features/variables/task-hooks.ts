/** Gives tasks their variables, secrets and rendered files, and removes the secrets when a task has ended. */
import { type TaskRef, taskKey } from '../../tasks/runtime/runtime.ts'
import type { TaskHooks } from '../../tasks/task-hooks.ts'
import { variablesFrom } from './bundles.ts'
import { secretsIn, type TaskFiles } from './task-files.ts'

export function fileHooks(files: TaskFiles): TaskHooks {
  /** The tasks that run or start. A runtime that answers late lists only its own. */
  const live = new Map<string, TaskRef>()
  const noteLive = ({ allocation, task }: TaskRef): void =>
    void live.set(taskKey({ allocation, task }), { allocation, task })
  return {
    resolve(given) {
      const placed = files.complete(given)
      const bundleVariables = variablesFrom(placed.task.docker?.envFrom ?? [], placed.bundles ?? {})
      return { ...placed, bundleVariables, hidden: secretsIn(placed) }
    },
    prestart(start, placed) {
      noteLive(start)
      const volumes = Promise.resolve(files.mountsOf(placed))
      return { volumes, logins: files.loginsOf(placed), links: files.prepare(placed) }
    },
    watch: (placedNow) => files.watch(placedNow),
    unwatch: (ref) => files.unwatch(ref),
    secrets: (ref) => files.secretsOf(ref),
    poststop(ref) {
      live.delete(taskKey(ref))
      files.forget(ref)
    },
    destroy: (allocation) => files.remove(allocation),
    adopted(tasks, isComplete) {
      for (const task of tasks) if (task.running) noteLive(task)
      if (isComplete) files.keepOnly([...live.values()])
    },
  }
}
