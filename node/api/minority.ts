/** Warns a client that writes on the minority side of a network partition. */
import type { FastifyInstance } from 'fastify'
import type { ClusterView } from '../../protocol/contract/view.ts'
import type { Backend } from './backend.ts'

/** Returns no warning if this agent reaches a majority of the nodes. */
export function minorityWarnings(view: ClusterView): string[] {
  const minority = view.minority()
  if (minority === undefined) return []
  const { reached, total } = minority
  return [
    `this agent reaches only ${reached} of ${total} nodes: when they reconnect, the later ` +
      'change of an object wins, and a request that changed nothing here does not count as one',
  ]
}

/** Adds a `Warning` header to the successful answers of the routes that have `isReplicated` in their config. */
export function warnOfMinority(app: FastifyInstance, backend: Pick<Backend, 'view'>): void {
  app.addHook('onSend', (request, reply, payload, done) => {
    const { isReplicated } = request.routeOptions.config as { isReplicated?: boolean }
    if (!isReplicated || reply.statusCode >= 300) return done(null, payload)
    for (const text of minorityWarnings(backend.view())) reply.header('warning', `299 - "${text}"`)
    done(null, payload)
  })
}
