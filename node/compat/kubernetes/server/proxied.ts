/** Authorizes a request for an extension API, and hands it to the proxy. */
import { callerOf, isAlmighty } from '../../../api/auth/caller.ts'
import type { KubeObject } from '../objects/object.ts'
import { noSuchPath, notAllowed } from '../objects/refusals.ts'
import { groupsOf } from '../rbac/bindings.ts'
import type { State } from '../store/state.ts'
import { authorizeProxied, userNameOf } from './authorize.ts'
import type { Asked } from './call.ts'

export async function proxy(asked: Asked, api: KubeObject, state: State): Promise<unknown> {
  const { backend, request, reply } = asked
  // The Service must not read another path out of the URL than the one that was authorized.
  if (/\/(\.|%2e){1,2}(\/|$)|\/\/|%2f|%5c|[\\#]/i.test(request.url.split('?')[0]!))
    throw noSuchPath()
  if (asked.plural !== undefined) authorizeProxied(asked, state)
  else if (request.method !== 'GET')
    throw notAllowed(`${request.method} is not allowed here, only GET`)
  const caller = callerOf(request)
  // An extension API asks whether the user may do that, and knows no roles of tokens.
  const groups = [...groupsOf(caller), ...(isAlmighty(caller) ? ['system:masters'] : [])]
  const { forward } = await import('../aggregation/proxy.ts')
  await forward(backend, api, { username: userNameOf(caller), groups }, request, reply)
  return reply
}
