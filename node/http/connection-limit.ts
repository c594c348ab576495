/** Limits the clients' connections. A client above the limit is told when to try again, which a reset cannot do. */
import { Socket } from 'node:net'
import type { FastifyInstance } from 'fastify'
import { httpLimits } from '../base/limits.ts'
import { RequestProblem } from './problem.ts'

export function limitConnections(app: FastifyInstance): void {
  const admitted = new Set<Socket>()
  app.server.maxConnections = httpLimits.connections + httpLimits.refusedConnections
  app.addHook('onRequest', ({ raw: { socket } }, reply, done) => {
    // The streams of other agents have their own limit.
    if (!(socket instanceof Socket) || socket.destroyed || admitted.has(socket)) return done()
    if (admitted.size >= httpLimits.connections) {
      reply.header('connection', 'close')
      const detail = 'this agent has too many connections; try again, or ask another node'
      return done(new RequestProblem('overloaded', detail))
    }
    admitted.add(socket)
    socket.once('close', () => admitted.delete(socket))
    done()
  })
}
