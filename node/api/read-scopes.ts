/** Loads the sharded allocations that a request reads, before its route runs. */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { JobId } from '../../protocol/base/id.ts'
import type { Scope } from '../../protocol/contract/shards.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import { tokenIn } from '../http/auth.ts'
import type { Page } from '../http/page.ts'
import type { Route } from '../http/route.ts'
import { taskNamedBy } from './auth/task-token.ts'
import type { Backend } from './backend.ts'
import { findNode } from './find.ts'
import { wasForwarded } from './proxy.ts'
import { prefixOf } from './whole-cluster.ts'

type Source = Pick<Backend, 'view' | 'interests'>
type Declared = Pick<Route, 'need' | 'reads' | 'endless'>
type Fields = { readonly [name: string]: unknown }

/** An answer that can use summaries waits only so long for the allocations. */
export const detailsMs = 1000

/** The token of a task or pod is valid while its allocation runs. So this hook comes before the gate's. */
export function loadTokenHolders(app: FastifyInstance, backend: Backend): void {
  app.addHook('onRequest', (request, _reply, done) => {
    const token = tokenIn(request.headers)
    if (token === undefined || !backend.ready() || !backend.view().mayHaveShards()) return done()
    const { allocation } = taskNamedBy(token) ?? backend.accounts?.claimsIn(token) ?? {}
    if (allocation === undefined) return done()
    backend.interests.require({ allocation }).then(() => done(), done)
  })
}

/** `admit` needs the allocation of the path. All else is loaded only for a caller that it has admitted. */
export async function loadScopes(
  backend: Source,
  request: FastifyRequest,
  reply: FastifyReply,
  admit: () => Promise<void>,
): Promise<void> {
  const { need, reads, endless } = request.routeOptions.config as Declared
  const load = async (scope: Scope): Promise<void> => {
    await backend.interests.require(scope)
    if (endless) holdDuring(reply, backend, scope)
  }
  if (need?.subject === 'allocation' || need?.subject === 'inside')
    await load({ allocation: String((request.params as Fields).id) })
  await admit()
  // Another agent asks only for this node's own allocations.
  if (reads !== undefined && !wasForwarded(request))
    await load(scopeOf(reads, request, backend.view()))
}

export function holdDuring({ raw }: FastifyReply, { interests }: Source, scope: Scope): void {
  if (!raw.closed) raw.once('close', interests.hold(scope))
}

function scopeOf(reads: Route['reads'], request: FastifyRequest, view: ClusterView): Scope {
  if (reads === 'all') return { prefix: '' }
  if (reads === 'job') {
    const id = (request.params as Fields).id ?? (request.body as Fields | null | undefined)?.id
    return { job: typeof id === 'string' ? id : '' }
  }
  const { job, node, folder } = request.query as Fields
  if (typeof job === 'string') return { job }
  if (typeof node === 'string' && view.mayHaveShards()) return { member: findNode(view, node).id }
  return { prefix: prefixOf(typeof folder === 'string' ? folder.replace(/\/$/, '') : undefined) }
}

/** Summaries have no reasons and no versions. So a page is read again with the allocations of its unsettled jobs. */
export async function withDetails<T>(
  { interests }: Source,
  read: () => Promise<Page<T>>,
  unsettledJobOf: (item: T) => JobId | undefined,
): Promise<Page<T>> {
  const page = await read()
  const scopes = page.items.flatMap((item) => unsettledJobOf(item) ?? []).map((job) => ({ job }))
  if (interests.knows(...scopes)) return page
  await interests.load(scopes, detailsMs)
  return await read()
}
