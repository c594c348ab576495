/**
 * How a feature takes part in the life of this node's tasks. Hooks are called in the order of the features. An error in
 * `resolve` or `prestart` fails that start. One in another hook is logged, and the task goes on.
 */
import type { AllocationId } from '../../protocol/base/id.ts'
import type { StartTask, WatchChecks } from '../../protocol/contract/effect.ts'
import type { Event, ObservedTask } from '../../protocol/contract/event.ts'
import type { OwnValues } from '../../protocol/records/job/placeholder.ts'
import type { PlacedTask } from './runtime/environment.ts'
import type { TaskRef, TaskStart } from './runtime/runtime.ts'
import type { TaskUse } from './usage/own-usage.ts'

export type TaskEnd = Extract<Event, { readonly type: 'task-exited' | 'task-stopped' }>

export interface TaskHooks {
  /** Adds values for placeholders. It is also called while the task runs. */
  values?(effect: StartTask | WatchChecks): Partial<PlacedTask>
  /** Adds the values that a start needs, and that may be missing. */
  resolve?(placed: PlacedTask): Partial<PlacedTask>
  /**
   * Returns fields that replace those of `start`, which has the results of earlier hooks. It cannot wait, because a
   * stop may follow at once. Slow work goes into a field that is a promise, which the runtime awaits.
   */
  prestart?(start: TaskStart, placed: PlacedTask, effect: StartTask): Partial<TaskStart>
  startFailed?(effect: StartTask, error: unknown): void
  /** The task runs and its checks begin. An earlier agent may have started it. */
  watch?(placedNow: () => PlacedTask): void
  unwatch?(ref: TaskRef): void
  /** Returns values that must not appear in the output of the task's checks. */
  secrets?(ref: TaskRef): OwnValues
  /** The core learns of a failed check only after this has settled. */
  checkFailing?(ref: TaskRef): Promise<void>
  /** The usage of all running tasks was measured. */
  sampled?(uses: readonly TaskUse[]): void
  /** The task is about to be stopped. It may still be starting. */
  prestop?(ref: TaskRef): void
  /** The task has ended, or has certainly not started. This may be called twice. */
  poststop?(ref: TaskRef): void
  /** The core is about to handle the end, so the view still has the running task. */
  exited?(end: TaskEnd): void
  /** Removes what is left of an allocation. After a crash the next agent calls it again. */
  destroy?(allocation: AllocationId): Promise<void>
  /** Runtimes have listed the tasks of an earlier agent. Until `isComplete`, others may list more. */
  adopted?(tasks: readonly ObservedTask[], isComplete: boolean): void
}
