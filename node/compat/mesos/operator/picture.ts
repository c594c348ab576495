/** The cluster as a master of Mesos would list it for one caller. */

import { isPresent } from '../../../../protocol/base/member-state.ts'
import type { NodeView } from '../../../../protocol/contract/view.ts'
import { executorsIn, hasEnded } from '../../../../protocol/frameworks/executors.ts'
import { type Framework, frameworksIn } from '../../../../protocol/frameworks/records.ts'
import { reservationsIn } from '../../../../protocol/frameworks/reservations.ts'
import type { CallerView } from '../../shared/caller-view.ts'
import { mesosVersion } from '../../shared/mesos/version.ts'
import { builtInFrameworks } from '../translate/framework.ts'
import { reservedOn, shownRoom } from '../translate/reserved.ts'
import { agentInfoOf, resourcesOf, scalarsOf } from '../wire/cluster.ts'
import type { ExecutorInfo, Resource, TimeInfo } from '../wire/messages.ts'
import type { ListedAgent, ListedExecutor, ListedFramework } from './messages.ts'
import { type ListedTask, readTasks } from './tasks.ts'

export interface Picture {
  readonly agents: readonly ListedAgent[]
  /** Those that were removed have an `unregistered_time`. */
  readonly frameworks: readonly ListedFramework[]
  readonly tasks: readonly ListedTask[]
  /** These are the executors of frameworks' own that have not ended. */
  readonly executors: readonly ListedExecutor[]
}

export function frameworksAt(site: CallerView): Framework[] {
  return frameworksIn(site.view).filter(({ folder }) => site.sees(`${folder}/`))
}

/** The tasks are read in slices. */
export async function pictureOf(site: CallerView): Promise<Picture> {
  const subscribed = frameworksAt(site)
  const [tasks, executors] = [await readTasks(site, subscribed), executorsAt(site, subscribed)]
  const taken = Map.groupBy(takersOf({ tasks, executors }), ({ framework }) => framework)
  const all = [...builtInFrameworks.map(builtIn), ...subscribed.map((each) => listed(site, each))]
  const frameworks = all.map((each) => {
    const amounts = sumOf(taken.get(each.framework_info.id.value))
    return { ...each, allocated_resources: scalarsOf(amounts) }
  })
  return { agents: agentsAt(site), frameworks, tasks, executors }
}

function builtIn(name: string) {
  const framework_info = { id: { value: name }, name, user: '', checkpoint: true }
  return { framework_info, active: true, connected: true, recovered: false }
}

function listed({ view }: CallerView, framework: Framework) {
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

export function agentsAt(site: CallerView): ListedAgent[] {
  const { view } = site
  const seen = reservationsIn(view).filter(({ job }) => site.sees(job))
  const byMember = Map.groupBy(seen, ({ member }) => member)
  return view.nodes().flatMap((node) => {
    const own = byMember.get(node.id)
    return node.state === 'left' ? [] : agentOf(node, own ? reservedOn(view, node.id, own) : [])
  })
}

function agentOf(node: NodeView, reserved: readonly Resource[]): ListedAgent[] {
  const { id, body, state, committed, cordoned, draining, instances } = node
  if (body === undefined) return []
  const agent_info = agentInfoOf(id, body)
  const drain_info = { state: instances > 0 ? 'DRAINING' : 'DRAINED', config: {} } as const
  const less = reserved.map((each) => ({ ...each, scalar: { value: -(each.scalar?.value ?? 0) } }))
  const unreserved = scalarsOf(amountsOf([...resourcesOf(body.capacity), ...less]))
  const agent = {
    ...{ agent_info, version: mesosVersion, pid: `slave(1)@${body.host}:${agent_info.port}` },
    ...{ active: isPresent(state), deactivated: cordoned || draining },
    total_resources: [...unreserved, ...reserved],
    allocated_resources: resourcesOf(committed),
    ...(draining && { drain_info }),
  }
  return [agent]
}

function executorsAt({ view }: CallerView, frameworks: readonly Framework[]): ListedExecutor[] {
  const byKey = new Map(frameworks.map((each) => [each.key, each]))
  return executorsIn(view).flatMap((executor) => {
    const framework = byKey.get(executor.framework)
    if (framework === undefined || hasEnded(view, executor)) return []
    // Its command and its data may hold secrets, which the role `read` does not allow.
    const { executor_id, name, type, labels } = executor.info as ExecutorInfo
    const resources = shownRoom(framework, executor, executor.role)
    const executor_info = {
      executor_id,
      framework_id: { value: framework.id },
      name,
      type,
      resources,
      labels,
    }
    return { executor_info, agent_id: { value: executor.member } } as ListedExecutor
  })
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

interface Taker {
  readonly framework: string
  readonly role: string
  readonly resources: readonly Resource[]
}

/** Returns the tasks and the executors that have resources now. */
export function takersOf({ tasks, executors }: Pick<Picture, 'tasks' | 'executors'>): Taker[] {
  const ofTasks = tasks.flatMap(({ list, role, task: { framework_id, resources = [] } }) =>
    list === 'tasks' ? { framework: framework_id.value, role, resources } : [],
  )
  const ofExecutors = executors.map(({ executor_info: { framework_id, resources = [] } }) => {
    return {
      framework: framework_id!.value,
      role: resources[0]?.allocation_info?.role ?? '*',
      resources,
    }
  })
  return [...ofTasks, ...ofExecutors]
}

export function sumOf(takers: readonly Taker[] = []): Amounts {
  return amountsOf(takers.flatMap(({ resources }) => resources))
}
