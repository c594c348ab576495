/** Mounts the DC/OS APIs. They are loaded with the first request. */

import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { Access } from '../../api/auth/gate.ts'
import { headersOf } from '../../http/problem.ts'
import type { Agent } from '../shared/agent.ts'
import { inSlices } from '../shared/long-json.ts'
import { type Format, Lazy, useFormat } from '../shared/mount.ts'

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

const format: Format = {
  bodyAs: 'string',
  sendRefusal(reply, { status, message, more }, problem) {
    if (problem !== undefined) reply.headers(headersOf(problem))
    // The command line of DC/OS then asks for a name and a password.
    if (status === 401) reply.header('www-authenticate', 'acsjwt')
    reply.type('application/json').send(JSON.stringify({ message, ...more }))
  },
}

export function dcosDoor(agent: Agent) {
  const api = new Lazy(async () => new (await import('./door.ts')).Door(agent))
  const handler = async (request: FastifyRequest, reply: FastifyReply) =>
    inSlices(reply, (await api.get()).answer(request, reply))
  return async (app: FastifyInstance): Promise<void> => {
    useFormat(app, format, agent.onError)
    api.closeWith(app)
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
  }
}
