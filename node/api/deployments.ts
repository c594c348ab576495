/** Deployments: how each version of a service took the place of the one before, and what people decide about it. */

import { literal, object, optional, text } from '../../protocol/base/schema.ts'
import { shownDeployment } from '../../protocol/contract/shown.ts'
import type { DeploymentView } from '../../protocol/contract/view.ts'
import { checkBody } from '../http/body.ts'
import { folder } from '../http/folder-parameter.ts'
import { type LazyList, lazyPage, listOf } from '../http/page.ts'
import { paging } from '../http/parameter.ts'
import { ifMatch } from '../http/preconditions.ts'
import { problemAnswers } from '../http/problem.ts'
import { type Route, route, type Shape } from '../http/route.ts'
import { viewFor } from './auth/visible.ts'
import type { Backend } from './backend.ts'
import { quorumWrite, writeOptions } from './consistency.ts'
import { findJob, nodeNames } from './find.ts'
import { withDetails } from './read-scopes.ts'
import { anyText, memberId, reasonSchema, toWritten, whole, writtenShape } from './shapes.ts'
import { prefixOf } from './whole-cluster.ts'

export const deploymentSchema = object({
  job: anyText,
  version: anyText,
  state: literal(
    ...(['running', 'paused', 'awaiting-promotion', 'successful'] as const),
    ...(['failed', 'reverted', 'replaced', 'lost'] as const),
  ),
  /** Why the version has failed, or why it is paused although nobody has paused it. */
  reason: optional(anyText),
  cause: optional(reasonSchema),
  /** The version that runs again, where this one was reverted. */
  runs: optional(anyText),
  /** The agent that took the version, and when. */
  node: anyText,
  nodeId: memberId,
  at: whole,
})

const deploymentShape: Shape = { name: 'Deployment', schema: deploymentSchema }

export type Deployment = ReturnType<typeof shownDeployment>

const refused = problemAnswers(404, 409, 422, 503)

const decisions = [
  ['promote', 'Promote the canary version to all instances'],
  ['pause', 'Pause a rolling update or a schedule'],
  ['resume', 'Resume a paused rolling update or schedule'],
  ['restart', 'Replace all instances in a rolling restart'],
] as const

const rollbackSchema = object({
  /** The version to go back to, or the number in front of it. By default the last other one that was healthy. */
  version: optional(text({ min: 1, max: 32 })),
})

export function deploymentRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/deployments',
      need: { role: 'read', subject: 'own' },
      summary: 'List the latest rolling update of each service',
      query: { ...paging, folder },
      answers: { 200: { shape: listOf(deploymentShape) } },
      handle({ query, request }) {
        const view = viewFor(backend, request)
        const nameOf = nodeNames(view)
        const newest: LazyList<DeploymentView> = {
          names: view.jobIds(prefixOf(query.folder)),
          itemsOf: (id) => view.deployments(id).slice(0, 1),
          keyOf: ({ job }) => [job],
        }
        return withDetails(
          backend,
          () => lazyPage(newest, query, (each) => shownDeployment(each, nameOf)),
          ({ job, state }) => (state === 'running' ? job : undefined),
        )
      },
    }),
    route({
      method: 'GET',
      path: '/v1/jobs/:id/deployments',
      reads: 'job',
      need: { role: 'read', subject: 'name' },
      summary: 'List the recent rolling updates of a service, newest first',
      answers: { 200: { shape: listOf(deploymentShape) }, ...problemAnswers(404) },
      handle({ params }) {
        const view = backend.view()
        const { id } = findJob(view, params.id!)
        const nameOf = nodeNames(view)
        return { items: view.deployments(id).map((each) => shownDeployment(each, nameOf)) }
      },
    }),
    ...decisionRoutes(backend),
  ]
}

function decisionRoutes(backend: Backend): Route[] {
  return [
    ...decisions.map(([verb, summary]) =>
      route({
        method: 'POST',
        path: `/v1/jobs/:id/${verb}`,
        need: { role: 'deploy', subject: 'name' },
        summary,
        query: quorumWrite,
        headers: ifMatch,
        answers: { 200: { shape: writtenShape }, ...refused },
        async handle({ params, query, request }) {
          const target = { job: params.id!, ...writeOptions(query, request) }
          if (verb === 'promote')
            return toWritten(await backend.request({ type: 'promote-job', ...target }))
          if (verb === 'restart')
            return toWritten(await backend.request({ type: 'restart-job', ...target }))
          const paused = verb === 'pause'
          return toWritten(await backend.request({ type: 'pause-job', ...target, paused }))
        },
      }),
    ),
    route({
      method: 'POST',
      path: '/v1/jobs/:id/rollback',
      need: { role: 'deploy', subject: 'rollback' },
      summary: 'Roll back to an earlier version, and keep the current count',
      query: quorumWrite,
      headers: ifMatch,
      body: { name: 'Rollback', schema: rollbackSchema },
      answers: { 200: { shape: writtenShape }, ...refused, ...problemAnswers(400) },
      async handle({ params, query, body, request }) {
        const { version = null } = checkBody('rollback', rollbackSchema, body ?? {})
        const target = { job: params.id!, version, ...writeOptions(query, request) }
        return toWritten(await backend.request({ type: 'roll-back-job', ...target }))
      },
    }),
  ]
}
