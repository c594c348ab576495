/** Mounts the Kubernetes API. It is loaded with the first request, or when its controllers are needed. */

import { setImmediate as nextTurn } from 'node:timers/promises'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { Grant } from '../../../protocol/records/access-token.ts'
import { isKeptInConflict } from '../../../protocol/records/document.ts'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import type { Caller } from '../../api/auth/caller.ts'
import type { Backend } from '../../api/backend.ts'
import { ControllerSet } from '../../base/controller/controller-set.ts'
import type { FindLostObjects } from '../../features/conflicts/restoration.ts'
import type { DeletionGate } from '../../features/deletions/gate.ts'
import type { Need } from '../../http/need.ts'
import type { Agent } from '../shared/agent.ts'
import { inSlices } from '../shared/long-json.ts'
import { type Format, Lazy, useFormat } from '../shared/mount.ts'
import { withCode } from './objects/refusals.ts'
import { StatusError } from './schema/status-error.ts'

const paths = [
  '/version',
  '/version/',
  '/api',
  '/api/*',
  '/apis',
  '/apis/*',
  '/openapi/*',
  '/metrics/cadvisor',
]
/** Kubernetes has the same limit: an object of 1 MiB, with base64 and its last applied configuration. */
const bodyLimit = 3 * 1024 * 1024
/** Every token gets this far. What it may do with which object is decided in server/authorize.ts. */
const need: Need = { role: 'none', subject: 'own' }

export type OnError = Agent['onError']

const format: Format = {
  bodyAs: 'buffer',
  failureMessage: 'the agent failed; its log says why',
  sendRefusal(reply, refusal) {
    const { body } =
      refusal instanceof StatusError ? refusal : withCode(refusal.status, refusal.message)
    reply.type('application/json').send(`${JSON.stringify(body)}\n`)
  },
}

/** To load all of the code at once would block the event loop for more than 100 ms. */
async function loadDoor() {
  const layers = [
    () => import('./translate/workload.ts'),
    () => import('./store/store.ts'),
    () => import('./kinds/resources.ts'),
  ]
  for (const load of layers) await load().then(() => nextTurn())
  const { Door } = await import('./server/door.ts')
  await nextTurn()
  return Door
}

/** Without a gate it only answers requests, and neither collects nor corrects. */
export function kubernetesDoor(
  backend: Backend,
  onError: OnError,
  controllers = new ControllerSet({ warn: (fields: unknown) => onError(fields, 'a watch') }),
  gate?: DeletionGate,
) {
  const api = new Lazy(async () => {
    const door = new (await loadDoor())(backend, onError)
    controllers.run(...door.controllers)
    if (gate === undefined) return door
    const { kubernetesControllers } = await import('./controllers/controllers.ts')
    controllers.run(...kubernetesControllers(door.store, gate, controllers.timers))
    return door
  })
  const handler = async (request: FastifyRequest, reply: FastifyReply) =>
    inSlices(reply, (await api.get()).answer(request, reply))
  const admitJob = async (caller: Grant, job: JobSpec) => (await api.get()).admitJob(caller, job)
  const mayReadMetrics = async (caller: Caller) => (await api.get()).mayReadMetrics(caller)
  const lostObjects: FindLostObjects = async (conflicts) =>
    conflicts.some(({ kind, name }) => kind === 'document' && isKeptInConflict(name))
      ? (await api.get()).lostObjects(conflicts)
      : new Map()
  const serve = async (app: FastifyInstance): Promise<void> => {
    useFormat(app, format, onError)
    api.closeWith(app)
    // Fastify adds a charset, and controller-runtime compares the type exactly.
    app.addHook('onSend', (_request, reply, _payload, done) => {
      if (reply.getHeader('content-type') === 'application/json; charset=utf-8')
        reply.header('content-type', 'application/json')
      done()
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
  }
  return { serve, admitJob, mayReadMetrics, lostObjects, load: () => api.get() }
}
