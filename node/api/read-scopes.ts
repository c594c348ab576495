/** Loads the sharded allocations that a request reads, before its route runs. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import type { JobId } from '../../protocol/base/id.ts'
import type { Scope } from '../../protocol/contract/shards.ts'
import { scopesOfJobs } from '../cluster/checked-view.ts'
import type { Interest } from '../cluster/interests.ts'
import type { Page } from '../http/page.ts'
import type { Route } from '../http/route.ts'
import { callerOf } from './auth/caller.ts'
import type { Backend } from './backend.ts'
import { wasForwarded } from './proxy.ts'

type Source = Pick<Backend, 'interests'>
type Declared = Pick<Route, 'need' | 'reads' | 'endless'>
type Fields = { readonly [name: string]: unknown }

/** An answer that can use summaries waits only so long for the allocations. */
export const detailsMs = 1000

/** `admit` needs the allocation of the path. All else is loaded only for a caller that it has admitted. */
export async function loadScopes(
  backend: Source,
  request: FastifyRequest,
  reply: FastifyReply,
  admit: () => Promise<void>,
): Promise<void> {
  const { need, reads, endless } = request.routeOptions.config as Declared
  const load = async (scope: Scope): Promise<void> => {
    await backend.interests.require(visiblePart(scope, request))
    if (endless) holdDuring(reply, backend, scope)
  }
  if (need?.subject === 'allocation' || need?.subject === 'inside')
    await load({ allocation: String((request.params as Fields).id) })
  await admit()
  // Another agent asks only for this node's own allocations.
  if (reads !== undefined && !wasForwarded(request)) await load(scopeOf(reads, request))
}

/** A caller subscribes the node only to jobs that it may read. */
export function visiblePart(scope: Scope, request: FastifyRequest): Interest {
  return { ...scope, folders: callerOf(request).folders }
}

export function holdDuring(
  { raw, request }: FastifyReply,
  { interests }: Source,
  scope: Scope,
): void {
  if (!raw.closed) raw.once('close', interests.hold(visiblePart(scope, request)))
}

function scopeOf(reads: Route['reads'], request: FastifyRequest): Scope {
  if (reads === 'all') return { prefix: '' }
  const id = (request.params as Fields).id ?? (request.body as Fields | null | undefined)?.id
  return { job: typeof id === 'string' ? id : '' }
}

/** Summaries have no reasons and no versions. So a page is read again with the allocations of its unsettled jobs. */
export async function withDetails<T>(
  { interests }: Source,
  read: () => Promise<Page<T>>,
  unsettledJobOf: (item: T) => JobId | undefined,
): Promise<Page<T>> {
  const page = await read()
  const scopes = scopesOfJobs(page.items.flatMap((item) => unsettledJobOf(item) ?? []))
  if (interests.knows(...scopes)) return page
  await interests.load(scopes, detailsMs)
  return await read()
}
