/** Jobs as they were: the versions of each, and those that somebody has stopped lately. */

import { anything, boolean, literal } from '../../protocol/base/schema.ts'
import type { HistoryEntry, StoppedJobView } from '../../protocol/contract/past-jobs.ts'
import { frameworkLabel } from '../../protocol/frameworks/launch.ts'
import { jobSchema } from '../../protocol/records/job/job.ts'
import { httpLimits } from '../base/limits.ts'
import { listOf, page } from '../http/page.ts'
import { paging } from '../http/parameter.ts'
import { problemAnswers, RequestProblem } from '../http/problem.ts'
import { objectShape, type Route, route } from '../http/route.ts'
import { viewFor } from './auth/visible.ts'
import type { Backend } from './backend.ts'
import { nodeNames, noJob } from './find.ts'
import { anyText, memberId, whole } from './shapes.ts'

const historyShape = objectShape('JobChange', {
  field: literal('spec', 'count'),
  version: anyText,
  node: anyText,
  nodeId: memberId,
  at: whole,
  outcome: literal('current', 'replaced', 'lost'),
  deleted: boolean(),
  value: anything(),
})

export type Change = ReturnType<typeof toChange>

function toChange(entry: HistoryEntry, nameOf: (member: string) => string) {
  const { field, version, author, at, outcome, value } = entry
  const node = nameOf(author)
  return { field, version, node, nodeId: author, at, outcome, deleted: value === null, value }
}

const stoppedFields = {
  id: anyText,
  type: literal('service', 'batch', 'system'),
  count: whole,
  /** The version that ran last. A newer one may have failed. */
  version: anyText,
  stoppedAt: whole,
  node: anyText,
  nodeId: memberId,
}

const stoppedShape = objectShape('StoppedJob', stoppedFields)
const wholeShape = objectShape('StoppedJobWithSpec', { ...stoppedFields, spec: jobSchema })

export type StoppedJob = ReturnType<typeof toStoppedJob>
export type StoppedJobWithSpec = StoppedJob & Pick<StoppedJobView, 'spec'>

function toStoppedJob(job: StoppedJobView, nameOf: (member: string) => string) {
  const { id, version, spec, stoppedAt, stoppedBy } = job
  const { type, count } = spec
  return { id, type, count, version, stoppedAt, node: nameOf(stoppedBy), nodeId: stoppedBy }
}

export function pastJobRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/jobs/:id/history',
      need: { role: 'read', subject: 'name' },
      summary:
        'List the versions of a job, newest first, including those that lost a concurrent update',
      answers: { 200: { shape: listOf(historyShape) }, ...problemAnswers(404) },
      handle({ params }) {
        const view = backend.view()
        const entries = view.history(params.id!)
        if (entries.length === 0) throw noJob(view, params.id!)
        const nameOf = nodeNames(view)
        return { items: entries.map((entry) => toChange(entry, nameOf)) }
      },
    }),
    route({
      method: 'GET',
      path: '/v1/stopped-jobs',
      need: { role: 'read', subject: 'own' },
      summary: 'List recently stopped jobs',
      query: paging,
      answers: { 200: { shape: listOf(stoppedShape) } },
      handle({ query, request }) {
        const view = viewFor(backend, request)
        const nameOf = nodeNames(view)
        // To read one takes 50 µs, so a page of the usual size takes 50 ms, and a larger one would take too long.
        const limit = Math.min(query.limit ?? httpLimits.pageItems, httpLimits.pageItems)
        const { items, ...rest } = page(
          view.stoppedJobIds(),
          (id) => [id],
          { ...query, limit },
          (id) => view.stoppedJob(id),
        )
        return { items: items.flatMap((job) => (job ? toStoppedJob(job, nameOf) : [])), ...rest }
      },
    }),
    route({
      method: 'GET',
      path: '/v1/stopped-jobs/:id',
      need: { role: 'read', subject: 'name' },
      summary: 'Get a stopped job with its last spec',
      answers: { 200: { shape: wholeShape }, ...problemAnswers(404) },
      handle({ params }) {
        const view = backend.view()
        const job = view.stoppedJob(params.id!)
        if (job === undefined && view.job(params.id!) !== undefined)
          throw new RequestProblem('not-found', `job ${params.id} was not stopped`)
        if (job === undefined) throw noJob(view, params.id!)
        if (job.spec.labels[frameworkLabel] !== undefined)
          throw new RequestProblem(
            'not-found',
            `${params.id} was a Mesos task, which only its framework can restart`,
          )
        return { ...toStoppedJob(job, nodeNames(view)), spec: job.spec }
      },
    }),
  ]
}
