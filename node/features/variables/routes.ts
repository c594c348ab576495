/** Variables: texts that the `env` and `files` of tasks name. Everybody who may read jobs may read them. */

import { list, object } from '../../../protocol/base/schema.ts'
import type { ClusterView, VariableView } from '../../../protocol/contract/view.ts'
import { variablesOf } from '../../../protocol/placement/job/documents.ts'
import { isWithin } from '../../../protocol/records/job/job-id.ts'
import { variableChangesSchema } from '../../../protocol/records/variable.ts'
import { viewFor } from '../../api/auth/visible.ts'
import type { Backend } from '../../api/backend.ts'
import { nodeNames } from '../../api/find.ts'
import { anyText, memberId, toWritten, whole, writtenShape } from '../../api/shapes.ts'
import { folder } from '../../http/folder-parameter.ts'
import { listOf, page } from '../../http/page.ts'
import { copies, paging } from '../../http/parameter.ts'
import { problemShape, RequestProblem } from '../../http/problem.ts'
import { type Route, route, type Shape } from '../../http/route.ts'

const variableShape: Shape = {
  name: 'Variable',
  schema: object({
    name: anyText,
    value: anyText,
    /** The node that took the value, and when. */
    node: anyText,
    nodeId: memberId,
    at: whole,
    /** The jobs that name it. */
    jobs: list(anyText, 100_000),
  }),
}

export type Variable = ReturnType<ReturnType<typeof presentIn>>

function presentIn(view: ClusterView) {
  const nameOf = nodeNames(view)
  const jobs = view.jobs()
  return ({ name, value, setBy, setAt }: VariableView) => {
    const users = jobs.filter(({ spec }) => variablesOf(spec).includes(name))
    return {
      ...{ name, value, node: nameOf(setBy), nodeId: setBy, at: setAt },
      jobs: users.map(({ id }) => id),
    }
  }
}

const changesShape: Shape = { name: 'VariableChanges', schema: variableChangesSchema }
const problem = { shape: problemShape }

export function variableRoutes(backend: Backend): Route[] {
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
      summary: 'Get a variable',
      answers: { 200: { shape: variableShape }, 404: problem },
      handle({ params, request }) {
        const view = viewFor(backend, request)
        const variable = view.variable(params.name!)
        if (variable !== undefined) return presentIn(view)(variable)
        throw new RequestProblem('not-found', `no variable ${params.name}`)
      },
    }),
    route({
      method: 'POST',
      path: '/v1/variables',
      need: { role: 'submit', subject: 'changes' },
      summary: 'Set variables atomically; null deletes one',
      query: copies,
      body: changesShape,
      answers: {
        200: { shape: writtenShape },
        ...{ 400: problem, 404: problem, 413: problem, 415: problem, 422: problem },
        ...{ 503: problem, 507: problem },
      },
      async handle({ query, body }) {
        if (body === undefined) throw new RequestProblem('malformed', 'the body is empty')
        const command = { type: 'set-variables', changes: body, copies: query.w ?? null } as const
        return toWritten(await backend.request(command))
      },
    }),
  ]
}
