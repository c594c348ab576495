/**
 * Puts the APIs of Mesos on the port of the agent's own, behind the same guards. Every agent loads this file and
 * that of the refusals. Each API is loaded with its first request.
 */
import type { FastifyError, FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { Access } from '../../access/gate.ts'
import { headersOf, RequestProblem } from '../../http/problem.ts'
import type { Agent } from '../dcos/http/call.ts'
import { Refusal } from './wire/refusal.ts'

/** One of the APIs. The body of a request is a Buffer. */
export interface Api {
  /** Returns the body of the answer, or `reply` if it has answered by itself. Throws refusals. */
  answer(request: FastifyRequest, reply: FastifyReply): unknown
  close?(): unknown
}

interface Mounted {
  readonly method: 'GET' | 'POST'
  readonly paths: readonly string[]
  readonly access: Access
  load(agent: Agent): Promise<Api>
}

/** A master has each path also under its own name, and DC/OS has the master under `/mesos`. */
export function ofMaster(...paths: string[]): string[] {
  return ['', '/master', '/mesos', '/mesos/master'].flatMap((at) => paths.map((path) => at + path))
}

const apis: readonly Mounted[] = []

export function mesosDoor(agent: Agent) {
  return async (app: FastifyInstance): Promise<void> => {
    app.removeAllContentTypeParsers()
    app.addContentTypeParser('*', { parseAs: 'buffer' }, (_, body, done) => done(null, body))
    app.setErrorHandler((error: FastifyError, request, reply) => {
      const refusal = refusalOf(error)
      if (refusal === undefined) agent.onError(error, `${request.method} ${request.url}`)
      if (reply.sent) return
      const { status, message } = refusal ?? new Refusal(500, 'The agent failed. Its log says why.')
      if (error instanceof RequestProblem) reply.headers(headersOf(error))
      if (status === 401) reply.header('www-authenticate', 'Basic realm="starling"')
      reply.code(status).type('text/plain; charset=utf-8').send(message)
    })
    for (const { method, paths, access, load } of apis) {
      let api: Promise<Api> | undefined
      const handler = async (request: FastifyRequest, reply: FastifyReply) => {
        // An agent that has not read its journal would say that everything is gone.
        if (!agent.backend.ready())
          throw new Refusal(
            503,
            'This agent is starting or leaving. Try again, or ask another one.',
          )
        api ??= load(agent)
        return (await api).answer(request, reply)
      }
      for (const url of paths)
        app.route({ method, url, handler, config: { ...access, endless: true } })
      app.addHook('onClose', async () => (await api)?.close?.())
    }
  }
}

/** Returns undefined for a bug of ours. */
function refusalOf(error: FastifyError): Refusal | undefined {
  if (error instanceof Refusal) return error
  const status = error instanceof RequestProblem ? error.status : error.statusCode
  return status === undefined || status === 500 ? undefined : new Refusal(status, error.message)
}
