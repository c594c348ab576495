/**
 * Puts the Kubernetes API on the port of the agent's own, behind the same guards. This is the only file of the door
 * that every agent loads. The rest is loaded with the first request.
 */

import type { FastifyError, FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { Grant } from '../../../protocol/records/access-token.ts'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import type { Need } from '../../api/auth/needs.ts'
import type { Backend } from '../../api/backend.ts'
import { RequestProblem } from '../../http/problem.ts'
import { withCode } from './objects/refusals.ts'
import { StatusError } from './schema/status-error.ts'
import type { Door } from './server/door.ts'

const paths = ['/version', '/version/', '/api', '/api/*', '/apis', '/apis/*', '/openapi/*']
/** Kubernetes has the same limit: an object of 1 MiB, with base64 and its last applied configuration. */
const bodyLimit = 3 * 1024 * 1024
/** Every token gets this far. What it may do with which object is decided in server/authorize.ts. */
const need: Need = { role: 'none', subject: 'own' }
/** By then an agent that has started has compared its records with those of the others. */
const settledMs = 15_000

export type OnError = (error: unknown, request: string) => void

export function kubernetesDoor(backend: Backend, onError: OnError) {
  let door: Promise<Door> | undefined
  const open = () =>
    (door ??= import('./server/door.ts').then(({ Door }) => new Door(backend, onError)))
  const handler = async (request: FastifyRequest, reply: FastifyReply) =>
    (await open()).answer(request, reply)
  const admitJob = async (caller: Grant, job: JobSpec) => (await open()).admitJob(caller, job)
  const serve = async (app: FastifyInstance): Promise<void> => {
    app.removeAllContentTypeParsers()
    app.addContentTypeParser('*', { parseAs: 'buffer' }, (_, body, done) => done(null, body))
    app.setErrorHandler((error: FastifyError, request, reply) => {
      const refusal = refusalOf(error)
      if (refusal === undefined) onError(error, `${request.method} ${request.url}`)
      const { code, status } = refusal ?? withCode(500, 'the agent failed; its log says why')
      if (!reply.sent) reply.code(code).type('application/json').send(JSON.stringify(status))
    })
    for (const url of paths) {
      app.route({
        method: 'GET',
        url,
        handler,
        exposeHeadRoute: false,
        config: { need, endless: true },
      })
      app.route({
        method: ['POST', 'PUT', 'PATCH', 'DELETE'],
        url,
        handler,
        bodyLimit,
        config: { need },
      })
    }
    // What this agent wrote before a restart may still have to be joined with what others wrote at the same time.
    const hasWritten = () =>
      backend
        .view()
        .documents()
        .some(({ name, author }) => author === backend.self && !name.startsWith('dcos:'))
    const timer = setInterval(() => {
      if (!backend.ready()) return
      clearInterval(timer)
      if (hasWritten()) open().catch((error) => onError(error, 'opening the Kubernetes API'))
    }, settledMs).unref()
    app.addHook('onClose', async () => {
      clearInterval(timer)
      ;(await door)?.close()
    })
  }
  return { serve, admitJob }
}

/** Returns undefined for a bug of ours. */
function refusalOf(error: FastifyError): StatusError | undefined {
  if (error instanceof StatusError) return error
  const code = error instanceof RequestProblem ? error.status : error.statusCode
  return code === undefined || code === 500 ? undefined : withCode(code, error.message)
}
