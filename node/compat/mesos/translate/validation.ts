/** The checks of a master of Mesos for tasks and task groups, in its words. Each function throws `Invalid`. */
import { isEmpty, type Room } from '../../../../protocol/frameworks/room.ts'
import type { ExecutorInfo, TaskInfo } from '../wire/messages.ts'
import { idError } from './framework.ts'
import { splitOf } from './lots.ts'
import { Invalid } from './resources.ts'

export function demand(isSo: unknown, otherwise: string): void {
  if (!isSo) throw new Invalid(otherwise)
}

/** Puts a text before the message of what `work` throws. */
export function within<T>(what: string, work: () => T): T {
  try {
    return work()
  } catch (error) {
    throw error instanceof Invalid ? new Invalid(`${what}: ${error.message}`) : error
  }
}

/** Returns what the task takes. */
export function checkTask(task: TaskInfo, member: string, isTaken: (id: string) => boolean): Room {
  const { task_id, agent_id, kill_policy, max_completion_time, limits = {}, command } = task
  const wrongId = idError(task_id.value)
  demand(wrongId === undefined, wrongId!)
  demand(!isTaken(task_id.value), `Task has duplicate ID: ${task_id.value}`)
  demand(
    agent_id.value === member,
    `Task uses invalid agent ${agent_id.value} while agent ${member} is expected`,
  )
  demand(
    (kill_policy?.grace_period?.nanoseconds ?? 0) >= 0,
    "Task's 'kill_policy.grace_period' must be non-negative",
  )
  demand(
    (max_completion_time?.nanoseconds ?? 0) >= 0,
    "Task's `max_completion_time` must be non-negative",
  )
  demand(
    Object.keys(limits).every((name) => name === 'cpus' || name === 'mem'),
    "Only cpus and mem may be included in a task's resource limits",
  )
  for (const { name, type, value } of command?.environment?.variables ?? [])
    demand(
      type === 'SECRET' || value !== undefined,
      `Task's \`CommandInfo\` is invalid: Environment variable '${name}' of type 'VALUE' must have a value set`,
    )
  const room = within('Task uses invalid resources', () => splitOf(task.resources))
  demand(!isEmpty(room), 'Task uses no resources')
  return room
}

export function checkAlone({ command, executor }: TaskInfo): void {
  demand(
    (command === undefined) !== (executor === undefined),
    'Task should have at least one (but not both) of CommandInfo or ExecutorInfo present',
  )
}

export function checkGroup(executor: ExecutorInfo, tasks: readonly TaskInfo[], framework: string) {
  const { type, command, container } = executor
  demand(type !== undefined, "'ExecutorInfo.type' must be set")
  demand(type !== 'UNKNOWN', 'Unknown executor type')
  checkIds(executor, framework)
  demand(container?.type !== 'DOCKER', 'Docker ContainerInfo is not supported on the executor')
  for (const { task_id, container } of tasks)
    demand(
      container?.type !== 'DOCKER',
      `Task '${task_id.value}' is invalid: Docker ContainerInfo is not supported on the task`,
    )
  if (type !== 'DEFAULT') return
  demand(command === undefined, "'ExecutorInfo.command' must not be set for 'DEFAULT' executor")
  demand(
    container?.mesos?.image === undefined,
    "'ExecutorInfo.container.mesos.image' must not be set for 'DEFAULT' executor",
  )
  demand(
    !container?.network_infos?.length,
    "A task group has the network of its node in Starling: leave out the executor's 'network_infos'",
  )
}

export function checkIds({ executor_id, framework_id }: ExecutorInfo, framework: string): void {
  const wrongId = idError(executor_id.value)
  demand(wrongId === undefined, wrongId!)
  demand(
    (framework_id?.value ?? framework) === framework,
    `ExecutorInfo has an invalid FrameworkID (Actual: ${framework_id?.value} vs Expected: ${framework})`,
  )
}
