/** A request of an operator. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import { callerOf } from '../../../api/auth/caller.ts'
import type { Agent } from '../../dcos/http/call.ts'
import { Site } from '../../dcos/store/site.ts'

export interface Call extends Agent {
  readonly request: FastifyRequest
  readonly reply: FastifyReply
}

/** A site must not be used after an `await`, because the view goes on. */
export function siteOf({ backend, request }: Call): Site {
  return new Site(backend.view(), callerOf(request))
}
