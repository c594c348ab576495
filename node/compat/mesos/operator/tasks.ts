/**
 * The tasks that a caller may see. What no framework has launched is a task, too: services and system jobs belong to
 * the framework `marathon`, and batches to `metronome`.
 */

import { millisOf } from '../../../../protocol/base/id.ts'
import type { AllocationView } from '../../../../protocol/contract/view.ts'
import { frameworkLabel } from '../../../../protocol/frameworks/launch.ts'
import {
  type Framework,
  type Task as Launch,
  reportOf,
  tasksIn,
} from '../../../../protocol/frameworks/records.ts'
import { latestStatus } from '../../../../protocol/frameworks/report.ts'
import { isTerminal, stateFor } from '../../../../protocol/frameworks/status.ts'
import { isEnded } from '../../../../protocol/records/allocation.ts'
import { noResources } from '../../../../protocol/records/job/resources.ts'
import { ownAllocations } from '../../../api/whole-cluster.ts'
import { CallerView } from '../../shared/caller-view.ts'
import { addressesOf, healthOf, stateOf } from '../../shared/mesos/task-status.ts'
import { Reading } from '../../shared/reading.ts'
import { shownStatus } from '../scheduler/shown.ts'
import { shownRoom } from '../translate/reserved.ts'
import { resourcesOf } from '../wire/cluster.ts'
import type { Task, TaskInfo, TaskState } from '../wire/messages.ts'

export interface ListedTask {
  /** It tells two launches with the same id apart. */
  readonly key: string
  readonly task: Task
  readonly list: 'tasks' | 'unreachable_tasks' | 'completed_tasks'
  readonly role: string
  readonly beganAt: number
  /** Returns the path of its sandbox, if its logs are still kept. */
  sandbox(): string | undefined
}

export async function readTasks(
  { view, caller }: CallerView,
  frameworks: readonly Framework[],
): Promise<ListedTask[]> {
  const reading = new Reading(() => new CallerView(view, caller))
  const byKey = new Map(frameworks.map((each) => [each.key, each]))
  const launched = await reading.flatMap(byKey.size > 0 ? tasksIn(view) : [], (task, site) => {
    const framework = byKey.get(task.framework)
    return framework ? [launchedTask(site, framework, task)] : []
  })
  const jobs = new Set([...view.placedJobIds(), ...view.shardedJobs({ prefix: '' })].sort())
  const ofJobs = await reading.flatMap(jobs, (job, site) => {
    const framework = site.sees(job) && builtInFrameworkOf(site, job)
    if (!framework) return []
    return ownAllocations(view, job)
      .filter(({ member }) => site.node(member) && view.memberState(member) !== 'left')
      .flatMap((each) => tasksOfInstance(site, framework, each))
  })
  return [...launched, ...ofJobs]
}

function builtInFrameworkOf({ view }: CallerView, job: string): string | undefined {
  const spec = (view.specs(job) ?? view.stoppedJob(job))?.spec
  if (spec && (frameworkLabel in spec.labels || 'mesos.role' in spec.labels)) return undefined
  return spec?.type === 'batch' || job.includes('@') ? 'metronome' : 'marathon'
}

function launchedTask({ view }: CallerView, framework: Framework, launch: Launch): ListedTask {
  const info = launch.info as TaskInfo
  const { name, labels, discovery, kill_policy, limits } = info
  const latest = stateFor(framework.capabilities, latestStatus(view, launch).state)
  // A member that is down reports nothing, and load balancers read this list.
  const isAway = !isTerminal(latest) && view.memberState(launch.member) === 'down'
  const state = isAway ? 'TASK_UNREACHABLE' : latest
  const statuses = [...reportOf(view, launch).statuses, launch.verdict ?? []].flat()
  const task = {
    ...{ name, labels, discovery, kill_policy, limits, state, ...withoutSecrets(info) },
    ...{ task_id: { value: launch.id }, framework_id: { value: framework.id } },
    ...{ agent_id: { value: launch.member }, user: info.command?.user },
    executor_id: launch.executor && { value: launch.executor.id },
    resources: shownRoom(framework, launch, launch.role),
    // A master of Mesos keeps no data of a status, either.
    statuses: statuses
      .map((each) => shownStatus(view, framework, launch, each))
      .map(({ data: _, ...rest }) => rest),
  } as Task
  const list = isAway ? 'unreachable_tasks' : isTerminal(state) ? 'completed_tasks' : 'tasks'
  const sandbox = () => {
    const own = launch.executor?.job
    const body = view.allocations({ job: own ?? launch.job }).at(-1)?.body
    return body && `/${body.id}/${own ? body.tasks[0]?.name : launch.part}`
  }
  return { key: launch.key, task, list, role: launch.role, beganAt: launch.launchedAt, sandbox }
}

/** Volumes, images and environments can hold the values of secrets, which the role `read` does not allow. */
function withoutSecrets({ container, health_check: check }: TaskInfo) {
  const { type, hostname, docker, network_infos } = container ?? {}
  const command = check?.command && { value: check.command.value }
  return {
    container: type && { type, hostname, docker, network_infos },
    health_check: check && { ...check, command },
  }
}

/** An instance with several tasks is a task of Mesos for each, with the name of the task behind its id. */
function tasksOfInstance(
  site: CallerView,
  framework: string,
  allocation: AllocationView,
): ListedTask[] {
  const { member, body } = allocation
  const [state, healthy] = [stateOf(allocation) as TaskState, healthOf(allocation)]
  const addresses = addressesOf(site, allocation).map(({ ipAddress }) => ({
    ip_address: ipAddress,
  }))
  const beganAt = millisOf(body.createdStamp)
  const status = {
    ...{ state, agent_id: { value: member }, timestamp: (body.runningSince ?? beganAt) / 1000 },
    ...(healthy !== undefined && { healthy }),
    container_status: {
      container_id: { value: body.id },
      network_infos: [{ ip_addresses: addresses }],
    },
  }
  const list =
    allocation.state === 'lost'
      ? 'unreachable_tasks'
      : isEnded(allocation.state)
        ? 'completed_tasks'
        : 'tasks'
  return body.tasks.map(({ name }, i) => {
    const key = body.tasks.length > 1 ? `${body.id}.${name}` : body.id
    const task = {
      ...{ name: body.job.split('/').reverse().join('.'), task_id: { value: key }, state },
      ...{ framework_id: { value: framework }, agent_id: { value: member } },
      // The record has only the sum of all tasks.
      resources: resourcesOf(i === 0 ? body.resources : noResources),
      statuses: [{ ...status, task_id: { value: key } }],
    }
    return { key, task, list, role: '*', beganAt, sandbox: () => `/${body.id}/${name}` }
  })
}
