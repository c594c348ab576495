/**
 * Nodes: which machines there are, what they have, how much of it is taken, and who watches them. People drain and
 * cordon them, and give them labels, while their agents run.
 */

import { text as readText } from 'node:stream/consumers'
import type { MemberId } from '../../protocol/base/id.ts'
import {
  boolean,
  integer,
  list,
  literal,
  object,
  optional,
  withDefault,
} from '../../protocol/base/schema.ts'
import { shownNode } from '../../protocol/contract/shown.ts'
import type { NodeView } from '../../protocol/contract/view.ts'
import type { WatchFinding } from '../../protocol/contract/watch.ts'
import { type Condition, conditionsSchema } from '../../protocol/records/condition.ts'
import { duration, durationMs } from '../../protocol/records/job/duration.ts'
import { labelChangesSchema } from '../../protocol/records/node.ts'
import { policySchema } from '../../protocol/records/policy.ts'
import { conditionsOfNode, mergeConditions, messagesOf, mostUrgent } from '../base/conditions.ts'
import { checkBody } from '../http/body.ts'
import { listOf, page } from '../http/page.ts'
import { copies, oneOf, paging } from '../http/parameter.ts'
import { problemAnswers } from '../http/problem.ts'
import { objectShape, type Route, route, type Shape } from '../http/route.ts'
import { signalOf } from '../http/stream.ts'
import type { Backend } from './backend.ts'
import { findingIn } from './cluster/answers.ts'
import { listWatchers } from './cluster/watchers.ts'
import { findGoneNodes, findNode } from './find.ts'
import { ask, wasForwarded } from './proxy.ts'
import {
  anyText,
  memberId,
  resources,
  textByName,
  toWritten,
  troublesMax,
  type Written,
  whole,
  writtenShape,
} from './shapes.ts'

export const nodeShape = objectShape('Node', {
  id: memberId,
  name: anyText,
  state: literal('alive', 'suspect', 'down', 'left'),
  incarnation: whole,
  draining: boolean(),
  /** It keeps what it runs, and gets no more. */
  cordoned: boolean(),
  /** When what is still on it is stopped, in a drain with a deadline. */
  drainUntil: optional(whole),
  /** How many live allocations it has. */
  instances: whole,
  address: anyText,
  addresses: list(anyText, 64),
  /** Present if other nodes cannot dial it: the ids of the nodes that relay for it. */
  relays: optional(list(anyText, 8)),
  labels: textByName,
  runtimes: list(literal('process', 'docker'), 2),
  /** The messages of its conditions. */
  troubles: list(anyText, troublesMax),
  /** Left out if there are none. */
  conditions: optional(conditionsSchema),
  /** Where its tasks listen, if that is not `address`, as behind a NAT. */
  bindAddress: optional(anyText),
  /** The settings of its policy that somebody has set. Left out for an agent that has no policy yet. */
  policy: optional(policySchema),
  /** How far its clock is ahead of most others. Negative when it is behind, left out while it is right. */
  clockAheadMs: optional(integer(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER)),
  /** It counts when strict slots need more than half of the nodes. Left out if it does not. */
  votes: optional(boolean()),
  /** An admin has thrown it out. Left out otherwise. */
  revoked: optional(boolean()),
  /** It is down, and the cluster keeps looking for it until it is forgotten. Left out otherwise. */
  missing: optional(boolean()),
  /** The names of the cluster keys that its agent accepts, first the one in use. */
  keys: list(anyText, 16),
  capacity: resources,
  /** The millicores that it really has. Left out unless it over-commits its CPU. */
  realCpu: optional(whole),
  committed: resources,
  used: resources,
  version: anyText,
  /** The commit that its agent was built from. Left out if it is not known. */
  commit: optional(anyText),
  /** Such as `linux/amd64`. Older agents leave it out. */
  platform: optional(anyText),
  awayUntil: optional(whole),
})

/** A node's record arrives a moment after the node. Until then, what it would tell is empty or zero. */
export type Node = ReturnType<typeof toNode>

export function toNode(view: NodeView) {
  return withConditions(view, conditionsOfNode(view))
}

function withConditions(view: NodeView, all: readonly Condition[]) {
  const conditions = mostUrgent(all)
  return {
    ...shownNode(view),
    ...(view.isMissing && { missing: true }),
    troubles: messagesOf(conditions) as readonly string[],
    ...(conditions.length > 0 && { conditions: conditions as readonly Condition[] }),
  }
}

const watcherShape = objectShape('Watcher', {
  node: anyText,
  nodeId: memberId,
  /**
   * `silent`: the node did not answer it, and the other watchers are asked. `suspect`: the node counts as down after
   * `deadInMs`, unless somebody hears of it before. Left out if the watcher itself does not answer.
   */
  state: optional(literal('answers', 'silent', 'suspect')),
  /** For how long nothing has come from the node to this watcher. */
  silentMs: optional(whole),
  deadInMs: optional(whole),
})

const nodeStates = oneOf(['alive', 'suspect', 'down', 'left'], 'Only nodes in this state.')
export function nodeRoutes(backend: Backend): Route[] {
  /** The agent that answers knows more of its own node than the record says: whom it refuses, for instance. */
  const present = (view: NodeView): Node => {
    if (view.id !== backend.self) return toNode(view)
    return withConditions(view, mergeConditions(backend.conditions(), conditionsOfNode(view)))
  }
  return [
    route({
      method: 'GET',
      path: '/v1/nodes',
      need: { role: 'read', subject: 'shared' },
      forTasks: true,
      summary: 'List nodes',
      query: { ...paging, state: nodeStates },
      answers: { 200: { shape: listOf(nodeShape) } },
      handle({ query }) {
        const view = backend.view()
        const all = view.nodeBriefs()
        const { state } = query
        const selected = state === undefined ? all : all.filter((node) => node.state === state)
        return page(
          selected,
          (node) => [node.body?.name ?? '', node.id],
          query,
          ({ id }) => present(view.node(id)!),
        )
      },
    }),
    route({
      method: 'GET',
      path: '/v1/nodes/:id',
      need: { role: 'read', subject: 'shared' },
      forTasks: true,
      summary: 'Get a node by its id, its name, or a unique part of its id',
      answers: { 200: { shape: nodeShape }, ...problemAnswers(404) },
      async handle({ params }) {
        const { id, draining } = findNode(backend.view(), params.id!)
        // A client takes a count of 0 for the end of the drain.
        if (draining) await backend.interests.require({ member: id })
        return present(findNode(backend.view(), id))
      },
    }),
    route({
      method: 'GET',
      path: '/v1/nodes/:id/watchers',
      need: { role: 'read', subject: 'shared' },
      summary:
        'Show which nodes probe a node, and their results. A node that is down is not probed',
      answers: { 200: { shape: listOf(watcherShape) }, ...problemAnswers(404) },
      async handle({ params, request, reply }) {
        const view = backend.view()
        const { id } = findNode(view, params.id!)
        const isAsked = wasForwarded(request)
        const signal = signalOf(reply)
        const items = await listWatchers(view, id, async (observer) =>
          isAsked ? undefined : askWatcher(backend, observer, id, signal),
        )
        return { items: isAsked ? items.filter(({ nodeId }) => nodeId === backend.self) : items }
      },
    }),
  ]
}

/** A suspicion lasts a second or two. Nobody waits for a watcher that takes longer than this. */
const watcherTimeoutMs = 500

async function askWatcher(
  backend: Backend,
  observer: MemberId,
  member: MemberId,
  signal: AbortSignal,
): Promise<WatchFinding | undefined> {
  try {
    const path = `/v1/nodes/${member}/watchers`
    const answer = await ask(backend, observer, path, signal, watcherTimeoutMs)
    return findingIn(await readText(answer))
  } catch {
    // It is down itself.
    return undefined
  }
}

const drainSchema = object({
  draining: withDefault(boolean(), true),
  /** After this time, what is still on the node is stopped. Left out, the node waits for as long as it takes. */
  deadline: optional(duration),
  /** The volumes of slots go to other nodes, too. Otherwise their instances stay with them. */
  moveVolumes: withDefault(boolean(), false),
})
const drainShape: Shape = { name: 'Drain', schema: drainSchema }
const cordonSchema = object({ cordoned: withDefault(boolean(), true) })
const cordonShape: Shape = { name: 'Cordon', schema: cordonSchema }
const labelsShape: Shape = { name: 'LabelChanges', schema: labelChangesSchema }

export function nodeChangeRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'POST',
      path: '/v1/nodes/:id/drain',
      need: { role: 'operate', subject: 'cluster' },
      summary: 'Drain a node. `{"draining": false}` makes it schedulable again',
      query: copies,
      body: drainShape,
      bodyIsOptional: true,
      answers: { 200: { shape: writtenShape }, ...problemAnswers(404) },
      async handle({ params, query, body }) {
        const member = findNode(backend.view(), params.id!).id
        const { draining, deadline, moveVolumes } = checkBody('drain', drainSchema, body ?? {})
        const deadlineMs = deadline === undefined ? null : durationMs(deadline)
        const command = { type: 'drain-node', member, draining, deadlineMs } as const
        const options = { withVolumes: moveVolumes, copies: query.w ?? null }
        return toWritten(await backend.request({ ...command, ...options }))
      },
    }),
    route({
      method: 'POST',
      path: '/v1/nodes/:id/cordon',
      need: { role: 'operate', subject: 'cluster' },
      summary:
        'Mark a node unschedulable, and keep its instances. `{"cordoned": false}` reverses that',
      query: copies,
      body: cordonShape,
      bodyIsOptional: true,
      answers: { 200: { shape: writtenShape }, ...problemAnswers(404) },
      async handle({ params, query, body }) {
        const member = findNode(backend.view(), params.id!).id
        const { cordoned } = checkBody('cordon', cordonSchema, body ?? {})
        const command = { type: 'cordon-node', member, cordoned, copies: query.w ?? null } as const
        return toWritten(await backend.request(command))
      },
    }),
    route({
      method: 'POST',
      path: '/v1/nodes/:id/forget',
      need: { role: 'admin', subject: 'cluster' },
      summary:
        'Stop seeking a lost node, and remove it from the voters. If it still runs, a singleton could run twice',
      query: copies,
      answers: { 200: { shape: writtenShape }, ...problemAnswers(404, 409) },
      handle: ({ params, query }) => forget(backend, params.id!, query.w ?? null),
    }),
    route({
      method: 'POST',
      path: '/v1/nodes/:id/labels',
      need: { role: 'operate', subject: 'cluster' },
      summary:
        'Set labels of a node; null removes one. Instances whose constraints no longer hold are moved',
      query: copies,
      body: labelsShape,
      answers: { 200: { shape: writtenShape }, ...problemAnswers(404) },
      async handle({ params, query, body }) {
        const member = findNode(backend.view(), params.id!).id
        const labels = checkBody('change of labels', labelChangesSchema, body)
        const command = { type: 'label-node', member, labels, copies: query.w ?? null } as const
        return toWritten(await backend.request(command))
      },
    }),
  ]
}

async function forget(backend: Backend, name: string, copies: number | null): Promise<Written> {
  const written: Written[] = []
  for (const member of findGoneNodes(backend.view(), name))
    written.push(toWritten(await backend.request({ type: 'forget-node', member, copies })))
  return written.at(-1)!
}
