/** Variables: texts that the `env` and `files` of tasks name. Everybody who may read jobs may read them. */

import { list, object } from '../../../protocol/base/schema.ts'
import type { ClusterView, VariableView } from '../../../protocol/contract/view.ts'
import { newestVersionOf } from '../../../protocol/placement/job/deployment.ts'
import { variablesOf } from '../../../protocol/placement/job/documents.ts'
import { byTerms } from '../../../protocol/placement/state/job-index.ts'
import { isWithin } from '../../../protocol/records/job/job-id.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { variableChangesSchema } from '../../../protocol/records/variable.ts'
import { callerOf, type Received } from '../../api/auth/caller.ts'
import { requireReplaceable } from '../../api/auth/job-reach.ts'
import { viewFor } from '../../api/auth/visible.ts'
import type { Backend } from '../../api/backend.ts'
import { consistencyOf, quorumRead, quorumWrite, readByQuorum } from '../../api/consistency.ts'
import { nodeNames } from '../../api/find.ts'
import { anyText, memberId, toWritten, whole, writtenShape } from '../../api/shapes.ts'
import { checkBody } from '../../http/body.ts'
import { folder } from '../../http/folder-parameter.ts'
import { listOf, page } from '../../http/page.ts'
import { paging } from '../../http/parameter.ts'
import { ifMatch, ifMatchOf, ifNoneMatch, putMode } from '../../http/preconditions.ts'
import { problemAnswers, RequestProblem } from '../../http/problem.ts'
import { objectShape, type Route, route, type Shape } from '../../http/route.ts'

const variableShape = objectShape('Variable', {
  name: anyText,
  value: anyText,
  /** For `If-Match`. */
  version: anyText,
  /** The node that took the value, and when. */
  node: anyText,
  nodeId: memberId,
  at: whole,
  /** The jobs that name it. */
  jobs: list(anyText, 100_000),
})

export type Variable = ReturnType<ReturnType<typeof presentIn>>

const byVariable = byTerms((job) => variablesOf(newestVersionOf(job).spec))

function presentIn(view: ClusterView) {
  const nameOf = nodeNames(view)
  const isVisible = (id: string): boolean => view.specs(id) !== undefined
  return ({ name, value, version, setBy, setAt }: VariableView) => {
    return {
      name,
      value,
      version,
      node: nameOf(setBy),
      nodeId: setBy,
      at: setAt,
      jobs: view.index(byVariable).idsWith(name).filter(isVisible),
    }
  }
}

const changesShape: Shape = { name: 'VariableChanges', schema: variableChangesSchema }

const valueSchema = object({ value: anyText })
const written = { shape: writtenShape }
const refused = problemAnswers(400, 404, 422, 503, 507)
const refusedBody = { ...refused, ...problemAnswers(413, 415) }

export function variableRoutes(backend: Backend): Route[] {
  return [...readingRoutes(backend), ...writingRoutes(backend)]
}

function readingRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/variables',
      need: { role: 'read', subject: 'own' },
      summary: 'List variables, with their values and the jobs that use them',
      query: { ...paging, folder },
      answers: { 200: { shape: listOf(variableShape) } },
      handle({ query, request }) {
        const view = viewFor(backend, request)
        const { folder } = query
        const isWanted = ({ name }: VariableView) => folder === undefined || isWithin(folder, name)
        const selected = view.variables().filter(isWanted)
        return page(selected, ({ name }) => [name], query, presentIn(view))
      },
    }),
    route({
      method: 'GET',
      path: '/v1/variables/:name',
      need: { role: 'read', subject: 'name' },
      summary: 'Get a variable. The ETag is its version, for If-Match',
      query: quorumRead,
      answers: { 200: { shape: variableShape }, ...problemAnswers(404, 503) },
      async handle({ params, query, request, reply }) {
        if (query.quorum) await readByQuorum(backend, kinds.variable.key(params.name!))
        const view = viewFor(backend, request)
        const variable = view.variable(params.name!)
        if (variable === undefined)
          throw new RequestProblem('not-found', `no variable ${params.name}`)
        reply.header('etag', `"${variable.version}"`)
        return presentIn(view)(variable)
      },
    }),
  ]
}

/** `changes` may be malformed. The command reports that. */
function requireChangeable(backend: Backend, request: Received, changes: unknown): void {
  if (typeof changes !== 'object' || changes === null) return
  const view = viewFor(backend, request)
  for (const [name, value] of Object.entries(changes))
    if (value !== (view.variable(name)?.value ?? null))
      requireReplaceable(callerOf(request), view, 'variable', name)
}

function writingRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'POST',
      path: '/v1/variables',
      need: { role: 'deploy', subject: 'changes' },
      summary: 'Set variables atomically; null deletes one',
      query: quorumWrite,
      body: changesShape,
      answers: { 200: written, ...refusedBody },
      async handle({ query, body, request }) {
        if (body === undefined) throw new RequestProblem('malformed', 'the body is empty')
        requireChangeable(backend, request, body)
        const command = { type: 'set-variables', changes: body, ...consistencyOf(query) } as const
        return toWritten(await backend.request(command))
      },
    }),
    route({
      method: 'PUT',
      path: '/v1/variables/:name',
      need: { role: 'deploy', subject: 'name' },
      summary: 'Set one variable. With If-Match, only that version is replaced',
      query: quorumWrite,
      headers: { ...ifMatch, ...ifNoneMatch },
      body: { name: 'VariableValue', schema: valueSchema },
      answers: { 200: written, 201: written, ...refusedBody, ...problemAnswers(409) },
      async handle({ params, query, body, request, reply }) {
        if (body === undefined) throw new RequestProblem('malformed', 'the body is empty')
        const changes = { [params.name!]: checkBody('variable', valueSchema, body).value }
        requireChangeable(backend, request, changes)
        const answer = await backend.request({
          type: 'set-variables',
          changes,
          mode: putMode(request.headers, 'upsert'),
          ifMatch: ifMatchOf(request.headers),
          ...consistencyOf(query),
        })
        if (answer.ok) reply.code(answer.created ? 201 : 200).header('etag', `"${answer.version}"`)
        return toWritten(answer)
      },
    }),
    route({
      method: 'DELETE',
      path: '/v1/variables/:name',
      need: { role: 'deploy', subject: 'name' },
      summary: 'Delete one variable',
      query: quorumWrite,
      headers: ifMatch,
      answers: { 200: written, ...refused, ...problemAnswers(409) },
      async handle({ params, query, request }) {
        const changes = { [params.name!]: null }
        requireChangeable(backend, request, changes)
        const answer = await backend.request({
          type: 'set-variables',
          changes,
          ifMatch: ifMatchOf(request.headers),
          ...consistencyOf(query),
        })
        return toWritten(answer)
      },
    }),
  ]
}
