/**
 * Puts the APIs of DC/OS on the port of the agent's own, behind the same guards. This is the only file of the door that
 * every agent loads, beside that of its errors. The rest is loaded with the first request.
 */
import type { FastifyError, FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { Access } from '../../api/auth/gate.ts'
import { headersOf, RequestProblem } from '../../http/problem.ts'
import type { Agent } from '../shared/agent.ts'
import type { Door } from './door.ts'
import { Refusal } from './http/refusal.ts'

const paths = [
  ...['/v2/*', '//v2/*', '/ping', '/marathon/*', '/service/*'],
  ...['/v1/scheduler/*', '/scheduler/*', '/capabilities', '/package/*'],
  ...['/metadata', '/pkgpanda/*', '/acs/*', '/mesos_dns/*'],
]

/** The gate asks for the role. Each handler shows and changes only what is in the folders of the token. */
const reads: Access = { need: { role: 'read', subject: 'own' } }
const writes: Access = { need: { role: 'submit', subject: 'own' } }
const login: Access = { open: true, isLogin: true }
/** Cosmos takes all its calls by POST, also these, which change nothing. */
const questions = ['search', 'describe', 'list', 'list-versions', 'render', 'repository/list']

export function dcosDoor(agent: Agent) {
  let door: Promise<Door> | undefined
  const handler = async (request: FastifyRequest, reply: FastifyReply) => {
    door ??= import('./door.ts').then(({ Door }) => new Door(agent))
    return (await door).answer(request, reply)
  }
  return async (app: FastifyInstance): Promise<void> => {
    app.removeAllContentTypeParsers()
    app.addContentTypeParser('*', { parseAs: 'string' }, (_, body, done) => done(null, body))
    app.setErrorHandler((error: FastifyError, request, reply) => {
      const refusal = refusalOf(error)
      if (refusal === undefined) agent.onError(error, `${request.method} ${request.url}`)
      if (reply.sent) return
      const { status, message, more } =
        refusal ?? new Refusal(500, 'The agent failed. Its log says why.')
      if (error instanceof RequestProblem) reply.headers(headersOf(error))
      // The command line of DC/OS then asks for a name and a password.
      if (status === 401) reply.header('www-authenticate', 'acsjwt')
      reply
        .code(status)
        .type('application/json')
        .send(JSON.stringify({ message, ...more }))
    })
    for (const url of paths) {
      app.route({ method: ['GET', 'HEAD'], url, handler, config: { ...reads, endless: true } })
      app.route({ method: ['POST', 'PUT', 'PATCH', 'DELETE'], url, handler, config: writes })
    }
    app.route({
      method: 'POST',
      url: '/acs/api/v1/auth/login',
      handler,
      config: login,
      bodyLimit: 8192,
    })
    for (const name of questions)
      app.post(`/package/${name}`, { config: { ...reads, isAudited: false } }, handler)
    // The command line asks for these before it has a token.
    for (const url of ['/dcos-metadata/dcos-version.json', '/ca/dcos-ca.crt'])
      app.get(url, { config: { open: true } }, handler)
    app.addHook('onClose', async () => (await door)?.close())
  }
}

/** Returns undefined for a bug of ours. */
function refusalOf(error: FastifyError): Refusal | undefined {
  if (error instanceof Refusal) return error
  const status = error instanceof RequestProblem ? error.status : error.statusCode
  return status === undefined || status === 500 ? undefined : new Refusal(status, error.message)
}
