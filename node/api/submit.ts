/**
 * Writing jobs. The core checks a job and answers once enough nodes hold it; this file has only what HTTP adds to
 * that. POST makes a job. The same POST again is answered by 200 with the same version, so a client can safely retry;
 * a job that is there with another content is a 409. PUT replaces a job, and `If-Match` names the version that the
 * client saw.
 */

import { anything, object } from '../../protocol/base/schema.ts'
import type { Command, Reply } from '../../protocol/contract/request.ts'
import { countSchema } from '../../protocol/records/job/job.ts'
import { checkBody } from '../http/body.ts'
import { flag } from '../http/parameter.ts'
import { ifMatch, ifNoneMatch, putMode } from '../http/preconditions.ts'
import { problemAnswers, RequestProblem } from '../http/problem.ts'
import { type Call, type Route, route, type Shape } from '../http/route.ts'
import type { Backend } from './backend.ts'
import { quorumWrite, writeOptions } from './consistency.ts'
import { noJob } from './find.ts'
import { resolveImages } from './image-digests.ts'
import { jobBody, optionValues } from './job-body.ts'
import { jobWarnings } from './job-warnings.ts'
import { toWritten, type Written, writtenShape } from './shapes.ts'

const countShape: Shape = { name: 'Count', schema: countSchema }

const refused = problemAnswers(400, 409, 413, 415, 422, 503, 507)
const written = { shape: writtenShape }

/** The core checks the count. */
const scaleSchema = object({ count: anything() })

export function submitRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'POST',
      path: '/v1/jobs',
      need: { role: 'deploy', subject: 'spec' },
      summary: 'Submit a job. A different job with the same id is a 409, unless ?upsert=true',
      query: {
        ...quorumWrite,
        ...optionValues,
        upsert: flag('Replace the job if it exists with a different spec.'),
      },
      headers: ifMatch,
      body: jobBody(backend),
      answers: { 200: written, 201: written, ...refused },
      async handle({ query, body, request, reply }) {
        const mode = query.upsert ? 'upsert' : 'create'
        const spec = needBody(body)
        return submit(backend, { spec, mode, ...writeOptions(query, request) }, reply)
      },
    }),
    route({
      method: 'PUT',
      path: '/v1/jobs/:id',
      need: { role: 'deploy', subject: 'spec' },
      summary: 'Replace a job. With If-Match, only that version is replaced',
      query: { ...quorumWrite, ...optionValues },
      headers: { ...ifMatch, ...ifNoneMatch },
      body: jobBody(backend),
      answers: { 200: written, 201: written, ...refused, ...problemAnswers(404) },
      async handle({ params, query, body, request, reply }) {
        const mode = putMode(request.headers, 'replace')
        const spec = specOf(params.id!, needBody(body))
        const command = { spec, mode, ...writeOptions(query, request) }
        return submit(backend, command, reply)
      },
    }),
    ...changingRoutes(backend),
  ]
}

function changingRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'DELETE',
      path: '/v1/jobs/:id',
      need: { role: 'deploy', subject: 'name' },
      summary: 'Delete a job and stop its instances',
      query: quorumWrite,
      headers: ifMatch,
      answers: { 200: written, ...problemAnswers(404, 409, 503) },
      async handle({ params, query, request }) {
        const target = { job: params.id!, ...writeOptions(query, request) }
        const deleted = writtenJob(
          backend,
          target.job,
          await backend.request({ type: 'delete-job', ...target }),
        )
        await cancelRuns(backend, target.job)
        return deleted
      },
    }),
    route({
      method: 'POST',
      path: '/v1/jobs/:id/scale',
      need: { role: 'deploy', subject: 'name' },
      summary: 'Set the number of instances of a job',
      query: quorumWrite,
      headers: ifMatch,
      body: countShape,
      answers: { 200: written, ...refused, ...problemAnswers(404) },
      async handle({ params, query, body, request }) {
        const { count } = checkBody('count', scaleSchema, needBody(body))
        const target = { job: params.id!, count, ...writeOptions(query, request) }
        return writtenJob(
          backend,
          target.job,
          await backend.request({ type: 'scale-job', ...target }, request.headers),
        )
      },
    }),
  ]
}

/** So many runs are cancelled at the same time, which leaves room for other writes. */
const cancelledTogether = 64

/** Scheduled runs end with their schedule. Those that somebody has dispatched are jobs of their own. */
async function cancelRuns(backend: Backend, job: string): Promise<void> {
  const view = backend.view()
  const runs = view
    .jobIds(`${job}@`)
    .map((id) => view.job(id)!)
    .filter(({ complete, failed, count }) => complete + failed < count)
  for (let at = 0; at < runs.length; at += cancelledTogether)
    await Promise.all(
      runs
        .slice(at, at + cancelledTogether)
        .map(({ id }) =>
          backend.request({ type: 'cancel-job', job: id, ifMatch: null, copies: null }),
        ),
    )
}

async function submit(
  backend: Backend,
  command: Omit<Extract<Command, { type: 'submit-job' }>, 'type'>,
  reply: Call<Record<never, never>>['reply'],
): Promise<Written> {
  const scope = reply.request.method === 'PUT' ? 'unless-scaled' : 'all'
  const { images, warnings: ofImages } = await resolveImages(backend, command.spec, scope)
  const resolved = Object.keys(images).length + ofImages.length > 0 && { images }
  const warnings = [...ofImages, ...jobWarnings(backend.view(), command.spec)]
  const answer = await backend.request(
    { type: 'submit-job', ...command, ...resolved },
    reply.request.headers,
  )
  const body = toWritten(answer)
  if (answer.ok && answer.created)
    reply.code(201).header('location', `/v1/jobs/${encodeURIComponent(body.id)}`)
  const job = backend.view().job(body.id)
  const tag = job?.version === body.version ? job?.revision : body.version
  if (tag) reply.header('etag', `"${tag}"`)
  return warnings.length === 0 ? body : { ...body, warnings }
}

function writtenJob(backend: Backend, id: string, reply: Reply): Written {
  if (!reply.ok && reply.problem.code === 'not-found') throw noJob(backend.view(), id)
  return toWritten(reply)
}

function needBody(body: unknown): unknown {
  if (body === undefined) throw new RequestProblem('malformed', 'the body is empty')
  return body
}

/** The body with the id of the path, which it may leave out. A body with another id is refused. */
export function specOf(id: string, body: unknown): unknown {
  if (typeof body !== 'object' || body === null || Array.isArray(body)) return body
  if (!('id' in body)) return { id, ...body }
  if (body.id === id) return body
  const issues = [{ path: 'id', message: `must be ${id}, as in the path` }]
  throw new RequestProblem('invalid', 'the job is not valid', { issues })
}
