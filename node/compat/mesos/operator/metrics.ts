/** Those figures of a master that follow from the state. No agent sees all messages, so none of those are counted. */
import { availableParallelism, freemem, loadavg, totalmem } from 'node:os'
import type { CallerView } from '../../shared/caller-view.ts'
import { amountsOf, isRemoved, type Picture, pictureOf, scalarNames } from './picture.ts'
import { rolesAt } from './roles.ts'
import type { ListedTask } from './tasks.ts'

const states = [
  ...['STAGING', 'STARTING', 'RUNNING', 'KILLING', 'FINISHED', 'KILLED', 'FAILED', 'LOST', 'ERROR'],
  ...['UNREACHABLE', 'DROPPED', 'GONE', 'GONE_BY_OPERATOR'],
].map((name) => `TASK_${name}`)

export function countsByState(tasks: readonly ListedTask[]): { [state: string]: number } {
  const groups = Map.groupBy(tasks, ({ task }): string => task.state)
  return Object.fromEntries(states.map((state) => [state, groups.get(state)?.length ?? 0]))
}

export function agentCountsOf({ agents }: Picture) {
  const connected = agents.filter(({ active }) => active)
  const active = connected.filter(({ deactivated }) => !deactivated).length
  const unreachable = agents.length - connected.length
  return { connected: connected.length, active, inactive: connected.length - active, unreachable }
}

type Figure = [name: string, value: number]

export async function metricsAt(site: CallerView): Promise<Figure[]> {
  const picture = await pictureOf(site)
  const frameworks = picture.frameworks.filter((each) => !isRemoved(each))
  const active = frameworks.filter((each) => each.active).length
  const inactive = frameworks.length - active
  const [load_1min = 0, load_5min = 0, load_15min = 0] = loadavg()
  const under = (prefix: string, figures: { [name: string]: number }) =>
    Object.entries(figures).map(
      ([name, value]): Figure => [prefix + name.toLowerCase().replace('task_', ''), value],
    )
  return [
    ...under('master/', { elected: 1, uptime_secs: process.uptime() }),
    ...resourceFigures(picture),
    ...under('master/slaves_', agentCountsOf(picture)),
    ...under('master/frameworks_', { active, connected: active, inactive, disconnected: inactive }),
    ...under('master/tasks_', countsByState(picture.tasks)),
    ...quotaFigures(site, picture),
    ...under('system/', { cpus_total: availableParallelism(), load_1min, load_5min, load_15min }),
    ...under('system/', { mem_total_bytes: totalmem(), mem_free_bytes: freemem() }),
  ]
}

function resourceFigures({ agents }: Picture): Figure[] {
  const present = agents.filter(({ active }) => active)
  const total = amountsOf(present.flatMap((each) => each.total_resources))
  const used = amountsOf(present.flatMap((each) => each.allocated_resources))
  return scalarNames.flatMap((name): Figure[] => [
    [`master/${name}_total`, total[name]],
    [`master/${name}_used`, used[name]],
    [`master/${name}_percent`, total[name] && used[name] / total[name]],
    ...['total', 'used', 'percent'].map((part): Figure => [`master/${name}_revocable_${part}`, 0]),
    [`allocator/mesos/resources/${name}/total`, total[name]],
    [`allocator/mesos/resources/${name}/offered_or_allocated`, used[name]],
  ])
}

function quotaFigures(site: CallerView, picture: Picture): Figure[] {
  return rolesAt(site, picture).flatMap(({ name: role, quota }) => {
    const parts = {
      guarantee: quota?.guarantee,
      limit: quota?.limit,
      offered_or_allocated: quota?.consumed,
    }
    return Object.entries(parts).flatMap(([part, amounts = {}]) =>
      Object.entries(amounts).map(
        ([name, value]): Figure => [
          `allocator/mesos/quota/roles/${role}/resources/${name}/${part}`,
          value,
        ],
      ),
    )
  })
}
