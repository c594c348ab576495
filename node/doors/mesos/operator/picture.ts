/** The cluster as a master of Mesos would list it for one caller, at one moment. */
import { isPresent } from '../../../../protocol/base/member-state.ts'
import type { NodeView } from '../../../../protocol/contract/view.ts'
import { type Framework, frameworksIn } from '../../../../protocol/frameworks/records.ts'
import type { Site } from '../../dcos/store/site.ts'
import { agentInfoOf, resourcesOf } from '../wire/cluster.ts'
import type { Resource, TimeInfo } from '../wire/messages.ts'
import { mesosVersion } from '../wire/version.ts'
import type { ListedAgent, ListedExecutor, ListedFramework } from './messages.ts'
import { builtInFrameworks, type ListedTask, tasksAt } from './tasks.ts'

export interface Picture {
  readonly agents: readonly ListedAgent[]
  /** Those that were removed have an `unregistered_time`. */
  readonly frameworks: readonly ListedFramework[]
  readonly tasks: readonly ListedTask[]
}

export function pictureOf(site: Site): Picture {
  const subscribed = frameworksIn(site.view).filter(({ folder }) => site.sees(`${folder}/`))
  const tasks = tasksAt(site, subscribed)
  const byFramework = Map.groupBy(tasks, ({ task }) => task.framework_id.value)
  const frameworks = [
    ...builtInFrameworks.map(builtIn),
    ...subscribed.map((each) => listed(site, each)),
  ].map((each) => ({
    ...each,
    allocated_resources: takenBy(byFramework.get(each.framework_info.id.value) ?? []),
  }))
  return { agents: agentsAt(site), frameworks, tasks }
}

function builtIn(name: string) {
  const framework_info = { id: { value: name }, name, user: '', checkpoint: true }
  return { framework_info, active: true, connected: true, recovered: false }
}

function listed({ view }: Site, framework: Framework) {
  const { info, stream, registeredAt, disconnectedAt, removedAt } = framework
  const active =
    (removedAt ?? disconnectedAt) === undefined && isPresent(view.memberState(stream.member))
  return {
    framework_info: info as ListedFramework['framework_info'],
    ...{ active, connected: active, recovered: false, registered_time: timeOf(registeredAt) },
    ...(stream.since > registeredAt && { reregistered_time: timeOf(stream.since) }),
    ...(removedAt !== undefined && { unregistered_time: timeOf(removedAt) }),
  }
}

export function timeOf(ms: number): TimeInfo {
  return { nanoseconds: Math.floor(ms) * 1e6 }
}

export function isRemoved(framework: ListedFramework): boolean {
  return framework.unregistered_time !== undefined
}

export function agentsAt({ view }: Site): ListedAgent[] {
  return view.nodes().flatMap((node) => (node.state === 'left' ? [] : (agentOf(node) ?? [])))
}

export function agentOf(node: NodeView): ListedAgent | undefined {
  const { id, body, state, committed, cordoned, draining, instances } = node
  if (body === undefined) return undefined
  const agent_info = agentInfoOf(id, body)
  const drain_info = { state: instances > 0 ? 'DRAINING' : 'DRAINED', config: {} } as const
  return {
    ...{ agent_info, version: mesosVersion, pid: `slave(1)@${body.host}:${agent_info.port}` },
    ...{ active: isPresent(state), deactivated: cordoned || draining },
    ...{ total_resources: resourcesOf(body.capacity), allocated_resources: resourcesOf(committed) },
    ...(draining && { drain_info }),
  }
}

/** Returns each executor of a framework's own that has a task which has not ended. */
export function executorsOf(tasks: readonly ListedTask[]): ListedExecutor[] {
  const found = new Map<string, ListedExecutor>()
  for (const { task, list, executor } of tasks) {
    if (executor === undefined || list !== 'tasks') continue
    const { framework_id, agent_id } = task
    const key = JSON.stringify([framework_id, agent_id, executor.executor_id])
    // Its command and its data may hold secrets, which the role `read` does not allow.
    const { executor_id, name, type, resources, labels } = executor
    const executor_info = { executor_id, framework_id, name, type, resources, labels }
    found.set(key, { executor_info, agent_id } as ListedExecutor)
  }
  return [...found.values()]
}

export type Amounts = { [name in (typeof scalarNames)[number]]: number }
export const scalarNames = ['cpus', 'mem', 'disk', 'gpus'] as const

/** Mesos counts in thousandths, too. */
export function amountsOf(resources: readonly Resource[] = []): Amounts {
  const sum = (kind: string) =>
    resources.reduce((all, { name, scalar }) => all + (name === kind ? (scalar?.value ?? 0) : 0), 0)
  return Object.fromEntries(
    scalarNames.map((name) => [name, Math.round(1000 * sum(name)) / 1000]),
  ) as Amounts
}

export function scalarsOf(amounts: Partial<Amounts>): Resource[] {
  return Object.entries(amounts).map(([name, value]) => ({
    name,
    type: 'SCALAR',
    scalar: { value },
  }))
}

export function takenBy(tasks: readonly ListedTask[]): Resource[] {
  const own = tasks.flatMap(({ list, task }) => (list === 'tasks' ? (task.resources ?? []) : []))
  const ofExecutors = executorsOf(tasks).flatMap(
    ({ executor_info }) => executor_info.resources ?? [],
  )
  return scalarsOf(amountsOf([...own, ...ofExecutors])).filter(({ scalar }) => scalar!.value > 0)
}
