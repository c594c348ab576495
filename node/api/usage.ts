/**
 * What allocations use, now and in the last day. Only the node that runs an allocation knows, so the agent that is
 * asked asks the others.
 */

import type { MemberId } from '../../protocol/base/id.ts'
import { type Infer, list, object, optional } from '../../protocol/base/schema.ts'
import type { AllocationView, ClusterView } from '../../protocol/contract/view.ts'
import { isWithin } from '../../protocol/records/job/job-id.ts'
import { limitsOf } from '../../protocol/records/job/task-limits.ts'
import { type Amounts, sumAmounts, sumLimits } from '../base/amounts.ts'
import { usageLimits } from '../base/limits.ts'
import { folder } from '../http/folder-parameter.ts'
import { name } from '../http/parameter.ts'
import { problemAnswers } from '../http/problem.ts'
import { objectShape, type Route, route } from '../http/route.ts'
import { signalOf } from '../http/stream.ts'
import { time } from '../http/time-parameter.ts'
import { taskKey } from '../tasks/runtime/runtime.ts'
import { readUsage, runningTasks } from '../tasks/usage/own-usage.ts'
import { viewFor } from './auth/visible.ts'
import type { Backend } from './backend.ts'
import { usageAnswer } from './cluster/answers.ts'
import { findAllocation, findNode, nodeName } from './find.ts'
import { elsewhere, explain } from './logs.ts'
import { askNodes, forward, type Missing, wasForwarded } from './proxy.ts'
import { anyText, measured, memberId, whole } from './shapes.ts'
import { allAllocations, prefixOf } from './whole-cluster.ts'

const taskFields = { name: anyText, cpu: measured, memory: measured }
const sample = object({ at: whole, task: anyText, cpu: measured, memory: measured })

const statsShape = objectShape('Stats', {
  allocation: anyText,
  /** The tasks that run now, with millicores and MiB. */
  tasks: list(object(taskFields), 64),
  /** What was noted every 30 s, the oldest first. */
  samples: optional(list(sample, 200_000)),
})

const courseShape = objectShape('NodeUsage', {
  /** How long each step is. */
  stepMs: whole,
  /** The average of each step, in millicores and MiB. Steps in which no task ran are left out. */
  samples: list(object({ at: whole, cpu: measured, memory: measured }), usageLimits.steps + 1),
})

const peak = object({ cpu: measured, memory: measured, since: whole })

const use = object({
  allocation: anyText,
  job: anyText,
  slot: whole,
  node: anyText,
  nodeId: memberId,
  cpu: measured,
  memory: measured,
  /** The share of each task that runs. Older agents do not tell it. */
  tasks: optional(list(object({ ...taskFields, most: optional(peak) }), 64)),
  /** What the job has asked for. */
  asked: object({ cpu: measured, memory: measured }),
  /** The sum of the running tasks' limits in MiB, or 0 for none. Left out for an outdated instance. */
  memoryLimit: optional(whole),
  /** The most that its tasks have used, each at its own time, and since when that is known. */
  most: optional(peak),
})

const usageShape = objectShape('Usage', {
  items: list(use, 100_000),
  /** Nodes of which nothing is known now, and why. */
  missing: list(object({ node: anyText, reason: anyText }), 100_000),
})

export type Use = Readonly<Infer<typeof use>>

export interface Usage {
  readonly items: readonly Use[]
  readonly missing: readonly Missing[]
}

export function usageRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/allocations/:id/stats',
      need: { role: 'read', subject: 'allocation' },
      summary:
        'Get the current usage of the tasks in millicores and MiB, and with `since` its history',
      query: {
        since: time(
          'Also return the samples since this time. They are taken every 30 s, and kept for a day.',
        ),
      },
      answers: { 200: { shape: statsShape }, ...elsewhere },
      async handle({ params, query, request, reply }) {
        const allocation = findAllocation(backend.view(), params.id!)
        if (allocation.member !== backend.self)
          return forward(backend, allocation.member, request, reply, { newParameters: ['since'] })
        return readStats(backend, allocation, query.since?.(backend.view().time()))
      },
    }),
    route({
      method: 'GET',
      path: '/v1/usage',
      need: { role: 'read', subject: 'own' },
      summary: 'Get the current usage of all running allocations, in millicores and MiB',
      query: {
        job: name('Only those of this job.'),
        folder,
        node: name('Only those on this node.'),
        since: time('Also return the peak usage of each since this time, for a day at most.'),
      },
      answers: { 200: { shape: usageShape }, ...problemAnswers(404) },
      async handle({ query, request, reply }) {
        const view = viewFor(backend, request)
        const since = query.since?.(view.time())
        if (wasForwarded(request)) {
          const here = running(await select(view, { ...query, node: backend.self }))
          return { items: await readOwn(backend, here, since), missing: [] }
        }
        const selected = await select(view, query)
        const wanted = running(selected)
        const { items, missing } = await usageOf(backend, wanted, since, signalOf(reply))
        const asked = new Set(wanted.map(({ member }) => member))
        const down = downMembers(view, selected)
          .filter((member) => !asked.has(member))
          .map((member) => ({ node: nodeName(view, member), reason: 'the node is down' }))
        return { items, missing: [...missing, ...down] }
      },
    }),
    route({
      method: 'GET',
      path: '/v1/nodes/:id/usage',
      need: { role: 'read', subject: 'shared' },
      summary: 'Get the total usage of the tasks of a node over the last day',
      query: { since: time('Only since this time.') },
      answers: { 200: { shape: courseShape }, ...elsewhere },
      handle({ params, query, request, reply }) {
        const view = backend.view()
        const member = findNode(view, params.id!).id
        if (member !== backend.self) return forward(backend, member, request, reply)
        return backend.course(query.since?.(view.time()) ?? 0)
      },
    }),
  ]
}

/** What these allocations use, on whatever node, and the most that they have used since a time. */
export async function usageOf(
  backend: Backend,
  wanted: readonly AllocationView[],
  since: number | undefined,
  signal: AbortSignal,
): Promise<Usage> {
  const own = await readOwn(backend, wanted, since)
  const others = await readOthers(backend, wanted, since, signal)
  return { items: [...own, ...others.items].sort(byAllocation), missing: others.missing }
}

async function readStats(backend: Backend, { body }: AllocationView, since: number | undefined) {
  const refs = body.tasks.map((task) => ({ allocation: body.id, task: task.name }))
  const samples = refs.flatMap((ref) =>
    backend
      .samples(ref, since ?? Infinity)
      .map(({ at, ...use }) => ({ at, task: ref.task, ...use })),
  )
  const read = refs.map(async (ref) => {
    // Of what has ended, only the samples are left.
    const stats = await backend.stats(ref).catch(samples.length > 0 ? () => undefined : explain)
    return stats === undefined ? [] : [{ name: ref.task, cpu: stats.cpu, memory: stats.memory }]
  })
  const tasks = (await Promise.all(read)).flat()
  return { allocation: body.id, tasks, ...(since !== undefined && { samples }) }
}

interface Wanted {
  readonly job: string | undefined
  readonly folder: string | undefined
  readonly node: string | undefined
}

async function select(view: ClusterView, { job, folder, node }: Wanted): Promise<AllocationView[]> {
  if (job === undefined && node === undefined) return allAllocations(view, prefixOf(folder))
  const member = node === undefined ? undefined : findNode(view, node).id
  return view
    .allocations({ ...(job !== undefined && { job }), ...(member !== undefined && { member }) })
    .filter(({ body }) => folder === undefined || isWithin(folder, body.job))
}

function running(selected: readonly AllocationView[]): AllocationView[] {
  return selected.filter(({ state }) => state === 'running' || state === 'stopping')
}

/** The nodes that went down with some of the wanted allocations, which may still run there. */
function downMembers(view: ClusterView, selected: readonly AllocationView[]): MemberId[] {
  const lost = selected.filter(({ state }) => state === 'lost')
  const members = new Set(lost.map(({ member }) => member))
  return [...members].filter((member) => view.memberState(member) === 'down')
}

async function readOwn(
  backend: Backend,
  wanted: readonly AllocationView[],
  since: number | undefined,
): Promise<Use[]> {
  const view = backend.view()
  const own = new Map(wanted.map((each) => [each.body.id, each]))
  const tasks = runningTasks(view).filter(({ allocation }) => own.has(allocation.id))
  const uses = await readUsage(tasks, (ref) => backend.stats(ref))
  const peaks = since === undefined ? undefined : backend.peaks(since)
  return [...Map.groupBy(uses, ({ allocation }) => allocation.id)].map(([id, all]) => {
    const now = sumAmounts(all.flatMap(({ stats }) => stats ?? []))
    const peakOf = (task: string) => peaks?.get(taskKey({ allocation: id, task }))
    const highest = all.flatMap(({ task }) => peakOf(task.name) ?? [])
    const most = { ...sumAmounts(highest), since: Math.min(...highest.map(({ at }) => at)) }
    const tasks = all.flatMap(({ task: { name }, stats }) => {
      const own = peakOf(name)
      const seen = own && { most: { ...sumAmounts([own]), since: own.at } }
      return stats ? { name, cpu: stats.cpu, memory: stats.memory, ...seen } : []
    })
    const memoryLimit = memoryLimitOf(view, own.get(id)!)
    const use = {
      ...toUse(own.get(id)!, nodeName(view, view.self), now),
      tasks,
      ...(memoryLimit !== undefined && { memoryLimit }),
    }
    return highest.length === 0 ? use : { ...use, most }
  })
}

function memoryLimitOf(view: ClusterView, { isCurrent, body }: AllocationView): number | undefined {
  const specs = isCurrent ? view.specs(body.job)?.activeSpec.tasks : undefined
  const running = specs?.filter(({ name }) =>
    body.tasks.some((task) => task.name === name && task.state === 'running'),
  )
  return running && sumLimits(running.map((task) => limitsOf(task).memory))
}

function toUse({ member, body }: AllocationView, node: string, { cpu, memory }: Amounts) {
  const { id, job, slot, resources } = body
  const asked = { cpu: resources.cpu, memory: resources.memory }
  return { allocation: id, job, slot, node, nodeId: member, cpu, memory, asked }
}

function byAllocation(a: Use, b: Use): number {
  return a.job < b.job ? -1 : a.job > b.job ? 1 : a.slot - b.slot
}

async function readOthers(
  backend: Backend,
  wanted: readonly AllocationView[],
  since: number | undefined,
  signal: AbortSignal,
): Promise<Usage> {
  const members = new Set(wanted.map(({ member }) => member))
  members.delete(backend.self)
  const query = since === undefined ? '' : `?since=${new Date(since).toISOString()}`
  const question = {
    path: `/v1/usage${query}`,
    schema: usageAnswer,
    instead: 'name a job, a folder or a node',
  }
  const { answers, missing } = await askNodes<Usage>(backend, [...members], question, signal)
  const ids = new Set(wanted.map(({ body }) => body.id))
  const items = answers.flatMap(({ items }) => items)
  return {
    items: items.filter(({ allocation }) => ids.has(allocation)),
    missing: [...missing, ...answers.flatMap((each) => each.missing)],
  }
}
