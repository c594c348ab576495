/** Warns a client that writes on the minority side of a network partition. */
import type { FastifyInstance } from 'fastify'
import { isPresent } from '../../protocol/base/member-state.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import type { Backend } from './backend.ts'

/** Counting visits every node, so it is not repeated for every write. */
const keptMs = 100

/** Returns no warning if this agent reaches a majority of the nodes. */
export function minorityWarnings(view: ClusterView): string[] {
  const members = view.nodes().filter(({ state }) => state !== 'left')
  const reached = members.filter(({ state }) => isPresent(state)).length
  if (2 * reached > members.length) return []
  return [
    `this agent reaches only ${reached} of ${members.length} nodes: when they reconnect, this write ` +
      'replaces earlier writes to the same object on the other nodes, and loses to later ones',
  ]
}

/** Adds a `Warning` header to the successful answers of the routes that have `isReplicated` in their config. */
export function warnOfMinority(app: FastifyInstance, backend: Pick<Backend, 'view'>): void {
  let warnings: string[] = []
  let countedAt = Number.NEGATIVE_INFINITY
  app.addHook('onSend', (request, reply, payload, done) => {
    const { isReplicated } = request.routeOptions.config as { isReplicated?: boolean }
    if (!isReplicated || reply.statusCode >= 300) return done(null, payload)
    if (performance.now() - countedAt > keptMs) {
      warnings = minorityWarnings(backend.view())
      countedAt = performance.now()
    }
    for (const text of warnings) reply.header('warning', `299 - "${text}"`)
    done(null, payload)
  })
}
