/** The runs of a batch, and what people can do with one besides what they can do with any job. */

import { randomUUID } from 'node:crypto'
import { boolean, list, literal, object, optional, text } from '../../protocol/base/schema.ts'
import { shownRun } from '../../protocol/contract/shown.ts'
import type { RunView } from '../../protocol/contract/view.ts'
import { jobsMax } from '../../protocol/records/job/dependencies.ts'
import { givenFields } from '../../protocol/records/job/parameters.ts'
import { checkBody } from '../http/body.ts'
import { listOf, page } from '../http/page.ts'
import { copies, paging } from '../http/parameter.ts'
import { ifMatch } from '../http/preconditions.ts'
import { problemAnswers } from '../http/problem.ts'
import { type Route, route, type Shape } from '../http/route.ts'
import type { Backend } from './backend.ts'
import { quorumWrite, writeOptions } from './consistency.ts'
import { findJob, nodeNames } from './find.ts'
import { anyText, memberId, reasonSchema, toWritten, whole, writtenShape } from './shapes.ts'

const refused = problemAnswers(404, 409, 422, 503)

const dispatchSchema = object({
  ...givenFields,
  /** The same token names the same run, so a request can safely be repeated. Without one each request starts a run. */
  idempotencyToken: optional(text({ min: 1, max: 256 })),
})

const runSchema = object({
  id: anyText,
  begunAt: whole,
  /** Left out for a run that somebody has dispatched. */
  scheduledAt: optional(whole),
  state: literal('pending', 'running', 'complete', 'failed', 'cancelled', 'skipped'),
  startedAt: optional(whole),
  endedAt: optional(whole),
  /** The last node that had work of it. */
  node: optional(anyText),
  nodeId: optional(memberId),
  /** Why it is not complete, or what it waits for. */
  reason: optional(anyText),
  cause: optional(reasonSchema),
  /** Two nodes that could not see each other have done the same work. */
  doubled: boolean(),
})

export const scheduleSchema = object({
  /** Left out while the schedule is paused, and if no time is to come. */
  nextAt: optional(whole),
  /** When it runs, as the job says it. */
  cron: optional(anyText),
  every: optional(anyText),
  timezone: optional(anyText),
  /** The jobs after whose runs its own begin, if it has no times. */
  after: optional(list(anyText, jobsMax)),
  /** How many scheduled runs go on. */
  active: whole,
  /** The last scheduled run that has ended. */
  last: optional(runSchema),
  /** The scheduled time of the last run that was complete. */
  lastSuccessAt: optional(whole),
})

const runShape: Shape = { name: 'Run', schema: runSchema }

export type Run = ReturnType<typeof shownRun>

export function batchRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/jobs/:id/runs',
      need: { role: 'read', subject: 'name' },
      summary: 'List the recent runs of a scheduled or parameterized job, newest first',
      query: paging,
      answers: { 200: { shape: listOf(runShape) }, ...problemAnswers(404) },
      handle({ params, query }) {
        const view = backend.view()
        const { id } = findJob(view, params.id!)
        const nameOf = nodeNames(view)
        const keyOf = (run: RunView) => [-run.begunAt, run.id]
        return page(view.runs(id, true), keyOf, query, (run) => shownRun(run, nameOf))
      },
    }),
    route({
      method: 'POST',
      path: '/v1/jobs/:id/dispatch',
      need: { role: 'deploy', subject: 'name' },
      summary: 'Start a run of a scheduled or parameterized job. The run is a job of its own',
      query: copies,
      body: { name: 'Dispatch', schema: dispatchSchema },
      answers: {
        200: { shape: writtenShape },
        201: { shape: writtenShape },
        ...refused,
        ...problemAnswers(400),
      },
      async handle({ params, query, body, reply }) {
        const checked = checkBody('dispatch', dispatchSchema, body ?? {})
        const { idempotencyToken: token = randomUUID(), ...given } = checked
        const target = { job: params.id!, token, given, copies: query.w ?? null }
        const answer = await backend.request({ type: 'dispatch-job', ...target })
        const run = toWritten(answer)
        if (answer.ok && answer.created)
          reply.code(201).header('location', `/v1/jobs/${encodeURIComponent(run.id)}`)
        return run
      },
    }),
    route({
      method: 'POST',
      path: '/v1/jobs/:id/cancel',
      need: { role: 'deploy', subject: 'name' },
      summary: 'Cancel a batch job, and keep its results and logs',
      query: quorumWrite,
      headers: ifMatch,
      answers: { 200: { shape: writtenShape }, ...refused },
      async handle({ params, query, request }) {
        const target = { job: params.id!, ...writeOptions(query, request) }
        return toWritten(await backend.request({ type: 'cancel-job', ...target }))
      },
    }),
  ]
}
