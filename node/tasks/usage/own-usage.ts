/** Reads what the tasks of this node use. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { AllocationBody, TaskStatus } from '../../../protocol/records/allocation.ts'
import { within } from '../../base/within.ts'
import type { TaskRef, TaskStats } from '../runtime/runtime.ts'

export interface TaskUse {
  readonly allocation: AllocationBody
  readonly task: TaskStatus
  /** Undefined if the runtime could not tell. */
  readonly stats: TaskStats | undefined
}

export type ReadStats = (ref: TaskRef) => Promise<TaskStats | undefined>

/** So many take about 13 ms. In between, the agent answers others. */
const tasksAtOnce = 64
/** An engine that is busy is not waited for. */
const patienceMs = 2000

export type RunningTask = Omit<TaskUse, 'stats'>

export function runningTasks(view: ClusterView): RunningTask[] {
  return view
    .allocations({ member: view.self })
    .flatMap(({ body }) => body.tasks.map((task) => ({ allocation: body, task })))
    .filter(({ task }) => task.state === 'running')
}

export async function readUsage(
  running: readonly RunningTask[],
  read: ReadStats,
): Promise<TaskUse[]> {
  const uses: TaskUse[] = []
  for (let i = 0; i < running.length; i += tasksAtOnce) {
    const some = running.slice(i, i + tasksAtOnce)
    uses.push(...(await Promise.all(some.map((each) => readUse(each, read)))))
    await nextTurn()
  }
  return uses
}

async function readUse(running: RunningTask, read: ReadStats): Promise<TaskUse> {
  const ref = { allocation: running.allocation.id, task: running.task.name }
  const asked = read(ref).catch(() => undefined)
  return { ...running, stats: await within(asked, patienceMs, () => undefined) }
}
