/** These routes list, restore and dismiss the changes that lost to concurrent ones. */

import {
  anything,
  boolean,
  check,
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
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { submittedJobSchema } from '../../../protocol/placement/job/submission.ts'
import { callerOf, forbidden, type Received, requireRole } from '../../api/auth/caller.ts'
import { needsAdmission } from '../../api/auth/gate.ts'
import { requireJobAllowed } from '../../api/auth/job-reach.ts'
import { viewFor } from '../../api/auth/visible.ts'
import type { Backend } from '../../api/backend.ts'
import { nodeName } from '../../api/find.ts'
import { anyText, memberId, toWritten, whole, writtenShape } from '../../api/shapes.ts'
import { copies, name } from '../../http/parameter.ts'
import { problemShape, RequestProblem } from '../../http/problem.ts'
import { type Route, route } from '../../http/route.ts'

type Source = Pick<Backend, 'view' | 'request'>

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
})

export type Conflict = Infer<typeof conflictSchema>

export interface Conflicts {
  readonly items: readonly Conflict[]
}

const conflictsShape = {
  name: 'Conflicts',
  schema: object({ items: list(conflictSchema, listedMax) }),
}
const problem = { shape: problemShape }
const written = { 200: { shape: writtenShape }, 404: problem, 503: problem, 507: problem }

export function conflictRoutes(backend: Source): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/conflicts',
      need: { role: 'read', subject: 'own' },
      summary: 'List the acknowledged changes of the last day that lost to concurrent ones',
      query: { job: name('Only conflicts of this job.') },
      answers: { 200: { shape: conflictsShape } },
      handle({ request, query }): Conflicts {
        const view = viewFor(backend, request)
        const all = view.conflicts().filter(({ job }) => (query.job ?? job) === job)
        return { items: all.slice(0, listedMax).map((each) => shown(each, view)) }
      },
    }),
    route({
      method: 'POST',
      path: '/v1/conflicts/:id/restore',
      need: { role: 'submit', subject: 'own' },
      summary: 'Make the lost change again, and remove the conflict',
      query: copies,
      answers: { ...written, 409: problem, 422: problem },
      async handle({ request, params, query }) {
        const conflict = findChangeable(backend, request, params.id!)
        const steps = [allowedRestoration(conflict, request), conflict.dismissal]
        const together = { type: 'write-together', documents: [], steps } as const
        const reply = await backend.request({ ...together, copies: query.w ?? null })
        return { ...toWritten(reply), id: conflict.id }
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
        const { dismissal } = findChangeable(backend, request, params.id!)
        return toWritten(await backend.request({ ...dismissal, copies: query.w ?? null }))
      },
    }),
  ]
}

function shown(conflict: ConflictView, view: ClusterView): Conflict {
  const { id, kind, name, job, loser, winner, value, restoration } = conflict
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
    restorable: restoration !== undefined,
  }
}

/** The caller needs the same rights as for the change itself. */
function findChangeable(backend: Source, request: Received, id: string): ConflictView {
  const conflicts = viewFor(backend, request).conflicts()
  const conflict = conflicts.find((each) => each.id === id)
  if (conflict === undefined) throw new RequestProblem('not-found', `no conflict ${id}`)
  const caller = callerOf(request)
  if (isAboutNode(conflict)) requireRole(caller, 'operate')
  if (conflict.kind !== 'quota') return conflict
  requireRole(caller, 'admin')
  if (caller.folders !== null) throw forbidden('a quota needs a token for the whole cluster')
  return conflict
}

function allowedRestoration(
  { id, restoration }: ConflictView,
  request: Received,
): NonNullable<ConflictView['restoration']> {
  if (restoration === undefined)
    throw new RequestProblem(
      'invalid',
      `the change of conflict ${id} cannot be restored: make it again`,
    )
  if (restoration.type !== 'submit-job') return restoration
  const checked = check(submittedJobSchema, restoration.spec)
  if (!checked.ok)
    throw new RequestProblem('invalid', 'the job is not valid', { issues: checked.issues })
  requireJobAllowed(callerOf(request), checked.value)
  if (needsAdmission(checked.value))
    throw new RequestProblem(
      'invalid',
      'the job names a service account or a nodePort: submit it again',
    )
  return restoration
}
