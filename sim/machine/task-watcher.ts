/** How checkers follow the tasks of all simulated machines. */
import type { StartTask, StopTask } from '../../protocol/contract/effect.ts'
import type { Machine } from './machine.ts'

export type BegunTask = Omit<StartTask, 'type' | 'id'>

export interface TaskWatcher {
  /** The agent asks for the start of a task. It cannot take that back, and a pull may take long. */
  onStartAsked?(machine: Machine, task: BegunTask): void
  /** The task runs now. Its agent may have ended since it asked for that. */
  onBegun?(machine: Machine, task: BegunTask): void
  /** The agent asks for the stop of a task, which may still run for a while. */
  onStopAsked?(machine: Machine, stop: StopTask): void
}
