/** Lets requests wait while the agent starts, because its answers would be stale. Refuses them while it closes. */
import type { FastifyInstance } from 'fastify'
import { within } from '../base/within.ts'
import { RequestProblem } from './problem.ts'

/** The start waits for one write to the disk, and for one comparison with another agent. */
const holdMs = 5000

/** These say that the agent is not ready, and why. */
const monitoring = ['/healthz', '/readyz', '/metrics', '/v1/cluster']

export function holdUntil(app: FastifyInstance, begun: Promise<void>): void {
  let hasBegun = false
  void begun.then(() => {
    hasBegun = true
  })
  const giveUp = () =>
    new RequestProblem('not-ready', 'the agent is starting; ask again, or ask another', {
      cause: { code: 'starting' },
    })
  app.addHook('onRequest', (request, _reply, done) => {
    if (hasBegun || monitoring.includes(request.routeOptions.url ?? '')) return done()
    void within(begun, holdMs, giveUp).then((problem) => done(problem ?? undefined))
  })
}

export function refuseWhenClosing(app: FastifyInstance, isClosing: () => boolean): void {
  app.addHook('onRequest', (_request, reply, done) => {
    if (!isClosing()) return done()
    reply.header('connection', 'close')
    done(
      new RequestProblem('leaving', 'the agent is shutting down; ask another one', {
        cause: { code: 'closing' },
      }),
    )
  })
}
