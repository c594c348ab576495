/** The tasks that this node runs, and how long they may take to end. */
import type { Millis } from '../../protocol/base/id.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import { isEnded } from '../../protocol/records/allocation.ts'
import { durationMs } from '../../protocol/records/job/duration.ts'
import type { TaskRole } from '../../protocol/records/job/role.ts'
import { stopDelayMs } from '../../protocol/records/job/task.ts'
import { specOf } from './instance-spec.ts'
import { type StopUnderWay, stopTask } from './runtime/hooks.ts'
import type { Runtime, TaskRef } from './runtime/runtime.ts'

interface OwnTask {
  readonly ref: TaskRef
  readonly delayMs: Millis
  readonly graceMs: Millis
  /** How long it may go on for open requests. */
  readonly drainMs: Millis
  readonly role: TaskRole | undefined
  readonly beforeStop: readonly string[] | undefined
  readonly isContainer: boolean
}

function ownTasks(view: ClusterView): OwnTask[] {
  const held = view.allocations({ member: view.self }).filter(({ body }) => !isEnded(body.state))
  return held.flatMap((allocation) => {
    const { body } = allocation
    const { tasks = [], services = [] } = specOf(view, allocation) ?? view.job(body.job)?.spec ?? {}
    return tasks.map((task) => ({
      ref: { allocation: body.id, task: task.name },
      delayMs: stopDelayMs(task, services.length > 0),
      graceMs: durationMs(task.stopGrace),
      drainMs: services.length > 0 && task.role !== 'sidecar' ? durationMs(task.stopGrace) : 0,
      role: task.role,
      beforeStop: task.beforeStop,
      isContainer: task.docker !== undefined,
    }))
  })
}

/** How long the tasks may take to end, from when they are told to stop. */
export function longestStopMs(view: ClusterView): Millis {
  const instances = Map.groupBy(ownTasks(view), ({ ref }) => ref.allocation)
  return Math.max(0, ...[...instances.values()].map(stopMsOf))
}

/** The sidecars stop after the others, and then the last tasks run, one after the other. */
function stopMsOf(tasks: readonly OwnTask[]): Millis {
  const isLate = ({ role }: OwnTask) => role === 'sidecar' || role === 'last'
  const longestOf = (some: readonly OwnTask[]) =>
    Math.max(0, ...some.map(({ delayMs, drainMs, graceMs }) => delayMs + drainMs + graceMs))
  const last = tasks.filter(({ role }) => role === 'last')
  return (
    longestOf(tasks.filter((task) => !isLate(task))) +
    longestOf(tasks.filter(({ role }) => role === 'sidecar')) +
    last.reduce((sum, { graceMs }) => sum + graceMs, 0)
  )
}

interface EndOptions {
  readonly onlyContainers?: boolean
  /** Such a stop is awaited, so that the task gets its hook and its signal only once. */
  readonly stopUnderWay?: StopUnderWay
}

export type TaskToStop = Pick<OwnTask, 'ref' | 'graceMs' | 'role' | 'beforeStop'>

/** Stops the tasks without the core. Resolves with whether all have ended. */
export function endTasks(
  view: ClusterView,
  runtimes: Pick<Runtime, 'start' | 'exec' | 'stop'>,
  { onlyContainers = false, stopUnderWay }: EndOptions = {},
): Promise<boolean> {
  const chosen = ownTasks(view).filter(({ isContainer }) => isContainer || !onlyContainers)
  return stopSidecarsLast(chosen, runtimes, stopUnderWay)
}

export async function stopSidecarsLast(
  chosen: readonly TaskToStop[],
  runtimes: Pick<Runtime, 'start' | 'exec' | 'stop'>,
  stopUnderWay?: StopUnderWay,
): Promise<boolean> {
  const stop = ({ ref, graceMs, beforeStop }: TaskToStop) =>
    stopUnderWay?.(ref) ?? stopTask(runtimes, ref, graceMs, graceMs > 0 ? beforeStop : undefined)
  const stopInstance = async (tasks: readonly TaskToStop[]): Promise<boolean> => {
    const main = await Promise.allSettled(tasks.filter(({ role }) => role !== 'sidecar').map(stop))
    const sidecars = await Promise.allSettled(
      tasks.filter(({ role }) => role === 'sidecar').map(stop),
    )
    return [...main, ...sidecars].every(({ status }) => status === 'fulfilled')
  }
  const instances = Map.groupBy(chosen, ({ ref }) => ref.allocation)
  return !(await Promise.all([...instances.values()].map(stopInstance))).includes(false)
}
