/** Mounts the Mesos APIs. Each is loaded with its first request. */

import { Socket } from 'node:net'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { Access } from '../../api/auth/gate.ts'
import { headersOf } from '../../http/problem.ts'
import type { Agent } from '../shared/agent.ts'
import { inSlices } from '../shared/long-json.ts'
import { type Format, Lazy, requireReady, useFormat } from '../shared/mount.ts'
import { Refusal } from '../shared/refusal.ts'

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
  readonly bodyLimit?: number
  load(agent: Agent): Promise<Api>
}

/** A master has each path also under its own name, and DC/OS has the master under `/mesos`. */
export function ofMaster(...paths: string[]): string[] {
  return ['', '/master', '/mesos', '/mesos/master'].flatMap((at) => paths.map((path) => at + path))
}

/** The gate asks for the role. Each answer has only what is in the folders of the token. */
const reads: Access = { need: { role: 'read', subject: 'own' }, isAudited: false }

const credentialHint =
  'A framework takes a token from `starling token --role submit --host-access` as the secret of its credential.'

const apis: readonly Mounted[] = [
  {
    method: 'POST',
    paths: ofMaster('/api/v1/scheduler'),
    // A reconciliation names up to 10,000 tasks, with some 400 bytes for each.
    bodyLimit: 8 * 1024 ** 2,
    access: { need: { role: 'submit', subject: 'own' }, isAudited: false, auditsNamed: true },
    load: async (agent) => new (await import('./scheduler/scheduler.ts')).Scheduler(agent),
  },
  {
    method: 'POST',
    paths: ['/api/v1/executor', '/slave(1)/api/v1/executor'],
    // Most executors send no token, so executor/authentication.ts takes the place of the gate.
    access: { open: true },
    load: async (agent) =>
      new (await import('./executor/api.ts')).ExecutorApi(agent, await driverFor(agent)),
  },
  {
    method: 'POST',
    paths: ['/api/v1/executor/messages'],
    access: { isAudited: false },
    load: async (agent) =>
      (await import('./executor/messages.ts')).receiver(await driverFor(agent)),
  },
  {
    method: 'POST',
    paths: ofMaster('/api/v1', '/api/v1/operator', '/teardown'),
    access: { ...reads, auditsNamed: true },
    load: async (agent) => new (await import('./operator/operator.ts')).Operator(agent),
  },
  {
    method: 'GET',
    paths: [
      ...['/master/*', '/mesos/*', '/slave/*', '/agent/*', '/files/*', '/maintenance/*'],
      ...['/state', '/state.json', '/state-summary', '/slaves', '/frameworks', '/tasks'],
      ...['/tasks.json', '/roles', '/weights', '/quota', '/flags', '/metrics/snapshot'],
    ],
    access: reads,
    load: async (agent) => new (await import('./operator/endpoints.ts')).Endpoints(agent),
  },
  {
    method: 'GET',
    paths: ['/api/v1/scheduler', '/api/v1/executor'],
    access: reads,
    load: async () => ({ answer: expectPost }),
  },
  {
    method: 'GET',
    paths: ofMaster('/health', '/redirect'),
    access: { open: true },
    load: async () => ({ answer: answerAsLeader }),
  },
]

function expectPost(_: FastifyRequest, reply: FastifyReply): never {
  reply.header('allow', 'POST')
  throw new Refusal(405, "Expecting one of { 'POST' }, but received 'GET'")
}

/** Every agent is the leader, so a client is led to the very address that it has asked. */
function answerAsLeader({ routeOptions, host }: FastifyRequest, reply: FastifyReply) {
  if (routeOptions.url!.endsWith('/redirect')) reply.code(307).header('location', `//${host}`)
  return reply.send()
}

/**
 * Mesos keeps an idle connection for good, and pymesos ends when it finds its own closed. Only a call that was accepted
 * earns this, and the kernel notices a client that has died.
 */
function keepConnection({ raw: { socket } }: FastifyRequest, { raw }: FastifyReply): void {
  // What another agent passes on comes by a stream of the cluster's network.
  if (!(socket instanceof Socket)) return
  raw.once('finish', () => {
    if (raw.statusCode === 202) socket.setTimeout(0).setKeepAlive(true, 60_000)
  })
}

const format: Format = {
  bodyAs: 'buffer',
  sendRefusal(reply, { status, message }, problem) {
    if (problem !== undefined) reply.headers(headersOf(problem))
    if (status === 401) reply.header('www-authenticate', 'Basic realm="starling"')
    const needsHint = status === 401 && problem !== undefined
    reply
      .type('text/plain; charset=utf-8')
      .send(needsHint ? `${message}. ${credentialHint}` : message)
  },
}

export function mesosDoor(agent: Agent) {
  return async (app: FastifyInstance): Promise<void> => {
    useFormat(app, format, agent.onError)
    for (const { method, paths, access, load, bodyLimit } of apis) {
      const api = new Lazy(() => load(agent))
      api.closeWith(app)
      const handler = async (request: FastifyRequest, reply: FastifyReply) => {
        requireReady(agent.backend)
        keepConnection(request, reply)
        return inSlices(reply, (await api.get()).answer(request, reply))
      }
      for (const url of paths)
        app.route({
          method,
          url,
          handler,
          ...(bodyLimit && { bodyLimit }),
          config: { ...access, endless: true },
        })
    }
  }
}

export async function driverFor(agent: Agent) {
  return (await import('./scheduler/driver.ts')).driverOf(agent)
}
