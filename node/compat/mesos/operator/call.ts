/** A request of an operator. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import { callerOf } from '../../../api/auth/caller.ts'
import { checkedView } from '../../../cluster/checked-view.ts'
import type { Agent } from '../../shared/agent.ts'
import { CallerView } from '../../shared/caller-view.ts'

export interface Call extends Agent {
  readonly request: FastifyRequest
  readonly reply: FastifyReply
}

export function siteOf({ backend, request }: Call): CallerView {
  return new CallerView(checkedView(backend), callerOf(request))
}
