/** Agents of earlier releases forward the writes of compatibility APIs. After a 503 they write by themselves. */
import type { FastifyRequest } from 'fastify'
import { wasForwarded } from '../../api/proxy.ts'
import { RequestProblem } from '../../http/problem.ts'

export function declineForwardedWrite(request: FastifyRequest): void {
  if (wasForwarded(request) && request.headers['x-starling-deadline'] !== undefined)
    throw new RequestProblem('not-ready', 'this agent does not take forwarded writes')
}
