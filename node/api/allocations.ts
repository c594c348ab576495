/**
 * Allocations: each is one slot of a job on one node. Every agent knows all of them, but only the node that runs an
 * allocation has its logs.
 */

import {
  boolean,
  integer,
  list,
  literal,
  nullable,
  object,
  optional,
} from '../../protocol/base/schema.ts'
import { shownAllocation } from '../../protocol/contract/shown.ts'
import type { AllocationView, ClusterView } from '../../protocol/contract/view.ts'
import { conditionsSchema } from '../../protocol/records/condition.ts'
import { handoffSchema } from '../../protocol/records/job/handoff.ts'
import { roleSchema } from '../../protocol/records/job/role.ts'
import { channelProtocol } from '../http/channels.ts'
import { folder } from '../http/folder-parameter.ts'
import { compareKeys, type LazyList, lazyPage, listOf, type Page } from '../http/page.ts'
import { flag, name, oneOf, paging, texts } from '../http/parameter.ts'
import { problemAnswers } from '../http/problem.ts'
import { objectShape, type Route, route } from '../http/route.ts'
import { viewFor } from './auth/visible.ts'
import type { Backend } from './backend.ts'
import { answerExec } from './exec/answer.ts'
import { findAllocation, findNode, findTask, nodeNames } from './find.ts'
import { forwardUpgrade } from './proxy.ts'
import {
  anyText,
  memberId,
  reasonSchema,
  resources,
  signed,
  toWritten,
  whole,
  wholeByName,
  writtenShape,
} from './shapes.ts'
import { ownAllocations, prefixOf } from './whole-cluster.ts'

const states = ['pending', 'starting', 'running', 'stopping', 'complete', 'failed', 'lost'] as const

const taskSchema = object({
  name: anyText,
  /** Left out for a main task. */
  role: optional(roleSchema),
  state: literal('pending', 'starting', 'running', 'backing-off', 'exited'),
  restarts: whole,
  startedAt: optional(whole),
  pid: optional(whole),
  containerId: optional(anyText),
  /** The digest of the image that it last started with, or the id of a local image. */
  image: optional(anyText),
  exitCode: optional(signed),
  /** How it last ended, or why it could not start. */
  reason: optional(anyText),
  cause: optional(reasonSchema),
  /** Which of its checks does not pass, and what that answers. */
  failingCheck: optional(anyText),
  failingCheckCause: optional(reasonSchema),
  /** What is wrong with it although it runs. */
  conditions: optional(conditionsSchema),
  /** What its last run has left in its `docker.resultFile`. */
  result: optional(anyText),
})

export const allocationShape = objectShape('Allocation', {
  id: anyText,
  job: anyText,
  slot: whole,
  node: anyText,
  nodeId: memberId,
  /** Where its ports are reached. With the mesh on, that is the mesh address of its node. */
  host: nullable(anyText),
  /** Its own address on the mesh. */
  meshAddress: optional(anyText),
  /** The slot's own, which stays while the slot moves. Only a job with `slotAddresses` has them. */
  address: optional(anyText),
  version: anyText,
  /** Whether it does what its job asks for now, or what an earlier version asked for. */
  current: boolean(),
  state: literal(...states),
  healthy: boolean(),
  /** A check for `service` says that no service leads to it now. */
  standby: optional(boolean()),
  /** It has never been healthy, but still has time for that, so its `trouble` may pass by itself. */
  comingUp: boolean(),
  /** Whether it has been healthy for `update.minHealthyTime`, and so may take the place of another. */
  proven: boolean(),
  /** The job that gets its room. An instance of a batch is `failed` then, but has used up no attempt. */
  preemptedFor: optional(anyText),
  resources,
  ports: wholeByName,
  tasks: list(taskSchema, 64),
  createdAt: whole,
  runningSince: optional(whole),
  failures: integer(0, 1_000_000),
  /** Why it ended, or what it waits for. */
  reason: optional(anyText),
  cause: optional(reasonSchema),
  /** What a failing check answers, and how its program last ended, until it is proven. */
  trouble: optional(anyText),
  /** What runs before or after its main tasks: `init: migrate runs`. */
  stage: optional(anyText),
  /** Set while a planned stop waits for the task's `handoff` command. */
  handoff: optional(handoffSchema),
})

export type Allocation = ReturnType<typeof shownAllocation>

export const stateFilter = { state: oneOf([...states], 'Only allocations in this state.') }

interface AllocationFilter {
  readonly job?: string | undefined
  readonly folder?: string | undefined
  readonly node?: string | undefined
  readonly state: AllocationView['state'] | undefined
  readonly limit: number | undefined
  readonly cursor: string | undefined
}

export function presentAllocations(
  view: ClusterView,
  filter: AllocationFilter,
): Promise<Page<unknown>> {
  const { names, itemsOf } = allocationsByJob(view, filter)
  const isWanted = ({ state }: AllocationView): boolean => state === (filter.state ?? state)
  const nameOf = nodeNames(view)
  const list = { names, itemsOf: (job: string) => itemsOf(job).filter(isWanted), keyOf }
  return lazyPage(list, filter, (each) =>
    shownAllocation(each, view, nameOf, view.slotAddress(each.body.job, each.body.slot)),
  )
}

function allocationsByJob(
  view: ClusterView,
  { job, folder, node }: AllocationFilter,
): Omit<LazyList<AllocationView>, 'keyOf'> {
  const prefix = prefixOf(folder)
  if (job === undefined && node === undefined)
    return { names: view.placedJobIds(prefix), itemsOf: (id) => ownAllocations(view, id) }
  const selected = view.allocations({
    ...(job !== undefined && { job }),
    ...(node !== undefined && { member: findNode(view, node).id }),
  })
  const byJob = Map.groupBy(selected, ({ body }) => body.job)
  return {
    names: [...byJob.keys()].filter((id) => id.startsWith(prefix)).sort(),
    itemsOf: (id) => byJob.get(id)!.sort((a, b) => compareKeys(keyOf(a), keyOf(b))),
  }
}

function keyOf({ member, body }: AllocationView): (string | number)[] {
  return [body.job, body.slot, body.createdStamp, body.id, member]
}

export function allocationRoutes(backend: Backend): Route[] {
  const notFound = problemAnswers(404)
  return [
    route({
      method: 'GET',
      path: '/v1/allocations',
      need: { role: 'read', subject: 'own' },
      summary: 'List allocations, including recently ended ones',
      query: {
        ...paging,
        ...stateFilter,
        job: name('Only those of this job.'),
        folder,
        node: name('Only those on this node.'),
      },
      answers: { 200: { shape: listOf(allocationShape) } },
      handle: ({ query, request }) => presentAllocations(viewFor(backend, request), query),
    }),
    route({
      method: 'GET',
      path: '/v1/allocations/:id',
      need: { role: 'read', subject: 'allocation' },
      summary: 'Get an allocation',
      answers: { 200: { shape: allocationShape }, ...notFound },
      handle({ params }) {
        const view = backend.view()
        const found = findAllocation(view, params.id!)
        const address = view.slotAddress(found.body.job, found.body.slot)
        return shownAllocation(found, view, nodeNames(view), address)
      },
    }),
    route({
      method: 'POST',
      path: '/v1/allocations/:id/stop',
      need: { role: 'deploy', subject: 'allocation' },
      summary: 'Stop an allocation. Its instance is rescheduled',
      query: { kill: flag('Kill its tasks immediately, ignoring `stopGrace`.') },
      answers: { 200: { shape: writtenShape }, ...notFound },
      async handle({ params, query: { kill: isKill = false } }) {
        const allocation = findAllocation(backend.view(), params.id!).body.id
        return toWritten(await backend.request({ type: 'stop-allocation', allocation, isKill }))
      },
    }),
    route({
      method: 'GET',
      path: '/v1/allocations/:id/exec',
      need: { role: 'operate', subject: 'inside' },
      summary: `Run a command in a task, over a WebSocket with the protocol ${channelProtocol}`,
      query: {
        task: name('Default: the first task.'),
        command: texts('The command and its arguments, in order. Default: a shell.'),
        tty: flag('Give the command a terminal.'),
      },
      answers: {
        101: { mediaType: 'application/octet-stream' },
        ...problemAnswers(404, 426, 502, 503, 504),
      },
      endless: true,
      handle({ params, query, request, reply }) {
        const { member, body } = findAllocation(backend.view(), params.id!)
        if (member !== backend.self) return forwardUpgrade(backend, member, request, reply)
        const task = findTask(backend.view(), body, query.task)
        return answerExec(backend, { allocation: body.id, task }, query, { request, reply })
      },
    }),
  ]
}
