/** The answers of `/state` and its kin. They are older than the API v1: an agent is a slave, and an id is a text. */

import { frameworksIn } from '../../../../protocol/frameworks/records.ts'
import { flatMapInSlices } from '../../../base/slices.ts'
import { mesosVersion } from '../../shared/mesos/version.ts'
import { Refusal } from '../../shared/refusal.ts'
import { masterInfoOf } from '../wire/cluster.ts'
import type { Attribute, Resource, TaskStatus, TimeInfo } from '../wire/messages.ts'
import { type Call, siteOf } from './call.ts'
import type { ListedAgent, ListedExecutor, ListedFramework } from './messages.ts'
import { agentCountsOf, countsByState } from './metrics.ts'
import { agentsAt, amountsOf, isRemoved, type Picture, pictureOf } from './picture.ts'
import { rolesAt } from './roles.ts'
import type { ListedTask } from './tasks.ts'

const secondsOf = (time?: TimeInfo) => (time?.nanoseconds ?? 0) / 1e9

export function startTime(): number {
  return performance.timeOrigin / 1000
}

/** Mesos writes ports as a text, such as `[31000-31009, 31020-31020]`. */
function roomOf(resources: readonly Resource[] = []) {
  const ranges = resources.flatMap(({ name, ranges }) => (name === 'ports' && ranges?.range) || [])
  const ports = `[${ranges.map(({ begin, end }) => `${begin}-${end}`).join(', ')}]`
  return { ...amountsOf(resources), ...(ranges.length > 0 && { ports }) }
}

function statusOf({ state, timestamp, labels, container_status, healthy }: TaskStatus) {
  return { state, timestamp, labels: labels?.labels, container_status, healthy }
}

function taskOf({ task, role }: ListedTask) {
  const {
    task_id,
    framework_id,
    executor_id,
    agent_id,
    resources,
    statuses = [],
    labels,
    kill_policy,
    ...rest
  } = task
  return {
    ...{ ...rest, id: task_id.value, framework_id: framework_id.value, role },
    ...{ executor_id: executor_id?.value ?? '', slave_id: agent_id.value },
    ...{ resources: roomOf(resources), statuses: statuses.map(statusOf), labels: labels?.labels },
  }
}

function slaveOf({ agent_info, total_resources, allocated_resources, ...rest }: ListedAgent) {
  const { id, hostname, port, attributes = [], domain } = agent_info
  const entryOf = ({ name, text }: Attribute) => [name, text?.value]
  const byRole = Map.groupBy(
    total_resources,
    ({ reservations }) => reservations?.at(-1)?.role ?? '*',
  )
  const reserved = [...byRole].filter(([role]) => role !== '*')
  return {
    ...{ id: id.value, hostname, port, domain, ...rest, capabilities: [] },
    attributes: Object.fromEntries(attributes.map(entryOf)),
    ...{ resources: roomOf(total_resources), used_resources: roomOf(allocated_resources) },
    ...{ offered_resources: roomOf(), unreserved_resources: roomOf(byRole.get('*')) },
    reserved_resources: Object.fromEntries(reserved.map(([role, all]) => [role, roomOf(all)])),
    reserved_resources_full: Object.fromEntries(reserved),
  }
}

function summaryOf({
  framework_info: info,
  allocated_resources,
  active,
  connected,
  recovered,
}: ListedFramework) {
  const { id, name, hostname = '', webui_url = '', capabilities = [] } = info
  return {
    ...{ id: id.value, name, hostname, webui_url, active, connected, recovered },
    ...{ used_resources: roomOf(allocated_resources), offered_resources: roomOf() },
    capabilities: capabilities.flatMap(({ type }) => type ?? []),
  }
}

interface ShownTask {
  readonly list: ListedTask['list']
  readonly shown: ReturnType<typeof taskOf>
}

function frameworkOf(
  framework: ListedFramework,
  tasks: readonly ShownTask[],
  own: readonly ListedExecutor[],
) {
  const {
    user,
    failover_timeout = 0,
    checkpoint = false,
    principal,
    role = '*',
    roles,
    labels,
  } = framework.framework_info
  const { registered_time, reregistered_time, unregistered_time } = framework
  const listed = (name: ListedTask['list']) =>
    tasks.filter(({ list }) => list === name).map(({ shown }) => shown)
  const executors = own.map(({ executor_info: info, agent_id }) => ({
    ...{ executor_id: info.executor_id.value, name: info.name ?? '', slave_id: agent_id.value },
    ...{ framework_id: info.framework_id?.value, resources: roomOf(info.resources) },
  }))
  return {
    ...summaryOf(framework),
    ...{ user, failover_timeout, checkpoint, principal, ...(roles ? { roles } : { role }) },
    registered_time: secondsOf(registered_time),
    unregistered_time: secondsOf(unregistered_time),
    reregistered_time: reregistered_time && secondsOf(reregistered_time),
    resources: roomOf(framework.allocated_resources),
    labels: labels?.labels,
    executors,
    offers: [],
    tasks: listed('tasks'),
    unreachable_tasks: listed('unreachable_tasks'),
    completed_tasks: listed('completed_tasks'),
  }
}

async function frameworkLists({ frameworks, tasks, executors }: Picture, only?: string | null) {
  const all = await flatMapInSlices(tasks, (each) => [{ list: each.list, shown: taskOf(each) }])
  const tasksOf = Map.groupBy(all, ({ shown }) => shown.framework_id)
  const executorsOf = Map.groupBy(
    executors,
    ({ executor_info }) => executor_info.framework_id!.value,
  )
  const listed = (areRemoved: boolean) =>
    frameworks
      .filter(
        (each) => isRemoved(each) === areRemoved && matches(only, each.framework_info.id.value),
      )
      .map((each) => {
        const id = each.framework_info.id.value
        return frameworkOf(each, tasksOf.get(id) ?? [], executorsOf.get(id) ?? [])
      })
  return {
    frameworks: listed(false),
    completed_frameworks: listed(true),
    unregistered_frameworks: [],
  }
}

function matches(wanted: string | null | undefined, id: string): boolean {
  return (wanted ?? id) === id
}

export async function masterState(call: Call) {
  const picture = await pictureOf(siteOf(call))
  const leader_info = masterInfoOf(call.backend)
  const { id, pid, hostname, domain } = leader_info
  const { active, inactive, unreachable } = agentCountsOf(picture)
  return {
    version: mesosVersion,
    cluster: call.cluster,
    id,
    pid,
    hostname,
    domain,
    leader: pid,
    leader_info,
    ...{ start_time: startTime(), elected_time: startTime(), flags: flagsOf(call) },
    ...{ activated_slaves: active, deactivated_slaves: inactive, unreachable_slaves: unreachable },
    ...{ slaves: picture.agents.map(slaveOf), recovered_slaves: [], orphan_tasks: [] },
    ...(await frameworkLists(picture)),
  }
}

export function flagsOf({ cluster, backend }: Call) {
  return { cluster, port: String(masterInfoOf(backend).port) }
}

export async function stateSummary(call: Call) {
  const { agents, frameworks, tasks } = await pictureOf(siteOf(call))
  const byAgent = Map.groupBy(tasks, ({ task }) => task.agent_id.value)
  const byFramework = Map.groupBy(tasks, ({ task }) => task.framework_id.value)
  const folders = new Map(frameworksIn(call.backend.view()).map(({ id, folder }) => [id, folder]))
  const idsIn = (some: ListedTask[], field: 'agent_id' | 'framework_id') => [
    ...new Set(some.map(({ task }) => task[field].value)),
  ]
  return {
    ...{ hostname: masterInfoOf(call.backend).hostname, cluster: call.cluster },
    slaves: agents.map(slaveOf).map((slave) => {
      const own = byAgent.get(slave.id) ?? []
      return { ...slave, ...countsByState(own), framework_ids: idsIn(own, 'framework_id') }
    }),
    frameworks: frameworks
      .filter((each) => !isRemoved(each))
      .map(summaryOf)
      .map((summary) => {
        const own = byFramework.get(summary.id) ?? []
        // Only the console reads this.
        const folder = folders.get(summary.id)
        return { ...summary, folder, ...countsByState(own), slave_ids: idsIn(own, 'agent_id') }
      }),
  }
}

export function slaveList(call: Call, query: URLSearchParams) {
  const slaves = agentsAt(siteOf(call)).map(slaveOf)
  return {
    slaves: slaves.filter(({ id }) => matches(query.get('slave_id'), id)),
    recovered_slaves: [],
  }
}

export async function frameworkList(call: Call, query: URLSearchParams) {
  return frameworkLists(await pictureOf(siteOf(call)), query.get('framework_id'))
}

/** The list has the newest hundred tasks by default, and all of them if the limit is negative, as in Mesos. */
export async function taskList(call: Call, query: URLSearchParams) {
  const whole = (name: string, usual: number) =>
    /^-?\d+$/.test(query.get(name) ?? '') ? Number(query.get(name)) : usual
  const [offset, limit] = [Math.max(0, whole('offset', 0)), whole('limit', 100)]
  const direction = query.get('order') === 'asc' ? 1 : -1
  const tasks = (await pictureOf(siteOf(call))).tasks
    .filter(({ task }) => matches(query.get('framework_id'), task.framework_id.value))
    .filter(({ task }) => matches(query.get('task_id'), task.task_id.value))
    .sort((a, b) => direction * (a.beganAt - b.beganAt))
  const page = tasks.slice(offset, limit < 0 ? undefined : offset + limit)
  return { tasks: await flatMapInSlices(page, (each) => [taskOf(each)]) }
}

export async function roleList(call: Call) {
  const site = siteOf(call)
  const roles = rolesAt(site, await pictureOf(site)).map(({ quota, ...role }) => ({
    ...{ ...role, resources: role.allocated },
    quota: { role: role.name, guarantee: {}, limit: {}, consumed: role.allocated, ...quota },
  }))
  return { roles }
}

/** Any agent answers for every node. Clients look for the sandbox of a task in the list of executors. */
export async function agentState(call: Call, member: string) {
  const picture = await pictureOf(siteOf(call))
  const agent = picture.agents.find(({ agent_info }) => agent_info.id.value === member)
  if (agent === undefined) throw new Refusal(404, `There is no node ${member}.`)
  const here = picture.tasks.filter(({ task }) => task.agent_id.value === member)
  const tasksOf = Map.groupBy(here, ({ task }) => task.framework_id.value)
  const executorOf = (each: ListedTask) => ({
    ...{ id: each.task.task_id.value, directory: each.sandbox() ?? '' },
    ...{ tasks: [taskOf(each)], completed_tasks: [], queued_tasks: [] },
  })
  const frameworks = picture.frameworks.map(({ framework_info: { id, name } }) => {
    const { ended = [], others = [] } = Object.groupBy(tasksOf.get(id.value) ?? [], ({ list }) =>
      list === 'completed_tasks' ? 'ended' : 'others',
    )
    return {
      id: id.value,
      name,
      executors: others.map(executorOf),
      completed_executors: ended.map(executorOf),
    }
  })
  return { ...slaveOf(agent), frameworks, completed_frameworks: [] }
}
