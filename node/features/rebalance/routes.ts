/** These routes plan, begin, show and cancel a rebalance, and let the cluster rebalance by itself. */
import type { Infer } from '../../../protocol/base/schema.ts'
import type { Command } from '../../../protocol/contract/request.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import {
  type Move,
  optionsSchema,
  type RebalanceOptions,
} from '../../../protocol/records/rebalance.ts'
import type { Backend } from '../../api/backend.ts'
import { findAllocation, findNode, nodeName, noJob } from '../../api/find.ts'
import { toWritten } from '../../api/shapes.ts'
import { checkBody } from '../../http/body.ts'
import { problemAnswers, RequestProblem } from '../../http/problem.ts'
import { type Route, route } from '../../http/route.ts'
import { planSchema, policySchema, statusSchema, toPlan, toStatus, wishSchema } from './shapes.ts'

type Source = Pick<Backend, 'view' | 'request'>

const status = { shape: { name: 'Rebalance', schema: statusSchema } }

export function rebalanceRoutes(backend: Source): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/rebalance',
      need: { role: 'read', subject: 'cluster' },
      summary: 'Get the progress of the latest rebalance, and the automatic settings',
      answers: { 200: status },
      handle: () => toStatus(backend.view()),
    }),
    route({
      method: 'POST',
      path: '/v1/rebalance/plan',
      need: { role: 'read', subject: 'cluster' },
      summary: 'List the moves of a rebalance (dry run)',
      body: { name: 'RebalanceOptions', schema: optionsSchema },
      bodyIsOptional: true,
      answers: {
        200: { shape: { name: 'RebalancePlan', schema: planSchema } },
        ...problemAnswers(404, 422, 503),
      },
      handle({ body }) {
        const view = unshardedView(backend)
        return toPlan(planOf(checkBody('rebalance', optionsSchema, body ?? {}), view), view)
      },
    }),
    route({
      method: 'POST',
      path: '/v1/rebalance',
      need: { role: 'operate', subject: 'cluster' },
      summary: 'Start a rebalance. `rebalance` is null if nothing has to move',
      body: { name: 'RebalanceWish', schema: wishSchema },
      bodyIsOptional: true,
      answers: { 200: status, ...problemAnswers(404, 409, 422, 503) },
      handle: ({ body }) => begin(backend, checkBody('rebalance', wishSchema, body ?? {})),
    }),
    route({
      method: 'DELETE',
      path: '/v1/rebalance',
      need: { role: 'operate', subject: 'cluster' },
      summary: 'Cancel the rebalance. Moves in progress are completed',
      answers: { 200: status, ...problemAnswers(404, 503) },
      handle: () => write(backend, { type: 'cancel-rebalance', copies: null }),
    }),
    ...automaticRoutes(backend),
  ]
}

function automaticRoutes(backend: Source): Route[] {
  const automate = { type: 'automate-rebalance', copies: null } as const
  return [
    route({
      method: 'PUT',
      path: '/v1/rebalance/automatic',
      need: { role: 'operate', subject: 'cluster' },
      summary: 'Enable automatic rebalancing with these options',
      body: { name: 'AutomaticRebalance', schema: policySchema },
      bodyIsOptional: true,
      answers: { 200: status, ...problemAnswers(422, 503) },
      handle: ({ body }) =>
        write(backend, { ...automate, policy: checkBody('rebalance', policySchema, body ?? {}) }),
    }),
    route({
      method: 'DELETE',
      path: '/v1/rebalance/automatic',
      need: { role: 'operate', subject: 'cluster' },
      summary: 'Disable automatic rebalancing',
      answers: { 200: status, ...problemAnswers(503) },
      handle: () => write(backend, { ...automate, policy: null }),
    }),
  ]
}

/** A rebalance needs all allocations on all nodes. They may not fit there, so a person has to turn shards off. */
function unshardedView(backend: Source): ClusterView {
  const view = backend.view()
  const { holders } = view.shards()
  if (holders !== null)
    throw new RequestProblem(
      'invalid',
      'a rebalance cannot run with shards: run `starling shards --holders all` first, ' +
        `and \`starling shards --holders ${holders}\` afterwards`,
    )
  if (view.shardedJobs({ prefix: '' }).length === 0) return view
  throw new RequestProblem('not-ready', 'allocations are still leaving their shards: try again')
}

/** A name that is misspelt must not look like a job that is in balance. */
function planOf(options: RebalanceOptions, view: ClusterView) {
  for (const name of options.jobs ?? []) {
    if (!name.endsWith('/') && view.job(name) === undefined) throw noJob(view, name)
    if (view.jobIds(name).length === 0)
      throw new RequestProblem('not-found', `no job is in the folder ${name}`)
  }
  return view.planRebalance(options)
}

async function begin(backend: Source, { moves: wished, ...options }: Infer<typeof wishSchema>) {
  const view = unshardedView(backend)
  if (wished !== undefined && wished.length > (options.maxMoves ?? wished.length))
    throw new RequestProblem('invalid', 'there are more moves than maxMoves allows')
  const moves = wished?.map((move) => moveOf(move, view)) ?? planOf(options, view).moves
  if (moves.length === 0) return { ...toStatus(view), rebalance: null }
  return await write(backend, { type: 'begin-rebalance', moves, options, copies: null })
}

function moveOf(wish: Pick<Move, 'allocation' | 'to' | 'aim'>, view: ClusterView): Move {
  const { allocation, aim } = wish
  const { member, body } = findAllocation(view, allocation)
  const to = view.memberState(wish.to) === undefined ? findNode(view, wish.to).id : wish.to
  const from = nodeName(view, member)
  if (to === member) throw new RequestProblem('invalid', `${allocation} is already on ${from}`)
  return { job: body.job, slot: body.slot, allocation, from, to, aim }
}

async function write(backend: Source, command: Command) {
  toWritten(await backend.request(command))
  return toStatus(backend.view())
}
