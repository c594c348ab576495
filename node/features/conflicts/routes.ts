/** These routes list, restore and dismiss the changes that lost to concurrent ones. */

import {
  anything,
  boolean,
  type Infer,
  list,
  literal,
  object,
  optional,
} from '../../../protocol/base/schema.ts'
import {
  type ConflictView,
  conflictKinds,
  isAboutNode,
} from '../../../protocol/contract/conflict.ts'
import type { Step } from '../../../protocol/contract/request.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { submittedJobSchema } from '../../../protocol/placement/job/submission.ts'
import { revivals } from '../../../protocol/records/conflict.ts'
import { callerOf, forbidden, type Received, requireRole } from '../../api/auth/caller.ts'
import { requireJobAllowed } from '../../api/auth/job-reach.ts'
import { viewFor } from '../../api/auth/visible.ts'
import type { Backend } from '../../api/backend.ts'
import { nodeName } from '../../api/find.ts'
import { anyText, memberId, toWritten, whole, writtenShape } from '../../api/shapes.ts'
import { flatMapInSlices } from '../../base/slices.ts'
import { checkBody } from '../../http/body.ts'
import { copies, name, parameterProblem } from '../../http/parameter.ts'
import { problemAnswers, RequestProblem } from '../../http/problem.ts'
import { objectShape, type Route, route } from '../../http/route.ts'
import {
  type FindLostObjects,
  type LostObject,
  type Obstacle,
  obstacleCodes,
  restorationOf,
} from './restoration.ts'

type Source = Pick<Backend, 'view' | 'interests' | 'request' | 'sealer'>

/** A list has at most this many conflicts, the newest first. */
const listedMax = 1024

const change = literal('set', 'deleted')

const conflictSchema = object({
  id: anyText,
  kind: literal(...conflictKinds),
  name: anyText,
  job: optional(anyText),
  /** The change that lost, the agent that acknowledged it, and when. */
  change,
  node: anyText,
  nodeId: memberId,
  at: whole,
  winnerChange: change,
  winnerNode: anyText,
  winnerNodeId: memberId,
  winnerAt: whole,
  /** The value that lost. A secret or a document is never shown. */
  value: optional(anything()),
  restorable: boolean(),
  /** Why the agent that answers cannot restore it. */
  obstacle: optional(object({ code: literal(...obstacleCodes), message: anyText })),
  /** The object is back after a long outage. `node` and `at` then repeat the winner's. */
  revival: optional(literal(...revivals)),
})

export type Conflict = Infer<typeof conflictSchema>

export type Conflicts = Infer<typeof conflictsShape.schema>

const conflictsShape = objectShape('Conflicts', { items: list(conflictSchema, listedMax) })
const written = { 200: { shape: writtenShape }, ...problemAnswers(404, 503, 507) }

/** Without `findObjects`, no object of a compatibility API can be restored. */
export function conflictRoutes(backend: Source, findObjects?: FindLostObjects): Route[] {
  const lostObjects = async (): Promise<ReadonlyMap<string, LostObject>> =>
    (await findObjects?.(backend.view().conflicts())) ?? new Map()
  const write = async (id: string, steps: Step[], copies: number | null = null) => {
    const reply = await backend.request({ type: 'write-together', documents: [], steps, copies })
    return { ...toWritten(reply), id }
  }
  return [
    route({
      method: 'GET',
      path: '/v1/conflicts',
      need: { role: 'read', subject: 'own' },
      summary: 'List the acknowledged changes of the last day that lost to concurrent ones',
      query: { job: name('Only conflicts of this job.') },
      answers: { 200: { shape: conflictsShape } },
      async handle({ request, query }): Promise<Conflicts> {
        const view = viewFor(backend, request)
        const all = view.conflicts().filter(({ job }) => (query.job ?? job) === job)
        const objects = await lostObjects()
        const items = await flatMapInSlices(all.slice(0, listedMax), (each) => [
          shown(each, view, obstacleTo(backend, each, objects.get(each.id))),
        ])
        return { items }
      },
    }),
    showRoute(backend, lostObjects),
    route({
      method: 'POST',
      path: '/v1/conflicts/:id/restore',
      need: { role: 'submit', subject: 'own' },
      summary: 'Make the lost change again, and remove the conflict',
      query: copies,
      answers: { ...written, ...problemAnswers(409, 422) },
      async handle({ request, reply, params, query }) {
        const object = (await lostObjects()).get(params.id!)
        const conflict = findChangeable(backend, request, params.id!)
        const { id, dismissal } = conflict
        if (object === undefined)
          return write(id, [allowedRestoration(backend, conflict, request), dismissal], query.w)
        if (query.w !== undefined)
          throw parameterProblem([{ path: '?w', message: 'must be left out for this object' }])
        const obstacle = object.obstacle()
        if (obstacle !== undefined) throw notRestorable(id, obstacle)
        await object.restore(request, reply)
        reply.code(200)
        return write(id, dismissalsOf(object.conflicts))
      },
    }),
    route({
      method: 'DELETE',
      path: '/v1/conflicts/:id',
      need: { role: 'submit', subject: 'own' },
      summary: 'Dismiss a conflict, and keep the change that won',
      query: copies,
      answers: written,
      async handle({ request, params, query }) {
        const object = (await lostObjects()).get(params.id!)
        const conflict = findChangeable(backend, request, params.id!)
        return write(conflict.id, dismissalsOf(object?.conflicts ?? [conflict]), query.w)
      },
    }),
  ]
}

/** A list of whole ConfigMaps would be too large, so only this route joins their parts. */
function showRoute(
  backend: Source,
  lostObjects: () => Promise<ReadonlyMap<string, LostObject>>,
): Route {
  return route({
    method: 'GET',
    path: '/v1/conflicts/:id',
    need: { role: 'read', subject: 'own' },
    summary: 'Get a conflict, with the whole value of a large ConfigMap',
    answers: {
      200: { shape: { name: 'Conflict', schema: conflictSchema } },
      ...problemAnswers(404),
    },
    async handle({ request, params }): Promise<Conflict> {
      const object = (await lostObjects()).get(params.id!)
      const view = viewFor(backend, request)
      const conflict = findIn(view, params.id!)
      const whole = conflict.kind === 'variable' ? object?.variable?.() : undefined
      return shown(
        { ...conflict, value: whole ?? conflict.value },
        view,
        obstacleTo(backend, conflict, object),
      )
    },
  })
}

function findIn(view: ClusterView, id: string): ConflictView {
  const conflict = view.conflicts().find((each) => each.id === id)
  if (conflict === undefined) throw new RequestProblem('not-found', `no conflict ${id}`)
  return conflict
}

function dismissalsOf(conflicts: readonly ConflictView[]): Step[] {
  return conflicts.map(({ dismissal }) => dismissal)
}

function obstacleTo(
  backend: Source,
  conflict: ConflictView,
  object: LostObject | undefined,
): Obstacle | undefined {
  if (object !== undefined) return object.obstacle()
  const step = restorationOf(conflict, backend)
  return 'code' in step ? step : undefined
}

function shown(
  conflict: ConflictView,
  view: ClusterView,
  obstacle: Obstacle | undefined,
): Conflict {
  const { id, kind, name, job, loser, winner, value } = conflict
  return {
    id,
    kind,
    name: isAboutNode(conflict) ? nodeName(view, name) : name,
    ...(job !== undefined && { job }),
    change: loser.change,
    node: nodeName(view, loser.member),
    nodeId: loser.member,
    at: loser.at,
    winnerChange: winner.change,
    winnerNode: nodeName(view, winner.member),
    winnerNodeId: winner.member,
    winnerAt: winner.at,
    value,
    restorable: obstacle === undefined,
    ...(obstacle && { obstacle }),
    ...(conflict.revival && { revival: conflict.revival }),
  }
}

/** The caller needs the same rights as for the change itself. */
function findChangeable(backend: Source, request: Received, id: string): ConflictView {
  const conflict = findIn(viewFor(backend, request), id)
  const caller = callerOf(request)
  if (isAboutNode(conflict)) requireRole(caller, 'operate')
  if (conflict.kind !== 'quota' && conflict.kind !== 'token') return conflict
  requireRole(caller, 'admin')
  if (caller.folders !== null)
    throw forbidden(`a ${conflict.kind} needs a token for the whole cluster`)
  return conflict
}

function notRestorable(id: string, { message }: Obstacle): RequestProblem {
  return new RequestProblem('invalid', `conflict ${id} cannot be restored: ${message}`)
}

function allowedRestoration(backend: Source, conflict: ConflictView, request: Received): Step {
  const step = restorationOf(conflict, backend)
  if ('code' in step) throw notRestorable(conflict.id, step)
  if (step.type !== 'submit-job') return step
  requireJobAllowed(callerOf(request), checkBody('job', submittedJobSchema, step.spec))
  return step
}
