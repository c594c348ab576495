/** Plans, begins, lists and cancels the restores of single jobs. */

import { limits } from '../../../../protocol/base/limits.ts'
import {
  boolean,
  type Infer,
  list,
  literal,
  nullable,
  object,
  optional,
} from '../../../../protocol/base/schema.ts'
import { restoreFields, volumeIds } from '../../../../protocol/records/restore.ts'
import { viewFor } from '../../../api/auth/visible.ts'
import type { Backend } from '../../../api/backend.ts'
import { nodeNames } from '../../../api/find.ts'
import { anyText, memberId, toWritten, whole, writtenShape } from '../../../api/shapes.ts'
import { checkBody } from '../../../http/body.ts'
import { allRights } from '../../../http/need.ts'
import { listOf, page } from '../../../http/page.ts'
import { flag, paging } from '../../../http/parameter.ts'
import { problemAnswers } from '../../../http/problem.ts'
import { objectShape, type Route, route } from '../../../http/route.ts'
import { planRestore } from './plan.ts'

const restoreShape = objectShape('Restore', {
  job: anyText,
  backup: nullable(anyText),
  step: literal('staging', 'stopping', 'swapping', 'incomplete', 'cancelling'),
  /** The nodes that the step waits for. */
  nodes: list(anyText, limits.listedRecords),
})

export type Restore = Infer<typeof restoreShape.schema>

const requestShape = objectShape('RestoreRequest', {
  ...restoreFields,
  kept: volumeIds,
  lost: volumeIds,
})

const savedShape = objectShape('SavedVolumes', {
  volumes: list(
    object({
      slot: whole,
      name: anyText,
      size: whole,
      node: anyText,
      isOfNode: boolean(),
      awaitsHandoff: optional(boolean()),
    }),
    limits.listedRecords,
  ),
})

const planShape = objectShape('RestorePlan', {
  obstacles: list(anyText, limits.listedRecords),
  /** The node of each volume. Empty if there is an obstacle. */
  nodes: list(object({ id: memberId, name: anyText }), limits.listedRecords),
})

function planRoute(backend: Backend): Route {
  return route({
    method: 'POST',
    path: '/v1/restores/:id/plan',
    need: allRights,
    summary:
      'Show which nodes would get the volumes of a backup, or what prevents the restore (dry run)',
    body: savedShape,
    answers: { 200: { shape: planShape }, ...problemAnswers(400, 413, 415, 422) },
    handle: ({ params, body }) =>
      planRestore(backend.view(), params.id!, checkBody('plan', savedShape.schema, body).volumes),
  })
}

export function restoreRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/restores',
      need: { role: 'read', subject: 'own' },
      summary: 'List the unfinished restores of jobs',
      query: paging,
      answers: { 200: { shape: listOf(restoreShape) } },
      handle({ query, request }) {
        const view = viewFor(backend, request)
        const nameOf = nodeNames(view)
        const all = view
          .restores()
          .map(({ members, ...rest }) => ({ ...rest, nodes: members.map(nameOf).sort() }))
        return page(all, ({ job }) => [job], query)
      },
    }),
    planRoute(backend),
    route({
      method: 'POST',
      path: '/v1/restores/:id',
      need: allRights,
      summary:
        'Restart a job with staged volumes. Its `kept` volumes are set aside, and the `lost` ones deleted',
      body: requestShape,
      answers: {
        200: { shape: writtenShape },
        ...problemAnswers(400, 409, 413, 415, 422, 503, 507),
      },
      async handle({ params, body }) {
        const { kept, lost, ...restore } = checkBody('restore', requestShape.schema, body)
        const command = { job: params.id!, restore, kept, lost, copies: null }
        return toWritten(await backend.request({ type: 'restore-volumes', ...command }))
      },
    }),
    route({
      method: 'DELETE',
      path: '/v1/restores/:id',
      need: allRights,
      summary:
        'Cancel the restore of a job and delete its staged volumes, unless the swap begins first',
      query: {
        force: flag('Also if some of its volumes are already restored.'),
        stagedOnly: flag(
          'Only delete the staged volumes. A restore that needs them requires `force`, and keeps the job stopped.',
        ),
      },
      answers: { 200: { shape: writtenShape }, ...problemAnswers(404, 409, 503, 507) },
      async handle({ params, query }) {
        const command = {
          job: params.id!,
          isForced: query.force ?? false,
          isStagedOnly: query.stagedOnly ?? false,
          copies: null,
        }
        return toWritten(await backend.request({ type: 'cancel-restore', ...command }))
      },
    }),
  ]
}
